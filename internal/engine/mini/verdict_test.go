package mini_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// audited is a cluster with the topic orders, whose brokers are not fenced for being slow.
type audited struct {
	*minikafka.Cluster
	t *testing.T
}

func newAudited(t *testing.T, brokers int, topic ...minikafka.TopicOption) audited {
	return audited{minikafka.Start(t, minikafka.Brokers(brokers), minikafka.Topic("orders", 1, topic...),
		minikafka.Config("replica.lag.time.max.ms", "600000"), minikafka.Config("broker.session.timeout.ms", "600000")), t}
}

func (c audited) must(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// connect returns a connection that the leader has accepted.
func (c audited) connect() *rawclient.Conn {
	conn, err := rawclient.Dial(c.t.Context(), c.Leader("orders", 0).Addr())
	c.must(nil, err)
	c.t.Cleanup(func() { _ = conn.Close() })
	c.must(conn.Request(kmsg.NewPtrApiVersionsRequest()))
	return conn
}

func orderOf(acks int16, value string) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: 9, Acks: acks, TimeoutMillis: 60_000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch(value).At(time.Now().UnixMilli()).Bytes()}},
	}}}
}

// finds checks the records of all findings, as in "lost a lost b", and returns the last remedy.
func (c audited) finds(want string) (remedy string) {
	c.t.Helper()
	var got []string
	r := c.Audit()
	for _, f := range r.Findings {
		for _, record := range f.All {
			got, remedy = append(got, string(f.Kind), record.Value), f.Remedy
		}
	}
	if strings.Join(got, " ") != want || r.Count(audit.Kinds()...) != int64(len(got)/2) || len(r.Unjudged) > 0 {
		c.t.Errorf("found %q, want %q:\n%v", got, want, r)
	}
	return strings.ReplaceAll(remedy, "\n", " ")
}

func (c audited) deleteUpTo(offset int64) {
	var upTo kadm.Offsets
	upTo.AddOffset("orders", 0, offset, -1)
	c.must(kadm.NewClient(client(c.t, c.Cluster)).DeleteRecords(c.t.Context(), upTo))
}

// read reads some records, in the group billing or without a group.
func (c audited) read(n int, group bool) {
	opts := []kgo.Opt{kgo.ConsumeTopics("orders")}
	if group {
		opts = append(opts, kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit())
	}
	reader, ctx := client(c.t, c.Cluster, opts...), within(c.t, time.Minute)
	for ; n > 0; c.must(nil, ctx.Err()) {
		n -= reader.PollFetches(ctx).NumRecords()
	}
	if group {
		c.must(nil, reader.CommitUncommittedOffsets(ctx))
	}
	reader.Close()
	c.Leader("orders", 0).CloseClientConnections() // or its last fetch may still get a record
}

func TestVerdictAfterHangingUp(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux delivers to a local socket at once")
	}
	c := newAudited(t, 1)
	c.Accept("lost")
	first, second := c.connect(), c.connect()
	c.Broker(0).Pause()
	c.must(nil, first.Send(orderOf(-1, "a")))
	c.must(nil, first.Close())
	c.Broker(0).Resume()
	c.finds("unknown-stored a")
	c.must(second.Request(orderOf(-1, "a")))
	c.finds("duplicated a")
	c.deleteUpTo(2)
	c.finds("duplicated a")

	c.Broker(0).Pause()
	for _, q := range []kmsg.Request{orderOf(0, "b"), orderOf(0, "c"), orderOf(1, "d")} {
		c.must(nil, second.Send(q))
	}
	c.Broker(0).Crash()
	c.Broker(0).Restart()
	c.DeleteTopic("orders")
	c.finds("lost b lost c abandoned d duplicated a")
}

// An answer that fails takes back no earlier one.
func TestVerdictAfterACutAnswer(t *testing.T) {
	t.Parallel()
	c := newAudited(t, 1)
	conn := c.connect()
	c.must(conn.Request(orderOf(1, "a")))
	c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.CutAnswer})
	if _, err := conn.Request(orderOf(1, "b")); err == nil {
		t.Fatal("the answer was not cut")
	}
	c.finds("unknown-stored b")
}

// librdkafka counts a batch as delivered when a later one of its epoch is acknowledged.
func TestVerdictWhenTheSecondCopyIsConfirmed(t *testing.T) {
	t.Parallel()
	c := newAudited(t, 1)
	send := func(value string, epoch int16, sequence int32) (kmsg.Response, error) {
		q := orderOf(-1, value)
		q.Topics[0].Partitions[0].Records = rawclient.NewBatch(value).At(time.Now().UnixMilli()).From(7, epoch, sequence).Bytes()
		return c.connect().Request(q)
	}
	c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.CutAnswer, Count: 2})
	_, _ = send("a", 0, 0)
	_, _ = send("a", 1, 0)
	c.finds("duplicated a unknown-stored a")
	c.must(send("b", 1, 1))
	c.finds("duplicated a")
}

