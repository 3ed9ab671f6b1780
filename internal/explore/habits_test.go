package explore_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/ports"
)

// readTwo fails the test unless it gets two orders before a context ends.
func readTwo(ctx context.Context, t *testing.T, reader *kgo.Client) {
	for n := 0; n < 2; n += reader.PollFetches(ctx).NumRecords() {
		if ctx.Err() != nil {
			t.Fatalf("the reader has got only %d orders", n)
		}
	}
}

func readsBack(t *testing.T, c *minikafka.Cluster) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	readTwo(ctx, t, producer(t, c, kgo.ConsumeTopics("orders")))
}

type step = func(*testing.T, *minikafka.Cluster)

// inTurn returns a test that takes some steps.
func inTurn(steps ...step) step {
	return func(t *testing.T, c *minikafka.Cluster) {
		for _, take := range steps {
			take(t, c)
		}
	}
}

func inFirstRun(take step) step {
	return func(t *testing.T, c *minikafka.Cluster) {
		if c.FirstRun() {
			take(t, c)
		}
	}
}

func unreported(t *testing.T, c *minikafka.Cluster) { _ = sell(t.Context(), producer(t, c), "order-") }

func deletesOrders(_ *testing.T, c *minikafka.Cluster) { c.DeleteTopic("orders") }

func assertsSuccess(t *testing.T, c *minikafka.Cluster) {
	err := sendTo(t, c, "orders", "order-0")
	c.Sent("orders", "order-0", err)
	if err != nil {
		t.Error(err)
	}
}

// afterTheClock returns a test whose topic gets another name after each few runs.
func afterTheClock(runsPerSecond int, opts ...kgo.Opt) step {
	runs := 0
	return func(t *testing.T, c *minikafka.Cluster) {
		topic := fmt.Sprint("bills-", 1798770000+os.Getpid()+runs/runsPerSecond)
		runs++
		c.CreateTopic(topic, 1)
		sendTwo(t, c, topic, opts...)
	}
}

// losesBeforeTheClock returns a test that is careless until its topic gets another name, after its first run with an accident.
func losesBeforeTheClock() step {
	runs := 0
	return func(t *testing.T, c *minikafka.Cluster) {
		topic, opts := "bills-1798770000", acks1
		if runs++; runs > 3 {
			topic, opts = "bills-1798770001", nil
		}
		c.CreateTopic(topic, 1)
		sendTwo(t, c, topic, opts...)
	}
}

func overTCP(o *minikafka.Options) {
	o.Explore.VirtualTime = false
	o.Explore.Outage = 100 * time.Millisecond
}

const (
	addTheLine  = "fix +Add `if !c.FirstRun\\(\\) { return }` after the last call of Sent"
	moveTheLine = "Move the line with FirstRun after all sends"
	markAsInput = `cluster's Produce, or add the option Ignore: \[\]string{"orders"}`
)

