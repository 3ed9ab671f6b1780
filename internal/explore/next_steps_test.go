package explore_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// TestWithAssertion has an assertion that fails in one run, as its subject says.
func TestWithAssertion(outer *testing.T) {
	subject := os.Getenv(subjectEnv)
	if subject == "" {
		outer.Skip("other tests run this one in a process of its own")
	}
	if subject == "earlier failure" {
		outer.Fail()
	}
	minikafka.Explore(outer, func(t *testing.T, c *minikafka.Cluster) {
		fail := map[string]func(...any){"outer Fatal": outer.Fatal, "outer Error": outer.Error, "own Fatal": t.Fatal, "earlier failure": t.Skip}
		err := hurry(t, c, "order-")
		if err != nil {
			fail[subject](err)
		}
		c.Sent("orders", "order-2", err)
	}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{VirtualTime: true, Runs: 3}))
}

func TestFailedAssertionHasANextStep(t *testing.T) {
	t.Parallel()
	for subject, c := range map[string]struct {
		want    string
		isOuter bool
	}{
		"own Fatal":       {`(?s)the test failed.*fix .*before it calls Sent.*deadline .* 30 s or more`, false},
		"outer Fatal":     {`(?s)1 failed the check, 2 were fine.*suite.Run`, true},
		"outer Error":     {`(?s)suite.Run.*VirtualTime.*SetT`, true},
		"earlier failure": {`1 reported a failure`, false},
	} {
		out, passed := goTest(t, subject, "^TestWithAssertion$")
		checkFailure(t, out, passed, c.want)
		if strings.Contains(out, "the outer t") != c.isOuter {
			t.Errorf("%s: want the outer t to be named: %v, in:\n%s", subject, c.isOuter, out)
		}
	}
}

func TestFailureWithoutFaultsHasANextStep(t *testing.T) {
	t.Parallel()
	out, passed := goTest(t, "fails at once", "^TestWithGroup$")
	checkFailure(t, out, passed, `(?s)fails without faults.*fix +Correct the test's own error`)
}

// TestWithGroup sends one order, which a group reads.
func TestWithGroup(t *testing.T) {
	subject := os.Getenv(subjectEnv)
	if subject == "" {
		t.Skip("other tests run this one in a process of its own")
	}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		if subject == "only consumes" {
			c.Produce("orders", 0, minikafka.Values("order-1")...)
		} else {
			c.Sent("orders", "order-1", producer(t, c).ProduceSync(t.Context(), kgo.StringRecord("order-1")).FirstErr())
		}
		if subject == "fails at once" {
			t.FailNow()
		}
		if subject != "reads once" || c.FirstRun() {
			producer(t, c, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders")).PollFetches(t.Context())
		}
	}, minikafka.Topic("orders", 1), minikafka.Exploring(minikafka.ExploreOptions{VirtualTime: true, Runs: 20}))
}

func TestRunsForGroupsAreAnnounced(t *testing.T) {
	t.Parallel()
	notice := regexp.MustCompile(`\d+ of the \d+ planned runs .* consumer group.*FirstRun`)
	for subject, want := range map[string]bool{"always reads": true, "reads once": false, "only consumes": false} {
		out, _ := goTest(t, subject, "^TestWithGroup$/crash-before-write")
		beforeAccidents, _, hasAccidents := strings.Cut(out, "@")
		if !hasAccidents || notice.MatchString(beforeAccidents) != want {
			t.Errorf("%s: want a notice before the first accident: %v, in:\n%s", subject, want, out)
		}
		if strings.Contains(beforeAccidents, "a record again from orders, which the test's own clients write. No accident kills") != want {
			t.Errorf("%s: want a notice that no record comes again: %v, in:\n%s", subject, want, out)
		}
	}
}
