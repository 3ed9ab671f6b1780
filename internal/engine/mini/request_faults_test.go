package mini_test

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/requests"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// dialWire connects to a broker.
func dialWire(t *testing.T, c *minikafka.Cluster, b *minikafka.Node) *rawclient.Conn {
	t.Helper()
	conn, err := c.DialContext(t.Context(), "tcp", b.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return rawclient.New(conn, "wire")
}

// produce returns a Produce request with this value for partitions of the topic orders.
func produce(acks int16, value string, partitions ...int32) *kmsg.ProduceRequest {
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 9, acks, 10_000
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic = "orders"
	for _, n := range partitions {
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition, p.Records = n, rawclient.NewBatch(value).Bytes()
		topic.Partitions = append(topic.Partitions, p)
	}
	q.Topics = append(q.Topics, topic)
	return q
}

// TestEveryServedRequestCanFail sends every request that brokers serve, in every version, and
// looks for the error of a fault in the answer.
func TestEveryServedRequestCanFail(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	offer := kmsg.NewPtrApiVersionsRequest()
	offer.ClientSoftwareName, offer.ClientSoftwareVersion = "test", "1"
	served, err := dialWire(t, c, c.Broker(0)).Request(offer)
	if err != nil {
		t.Fatal(err)
	}
	names := requests.Names{Topic: "orders", Group: "g", TransactionalID: "tx", Other: "r", TopicID: topicID(t, c)}
	for _, k := range served.(*kmsg.ApiVersionsResponse).ApiKeys {
		api := kmsg.NameForKey(k.ApiKey)
		for version := k.MinVersion; version <= k.MaxVersion; version++ {
			if api == "Produce" && version < 3 {
				continue // offered, and not served, as by Kafka
			}
			q, err := requests.New(k.ApiKey, version, names)
			if err != nil {
				t.Fatal(err)
			}
			conn := dialWire(t, c, c.Broker(0))
			if ack, is := q.(*kmsg.ShareAcknowledgeRequest); is { // the error of a missing session would come first
				ack.ShareSessionEpoch = 1
				if _, err := conn.Request(&kmsg.ShareFetchRequest{Version: version, GroupID: ack.GroupID, MemberID: ack.MemberID}); err != nil {
					t.Fatal(err)
				}
			}
			h := c.Fault(faults.Fault{APIs: []string{api}, Error: "STALE_CONTROLLER_EPOCH"})
			resp, err := conn.Request(q)
			if err != nil {
				t.Errorf("%s %d: %v", api, version, err)
				h.Remove()
				continue
			}
			whole, entries, err := requests.Codes(resp)
			if err != nil {
				t.Fatal(err)
			}
			if code := kerr.StaleControllerEpoch.Code; !slices.Contains(whole, code) && !slices.Contains(entries, code) || h.Hits() != 1 {
				t.Errorf("%s %d: %d hits, and no error in %+v", api, version, h.Hits(), resp)
			}
			h.Remove()
		}
	}
	c.WaitHealthy()
	if topics := c.Unchecked().Topics(); len(topics) != 1 {
		t.Errorf("something was done: %v", topics)
	}
}

func topicID(t *testing.T, c *minikafka.Cluster) [16]byte {
	t.Helper()
	q := kmsg.NewPtrMetadataRequest()
	q.Version = 12
	resp, err := dialWire(t, c, c.Broker(0)).Request(q)
	if err != nil {
		t.Fatal(err)
	}
	return resp.(*kmsg.MetadataResponse).Topics[0].TopicID
}

// Only the selected partition fails, before the work or after it.
func TestFaultOfAPartition(t *testing.T) {
	t.Parallel()
	for effect, stored := range map[faults.Effect]string{"": "", faults.ErrorAfterWork: "v"} {
		synctest.Test(t, func(t *testing.T) {
			c := minikafka.Start(t, minikafka.Topic("orders", 2), minikafka.InMemory())
			h := c.Fault(faults.Fault{
				APIs: []string{"produce"}, Topic: "orders", Partitions: []int32{1},
				Error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", Effect: effect,
			})
			w := dialWire(t, c, c.Broker(0))
			for try, want := range []int16{20, 0} {
				resp, err := w.Request(produce(-1, "v", 0, 1))
				if err != nil {
					t.Fatal(err)
				}
				got := map[int32]int16{}
				for _, p := range resp.(*kmsg.ProduceResponse).Topics[0].Partitions {
					got[p.Partition] = p.ErrorCode
				}
				if len(got) != 2 || got[0] != 0 || got[1] != want {
					t.Errorf("try %d: %v", try, got)
				}
				if try == 0 {
					if a, b := values(c.Records("orders", 0)), values(c.Records("orders", 1)); a != "v" || b != stored {
						t.Errorf("%q: stored %q and %q", effect, a, b)
					}
				}
			}
			if h.Hits() != 1 {
				t.Errorf("%d hits", h.Hits())
			}
		})
	}
}

// A client retries after each effect: the fault applies to its first request, and the record is
// stored once or twice.
func TestRetriesAfterFaults(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name        string
		fault       faults.Fault
		idempotent  bool
		want        string
		overSockets bool
	}{
		{"refused", faults.Fault{Error: "NOT_LEADER_OR_FOLLOWER"}, false, "v", false},
		{"timed out, and done", faults.Fault{Error: "REQUEST_TIMED_OUT", Effect: faults.ErrorAfterWork}, false, "v v", false},
		{"timed out, and done, idempotent", faults.Fault{Error: "REQUEST_TIMED_OUT", Effect: faults.ErrorAfterWork}, true, "v", false},
		{"never arrived", faults.Fault{Effect: faults.CloseBeforeWork}, false, "v", true},
		{"answer lost", faults.Fault{Effect: faults.LoseAnswer}, false, "v v", true},
		{"answer lost, idempotent", faults.Fault{Effect: faults.LoseAnswer}, true, "v", true},
		{"answer cut", faults.Fault{Effect: faults.CutAnswer}, false, "v v", true},
		{"answer cut, idempotent", faults.Fault{Effect: faults.CutAnswer}, true, "v", false},
		{"broker dead, idempotent", faults.Fault{DelayAnswer: faults.UntilRemoved}, true, "v", false},
		{"answer late", faults.Fault{DelayAnswer: time.Minute}, false, "v v", false},
	} {
		run := func(t *testing.T, c *minikafka.Cluster) {
			opts := []kgo.Opt{
				kgo.DefaultProduceTopic("orders"), kgo.ProduceRequestTimeout(2 * time.Second), kgo.RequestTimeoutOverhead(time.Second),
			}
			if !tc.idempotent {
				opts = append(opts, kgo.DisableIdempotentWrite())
			}
			cl := client(t, c, opts...)
			defer cl.Close()
			fault := tc.fault
			fault.APIs = []string{"Produce"}
			h := c.Fault(fault)
			if err := cl.ProduceSync(t.Context(), kgo.StringRecord("v")).FirstErr(); err != nil {
				t.Fatal(err)
			}
			if got := values(c.Records("orders", 0)); got != tc.want || h.Hits() != 1 {
				t.Errorf("%d hits, the log has %q, want %q", h.Hits(), got, tc.want)
			}
		}
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			inBubble(t, run)
		})
		if tc.overSockets {
			t.Run(tc.name+" over TCP", func(t *testing.T) {
				t.Parallel()
				run(t, minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)))
			})
		}
	}
}

