package minikafka_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/minikafka/minikafka"
)

// shopHabit is a flag, so that each test also shows that the process of a run gets the user's flags.
var shopHabit = flag.String("shop", "", "the habit of the shop in TestGlobalShop")

// globalClient is that of the shop.
var globalClient *kgo.Client

// globalShop is correct code with a global client, and its test.
type globalShop struct {
	minikafka.Producer
	t       *testing.T
	topic   string
	explore minikafka.ExploreOptions
	cluster []minikafka.Option
	client  []kgo.Opt
	// prepare is called before the client is created.
	prepare func(*minikafka.Cluster)
}

func placeOrder(m minikafka.Message) {
	m.Done(globalClient.ProduceSync(context.Background(), kgo.KeyStringRecord(m.Key, m.ID)).FirstErr())
}

// placeOrExit tells the test of an error, and then ends the process.
func placeOrExit(tell func(...any)) func(minikafka.Message) {
	return func(m minikafka.Message) {
		placeOrder(minikafka.Message{Key: m.Key, ID: m.ID, Done: func(err error) {
			if err != nil {
				tell("wrong error")
				log.Fatal("no order was placed")
			}
			m.Done(nil)
		}})
	}
}

func runOutOfStock(minikafka.Message) { panic("out of stock") }

func waitForStock(minikafka.Message) { select {} }

func (s *globalShop) open(c *minikafka.Cluster) (_ minikafka.Producer, err error) {
	s.prepare(c)
	if globalClient == nil {
		globalClient, err = kgo.NewClient(append(s.client, kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic(s.topic))...)
	}
	return s.Producer, err
}

