package advice_test

import (
	"cmp"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
)

// breach is a shop with the safe config that breaks one of the ten rules of docs/PRODUCER.md.
type breach struct {
	settings                            []string
	ignoresErrors, skipsFlush, requeues bool
	brokers                             int
	minISR, unclean                     string
	// accident shows the mistake, and want is a pattern for the finding and its cure.
	accident, want string
}

// breaches have settings that Java and librdkafka spell alike. The package rules has the clients in Go.
var breaches = map[string]breach{
	"acks": {
		settings: []string{"acks=1", "enable.idempotence=false"},
		accident: "crash-before-replication", want: `Lost: .*fix +Set acks=all`,
	},
	"idempotence": {
		settings: []string{"enable.idempotence=false"},
		accident: "crash-before-answer", want: `Duplicated: .*fix +Set enable.idempotence=true`,
	},
	"retries": {
		settings: []string{"retries=1"},
		accident: "too-few-replicas", want: `Undelivered: .*fix +Retry for 30 s or more.* retries=2147483647`,
	},
	"timeouts": {
		settings: []string{"delivery.timeout.ms=6000", "request.timeout.ms=5000"},
		accident: "no-leader", want: `Undelivered: .*fix .*your timeouts.*delivery.timeout.ms\W+300000`,
	},
	"errors":    {ignoresErrors: true, accident: "write-refused", want: `Lost: .*fix .*return its error`},
	"flush":     {skipsFlush: true, accident: "leader-moves", want: `"order-003".*fix .*(Flush the producer|without a flush \(producer.flush\))`},
	"order":     {requeues: true, accident: "write-refused", want: `Reordered: .*fix +Hold back later records`},
	"replicas":  {brokers: 2, accident: "leader-moves", want: `Unsafe.*fix +Give the topic three replicas`},
	"min-isr":   {minISR: "1", accident: "leader-moves", want: `Unsafe.*fix +Set min.insync.replicas=2`},
	"elections": {unclean: "true", accident: "unclean-election", want: `Lost: .*fix +Set unclean.leader.election.enable=false`},
}

const breachEnv = "MINIKAFKA_TEST_BREACH"

// TestAdviceCuresEachRule breaks each rule alone, and looks for its cure in the failure of a strict test.
func TestAdviceCuresEachRule(t *testing.T) {
	t.Parallel()
	if !libraries.HasFlag() {
		t.Skip("this test needs -client=Java or -client=confluent-kafka")
	}
	for _, c := range libraries.Chosen(t) {
		if c.Name != "Java" && c.Name != "confluent-kafka" {
			continue
		}
		c.Install(t) // This skips the test if the language is missing.
		for rule, b := range breaches {
			inParallel(t, c.Name+"/"+rule, func(t *testing.T) {
				run := "-test.run=^TestBreachingShop$/^" + b.accident + "@orders$/^0_1$"
				cmd := exec.CommandContext(t.Context(), os.Args[0], "-client="+c.Name, "-test.timeout=10m", run)
				cmd.Env = append(os.Environ(), breachEnv+"="+rule)
				if out, err := cmd.CombinedOutput(); err == nil || !regexp.MustCompile("(?s)"+b.want).Match(out) {
					t.Errorf("want a failure with %q, got %v:\n%s", b.want, err, out)
				}
			})
		}
	}
}

func TestBreachingShop(t *testing.T) {
	b, isChosen := breaches[os.Getenv(breachEnv)]
	if !isChosen {
		t.Skip("TestAdviceCuresEachRule runs this test in a process of its own")
	}
	library := libraries.Chosen(t)[0]
	a := advised{Client: library, program: library.Install(t)}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) { b.placeOrders(t, c, a) },
		minikafka.Exploring(minikafka.ExploreOptions{Strict: true, Timeout: libraries.Starting}), minikafka.LogLevel(slog.LevelError),
		minikafka.Brokers(cmp.Or(b.brokers, 3)), minikafka.Topic(topic, 1),
		minikafka.Config("min.insync.replicas", cmp.Or(b.minISR, "2")),
		minikafka.Config("unclean.leader.election.enable", cmp.Or(b.unclean, "false")))
}

func (b breach) placeOrders(t *testing.T, c *minikafka.Cluster, a advised) {
	settings := append(a.safeSettings(), b.settings...)
	p := a.start(t, c, "produce", settings)
	var failed []string
	for _, id := range orders[:2] {
		p.send(id)
		err := p.result(id)
		if err != nil && b.requeues {
			failed = append(failed, id)
		}
		if b.ignoresErrors || b.requeues {
			err = nil
		}
		c.Sent(topic, id, err)
	}
	for _, id := range failed {
		p = a.start(t, c, "produce", settings) // An adapter has only one outcome for each id.
		p.send(id)
		if err := p.result(id); err != nil {
			t.Error(err)
		}
	}
	if b.skipsFlush {
		a.sendWithoutFlush(t, c, orders[2])
	}
}