// If a client sends a second batch before the first one fails, the order changes, unless the
// client is idempotent. franz-go also sends the second batch again.
func TestReordering(t *testing.T) {
	t.Parallel()
	for idempotent, want := range map[bool]string{false: "before second first second", true: "before first second"} {
		inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
			opts := []kgo.Opt{kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0)}
			if !idempotent {
				opts = append(opts, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5))
			}
			cl := client(t, c, opts...)
			defer cl.Close()
			// franz-go sends one request at a time until the first is answered.
			if err := cl.ProduceSync(t.Context(), kgo.StringRecord("before")).FirstErr(); err != nil {
				t.Fatal(err)
			}
			h := c.Fault(faults.Fault{
				APIs: []string{"Produce"}, Topic: "orders", Error: "NOT_ENOUGH_REPLICAS", DelayRequest: time.Second,
			})
			results := make(chan error, 2)
			cl.Produce(t.Context(), kgo.StringRecord("first"), func(_ *kgo.Record, err error) { results <- err })
			h.Wait(1)
			cl.Produce(t.Context(), kgo.StringRecord("second"), func(_ *kgo.Record, err error) { results <- err })
			if err := errors.Join(<-results, <-results); err != nil {
				t.Fatal(err)
			}
			if got := values(c.Records("orders", 0)); got != want {
				t.Errorf("idempotent %v: the log has %q, want %q", idempotent, got, want)
			}
		})
	}
}

