package explore_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// TestSubjectsNeighbor has a name that begins like that of TestSubject.
func TestSubjectsNeighbor(t *testing.T) {
	t.Skip("a replay line must not choose this test")
}

func TestReplayLineChoosesOneRun(t *testing.T) {
	t.Parallel()
	out, _ := goTest(t, "silent", "^TestSubject$")
	line := regexp.MustCompile(`go test .*-run '(.*)'`).FindStringSubmatch(out)
	if line == nil {
		t.Fatalf("no replay line in:\n%s", out)
	}
	out, passed := goTest(t, "silent", line[1])
	if passed || !strings.Contains(out, "1 run with an accident: 1 run lost records") || strings.Contains(out, "Neighbor") {
		t.Errorf("%s has passed: %v\n%s", line[0], passed, out)
	}
}

func TestTwoExplorationsInOneTest(t *testing.T) {
	t.Parallel()
	runs := 0
	for range 2 {
		minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
			runs++
			if strings.Contains(t.TempDir(), "#") {
				t.Errorf("the directory of %s does not fit into a URI", t.Name())
			}
			reliable(t, c)
		}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{VirtualTime: true, Runs: 1}))
	}
	if runs < 6 {
		t.Errorf("got %d runs, want two without faults and one with an accident in each exploration", runs)
	}
}

// TestThreeCalls explores a topic before and after the producer test. The last two calls have findings.
func TestThreeCalls(t *testing.T) {
	if os.Getenv(subjectEnv) == "" {
		t.Skip("another test runs this one in a process of its own")
	}
	virtual := minikafka.Exploring(minikafka.ExploreOptions{VirtualTime: true})
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) { sendTwo(t, c, "bills") }, minikafka.Topic("bills", 1), virtual)
	minikafka.TestProducer(t, "orders", func(c *minikafka.Cluster) (minikafka.Producer, error) {
		client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext)}, acks1...)...)
		send := func(m minikafka.Message) {
			m.Done(client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Key: []byte(m.Key), Value: []byte(m.ID)}).FirstErr())
		}
		stop := func() error {
			client.Close()
			return nil
		}
		return minikafka.Producer{Send: send, Close: stop}, err
	}, virtual)
	minikafka.Explore(t, careless, minikafka.Topic("orders", 1), virtual)
}

func TestReplayLineChoosesARunOfALaterCall(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{
		"^TestThreeCalls$/^single$/^crash-before-replication@2$",
		"^TestThreeCalls$/^crash-before-replication@orders$/^0_1$",
	} {
		t.Run(pattern, func(t *testing.T) {
			t.Parallel()
			if out, passed := goTest(t, "any", pattern); passed || !strings.Contains(out, "Lost: ") || strings.Contains(out, "no run of this test") {
				t.Errorf("passed: %v; want a loss, and no complaint about -run in:\n%s", passed, out)
			}
		})
	}
}

// IDEs and gotestsum repeat a failed subtest by its name.
func TestRerunOfASubtestFails(t *testing.T) {
	t.Parallel()
	anchored := func(name string) string { return "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$" }
	quoted := func(name string) string { return `^\Q` + strings.ReplaceAll(name, "/", `\E$/^\Q`) + `\E$` }
	const retrying = "retry that succeeds only after a short outage"
	for _, c := range []struct{ subject, pattern, want string }{
		{"careless", anchored("TestSubject/crash-before-replication@orders/0_3/alone"), "1 run lost records"},
		{"careless", anchored("TestSubject/crash-before-replication@orders/0_3/again"), "1 run lost records"},
		{"careless", quoted("TestSubject/crash-before-replication@orders/0_2"), "1 run lost records"},
		{"careless", anchored("TestSubject/crash-before-replication@orders/0_4"), "no accident took place"},
		{retrying, anchored("TestSubject/no-leader@orders/0_3/short-outage"), "1 run duplicated records"},
		{retrying, anchored("TestSubject/no-leader@orders/0_3/alone/short-outage"), "1 run duplicated records"},
		{retrying, anchored("TestSubject/no-leader@orders/0_3/short-outage/2"), "1 run duplicated records"},
		{"nil map without faults", anchored("TestSubject/without-faults/2"), "nil map"},
	} {
		t.Run(c.pattern, func(t *testing.T) {
			t.Parallel()
			if out, passed := goTest(t, c.subject, c.pattern); passed || !strings.Contains(out, c.want) {
				t.Errorf("passed: %v; want %q in:\n%s", passed, c.want, out)
			}
		})
	}
}

