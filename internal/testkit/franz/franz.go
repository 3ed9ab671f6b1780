// Package franz keeps tests clear of races in the oldest release of franz-go that go.mod allows.
package franz

import (
	"context"
	"errors"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// test is what testing.TB and minikafka.TB have in common.
type test interface {
	Helper()
	Fatalf(format string, args ...any)
}

// AwaitPartitions waits until a producer has noted the partitions of a topic for which it has been given records.
// franz-go can send the first of these records earlier. Flush would then split their batch, and EndTransaction would send no EndTxn.
func AwaitPartitions(tb test, producer *kgo.Client, topic string) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(producer.Context(), time.Minute)
	defer cancel()
	for {
		if leader, _, _ := producer.PartitionLeader(topic, 0); leader >= 0 {
			return
		}
		if !notify.Sleep(ctx, time.Millisecond) {
			tb.Fatalf("timed out waiting for the producer to note the partitions of %s", topic)
		}
	}
}

// RefreshOften makes a client ask for metadata every second. It needs a kgo.MetadataMinAge that is no longer than that.
// On a busy machine, a consumer can miss the metadata for which it waits before it lists its offsets. It then fetches
// nothing until the next refresh, which by default comes after five minutes.
func RefreshOften() kgo.Opt { return kgo.MetadataMaxAge(time.Second) }

// RetryEOF sets a dialer, and makes a client retry if a broker closes a connection before its first response. Otherwise
// franz-go suspects that SASL is missing, and fails its records. Since 1.21 it has kgo.AlwaysRetryEOF for that.
func RetryEOF(dial func(ctx context.Context, network, address string) (net.Conn, error)) kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		return retriable{c}, err
	})
}

// retriable is a connection whose end does not make franz-go give up.
type retriable struct{ net.Conn }

func (c retriable) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		err = net.ErrClosed
	}
	return n, err
}