func TestVerdictWithoutLeader(t *testing.T) {
	t.Parallel()
	c := newAudited(t, 1, minikafka.TopicConfig("flush.messages", "2"))
	c.Produce("orders", 0, minikafka.Values("a", "b")...)
	c.Produce("orders", 0, minikafka.Values("c")...)
	c.Broker(0).PowerOff()
	c.Controllers()[0].PowerOff()
	c.finds("lost c unavailable a unavailable b")
	c.Controllers()[0].Restart()
	c.Broker(0).Restart()
	c.WaitLeader("orders", 0)
	c.finds("lost c")
	c.DeleteTopic("orders")
	c.finds("lost c")
}

// Each case has a finding with the remedy that is its name, and none if that is applied.
func TestGroupThatHasNeverCommitted(t *testing.T) {
	t.Parallel()
	for want, start := range map[string]kgo.Offset{"redelivered a": kgo.NewOffset().AtStart(), "skipped b": kgo.NewOffset().AtEnd()} {
		c := newAudited(t, 1)
		visit := func() {
			var fetches fetchCounter
			member := client(t, c.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
				kgo.ConsumeResetOffset(start), kgo.FetchMaxWait(10*time.Millisecond), kgo.WithHooks(&fetches))
			c.Wait("the response to a fetch", func() bool { return fetches.Load() > 0 })
			member.Close()
			c.Leader("orders", 0).CloseClientConnections() // or its last fetch may still get a record
		}
		c.Produce("orders", 0, minikafka.Values("a")...)
		visit()
		c.finds("")
		c.Produce("orders", 0, minikafka.Values("b")...)
		visit()
		c.finds(want)
	}
}

// fetchCounter counts the responses to a client's Fetch requests.
type fetchCounter struct{ atomic.Int32 }

func (n *fetchCounter) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if key == kmsg.Fetch.Int16() && err == nil {
		n.Add(1)
	}
}

