package audit_test

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/command/reportcard"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	slowLink = 150 * time.Millisecond
	// keyRun is how many records in a row of a partition have the same key.
	keyRun = 4
)

// TestDurability lets clients write with acks=all to topics with retention, with and without compaction, through
// failovers on slow links. After each failover, every replica leads once, and must have what the client has reported as
// delivered. The audit has no say in this.
func TestDurability(t *testing.T) {
	t.Parallel()
	golang, seeds := "", seed.Several(t, 1)
	for _, c := range libraries.Chosen(t) {
		if c.Module != "" && golang == "" {
			golang = libraries.BuildGolang(t)
		}
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			p := c.Program(t, golang)
			if c.Name == "kafkajs" { // else it reports refused records as delivered: KafkajsLosesRecords
				p.Env = append(p.Env, "ONE_PARTITION=1")
			}
			for _, s := range seeds {
				for _, policy := range []string{"delete", "compact,delete"} {
					t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d,%s", s, policy), func(t *testing.T) {
						t.Parallel()
						newOrdeal(t, p, policy, 8*time.Second, s).pass()
					})
				}
			}
		})
	}
}

// ordeal is a producer that passes through several failovers.
type ordeal struct {
	*run
	seed      uint64
	compacts  bool
	retention time.Duration
	admin     *kgo.Client
	finish    func()                // ends the sending
	all       []*reportcard.Adapter // the producer, and those that it has replaced
	deleted   [partitions]int

	mu     sync.Mutex
	sentAt []time.Time // by value

	// How often a delivered record was looked for, and was found, or replaced by a later one. How many producers got stuck.
	found, compacted, replaced int
}

func newOrdeal(t *testing.T, p libraries.Program, policy string, retention time.Duration, seed uint64, options ...minikafka.Option) *ordeal {
	config := minikafka.TopicConfig
	usual := []minikafka.Option{
		minikafka.Brokers(3), minikafka.WaitTimeout(libraries.Starting), minikafka.Config("min.insync.replicas", "2"),
		// Slow followers stay in sync, and only brokers that have ended are fenced, however busy the machine is.
		minikafka.Config("replica.lag.time.max.ms", fmt.Sprint(libraries.Starting.Milliseconds())),
		minikafka.Config("broker.session.timeout.ms", fmt.Sprint(libraries.Starting.Milliseconds())),
		minikafka.Config("log.cleaner.backoff.ms", "50"), minikafka.Config("log.retention.check.interval.ms", "50"),
		minikafka.Topic(topic, partitions, config("cleanup.policy", policy), config("segment.ms", "100"),
			config("min.cleanable.dirty.ratio", "0"), config("retention.ms", fmt.Sprint(retention.Milliseconds()))),
	}
	c := minikafka.Start(t, append(usual, options...)...)
	admin, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(admin.Close)
	o := &ordeal{run: &run{t: t, program: p, Cluster: c}, seed: seed, compacts: policy != "delete", retention: retention, admin: admin}
	o.key = func(value int) string {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.sentAt = append(o.sentAt, time.Now())
		return strconv.Itoa(value / (partitions * keyRun))
	}
	return o
}

// pass runs the failovers, in an order and on partitions that follow from the seed.
func (o *ordeal) pass() {
	o.startProducer()
	defer func() { o.finish() }()
	o.awaitDelivery(libraries.Starting)
	failovers := []func(partition int32){o.twoLeadersAndDeleteRecords, o.returnWithSurplus, o.chaos}
	for i := range uint64(len(failovers)) {
		moment()
		failovers[(o.seed+i)%uint64(len(failovers))](int32((o.seed/3 + i) % partitions))
		o.Heal()
		o.WaitHealthy()
		o.readEveryReplica()
		o.awaitDelivery(5 * time.Second)
	}
	overdue := func(sent time.Time) bool { return time.Since(sent) > o.retention+time.Second }
	o.Wait("retention", func() bool {
		return overdue(o.sentTimes()[0]) && !slices.ContainsFunc(o.Records(topic), func(r minikafka.Record) bool { return overdue(r.Timestamp) })
	})
	o.readEveryReplica()
	o.t.Logf("%d records sent; delivered ones were found %d times, and replaced by later ones %d times; %d producers got stuck",
		len(o.sentTimes()), o.found, o.compacted, o.replaced)
	if o.found == 0 || o.compacts && o.compacted == 0 {
		o.t.Error("no record was judged, or none was compacted")
	}
}

func (o *ordeal) startProducer() {
	o.producer = start(o.t, o.program, "produce", o.Bootstrap())
	o.all = append(o.all, o.producer)
	finish, producer := o.keepSending(10*time.Millisecond), o.producer
	o.finish = func() { producer.Kill(); finish() }
}

func (o *ordeal) sentTimes() []time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.sentAt
}

func (o *ordeal) delivered(value int) bool {
	return slices.ContainsFunc(o.all, func(p *reportcard.Adapter) bool {
		outcome := p.Outcome(strconv.Itoa(value))
		return outcome == "delivered"
	})
}

// awaitDelivery waits until a new record of each partition is delivered. It replaces a producer that is stuck, as some
// get: see the report card.
func (o *ordeal) awaitDelivery(limit time.Duration) {
	from := len(o.sentTimes())
	works := func() bool {
		done := map[int]bool{}
		for value := from; value < len(o.sentTimes()); value++ {
			if o.delivered(value) {
				done[value%partitions] = true
			}
		}
		return len(done) == partitions
	}
	if libraries.Await(limit, works) {
		return
	}
	o.replaced++
	o.finish()
	o.startProducer()
	if !libraries.Await(libraries.Starting, works) {
		o.t.Fatal("a new producer delivers nothing to a healthy cluster")
	}
}