// shopHabits change the shop or its test. Each has the runs to make, and a pattern for the output.
var shopHabits = map[string]struct {
	change    func(*globalShop)
	run, want string
}{
	"one process": {func(s *globalShop) { s.explore.Processes = false }, "first", `^PASS.*PASS, after 1 of`},
	"shared":      {func(s *globalShop) { s.explore = minikafka.ExploreOptions{Timeout: 3 * time.Second} }, "growing", `^FAIL.*could not tell.*Processes: true`},
	"shared, with a panic": {func(s *globalShop) {
		s.explore.Processes = false
		started := make(chan struct{})
		s.prepare = func(*minikafka.Cluster) { close(started) }
	}, "growing", `^FAIL.*could not tell.*close of closed channel.*Processes: true`},
	"correct": {func(s *globalShop) {
		s.t.Chdir("docs")
		s.prepare = func(*minikafka.Cluster) { _, _ = os.ReadFile(os.Getenv("SHOP_PREFIX") + "shop.conf") }
		s.Send = func(m minikafka.Message) {
			fmt.Fprint(os.Stdout, "sending... ")
			placeOrder(m)
		}
	}, "several/write-refused", `^PASS.*several +2 +10 +ok`},
	"parallel": {func(s *globalShop) { s.t.Parallel() }, "first", `^PASS.*PASS, after 1 of`},
	"secure": {func(s *globalShop) {
		s.cluster = []minikafka.Option{minikafka.TLS(), minikafka.User("alice", "secret"), minikafka.Config("ssl.client.auth", "required")}
		s.prepare = func(c *minikafka.Cluster) {
			token := func(context.Context) (oauth.Auth, error) {
				return oauth.Auth{Token: c.OAuthToken("alice", time.Hour)}, nil
			}
			s.client = []kgo.Opt{kgo.DialTLSConfig(c.ClientTLS("alice")), kgo.SASL(oauth.Oauth(token))}
		}
	}, "first", `^PASS.*PASS, after 1 of`},
	"no TLS": {func(s *globalShop) { s.prepare = func(c *minikafka.Cluster) { c.ClientTLS("alice") } }, "first", `^FAIL.*makes no certificates`},
	"send after the close": {func(s *globalShop) {
		s.explore.Timeout = 3 * time.Second
		var held minikafka.Message
		s.Send = func(m minikafka.Message) {
			if strings.HasSuffix(m.ID, "3") {
				held = m
				return
			}
			placeOrder(m)
		}
		s.Close = func() error {
			time.AfterFunc(time.Second, func() { placeOrder(held) }) // The application has ended by then.
			return nil
		}
	}, "first", `^FAIL.*producer_test.go:\d+: Lost: .*replay +go test [^\n]*\^TestGlobalShop\$/`},
	"panic": {func(s *globalShop) { s.Send = runOutOfStock }, "first", `^FAIL.*Crashed: panic: out of stock\n.*seen +minikafka_test.runOutOfStock \(`},
	"panic in a goroutine": {func(s *globalShop) {
		s.Send = func(m minikafka.Message) {
			fmt.Fprint(os.Stderr, "sending... ")
			go runOutOfStock(m)
			select {}
		}
	}, "first", `^FAIL.*Crashed: panic: out of stock\n.*seen +minikafka_test.runOutOfStock \(`},
	"nil pointer in a goroutine": {func(s *globalShop) {
		s.Send = func(minikafka.Message) {
			go (*kgo.Client)(nil).Close()
			select {}
		}
	}, "first", `^FAIL.*Crashed: panic: runtime error: invalid memory address or nil pointer dereference\n`},
	"panic after the close": {func(s *globalShop) {
		s.prepare = func(*minikafka.Cluster) {
			s.t.Cleanup(func() {
				go runOutOfStock(minikafka.Message{})
				select {}
			})
		}
	}, "first", `^FAIL.*failed in the process of this run.*panic: out of stock`},
	"t.Error in a cleanup": {func(s *globalShop) {
		s.t.Cleanup(func() {
			if globalClient != nil {
				s.t.Error("the till is open")
			}
		})
	}, "first", `^FAIL.*producer_test.go:\d+: the till is open`},
	"log.Fatal in a cleanup": {func(s *globalShop) {
		s.prepare = func(*minikafka.Cluster) { s.t.Cleanup(func() { log.Fatal("the till is open") }) }
	}, "first", `^FAIL.*failed in the process of this run.*the till is open`},
	"t.Error before a cleanup that exits": {func(s *globalShop) {
		s.prepare = func(*minikafka.Cluster) {
			s.t.Error("wrong price")
			s.t.Cleanup(func() { os.Exit(0) })
		}
	}, "first", `^FAIL.*failed in the process of this run`},
	"only prints its error": {func(s *globalShop) {
		s.Send = func(m minikafka.Message) {
			if strings.HasSuffix(m.ID, "3") {
				fmt.Fprintln(os.Stdout, m.ID, "failed: out of stock")
				return
			}
			placeOrder(m)
		}
	}, "first", `^FAIL.*Lost: `},
	"hang": {func(s *globalShop) {
		s.explore.Timeout = 3 * time.Second
		s.Send = waitForStock
	}, "first", `^FAIL.*Hung: .*the code was in minikafka_test.waitForStock \(producer_test.go`},
	"log.Fatal": {
		func(s *globalShop) { s.Send = placeOrExit(s.t.Log) },
		"single/write-refused@3", `^PASS.*: wrong error.*Note on the run .*the process exited with 1: [^\n]*no order was placed`,
	},
	"t.Error before log.Fatal": {
		func(s *globalShop) { s.Send = placeOrExit(s.t.Error) },
		"single/write-refused@3", `^FAIL.*producer_test.go:\d+: wrong error.*failed in the process of this run`,
	},
	"t.Errorf before os.Exit": {func(s *globalShop) {
		s.Close = func() error {
			s.t.Errorf("%d tills are open", 2)
			os.Exit(0)
			return nil
		}
	}, "first", `^FAIL.*2 tills are open`},
	"hang in a cleanup": {func(s *globalShop) {
		s.prepare = func(*minikafka.Cluster) { s.t.Cleanup(func() { select {} }) }
	}, "first", `^PASS.*Note: a cleanup of the test.* was killed`},
	"failing close": {func(s *globalShop) { s.Close = func() error { return errors.New("the till is open") } }, "first", `^FAIL.*without faults: the till is open`},
	"t.Error":       {func(s *globalShop) { s.prepare = func(*minikafka.Cluster) { s.t.Error("wrong price") } }, "first", `^FAIL.*producer_test.go:\d+: wrong price`},
	"CreateTopic": {
		func(s *globalShop) { s.prepare = func(c *minikafka.Cluster) { c.CreateTopic("bills", 1) } },
		"first", `^FAIL.*could not tell: with Processes, .* CreateTopic \(producer_test.go:\d+\) cannot work`,
	},
	"Sent":          {func(s *globalShop) { s.prepare = func(c *minikafka.Cluster) { c.Sent("orders", "a", nil) } }, "first", `^FAIL.* Sent \(.*cannot work`},
	"in memory":     {func(s *globalShop) { s.cluster = []minikafka.Option{minikafka.InMemory()} }, "first", `^FAIL.*leave out InMemory`},
	"varying topic": {func(s *globalShop) { s.topic = fmt.Sprint("orders-", os.Getpid()) }, "first", `^FAIL.*give it a fixed name`},
	"fixed file": {func(s *globalShop) {
		if err := os.Mkdir("lock", 0o700); err != nil {
			s.t.Fatal(err)
		}
	}, "first", `^FAIL.*exited with 1 before its test called TestProducer.*mkdir lock.*If your code connects there.*fixed port or file`},
}

