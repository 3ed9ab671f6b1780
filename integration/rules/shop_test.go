package rules

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rcrowley/go-metrics"

	"github.com/minikafka/minikafka"
)

// shop is a user's producer with its test. Apart from Library and Options, the zero value keeps all rules.
type shop struct {
	Library  string
	Settings settings
	Options  minikafka.ExploreOptions

	ClosesInCleanup bool
}

func (s shop) test(t *testing.T, c *minikafka.Cluster) {
	p := libraries[s.Library](t, c, s.Settings)
	if s.ClosesInCleanup {
		t.Cleanup(p.Close)
	} else {
		defer p.Close()
	}
	for _, id := range []string{"order-001", "order-002"} {
		c.Sent("orders", id, p.Send(id))
	}
}

const shopEnv = "MINIKAFKA_TEST_SHOP"

func TestShop(t *testing.T) {
	var s shop
	if json.Unmarshal([]byte(os.Getenv(shopEnv)), &s) != nil {
		t.Skip("other tests run this one in a process of its own")
	}
	metrics.UseNilMetrics = true
	minikafka.Explore(t, s.test, minikafka.Exploring(s.Options),
		minikafka.Topic("orders", 1),
		minikafka.Topic("unused", 3, minikafka.ReplicationFactor(1)), // It must not bring a dead leader back.
		minikafka.Config("min.insync.replicas", "2"))
}

const wholeTest = "^TestShop$"

var titleOfFinding = regexp.MustCompile(`(?m)^ +\w+\.go:\d+: (\w+): `)

// explore runs go test with a pattern. It returns the output, and the sorted kinds of the findings that have failed the test.
func (s shop) explore(t *testing.T, pattern string, flags ...string) (output, kinds string) {
	t.Helper()
	described, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], append(flags, "-test.timeout=10m", "-test.run="+pattern)...)
	cmd.Env = append(os.Environ(), shopEnv+"="+string(described))
	out, err := cmd.CombinedOutput()
	var found []string
	for _, title := range titleOfFinding.FindAllStringSubmatch(string(out), -1) {
		found = append(found, strings.ToLower(title[1]))
	}
	if (err != nil) != (len(found) > 0) {
		t.Fatalf("the test has ended with %v, but its findings are %v:\n%s", err, found, out)
	}
	slices.Sort(found)
	return string(out), strings.Join(slices.Compact(found), " ")
}