// habitSubjects are tests as teams write them: they read their records back, and name their topics anew.
var habitSubjects = map[string]subject{
	"reader behind the line": {test: inTurn(twoOrders, inFirstRun(readsBack)), options: strictly(noGaps), passes: true, want: "(?s)pause@orders/0_2.*20 runs with an accident each: 20 were fine"},
	"commit behind the line": {
		options: onlyWith("leader-moves", noGaps, overTCP), passes: true, want: "2 runs with an accident each: 2 were fine",
		test: inTurn(twoOrders, inFirstRun(func(t *testing.T, c *minikafka.Cluster) {
			reader := producer(t, c, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("check"))
			readTwo(t.Context(), t, reader)
			if err := reader.CommitUncommittedOffsets(t.Context()); err != nil {
				t.Error(err)
			}
		})),
	},
	"reader that misses a lost record": {options: strict, want: `Lost: "order-1"`, test: func(t *testing.T, c *minikafka.Cluster) {
		reliable(t, c)
		c.Sent("orders", "order-1", nil)
		inFirstRun(readsBack)(t, c)
	}},
	"teardown in each run":             {test: inTurn(twoOrders, deletesOrders), options: earlyCrash, want: "Not tested: the resends to orders"},
	"teardown behind the line":         {test: inTurn(twoOrders, inFirstRun(deletesOrders)), options: strictly(noGaps), passes: true, want: `20 were fine.*\s+Checked: .*\s+Unlike`},
	"check behind the line that fails": {test: inTurn(reliable, inFirstRun(readsBack)), options: strict, want: "fails without faults"},

	"reader without the line": {
		test: inTurn(twoOrders, readsBack), options: strict, once: "got only",
		want: "(?s)" + addTheLine + ".*" + markAsInput + `.*Only \d of 20 possible runs`,
	},
	"reader without the line that hangs": {options: strict, want: "(?s)Hung: .*" + addTheLine + ".* 1 hung", test: func(t *testing.T, c *minikafka.Cluster) {
		twoOrders(t, c)
		readTwo(t.Context(), t, producer(t, c, kgo.ConsumeTopics("orders")))
	}},
	"reader without the line, beside other runs": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{Parallel: 4}, overTCP), want: addTheLine, once: "=== RUN   TestSubject/write-refused",
		test: func(t *testing.T, c *minikafka.Cluster) {
			if assertsSuccess(t, c); !t.Failed() {
				producer(t, c, kgo.ConsumeTopics("orders")).PollFetches(t.Context())
			}
		},
	},
	"reader without the line or a refusal": {test: inTurn(twoOrders, readsBack), options: earlyCrash, want: "Not tested: the flush of orders.*FirstRun"},
	"reader before the line": {
		options: onlyWith("no-leader", noGaps), want: "fix +If the consumer of orders only checks the records, start it only if FirstRun",
		test: func(t *testing.T, c *minikafka.Cluster) {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			twoOrders(t, c)
			readTwo(ctx, t, producer(t, c, kgo.ConsumeTopics("orders")))
			c.FirstRun()
		},
	},
	"assertion without the line": {test: assertsSuccess, options: refusals, want: addTheLine},
	"assertion before the line":  {test: inTurn(assertsSuccess, inFirstRun(inTurn())), options: refusals, want: "move it after the line with FirstRun"},

	"line before the sends":   {test: inFirstRun(twoOrders), options: strict, want: `only the first run calls Sent\s+fix +` + moveTheLine},
	"line before each client": {test: inFirstRun(unreported), want: `only the first run connects.*\s+fix +` + moveTheLine},
	"line after the first one": {options: refusals, want: `only the first run calls Sent for orders at habits_test.go:\d+, .*\s+fix +` + moveTheLine, test: inTurn(reliable, inFirstRun(func(t *testing.T, c *minikafka.Cluster) {
		c.Sent("orders", "order-1", sendTo(t, c, "orders", "order-1"))
	}))},
	"line before Sent": {options: strict, want: moveTheLine, test: inTurn(unreported, inFirstRun(func(_ *testing.T, c *minikafka.Cluster) {
		c.Sent("orders", "order-0", nil)
	}))},
	"line before a second call of a helper": {options: refusals, want: `only the first run calls Sent for orders`, test: func(t *testing.T, c *minikafka.Cluster) {
		for i := 0; i < 2 || (i < 3 && c.FirstRun()); i++ {
			id := fmt.Sprint("order-", i)
			c.Sent("orders", id, sendTo(t, c, "orders", id))
		}
	}},
	"more sends in the first run": {options: refusals, passes: true, want: "the last sends to orders, because only the first run sends 1 further record", test: func(t *testing.T, c *minikafka.Cluster) {
		sends := 2
		if c.FirstRun() { // as when a test sends for a fixed time
			sends++
		}
		for i := range sends {
			id := fmt.Sprint("order-", i)
			c.Sent("orders", id, sendTo(t, c, "orders", id))
		}
	}},
	"line before a second topic": {options: refusals, want: `only the first run calls Sent for bills-\w+`, test: inTurn(twoOrders, inFirstRun(func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, newTopic(c, "bills"))
	}))},
	"line before a second topic without Strict": {passes: true, want: `the last sends to bills-\w+`, test: inTurn(twoOrders, inFirstRun(func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, newTopic(c, "bills"))
	}))},
	"line after the reader":      {test: inTurn(twoOrders, readsBack, inFirstRun(inTurn())), options: earlyCrash, want: "Not tested: the flush of orders"},
	"all checks behind the line": {test: inTurn(unreported, inFirstRun(readsBack)), passes: true, want: "Not tested: the checks after FirstRun"},

	"input from a producer":             {test: inTurn(careless, readsBack), want: "(?s)Lost: .*" + markAsInput},
	"input from a producer with Strict": {test: inTurn(careless, readsBack), options: strict, want: "(?s)has none for orders.*" + markAsInput},

	"name per run without Strict": {want: `Lost: "order-1" in bills-\w+`, never: "Not tested", test: func(t *testing.T, c *minikafka.Cluster) {
		twoOrders(t, c)
		sendTwo(t, c, newTopic(c, "bills"), acks1...)
	}},
	"only a name per run without Strict": {want: `Lost: "order-1" in bills-\w+`, test: func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, newTopic(c, "bills"), acks1...)
	}},
	"name per run without Strict and Sent": {passes: true, want: "3 were fine", test: func(t *testing.T, c *minikafka.Cluster) {
		_ = sendTo(t, c, newTopic(c, "bills"), "bill-0")
	}},
	"one replica without Strict": {want: `(?s)could not tell: single has only one replica.*Accept: \[\]string{"unsafe"}`, test: func(t *testing.T, c *minikafka.Cluster) {
		c.CreateTopic("single", 1, minikafka.ReplicationFactor(1))
		sendTwo(t, c, "single")
	}},
	"accepted replica without Strict": {options: func(o *minikafka.Options) { o.Explore.Accept = []string{"unsafe"} }, passes: true, want: "Not tested: the acks and elections of single, because it has only one replica", test: func(t *testing.T, c *minikafka.Cluster) {
		c.CreateTopic("single", 1, minikafka.ReplicationFactor(1))
		sendTwo(t, c, "single")
	}},
	"name without a fixed word": {options: refusals, want: `(?s)has none for \w{26}\n.*give it a fixed name`, test: func(t *testing.T, c *minikafka.Cluster) {
		topic := rand.Text()
		c.CreateTopic(topic, 1)
		_ = sendTo(t, c, topic, "beat")
	}},
	"clock": {test: afterTheClock(5), options: strictly(noGaps), passes: true, once: "crashes before its followers have record 2", want: `faults: 2 records in bills-\d+\.\s+20 runs with an accident each: 20 were fine`},
	"clock beside a random name": {options: earlyCrash, want: `Lost: "order-." in bills-\d+/0`, test: inTurn(afterTheClock(2, acks1...), func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, newTopic(c, "bills-audit"))
	})},
	"clock with a loss":    {test: afterTheClock(3, acks1...), options: earlyCrash, want: `Lost: "order-1" in bills-\d+/0`},
	"clock after a loss":   {test: losesBeforeTheClock(), options: earlyCrash, want: "1 run lost records"},
	"clock without Strict": {test: afterTheClock(3), passes: true, want: `@bills-\.\.\./.*\s(?s:.*)3 were fine`, never: "Not tested"},

	"subtests of its own": {options: overTCP, want: "Lost: ", test: func(t *testing.T, c *minikafka.Cluster) {
		t.Run("sell", func(t *testing.T) { careless(t, c) })
	}},
}

