package proxied

import (
	"fmt"
	"strings"

	"github.com/minikafka/minikafka"
)

// CheckWithoutConfigs fails the test unless a proxy that may not read configs reports a loss in a log without gaps,
// and leaves the records that compaction has removed unjudged. A second proxy refuses its requests.
func (w *World) CheckWithoutConfigs() {
	w.createTopic("prices", map[string]string{"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0"})
	w.createTopic("bills", nil)
	inner := minikafka.ConnectWith(w.t, minikafka.ProxyConfig{To: w.brokers, NoAudit: true})
	inner.Fault(minikafka.Fault{APIs: []string{"DescribeConfigs"}, Error: "TOPIC_AUTHORIZATION_FAILED", Count: minikafka.Always})
	c := minikafka.Connect(w.t, inner.Addrs()...)
	client := w.client(c.Addrs())
	sent := 0
	inner.Wait("compaction", func() bool {
		id := fmt.Sprintf("price-%04d", sent)
		w.send(client, "prices", id)
		c.Sent("prices", id, nil)
		sent++
		return len(inner.Records("prices")) < sent
	})
	w.send(client, "bills", "bill-1")
	c.Sent("bills", "bill-1", nil)
	c.Sent("bills", "bill-2", nil)
	r := c.Audit()
	if len(r.Findings) != 1 || !strings.Contains(r.String(), "bill-2") || !strings.Contains(fmt.Sprint(r.Unjudged), "prices") {
		w.t.Errorf("want bill-2 as the only loss, and prices as not judged:\n%v", r)
	}
	w.send(client, "bills", "bill-2") // The test keeps its promise.
}
