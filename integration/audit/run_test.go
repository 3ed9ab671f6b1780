package audit_test

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

const (
	topic      = "orders"
	partitions = 3
	group      = "readers"
)

// run is a producer in the tests of books and durability.
type run struct {
	*minikafka.Cluster
	t        *testing.T
	program  libraries.Program
	producer *reportcard.Adapter
	sent     int
	// key, if set, returns the key of a record that is being sent.
	key func(value int) string
}

// start runs a program until its end or that of the test.
func start(t *testing.T, p libraries.Program, args ...string) *reportcard.Adapter {
	t.Helper()
	stderr := io.MultiWriter(t.Output(), cmp.Or(p.Stderr, io.Discard))
	adapter, err := reportcard.StartAdapter(t.Context(), slices.Concat(p.Command, args), p.Env, stderr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(adapter.Kill)
	return adapter
}

// moment is the time between two steps of a failover. It waits for no event: a client may be backing off, and no record
// may be lost however far it has come.
func moment() { time.Sleep(300 * time.Millisecond) }

// send sends the next record, to each partition in turn.
func (r *run) send() {
	words := []any{r.sent % partitions, r.sent}
	if r.key != nil {
		words = append(words, r.key(r.sent))
	}
	fmt.Fprintln(r.producer.In, words...)
	r.sent++
}

// keepSending sends a record at each interval until finish is called.
func (r *run) keepSending(interval time.Duration) (finish func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		defer r.producer.In.Close()
		for tick := time.NewTicker(interval); ; {
			select {
			case <-tick.C:
				r.send()
			case <-stop:
				return
			}
		}
	}()
	return func() { close(stop); <-stopped }
}