func TestGlobalShop(t *testing.T) {
	if *shopHabit == "" {
		t.Skip("other tests run this one in a process of its own")
	}
	t.Run("a (sub) test", func(t *testing.T) {
		s := &globalShop{t: t, topic: "orders", explore: minikafka.ExploreOptions{Processes: true}, prepare: func(*minikafka.Cluster) {}}
		s.Send = placeOrder
		s.Close = func() error { return globalClient.Flush(context.Background()) }
		t.Cleanup(func() { _ = os.WriteFile(fmt.Sprint("cleaned-", os.Getpid()), nil, 0o600) })
		shopHabits[*shopHabit].change(s)
		minikafka.TestProducer(t, s.topic, s.open, append(s.cluster, minikafka.Exploring(s.explore))...)
	})
}

// runGlobalShop checks the output of TestGlobalShop, before which it puts PASS or FAIL. It returns the working directory.
func runGlobalShop(t *testing.T, habit, pattern, want string) string {
	t.Helper()
	binary, err := os.Executable()
	dir := t.TempDir()
	if err := errors.Join(err, os.Mkdir(filepath.Join(dir, "docs"), 0o700)); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binary, "-test.v", "-test.run", pattern, "-shop", habit, "-test.timeout=5m", "-test.testlogfile=inputs")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "MINIKAFKA_ENGINE=minikafka")
	out, err := cmd.CombinedOutput()
	verdict := "PASS\n"
	if err != nil {
		verdict = "FAIL\n"
	}
	if got := verdict + string(out); !regexp.MustCompile("(?s)" + want).MatchString(got) {
		t.Errorf("want %q in:\n%s", want, got)
	}
	return dir
}

const globalShopPattern = `TestGlobalShop/a_\(sub\)_test/`

func TestProducerWithAGlobalClient(t *testing.T) {
	t.Parallel()
	for name, habit := range shopHabits {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runGlobalShop(t, name, globalShopPattern+"^"+strings.ReplaceAll(habit.run, "/", "$/"), habit.want)
		})
	}
}

func TestProcessOfARunCleansUp(t *testing.T) {
	t.Parallel()
	dir := runGlobalShop(t, "panic", globalShopPattern+"first", "^FAIL")
	if cleaned, err := filepath.Glob(filepath.Join(dir, "cleaned-*")); len(cleaned) != 2 {
		t.Errorf("want the cleanups of the test and of one run, got %v, %v", cleaned, err)
	}
}

// Otherwise go test would repeat a cached pass after the code's config has changed.
func TestInputsOfARunAreThoseOfTheTest(t *testing.T) {
	t.Parallel()
	dir := runGlobalShop(t, "correct", globalShopPattern+"first", "^PASS")
	inputs, err := os.ReadFile(filepath.Join(dir, "inputs"))
	for _, want := range []string{"getenv SHOP_PREFIX\n", filepath.Join(filepath.Base(dir), "docs", "shop.conf")} {
		if !strings.Contains(string(inputs), want) {
			t.Errorf("want %q in the inputs, got %q, %v", want, inputs, err)
		}
	}
}

func TestProducerRefusesAMistypedRun(t *testing.T) {
	t.Parallel()
	runGlobalShop(t, "correct", "GlobalShop/sub/singel", "^FAIL.*-run names no run")
}
