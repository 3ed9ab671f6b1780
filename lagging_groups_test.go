package minikafka

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

func TestTimeoutDescribesLaggingGroups(t *testing.T) {
	t.Parallel()
	join := func(c *Cluster, opts ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DisableAutoCommit(),
			kgo.ConsumerGroup("invoicing"), kgo.ConsumeTopics("orders"), kgo.RebalanceTimeout(time.Hour))...)
		check(c.t, err)
		c.t.Cleanup(client.Close)
		return client
	}
	commit := func(c *Cluster, offset int, opts ...kgo.Opt) *kgo.Client {
		client := join(c, opts...)
		check(c.t, client.CommitRecords(client.Context(), client.PollFetches(client.Context()).Records()[offset-1]))
		return client
	}
	for name, row := range map[string]struct {
		stage func(*Cluster)
		want  string
	}{
		"no lag": {func(c *Cluster) { commit(c, 2) }, `^[^"]*$`},
		"slow":   {func(c *Cluster) { commit(c, 1) }, `lag of 1\n.*Stable; broker 0 is its coordinator; members: "kgo".*committed 1, fetched up to 2, high watermark 2, lag 1`},
		"closed": {func(c *Cluster) { commit(c, 1).Close() }, `Empty, without members.*"kgo" left the group`},
		"latest": {func(c *Cluster) { join(c, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())) }, `it began at 2`},
		"rebalance": {func(c *Cluster) {
			commit(c, 1, kgo.SessionTimeout(10*time.Minute), kgo.HeartbeatInterval(5*time.Minute))
			time.Sleep(time.Second) // The first heartbeat comes early.
			join(c)
		}, `PreparingRebalance.*members: "kgo", "kgo".*began to join the group.*a rebalance waits until each member`},
		"unknown topic": {func(c *Cluster) { commit(c, 2).AddConsumeTopics("typo") }, `do not exist: "typo" \(by "kgo"`},
		"created later": {func(c *Cluster) {
			client := commit(c, 2)
			client.AddConsumeTopics("refunds")
			time.Sleep(time.Minute)
			client.Close()
			c.CreateTopic("refunds", 1)
		}, `^[^"]*$`},
		"offline": {func(c *Cluster) {
			commit(c, 1).Close()
			c.Broker(0).Crash()
		}, `no coordinator: __consumer_offsets/\d+ has no running leader; its replicas are on the brokers \[0\]`},
		"refused": {func(c *Cluster) { join(c, kgo.SessionTimeout(time.Hour)) }, `sent JoinGroup and got INVALID_SESSION_TIMEOUT`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := Start(t, Topic("orders", 1))
				c.Produce("orders", 0, Values("a book", "a pen")...)
				row.stage(c)
				err := c.Unchecked().Wait("an invoice", func() bool { return false })
				if !regexp.MustCompile("(?s)" + row.want).MatchString(err.Error()) {
					t.Errorf("want %q in: %v", row.want, err)
				}
			})
		})
	}
}

type failedRecorder struct{ faketest.T }

func (*failedRecorder) Failed() bool { return true }

func (r *failedRecorder) Fatalf(format string, a ...any) { r.Logf(format, a...) }

func TestTimeoutNamesADenial(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := Start(t, Topic("orders", 1), Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.ConsumerGroup("view"), kgo.ConsumeTopics("orders"))
		check(t, err)
		defer client.Close()
		err = c.Unchecked().Wait("the order", func() bool { return false })
		if want := `The ACLs have denied: DESCRIBE on "TOPIC:orders" (to "kgo"`; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	})
}

func TestFailedTestDescribesAGroupOnce(t *testing.T) {
	t.Parallel()
	never := func() bool { return false }
	for name, wait := range map[string]func(*Cluster){
		"printed": func(c *Cluster) { c.Wait("an invoice", never) },
		"ignored": func(c *Cluster) { _ = c.Unchecked().Wait("an invoice", never) },
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &failedRecorder{}
			c := Start(r, Topic("orders", 1))
			c.Produce("orders", 0, Values("a book")...)
			client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.ConsumerGroup("invoicing"), kgo.ConsumeTopics("orders"))
			check(t, err)
			wait(c)
			client.Close()
			r.End()
			if text := strings.Join(r.Logs, "\n"); strings.Count(text, `Group "invoicing"`) != 1 {
				t.Errorf("after a timeout that is %s, want the group once in:\n%s", name, text)
			}
		})
	}
}

func TestGroupsOfFinishedTestsAreOnlyNamed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		shared := Start(t, Topic("orders", 1))
		shared.Produce("orders", 0, Values("a book", "a pen")...)
		for _, group := range []string{"earlier", "own"} {
			r := &failedRecorder{}
			c := Use(r, shared.Unchecked())
			client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DisableAutoCommit(),
				kgo.ConsumerGroup(group), kgo.ConsumeTopics("orders"))
			check(t, err)
			check(t, client.CommitRecords(t.Context(), client.PollFetches(t.Context()).Records()[0]))
			client.Close()
			timeout := c.Unchecked().Wait("an invoice", func() bool { return false })
			r.End()
			for _, text := range []string{timeout.Error(), strings.Join(r.Logs, "\n")} {
				describesOnlyOwn := strings.Count(text, "Group ") == 1 && strings.Contains(text, `Group "`+group+`" has a lag of 1`)
				if !describesOnlyOwn || !strings.Contains(text, `"earlier"`) {
					t.Errorf("the test of the group %s has printed:\n%s", group, text)
				}
			}
		}
	})
}