// Delays are exact in virtual time. A request is delayed before the work, an answer after it. The
// next request on the connection waits.
func TestDelays(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		fault  faults.Fault
		during string // what is stored before the end of the delay
	}{
		{faults.Fault{DelayRequest: 10 * time.Second}, ""},
		{faults.Fault{DelayAnswer: 10 * time.Second}, "v"},
		{faults.Fault{DelayRequest: 7 * time.Second, DelayAnswer: 3 * time.Second, Error: "7"}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.InMemory())
			h := c.Fault(tc.fault)
			w := dialWire(t, c, c.Broker(0))
			begin := time.Now()
			q := produce(-1, "v", 0)
			if err := w.Send(q); err != nil {
				t.Fatal(err)
			}
			h.Wait(1)
			time.Sleep(9 * time.Second)
			if got := values(c.Records("orders", 0)); got != tc.during {
				t.Errorf("%+v: %q is stored after nine seconds, want %q", tc.fault, got, tc.during)
			}
			resp, err := w.Receive(q)
			if took := time.Since(begin); err != nil || took != 10*time.Second {
				t.Errorf("%+v: answered after %v: %v", tc.fault, took, err)
			}
			if code := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; fmt.Sprint(code) != cmp.Or(tc.fault.Error, "0") {
				t.Errorf("%+v: error %d", tc.fault, code)
			}
		})
	}
}

// A broker does not notice that the client of a delayed request is gone: it carries out the
// request later.
func TestDelayedRequestOfAClientThatIsGone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.InMemory())
		h := c.Fault(faults.Fault{APIs: []string{"Produce"}, DelayRequest: faults.UntilRemoved})
		gone := dialWire(t, c, c.Broker(0))
		if err := gone.Send(produce(-1, "late", 0)); err != nil {
			t.Fatal(err)
		}
		h.Wait(1)
		_ = gone.Close()
		time.Sleep(10 * time.Minute)
		c.Produce("orders", 0, minikafka.Values("early")...)
		if got := values(c.Records("orders", 0)); got != "early" {
			t.Errorf("before the delay ends: %q", got)
		}
		h.Remove()
		c.Wait("the late record", func() bool { return values(c.Records("orders", 0)) == "early late" })
	})
}

// Delays respect pauses, and end with the broker or the cluster.
func TestDelaysAndNodes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.InMemory())
		c.Accept("lost")
		b := c.Leader("orders", 0)
		c.Fault(faults.Fault{APIs: []string{"Produce"}, DelayRequest: time.Second, Count: faults.Always})

		paused := dialWire(t, c, b)
		q := produce(1, "paused", 0)
		if err := paused.Send(q); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		b.Pause()
		time.Sleep(5 * time.Second)
		if got := values(b.Records("orders", 0)); got != "" {
			t.Errorf("a paused broker has stored %q", got)
		}
		b.Resume()
		if _, err := paused.Receive(q); err != nil {
			t.Error(err)
		}
		c.WaitHealthy()

		b = c.Leader("orders", 0)
		crashed := dialWire(t, c, b)
		if err := crashed.Send(produce(1, "crashed", 0)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		b.Crash()
		if _, err := crashed.ReadFrame(); err == nil {
			t.Error("a crashed broker has answered")
		}
		b.Restart()
		c.WaitHealthy()

		// The fault outlives the broker.
		c.Fault(faults.Fault{DelayAnswer: faults.UntilRemoved, Brokers: []int32{b.ID()}})
		again := dialWire(t, c, b)
		begin := time.Now()
		if err := again.Send(kmsg.NewPtrApiVersionsRequest()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		b.Shutdown()
		if took := time.Since(begin); took > 5*time.Second {
			t.Errorf("a delay has held up a shutdown for %v", took)
		}
		b.Restart()
		held := dialWire(t, c, b)
		c.Fault(faults.Fault{APIs: []string{"ApiVersions"}, DelayRequest: faults.UntilRemoved})
		if err := held.Send(kmsg.NewPtrApiVersionsRequest()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		c.Close()
	})
}

// After half of the frame the connection ends.
func TestCutAnswer(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	c.Fault(faults.Fault{APIs: []string{"Metadata"}, Effect: faults.CutAnswer})
	w := dialWire(t, c, c.Broker(0))
	q := kmsg.NewPtrMetadataRequest()
	if _, err := w.Request(q); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a cut answer: %v", err)
	}
	if _, err := dialWire(t, c, c.Broker(0)).Request(q); err != nil {
		t.Errorf("the next one: %v", err)
	}
}