func TestRemedies(t *testing.T) {
	t.Parallel()
	choose := func(safe bool, careful, careless int) int { return map[bool]int{true: careful, false: careless}[safe] }
	const orSync = "To survive a power cut of all replicas, set flush.messages=1 on the topic."
	for remedy, tc := range map[string]struct {
		want string
		play func(t *testing.T, safe bool) audited
	}{
		"Give the topic three replicas, which needs three brokers. Set min.insync.replicas=2 on the topic. " + orSync: {"lost a", func(t *testing.T, safe bool) audited {
			c := newAudited(t, choose(safe, 3, 1), minikafka.TopicConfig("min.insync.replicas", fmt.Sprint(choose(safe, 2, 1))))
			c.Produce("orders", 0, minikafka.Values("a")...)
			c.Leader("orders", 0).PowerOff()
			return c
		}},
		"Put the replicas on brokers that do not lose power at the same time. " + orSync: {"lost a", func(t *testing.T, safe bool) audited {
			c := newAudited(t, 3, minikafka.TopicConfig("min.insync.replicas", "2"))
			c.Produce("orders", 0, minikafka.Values("a")...)
			for _, b := range c.Brokers() {
				if b.PowerOff(); safe {
					b.Restart()
					c.WaitHealthy()
				}
			}
			return c
		}},
		"If you force elections, wait for an in-sync replica instead.": {"lost a", func(t *testing.T, safe bool) audited {
			c := newAudited(t, 2, minikafka.Replicas(0, 0, 1))
			c.Broker(1).Crash()
			c.Produce("orders", 0, minikafka.Values("a")...)
			c.Broker(0).Crash()
			c.Broker(1).Restart()
			if c.Wait("no leader", func() bool { return c.Partition("orders", 0).Leader < 0 }); !safe {
				c.Elect("orders", 0, true)
			}
			c.Broker(0).Restart()
			return c
		}},
		"Give the topic more replicas than its min.insync.replicas, which is 2.": {"abandoned a", func(t *testing.T, safe bool) audited {
			replicas := []int32{0, 1, 2}[:choose(safe, 3, 2)]
			c := newAudited(t, 3, minikafka.Replicas(0, replicas...), minikafka.TopicConfig("min.insync.replicas", "2"))
			c.Broker(replicas[len(replicas)-1]).Crash()
			c.WaitISR("orders", 0, replicas[:len(replicas)-1]...)
			c.must(c.connect().Request(orderOf(-1, "a")))
			return c
		}},
		"Clients do not retry UNKNOWN_SERVER_ERROR, so it is up to your code to handle that error.": {"abandoned a", func(t *testing.T, safe bool) audited {
			c := newAudited(t, 1)
			c.Fault(faults.Fault{APIs: []string{"Produce"}, Error: "UNKNOWN_SERVER_ERROR"})
			for range choose(safe, 2, 1) {
				c.must(c.connect().Request(orderOf(-1, "a")))
			}
			return c
		}},
		"If your code sends a record again after an error, leave retries to the client. " +
			"If the client ran out of retries or time, allow 30 s or more, and retry for longer than the fault lasts. " +
			"Make your timeouts that long too, including your code's own wait for the result.": {"duplicated a", func(t *testing.T, safe bool) audited {
			c := newAudited(t, 1)
			c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.ErrorAfterWork, Error: "NOT_LEADER_OR_FOLLOWER"})
			send := func() error {
				producer := client(t, c.Cluster, kgo.DefaultProduceTopic("orders"), kgo.RecordRetries(choose(safe, 100, 0)))
				defer producer.Close()
				return producer.ProduceSync(within(t, time.Minute), kgo.StringRecord("a")).FirstErr()
			}
			if send() != nil {
				c.must(nil, send())
			}
			return c
		}},
		"Keep records for longer than the group lags behind.": {"skipped b skipped c", func(t *testing.T, safe bool) audited {
			c := newAudited(t, 1)
			c.Produce("orders", 0, minikafka.Values("a")...)
			c.read(1, true)
			c.Produce("orders", 0, minikafka.Values("b", "c")...)
			c.Produce("orders", 0, minikafka.Values("d")...)
			c.read(4, false) // with the client id of the group
			c.deleteUpTo(int64(choose(safe, 1, 3)))
			c.read(choose(safe, 3, 1), true)
			c.read(1, false)
			return c
		}},
		"No broker can see why: your code may have dropped the record, ignored an error such as a timeout, " +
			"or ended without a flush (client.Flush).": {"missing b", func(t *testing.T, safe bool) audited {
			c := newAudited(t, 1)
			c.Expect("orders", minikafka.Values("a", "b")...)
			c.Accept("missing")
			producer := client(t, c.Cluster, kgo.DefaultProduceTopic("orders"), kgo.ManualFlushing())
			for _, v := range []string{"a", "b"} {
				if producer.Produce(t.Context(), kgo.KeyStringRecord("key", v), nil); safe || v == "a" {
					c.must(nil, producer.Flush(within(t, time.Minute)))
				}
			}
			producer.Close()
			return c
		}},
	} {
		t.Run(remedy, func(t *testing.T) {
			t.Parallel()
			if got := tc.play(t, false).finds(tc.want); got != remedy {
				t.Errorf("the remedy is %q", got)
			}
			tc.play(t, true).finds("")
		})
	}
}

// verdictSpy is a test that notes what a cluster tells it.
type verdictSpy struct {
	minikafka.TB
	said *strings.Builder
}

func (s verdictSpy) Logf(format string, args ...any)   { fmt.Fprintf(s.said, format, args...) }
func (s verdictSpy) Fatalf(format string, args ...any) { s.Logf("FAILED: "+format, args...) }

func TestRequireNoLossAtTheEnd(t *testing.T) {
	t.Parallel()
	for says, tc := range map[string]struct {
		fails bool
		end   func(c audited)
	}{
		"1 missing":     {true, func(c audited) { c.ExpectCount("orders", 2) }},
		"1 extra":       {true, func(c audited) { c.Expect("orders") }},
		"1 unavailable": {false, func(c audited) { c.Broker(0).Crash() }},
		"Not judged: requests in progress on broker 0, because it is paused": {false, func(c audited) {
			held := c.Fault(faults.Fault{APIs: []string{"Produce"}, DelayRequest: faults.UntilRemoved})
			c.must(nil, c.connect().Send(orderOf(1, "b")))
			held.Wait(1)
			c.Broker(0).Pause()
		}},
	} {
		var said strings.Builder
		t.Run(says, func(t *testing.T) {
			c := audited{minikafka.Start(verdictSpy{t, &said}, minikafka.Topic("orders", 1), minikafka.RequireNoLoss()), t}
			c.Produce("orders", 0, minikafka.Values("a")...)
			tc.end(c)
		})
		if !strings.Contains(said.String(), says) || strings.Contains(said.String(), "FAILED") != tc.fails {
			t.Errorf("%s: the test was told:\n%s", says, &said)
		}
	}
}