func TestRerunIncludesInnerSubtests(t *testing.T) {
	t.Parallel()
	out, passed := goTest(t, "subtests of its own", "^TestSubject$/^crash-before-replication@orders$/^0_3$/^alone$")
	checkFailure(t, out, passed, "1 run lost records")
}

func TestMessagesHaveRealNames(t *testing.T) {
	t.Parallel()
	if out, _ := goTest(t, "name per run", "^TestSubject$"); strings.Contains(out, "*") || !regexp.MustCompile(`leader of bills-\w{26}/0`).MatchString(out) {
		t.Errorf("want the topic's own name, and no star:\n%s", out)
	}
}

func TestFirstRun(t *testing.T) {
	if !minikafka.Start(t).FirstRun() {
		t.Error("FirstRun is false outside an exploration")
	}
	var answers []bool
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		reliable(t, c)
		answers = append(answers, c.For(t).FirstRun())
	}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{VirtualTime: true, Runs: 1}))
	if got := fmt.Sprint(answers); got != "[true false false false]" {
		t.Errorf("got %s for three runs without faults and one with an accident", got)
	}
}

// This test is not parallel, because other tests would free these ports by retiring theirs.
func TestPortsOfAFinishedTestAreNotPickedAgain(t *testing.T) {
	var used []string
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		used = append(used, c.Addrs()...)
		reliable(t, c)
	}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{Runs: 1}), overTCP)
	t.Run("Start", func(t *testing.T) { used = append(used, minikafka.Start(t, minikafka.Brokers(3)).Addrs()...) })

	for range 20_000 { // Linux picks among about 7,000 ports.
		if guard, address := ports.Guard("127.0.0.1:0"); guard != nil {
			_ = guard.Close()
			if slices.Contains(used, address) {
				t.Fatalf("a later cluster could get %s", address)
			}
		}
	}

	chosen := used[len(used)-1]
	if got := minikafka.Start(t, minikafka.Brokers(1), minikafka.Listen(chosen)).Bootstrap(); got != chosen {
		t.Errorf("the cluster listens on %s, want %s, which the test has chosen", got, chosen)
	}
}