func TestPatternThatChoosesNoRun(t *testing.T) {
	t.Parallel()
	for pattern, passes := range map[string]bool{
		"TestSubject$/pause@orders/0#2":        false, // as the summary spells it
		"Subject$/pause@orders/0#2":            false,
		"TestSubject$/without-faults#01":       false,
		"TestSubject$/puase":                   false,
		"TestSubject$/power-cut":               false, // The plan does not have it.
		"TestNone|TestSubject$/pause@ordres":   false,
		"TestSubject$/without-faults":          true,
		"TestSubject$/a_subtest_of_the_user":   true,
		"Subject$/pause@topic-of-a-neighbor/0": true,
	} {
		t.Run(pattern, func(t *testing.T) {
			t.Parallel()
			want := "-run chooses no run of this test"
			if passes {
				want = "No accident was tried, because go test has chosen none of the runs."
			}
			if out, passed := goTest(t, "careless", pattern, "-test.v=false"); passed != passes || !strings.Contains(out, want) {
				t.Errorf("passed: %v; want %q in:\n%s", passed, want, out)
			}
		})
	}
}

// losesIn returns a careless test. Its topic's name is a format with a clock, which is another one in each process.
func losesIn(format string, runsPerSecond int) subject {
	runs := 0
	return subject{options: earlyCrash, want: "Lost: ", test: func(t *testing.T, c *minikafka.Cluster) {
		now := 1798770000 + os.Getpid() + runs/runsPerSecond
		topic := strings.NewReplacer("NOW", fmt.Sprint(now), "SHORT", fmt.Sprint(now%1000)).Replace(format)
		runs++
		c.CreateTopic(topic, 1)
		sendTwo(t, c, topic, acks1...)
	}}
}

// losesInADeclaredTopic returns a careless test whose topic has another name in each process.
func losesInADeclaredTopic() subject {
	topic := fmt.Sprint("rides-", 1798770000+os.Getpid())
	options := func(o *minikafka.Options) {
		earlyCrash(o)
		minikafka.Topic(topic, 1)(o)
	}
	return subject{options: options, want: "Lost: ", test: func(t *testing.T, c *minikafka.Cluster) { sendTwo(t, c, topic, acks1...) }}
}

var spellingSubjects = map[string]subject{
	"dot before a name per run": losesIn("taxi.rides.NOW", 1),
	"dots around a clock":       losesIn("taxi.NOWZ.rides", 3),
	"clock that stands still":   losesIn("rides-NOW", 100),
	"dots in a fixed name":      losesIn("taxi...rides", 1),
	"clock with few digits":     losesIn("rides-SHORT", 3),
	"clock in a declared name":  losesInADeclaredTopic(),
}

func TestReplayOfEachSpelling(t *testing.T) {
	t.Parallel()
	for _, subject := range append(slices.Collect(maps.Keys(spellingSubjects)), "name per run", "name from that of the run", "clock with a loss") {
		t.Run(subject, func(t *testing.T) {
			t.Parallel()
			out, _ := goTest(t, subject, "^TestSubject$")
			replay := regexp.MustCompile(`go test .*-run '(.*)'`).FindStringSubmatch(out)
			if replay == nil {
				t.Fatalf("want a replay line in:\n%s", out)
			}
			if out, passed := goTest(t, subject, replay[1]); passed || !strings.Contains(out, "1 run with an accident: 1 run lost records") {
				t.Errorf("%s has passed: %v\n%s", replay[0], passed, out)
			}
		})
	}
}
