package advice_test

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/command/reportcard"
	"github.com/minikafka/minikafka/internal/testkit/quiet"
)

const topic = "orders"

// releaseFlag tries a release before the oldest that a config names. internal/audit/advice/safe.go lists those that fail.
var releaseFlag = flag.String("release", "", "the release that is tried as the oldest, instead of the one that the config names")

// adviceSample has the modes that are explored unless -client is given.
var adviceSample = map[string]string{"franz-go": "produce", "sarama": "transact", "kafka-go": "produce"}

// TestAdvice applies the safe config of each library on top of careless settings, and explores the producer strictly.
// It does so with the current release, with the oldest that the config allows, and on top of short and of generous timeouts.
// The records are an hour old.
func TestAdvice(t *testing.T) {
	t.Parallel()
	chosen := libraries.Chosen(t)
	isSample := !libraries.HasFlag()
	if isSample {
		chosen = slices.DeleteFunc(slices.Clone(libraries.All), func(c libraries.Client) bool { return adviceSample[c.Name] == "" })
	}
	golang := ""
	for _, c := range chosen {
		if c.Module != "" && golang == "" {
			golang = libraries.BuildGolang(t)
		}
		current := advised{Client: c, program: c.Program(t, golang)}
		inParallel(t, c.Name+"-quiet", current.causesNoWarning)
		if isSample {
			inParallel(t, c.Name, func(t *testing.T) { current.explore(t, adviceSample[c.Name], minikafka.ExploreOptions{Runs: 24}) })
			continue
		}
		inParallel(t, c.Name+"/careless", current.isToldTheConfig)
		inParallel(t, c.Name+"@"+current.program.Version, current.runAll)
		inParallel(t, c.Name+"-traffic", current.survivesEachTraffic)
		inParallel(t, c.Name+"-impatient", advised{Client: c, program: current.program, isImpatient: true}.runAll)
		inParallel(t, c.Name+"-generous", advised{Client: c, program: current.program, generous: generous[c.Name]}.outlastsAnElection)
		if oldest := cmp.Or(*releaseFlag, advice.Libraries[c.Name].Safe.Since); oldest != current.program.Version {
			inParallel(t, c.Name+"@"+oldest, func(t *testing.T) {
				advised{Client: c, program: c.Release(t, current.program, oldest)}.runAll(t)
			})
		}
	}
}

func inParallel(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}

// advised is a release of a library whose user follows the advice.
type advised struct {
	libraries.Client
	program libraries.Program
	// isImpatient is set if the user had made all timeouts short.
	isImpatient bool
	// generous are the long timeouts and the many retries that the user had set.
	generous []string
}

func (a advised) runAll(t *testing.T) {
	inParallel(t, "produce", func(t *testing.T) {
		a.explore(t, "produce", minikafka.ExploreOptions{Also: []string{"all-brokers-down", "power-cut"}})
	})
	if a.Lacks != reportcard.Transactions {
		inParallel(t, "transact", func(t *testing.T) { a.explore(t, "transact", minikafka.ExploreOptions{}) })
	}
	inParallel(t, "commit", a.survivesLongOutagesAtACommit)
	if a.isImpatient {
		inParallel(t, "slow-start", a.survivesASlowStart)
	}
	if !a.must(leaveSilentConnections) {
		inParallel(t, "silence", a.leavesASilentConnection)
	}
}

func safeCluster(more ...minikafka.Option) []minikafka.Option {
	return append(more, minikafka.Brokers(3), minikafka.Topic(topic, 1, minikafka.TopicConfig("min.insync.replicas", "2")),
		minikafka.WaitTimeout(libraries.Starting), minikafka.LogLevel(slog.LevelError))
}

func (a advised) explore(t *testing.T, mode string, x minikafka.ExploreOptions) {
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) { a.placeOrders(t, c, mode) }, safeCluster(a.strictly(mode, x))...)
}

func (a advised) strictly(mode string, x minikafka.ExploreOptions) minikafka.Option {
	x.Strict = true
	x.Parallel = 16
	x.Timeout = 2 * time.Minute
	x.Budget = time.Hour
	if a.must(dropDuplicates) || (mode == "transact" && a.must(restartTransactions)) {
		x.Accept = []string{"duplicated"}
	}
	return minikafka.Exploring(x)
}