// The log writes offsets into a batch, and keeps a large one without a copy.
func TestWorkTwiceStoresTwice(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		c.Fault(faults.Fault{APIs: []string{"Produce"}, Count: 2, Handle: func(r *faults.Request) (kmsg.Response, error) {
			if _, err := r.Work(); err != nil {
				return nil, err
			}
			return r.Work()
		}})
		w := dialWire(t, c, c.Leader("orders", 0))
		for _, value := range []string{strings.Repeat("a", 100_000), "b"} {
			if _, err := w.Request(produce(-1, value, 0)); err != nil {
				t.Fatal(err)
			}
		}
		got := ""
		for _, r := range c.Records("orders", 0) {
			got += fmt.Sprintf("%d:%.1s ", r.Offset, r.Value)
		}
		if want := "0:a 1:a 2:b 3:b "; got != want {
			t.Errorf("the log is %q, want %q", got, want)
		}
	})
}

// A function can answer in the broker's place, or around its work.
func TestFaultHandle(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		b := c.Leader("orders", 0)
		var asked []string
		c.Fault(faults.Fault{
			APIs: []string{"Produce"}, Count: 2,
			Handle: func(r *faults.Request) (kmsg.Response, error) {
				asked = append(asked, fmt.Sprintf("%s asks %d", r.ClientID, r.Broker))
				resp, err := r.Work()
				if err == nil {
					resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset += 100
				}
				return resp, err
			},
		})
		w := dialWire(t, c, b)
		for _, want := range []int64{100, 101, 2} {
			resp, err := w.Request(produce(-1, "v", 0))
			if err != nil || resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset != want {
				t.Errorf("%+v, %v, want %d", resp, err, want)
			}
		}
		if want := fmt.Sprintf("wire asks %d", b.ID()); !slices.Equal(asked, []string{want, want}) {
			t.Errorf("%q", asked)
		}
	})
}

func TestPanicInHandleEndsOnlyTheConnection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		err := faketest.Try(func(r *faketest.T) {
			c := minikafka.Start(r, minikafka.Topic("orders", 1), minikafka.InMemory())
			c.Fault(faults.Fault{APIs: []string{"Produce"}, Handle: func(*faults.Request) (kmsg.Response, error) { panic("on purpose") }})
			if _, err := dialWire(t, c, c.Broker(0)).Request(produce(-1, "v", 0)); err == nil {
				t.Error("a panic was answered")
			}
			if _, err := dialWire(t, c, c.Broker(0)).Request(produce(-1, "v", 0)); err != nil {
				t.Error(err)
			}
		})
		if err == nil || !strings.Contains(err.Error(), "has panicked: on purpose") {
			t.Errorf("the test has ended with %v", err)
		}
	})
}

// Faults count requests, and can be waited for. A timeout shows them.
func TestObserve(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		h := c.Fault(
			faults.Fault{APIs: []string{"Produce"}, ClientID: "wire", Effect: faults.Observe, Count: faults.Always},
			faults.Fault{APIs: []string{"ApiVersions"}, Effect: faults.Observe},
		)
		w := dialWire(t, c, c.Leader("orders", 0))
		for range 2 {
			if _, err := w.Request(produce(-1, "v", 0)); err != nil {
				t.Fatal(err)
			}
		}
		h.Wait(2)
		time.AfterFunc(time.Second, func() { _, _ = w.Request(produce(-1, "v", 0)) })
		begin := time.Now()
		c.WaitRequest(faults.Fault{APIs: []string{"Produce"}, Topic: "orders"})
		if took := time.Since(begin); took != time.Second || h.Hits() != 3 || len(c.Unchecked().Faults()) != 1 {
			t.Errorf("the next request came after %v; faults: %v", took, c.Status().Faults)
		}
		begin = time.Now()
		err := c.Unchecked().Faults()[0].Wait(4)
		if !errors.Is(err, cluster.ErrTimeout) || !strings.Contains(err.Error(), "fault 1: Produce by client wire: observe") {
			t.Errorf("%v", err)
		}
		if took := time.Since(begin); took != time.Minute {
			t.Errorf("waited %v", took)
		}
		if s := c.Status().Faults; len(s) != 1 || s[0].Hits != 3 || s[0].Left != faults.Always {
			t.Errorf("%+v", s)
		}
		h.Remove()
		h.Remove()
		if len(c.Unchecked().Faults()) != 0 || len(c.Status().Faults) != 0 {
			t.Errorf("after Remove: %v", c.Status().Faults)
		}
	}, minikafka.WaitTimeout(time.Minute))
}
