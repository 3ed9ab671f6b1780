package mini_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka moves the high watermark of a single replica during the append, so the request never waits.
func TestSingleReplicaNeedsNoTimeout(t *testing.T) {
	t.Parallel()
	_, client := startBacklog(t)
	q := withoutAcks("orders", 1)
	q.Acks = -1
	for i := range 300 {
		resp, err := client.Request(q)
		if err != nil {
			t.Fatal(err)
		}
		if code := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
			t.Fatalf("request %d has the error code %d", i, code)
		}
	}
}