// isToldTheConfig shows that the careless settings lose a record, and that the report then ends with the config.
func (a advised) isToldTheConfig(t *testing.T) {
	c := minikafka.Start(t, safeCluster()...)
	c.Accept("lost")
	staged := c.Accident(minikafka.CrashBeforeReplication, topic, 0)
	a.start(t, c, "produce", a.carelessSettings()).send(orders[0])
	staged.Wait()
	if report := c.Audit(); len(report.Lost()) == 0 || !strings.HasSuffix(report.String(), advice.SafeConfigs(a.Name)+"\n") {
		t.Errorf("want a lost record and the config for %s, got:\n%v", a.Name, report)
	}
}

// causesNoWarning sends to a healthy cluster, and then through a rolling restart.
func (a advised) causesNoWarning(t *testing.T) {
	c := minikafka.Start(t, safeCluster(quiet.Brokers(t))...)
	p := a.start(t, c, "produce", a.safeSettings())
	sent := 0
	send := func() {
		sent++
		id := fmt.Sprintf("order-%03d", sent)
		p.send(id)
		if err := p.result(id); err != nil && !a.must(sendAgain) {
			t.Errorf("%s: %v", id, err)
		}
	}
	send()
	quiet.RollingRestart(c, send)
}

// leavesASilentConnection keeps the connection silent for ever. An exploration would end that after its outage.
func (a advised) leavesASilentConnection(t *testing.T) {
	c := minikafka.Start(t, safeCluster()...)
	defer c.Accident(minikafka.SilentConnection, topic, 0, minikafka.Outage(time.Hour)).End()
	a.storesAllOrders(t, c)
}

// outlastsAnElection leaves the partition without a leader for longer than sarama and aiokafka wait with only their safe configs.
// It then commits a transaction, because libraries refuse some combinations of timeouts only with a transactional id.
func (a advised) outlastsAnElection(t *testing.T) {
	c := minikafka.Start(t, safeCluster()...)
	c.Accident(minikafka.NoLeader, topic, 0, minikafka.Outage(50*time.Second))
	a.storesAllOrders(t, c)
	if a.Lacks == reportcard.Transactions {
		return
	}
	if err := a.sendInTurn(t, minikafka.Start(t, safeCluster()...), "transact", orders[:1], false); err != nil {
		t.Error(err)
	}
}

// survivesASlowStart delays the first responses for longer than the short timeouts. Accidents only begin with the first record.
func (a advised) survivesASlowStart(t *testing.T) {
	// If all responses are slow, a producer may only ask for its id when they are quick again.
	for name, apis := range map[string][]string{"all-requests": nil, "producer-id": {"InitProducerID"}} {
		t.Run(name, func(t *testing.T) {
			c := minikafka.Start(t, safeCluster()...)
			c.Fault(lasting(10*time.Second, minikafka.Fault{APIs: apis, DelayAnswer: 2 * time.Second}))
			a.storesAllOrders(t, c)
		})
	}
}

func (a advised) storesAllOrders(t *testing.T, c *minikafka.Cluster) {
	a.placeOrders(t, c, "produce")
	stored := minikafka.Strings(c.Records(topic))
	if a.must(dropDuplicates) {
		stored = slices.Compact(stored)
	}
	if !slices.Equal(stored, orders) {
		t.Errorf("the log has %v, want %v:\n%v", stored, orders, c.Audit())
	}
}

// TestOverlappingSendsAreReordered shows that kafkajs needs the comment of its config: the settings alone do not keep the order.
func TestOverlappingSendsAreReordered(t *testing.T) {
	t.Parallel()
	const overlap = "OVERLAP" // for the adapter, which inherits it
	install.Node(t)
	if os.Getenv(overlap) != "" {
		kafkajs := libraries.Chosen(t)[0]
		a := advised{Client: kafkajs, program: kafkajs.Install(t)}
		var ids []string
		for i := range 10 { // Each send has its own random backoff, so a few could stay in order by chance.
			ids = append(ids, fmt.Sprintf("order-%03d", i))
		}
		strict := minikafka.Exploring(minikafka.ExploreOptions{Strict: true})
		minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
			a.start(t, c, "produce", a.safeSettings()).sendOverlapping(c, ids)
		}, safeCluster(strict)...)
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-client=kafkajs", "-test.timeout=10m", "-test.run=^"+t.Name()+"/no-leader@orders/0_2$")
	cmd.Env = append(os.Environ(), overlap+"=1")
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), ": Reordered: ") {
		t.Errorf("want a failure for reordered records, got %v:\n%s", err, out)
	}
}
