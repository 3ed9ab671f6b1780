package control

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// settled is how much virtual time a cluster gets to notice a change.
	settled = 45 * time.Second
	// mostLooks is how often a user may have to look at the status.
	mostLooks = 8
)

// After any history of faults, the advice of the status leads to partitions that take writes. It loses no record
// of acks=all that a replica still has, unless it has warned of that, and it warns only if it must.
func TestAdviceLeadsOut(t *testing.T) {
	t.Parallel()
	for _, s := range seed.Several(t, 40) {
		t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d", s), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				u := newUser(t, rand.New(rand.NewPCG(s, 0)))
				for range 4 + u.random.IntN(14) {
					u.write()
					u.breakOrRepair()
				}
				u.followAdvice()
			})
		})
	}
}

// user breaks a cluster with the topic orders, and repairs it, by commands.
type user struct {
	t           *testing.T
	e           *Executor
	random      *rand.Rand
	controllers int
	written     int
	// acknowledged has the values that acks=all has acknowledged. Those of acks=1 are in committed if consumers could read them.
	acknowledged, committed []string
}

func newUser(t *testing.T, random *rand.Rand) *user {
	u := &user{t: t, random: random, controllers: oneOf(random, 1, 1, 1, 3)}
	replicas := oneOf(random, 2, 3, 3, 3)
	options := []minikafka.Option{
		minikafka.Brokers(oneOf(random, 3, 3, 3, 4)), minikafka.Controllers(u.controllers),
		minikafka.Topic("orders", oneOf(random, 1, 1, 3), minikafka.ReplicationFactor(replicas),
			minikafka.TopicConfig("min.insync.replicas", strconv.Itoa(1+random.IntN(replicas))),
			minikafka.TopicConfig("unclean.leader.election.enable", strconv.FormatBool(random.IntN(6) == 0))),
	}
	if random.IntN(5) == 0 {
		options = append(options, minikafka.KafkaVersion("3.9")) // It has no ELR.
	}
	if random.IntN(6) == 0 {
		options = append(options, minikafka.KafkaTimings())
	}
	c, err := minikafka.New(append(options, minikafka.InMemory())...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	u.e = NewExecutor(c)
	return u
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// try runs a command, and lets the cluster settle.
func (u *user) try(format string, args ...any) Response {
	command := fmt.Sprintf(format, args...)
	resp := u.e.Do(line(strings.Replace(command, "--set ", "--set=", 1)))
	u.t.Logf("%s: %.100s", command, strings.TrimSpace(resp.Text+resp.Error))
	time.Sleep(settled)
	return resp
}

func (u *user) must(format string, args ...any) {
	u.t.Helper()
	if resp := u.try(format, args...); resp.Error != "" {
		u.t.Fatalf("a step of the advice has failed: %s", resp.Error)
	}
}

func (u *user) partitions() []cluster.PartitionState { return u.e.cluster.Status().Partitions }

// write sends a record to some of the partitions that seem to take one.
func (u *user) write() {
	for _, p := range u.partitions() {
		if p.HighWatermark < 0 || u.random.IntN(3) == 0 {
			continue
		}
		u.written++
		value := fmt.Sprintf("%d-%d", p.Partition, u.written)
		if p.Trouble != "" || u.random.IntN(5) == 0 {
			leader, _ := u.e.cluster.Broker(p.Leader)
			_, _ = leader.Produce("orders", p.Partition, minikafka.Values(value)...)
		} else if _, err := u.e.cluster.Produce("orders", p.Partition, minikafka.Values(value)...); err == nil {
			u.t.Log("acknowledged:", value)
			u.acknowledged = append(u.acknowledged, value)
		}
	}
}

// noteCommitted remembers what is below the high watermark of any running replica.
func (u *user) noteCommitted() {
	for _, p := range u.partitions() {
		for _, l := range p.Logs {
			values := u.valuesOn(l.Broker, p.Partition)
			u.committed = append(u.committed, values[:min(len(values), max(0, int(l.HighWatermark)))]...)
		}
	}
}

func (u *user) breakOrRepair() {
	u.noteCommitted()
	defer u.noteCommitted()
	brokers := len(u.e.cluster.Brokers())
	broker, partition := u.random.IntN(brokers), u.random.IntN(len(u.partitions()))
	node := strconv.Itoa(broker)
	if u.random.IntN(8) == 0 {
		node = fmt.Sprint("controller:", u.e.cluster.Controllers()[u.random.IntN(u.controllers)].ID())
	}
	u.try("%s", oneOf(u.random,
		"crash "+node, "crash "+node, "crash "+node, "power-off "+node, "power-off "+node, "power-off "+node, "shutdown "+node,
		"restart "+node, "restart "+node, "restart "+node, "restart "+node, "pause "+node, "resume "+node,
		"isolate "+node, fmt.Sprintf("cut %s %d", node, u.random.IntN(brokers)), fmt.Sprintf("cut %d %s", u.random.IntN(brokers), node), "heal",
		fmt.Sprintf("disk %d full-after=1", broker), fmt.Sprintf("disk %d", broker),
		fmt.Sprintf("hold orders/%d", partition), fmt.Sprintf("release orders/%d", partition), fmt.Sprintf("elect orders/%d --unclean=true", partition)))
}

// valuesOn reads a replica without the help of the code that gives the advice.
func (u *user) valuesOn(broker, partition int32) (values []string) {
	n, _ := u.e.cluster.Broker(broker)
	records, err := n.Records("orders", partition)
	if err != nil {
		_ = engine.Of(u.e.cluster).PeekStopped(u.t.Context(), broker, "orders", partition, func(l *log.Partition) {
			for b, err := range l.Batches(0, l.LogEndOffset()) {
				if err != nil {
					u.t.Fatal(err)
				}
				decoded, _ := engine.Decode(b, partition, 0)
				records = append(records, decoded...)
			}
		})
	}
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	return values
}

// held returns those of some values that any replica of a partition has, and reports whether one replica has them all.
func (u *user) held(p cluster.PartitionState, values []string) (held []string, byOne bool) {
	most := 0
	for _, broker := range p.Replicas {
		has := slices.DeleteFunc(u.valuesOn(broker, p.Partition), func(value string) bool { return !slices.Contains(values, value) })
		held = append(held, has...)
		most = max(most, len(has))
	}
	held = slices.Compact(slices.Sorted(slices.Values(held)))
	return held, most == len(held)
}

var (
	otherWay   = regexp.MustCompile(`[,;] or `)
	divergence = regexp.MustCompile(`; the replicas of orders/(\d) have diverged.*`)
	lossWords  = regexp.MustCompile(`may lose|risk of losing`)
)

// followAdvice follows one of the printed sentences after the other, until there is none. It mostly takes the first way.
func (u *user) followAdvice() {
	var owed []string // the records that the advice must keep
	wasWarned, looks := true, 0
	for ; ; looks++ {
		status := u.e.cluster.Status()
		troubles := status.Troubles()
		if len(troubles) == 0 {
			break
		}
		if wasWarned {
			owed = nil
			for _, p := range status.Partitions {
				held, _ := u.held(p, u.acknowledged)
				owed = append(owed, held...)
			}
		}
		u.t.Logf("\n%v", status)
		if looks == mostLooks {
			u.t.Fatal("the advice goes in circles")
		}
		wasWarned = u.follow(oneOf(u.random, troubles...), status.Partitions)
		u.noteCommitted()
	}
	if looks == 0 {
		return
	}
	var stored []string
	for _, p := range u.partitions() {
		stored = append(stored, u.valuesOn(p.Leader, p.Partition)...)
	}
	if lost := slices.DeleteFunc(owed, func(value string) bool { return slices.Contains(stored, value) }); len(lost) > 0 && !wasWarned {
		u.t.Errorf("without a warning, the advice has lost %q:\n%v", lost, u.e.cluster.Status())
	}
}

// follow takes one way of a sentence, and reports whether it has warned of a loss.
func (u *user) follow(trouble string, partitions []cluster.PartitionState) (wasWarned bool) {
	name, _, _ := strings.Cut(trouble, " ")
	_, advice, _ := strings.Cut(trouble, ": ")
	diverged := divergence.FindStringSubmatch(advice)
	ways := otherWay.Split(divergence.ReplaceAllString(advice, ""), -1)
	if diverged != nil {
		partition, _ := strconv.Atoi(diverged[1])
		if _, byOne := u.held(partitions[partition], slices.Concat(u.acknowledged, u.committed)); byOne {
			u.t.Errorf("the advice offers no way without a loss, but one replica has all records: %s", trouble)
		}
	} else if lossWords.MatchString(ways[0]) {
		u.t.Errorf("the first way may lose records: %s", trouble)
	}
	way := 0
	if u.random.IntN(5) == 0 {
		way = u.random.IntN(len(ways))
	}
	u.t.Logf("for %s: %s", name, ways[way])
	for step := range strings.SplitSeq(ways[way], ", then ") {
		u.step(name, step)
	}
	u.checkWrites()
	return diverged != nil || lossWords.MatchString(strings.Join(ways[:way+1], " "))
}

var (
	preamble    = regexp.MustCompile(`^(to keep the .*, first |at the risk of losing them, )`)
	remark      = regexp.MustCompile(`(, which |; the partition has ).*`)
	nodeInWords = regexp.MustCompile(`controller|\d`)
	electUnless = regexp.MustCompile(`^run minikafka elect orders/(\d) --unclean unless broker (\d) leads by then$`)
)

// step does what one step says, and nothing else.
func (u *user) step(partition, step string) {
	step = remark.ReplaceAllString(preamble.ReplaceAllString(step, ""), "")
	nodes := nodeInWords.FindAllString(step, -1)
	u.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	forEach := func(do func(node string)) {
		for _, node := range nodes {
			do(node)
		}
	}
	switch _, command, isCommand := strings.Cut(step, " minikafka "); {
	case electUnless.MatchString(step):
		match := electUnless.FindStringSubmatch(step)
		if number, _ := strconv.Atoi(match[1]); fmt.Sprint(u.partitions()[number].Leader) != match[2] {
			u.must("elect orders/%d --unclean=true", number)
		}
	case isCommand:
		u.must("%s", command)
	case step == "elect an unclean leader":
		u.must("elect %s --unclean=true", partition)
	case step == "heal all links":
		u.must("heal")
	case step == "release its held followers":
		u.must("release %s", partition)
	case strings.HasPrefix(step, "repair the disk of "):
		forEach(func(node string) { u.must("disk %s", node) })
	case strings.HasPrefix(step, "crash "):
		forEach(func(node string) { u.must("crash %s", node) })
	case strings.HasPrefix(step, "bring back "):
		forEach(u.bringBack)
	default: // The cluster has settled, so the advice to wait is wrong too.
		u.t.Fatalf("this step cannot be followed: %s", step)
	}
}

// bringBack resumes or restarts a broker, or a majority of the controllers.
func (u *user) bringBack(name string) {
	isDown := func(n cluster.Node) bool { return n.State() != cluster.Running }
	nodes := slices.DeleteFunc(u.e.cluster.Controllers(), func(n cluster.Node) bool { return !isDown(n) })
	if id, err := ParseID(name); err == nil {
		broker, _ := u.e.cluster.Broker(id)
		nodes = []cluster.Node{broker}
	} else {
		nodes = nodes[min(len(nodes), u.controllers/2):]
	}
	for _, n := range nodes {
		if n.State() == cluster.Paused {
			u.must("resume %s", names(n)[0])
		} else {
			u.must("restart %s", names(n)[0])
		}
	}
}

// checkWrites requires that each partition takes a record, once the status shows no trouble. A fault that only a write
// brings to light may refuse the record, if the status then has advice again.
func (u *user) checkWrites() {
	for _, p := range u.partitions() {
		if len(u.e.cluster.Status().Troubles()) > 0 {
			return
		}
		var err error
		for range 3 { // Each try may halt a broker with a full disk.
			u.written++
			if _, err = u.e.cluster.Produce("orders", p.Partition, minikafka.Values(fmt.Sprint("probe-", u.written))...); err == nil {
				break
			}
			time.Sleep(settled)
		}
		time.Sleep(settled)
		if status := u.e.cluster.Status(); err != nil && len(status.Troubles()) == 0 {
			u.t.Fatalf("the status has no advice, but a write fails: %v\n%v", err, status)
		}
	}
}
