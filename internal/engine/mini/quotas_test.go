package mini_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// TestQuotas sends more than a client may, and sees how long it has to pause: as long as its bytes
// may take, less the ten seconds that every client may use in advance.
func TestQuotas(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 1))
		conn := dialWire(t, c, c.Leader("orders", 0))
		conn.SetTimeout(time.Hour)
		ask := func(q kmsg.Request) kmsg.Response {
			resp, err := conn.Request(q)
			if err != nil {
				t.Fatal(err)
			}
			return resp
		}
		const bytesPerSecond = 100
		quota := kmsg.NewPtrAlterClientQuotasRequest()
		quota.Entries = []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id"}}, // all clients
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: bytesPerSecond}},
		}}
		if code := ask(quota).(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode; code != 0 {
			t.Fatalf("quota: error %d", code)
		}
		q := produce(-1, strings.Repeat("x", 3000), 0)
		size := len(conn.Frame(q)) - 4
		want := time.Duration(size)*time.Second/bytesPerSecond - 10*time.Second
		begin := time.Now()
		if got := ask(q).(*kmsg.ProduceResponse).ThrottleMillis; int64(got) != want.Milliseconds() {
			t.Errorf("throttled for %d ms, want %v for %d bytes", got, want, size)
		}
		answered := time.Since(begin)
		ask(kmsg.NewPtrApiVersionsRequest())
		if took := time.Since(begin); answered > time.Second || took < want || took > want+time.Second {
			t.Errorf("answered after %v, and the next request after %v; want a pause of %v", answered, took, want)
		}
	})
}