// others returns the brokers that follow one, in turn.
func (o *ordeal) others(n *minikafka.Node) (second, third *minikafka.Node) {
	return o.Broker((n.ID() + 1) % 3), o.Broker((n.ID() + 2) % 3)
}

func (o *ordeal) slowDown(n *minikafka.Node) {
	second, third := o.others(n)
	for _, other := range []*minikafka.Node{second, third} {
		o.Delay(n, other, slowLink, 0)
		o.Delay(other, n, slowLink, 0)
	}
}

// twoLeadersAndDeleteRecords leaves a slow member of the ISR with records that it must remove, while the log start
// moves. Then the leader crashes: at once if that member has lost committed records.
func (o *ordeal) twoLeadersAndDeleteRecords(partition int32) {
	first := o.Leader(topic, partition)
	second, third := o.others(first)
	moment() // so that the deleted records reach into this leader's epoch
	committed := o.Partition(topic, partition).HighWatermark
	records := o.Records(topic, partition)
	release := o.HoldReplication(topic, partition)
	moment()
	o.slowDown(first)
	o.MoveLeader(topic, partition, second.ID())
	release()
	o.MoveLeader(topic, partition, third.ID())
	o.deleteRecords(partition, records[:max(0, len(records)-3)])
	libraries.Await(time.Second, func() bool { return o.Partition(topic, partition).Log(first.ID()).LogEnd < committed })
	third.Crash()
	second.Crash()
	moment()
	second.Restart()
	third.Restart()
}

// deleteRecords deletes the first records of a partition. It does not wait for the followers.
func (o *ordeal) deleteRecords(partition int32, records []minikafka.Record) {
	if len(records) == 0 {
		return
	}
	for _, r := range records {
		value, _ := strconv.Atoi(string(r.Value))
		o.deleted[partition] = max(o.deleted[partition], value+1)
	}
	start := records[len(records)-1].Offset + 1
	q := kmsg.NewPtrDeleteRecordsRequest()
	q.TimeoutMillis = 1
	q.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: start}}}}
	o.Wait("DeleteRecords", func() bool {
		leader := o.WaitLeader(topic, partition).ID()
		_, _ = o.admin.Broker(int(leader)).Request(o.t.Context(), q) // fails until the leader knows its high watermark
		return o.Partition(topic, partition).Log(leader).LogStart >= start
	})
}

// returnWithSurplus crashes a leader with records that nobody else has. Two others lead before it returns on slow links.
func (o *ordeal) returnWithSurplus(partition int32) {
	first := o.Leader(topic, partition)
	release := o.HoldReplication(topic, partition)
	moment()
	first.Crash()
	release()
	second, third := o.others(first)
	if o.WaitLeader(topic, partition) == third {
		third = second
	}
	moment()
	o.MoveLeader(topic, partition, third.ID())
	moment()
	o.slowDown(first)
	first.Restart()
	libraries.Await(2*time.Second, func() bool { return slices.Contains(o.Partition(topic, partition).ISR, first.ID()) })
	third.Crash()
	moment()
	third.Restart()
}

func (o *ordeal) chaos(partition int32) {
	o.slowDown(o.Leader(topic, partition))
	o.Chaos(o.seed, cluster.ChaosOptions{For: 2 * time.Second, Every: 400 * time.Millisecond, Lasting: 600 * time.Millisecond, Kinds: []cluster.Mishap{
		cluster.MishapCrash, cluster.MishapShutdown, cluster.MishapPause, cluster.MishapLostAnswers,
	}})()
}

// readEveryReplica lets each broker lead each partition, and compares what it serves with the producers' books.
func (o *ordeal) readEveryReplica() {
	for _, b := range o.Brokers() {
		for partition := range int32(partitions) {
			var promised []int
			for value := int(partition); value < len(o.sentTimes()); value += partitions {
				if value >= o.deleted[partition] && o.delivered(value) {
					promised = append(promised, value)
				}
			}
			o.WaitISR(topic, partition)
			o.MoveLeader(topic, partition, b.ID())
			if lost := o.lost(promised, o.Records(topic, partition)); len(lost) > 0 {
				o.t.Fatalf("%v leads %s/%d without these records, which were delivered: %v\n%v", b, topic, partition, lost, o.Audit())
			}
		}
	}
}

// lost returns the promised values that are not among the records, unless retention or compaction explains it.
// Retention removes only old records, and only at the start of the log.
func (o *ordeal) lost(promised []int, records []minikafka.Record) (lost []int) {
	has, newest, oldest := map[int]bool{}, map[int]int{}, math.MaxInt
	for i, r := range records {
		value, _ := strconv.Atoi(string(r.Value))
		key := value / (partitions * keyRun)
		has[value], newest[key] = true, max(newest[key], value)
		if i == 0 {
			oldest = value
		}
	}
	sentAt := o.sentTimes()
	for _, value := range promised {
		switch {
		case has[value]:
			o.found++
		case o.compacts && newest[value/(partitions*keyRun)] > value:
			o.compacted++
		case value > oldest || time.Since(sentAt[value]) < o.retention:
			lost = append(lost, value)
		}
	}
	return lost
}
