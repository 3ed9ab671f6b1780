package mini_test

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// TestClientsThatCannotWork sends each request twice to every broker. The log has one warning, and the audit counts the records.
func TestClientsThatCannotWork(t *testing.T) {
	t.Parallel()
	const lz4 = 3
	three := rawclient.NewBatch("a", "b", "c")
	notLz4, oldFormat := three, three
	notLz4.Attributes, oldFormat.Magic = lz4, 1
	sending := func(version, acks int16, records []byte) kmsg.Request {
		q := orderOf(acks, "")
		q.Version, q.Topics[0].Partitions[0].Records = version, records
		return q
	}
	for name, test := range map[string]struct {
		request         kmsg.Request
		warning, advice string
		abandoned, lost int64
	}{
		"an old Fetch":   {request: &kmsg.FetchRequest{Version: 3}, warning: "request=Fetch version=3 oldestVersion=4"},
		"an old Produce": {request: sending(2, 1, oldFormat.Bytes()), warning: "request=Produce version=2 oldestVersion=3", abandoned: 1},
		"an old format":  {request: sending(9, 1, oldFormat.Bytes()), warning: "magic version 2", advice: "INVALID_RECORD", abandoned: 1},
		"no lz4":         {request: sending(9, 1, notLz4.Bytes()), warning: "request=Produce version=9 topic=orders", advice: "UNKNOWN_SERVER_ERROR", abandoned: 3},
		"no lz4, acks=0": {request: sending(9, 0, notLz4.Bytes()), warning: "cannot be read", lost: 6 * 3},
		"two batches": {
			request: sending(9, 1, slices.Concat(three.Bytes(), rawclient.NewBatch("d").Bytes())), warning: "exactly one record batch", advice: "INVALID_RECORD", abandoned: 4,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var logged bytes.Buffer // The handler has a lock.
			logger := slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelWarn}))
			inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
				c.Accept("lost")
				for _, b := range slices.Concat(c.Brokers(), c.Brokers()) {
					if c.Leader("orders", 0) != b {
						c.MoveLeader("orders", 0, b.ID())
					}
					_, _ = dialWire(t, c, b).Request(test.request) // Some end their connections.
					synctest.Wait()
				}
				r := c.Audit()
				if r.Count(audit.Abandoned) != test.abandoned || r.Count(audit.Lost) != test.lost {
					t.Errorf("want %d abandoned and %d lost records:\n%v", test.abandoned, test.lost, r)
				}
				if test.advice != "" && len(r.Findings) > 0 && !strings.Contains(r.Findings[0].Cause, test.advice) {
					t.Errorf("the advice does not name %s:\n%v", test.advice, r)
				}
			}, func(o *minikafka.Options) { o.Logger = logger })
			if text := logged.String(); strings.Count(text, "clientID=wire") != 1 || !strings.Contains(text, test.warning) {
				t.Errorf("want one warning with %q in the log:\n%s", test.warning, text)
			}
		})
	}
}

// TestCauseNamesTheError: that is so also if a client could retry it, and if the last try is not answered.
func TestCauseNamesTheError(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"NOT_LEADER_OR_FOLLOWER", "INVALID_TIMESTAMP"} {
		inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
			c.Fault(faults.Fault{APIs: []string{"Produce"}, Error: name})
			q := orderOf(1, "a")
			audited{c, t}.must(dialWire(t, c, c.Broker(0)).Request(q))
			c.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.CloseBeforeWork})
			if _, err := dialWire(t, c, c.Broker(0)).Request(q); err == nil {
				t.Fatal("the second try was answered")
			}
			audited{c, t}.finds("abandoned a")
			if cause := c.Audit().Findings[0].Cause; !strings.Contains(cause, name) {
				t.Errorf("the cause after %s is %q", name, cause)
			}
		}, minikafka.Brokers(1))
	}
}
