package producer

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
)

var all = flag.Bool("all", false, "also test the shops in real time: in Go, Python, Node and Java")

// shopEnv names the variable that chooses the behaviour of the shop, in each language.
const shopEnv = "MINIKAFKA_TEST_SHOP"

// recovering are the workloads that a correct shop must pass.
var recovering = []string{"late-brokers", "after-refusal", "close-idle", "close-unconnected"}

var shops = []struct {
	kind string
	// workload finds the shop's bug. A correct shop has none.
	workload string
	want     string // in the output
}{
	{kind: "waits"},
	{kind: "fails-fast"},
	{kind: "refuses-to-start", want: "did not start without brokers"},
	{kind: "aborts"}, // It also waits for the brokers before it starts.
	{"turns-off", "late-brokers", `Lost: "order-\d+"`},
	{"keeps-failed-connect", "late-brokers", "Unrecovered: orders gets no more records after a start without brokers"},
	{"never-aborts", "after-refusal", "Unrecovered: orders gets no more records after a refused record"},
	{"hangs-in-close", "close-idle", "Hung: the code did not close within 30s"},
	{"hangs-unconnected", "close-unconnected", "Hung: the code did not close within 30s"},
}

// TestRecoveringShop is the whole test of the shop in Go.
func TestRecoveringShop(t *testing.T) {
	if os.Getenv(shopEnv) == "" {
		t.Skip("other tests run this one in a process of its own")
	}
	minikafka.TestProducer(t, "orders", func(c *minikafka.Cluster) (minikafka.Producer, error) {
		shop, err := openShop(t, c)
		return minikafka.Producer{
			Send:  func(m minikafka.Message) { m.Done(shop.Place(m.Key, m.ID)) },
			Close: shop.Close,
		}, err
	}, minikafka.Exploring(minikafka.ExploreOptions{Timeout: timeout, VirtualTime: !*realTime}))
}

// timeout shortens the attempts of a shop that never recovers.
const timeout = 30 * time.Second

// language has the shops in one language.
type language struct {
	name string
	// command returns the command that runs some workloads, or else all.
	command func(workloads ...string) []string
	env     []string
	// placeOfHang matches where a close hangs. Node cannot show that.
	placeOfHang string
}

var golang, virtualGo = inGo("Go", "-real-time"), inGo("virtual Go")

func inGo(name string, flags ...string) language {
	return language{
		name: name,
		command: func(workloads ...string) []string {
			return append([]string{os.Args[0], "-test.v", "-test.run=TestRecoveringShop/^(" + strings.Join(workloads, "|") + ")"}, flags...)
		},
		placeOfHang: `producer\.\(\*recoveringShop\)\.Close \(shop_test\.go:`,
	}
}

// otherLanguages builds the command, and installs the clients.
func otherLanguages(t testing.TB) []language {
	minikafka := filepath.Join(t.TempDir(), "minikafka")
	install.Output(t, "go", "build", "-C", "../..", "-o", minikafka, "./cmd/minikafka")
	through := func(adapter ...string) func(...string) []string {
		return func(workloads ...string) []string {
			return slices.Concat([]string{minikafka, "test-producer", "--timeout", timeout.String(), "--only", strings.Join(workloads, ","), "--"}, adapter)
		}
	}
	java := install.Java(t, "programs/Adapter.java", "org.apache.kafka:kafka-clients:4.4.0")
	return []language{
		{"Python", through("python3", "programs/adapter.py"), install.Python(t), `from close \(shop\.py:`},
		{"Node", through("node", "programs/adapter.js"), install.Node(t), ""},
		{"Java", through(java...), nil, `from Shop\.close \(Shop\.java:`},
	}
}

func (l language) cmd(ctx context.Context, shop string, workloads ...string) *exec.Cmd {
	command := l.command(workloads...)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = slices.Concat(cmd.Environ(), l.env, []string{shopEnv + "=" + shop})
	cmd.WaitDelay = time.Minute
	return cmd
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	languages := []language{virtualGo}
	if *all {
		languages = append(languages, golang)
		languages = append(languages, otherLanguages(t)...)
	}
	for _, l := range languages {
		t.Run(l.name, l.checkVerdicts)
	}
}

// checkVerdicts tests all shops at once, because they mostly wait.
func (l language) checkVerdicts(t *testing.T) {
	var running sync.WaitGroup
	defer running.Wait()
	for _, shop := range shops {
		test := func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			workloads, want := recovering, "PASS, after"
			if shop.workload != "" {
				workloads, want = []string{shop.workload}, "FAIL: 1 finding"
			}
			out, err := l.cmd(ctx, shop.kind, workloads...).CombinedOutput()
			patterns := []string{want, shop.want}
			if strings.HasPrefix(shop.kind, "hangs") {
				patterns = append(patterns, l.placeOfHang)
			}
			for _, pattern := range patterns {
				if isCorrect := shop.workload == ""; isCorrect != (err == nil) || !regexp.MustCompile(pattern).Match(out) {
					t.Fatalf("got the error %v, want %q in:\n%s", err, pattern, out)
				}
			}
		}
		running.Go(func() { t.Run(shop.kind, test) })
	}
}
