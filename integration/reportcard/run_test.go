package reportcard_test

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

const (
	topic      = "orders"
	partitions = 3
	group      = "readers"
	// patience is how long a client may need after the cluster is healthy again.
	patience = 30 * time.Second
	// starting is how long it may need before: some programs start slowly on a busy machine.
	starting = 3 * time.Minute
)

// run is a producer in the tests of books and durability.
type run struct {
	*minikafka.Cluster
	t        *testing.T
	program  program
	producer *reportcard.Adapter
	sent     int
	// key, if set, returns the key of a record that is being sent.
	key func(value int) string
}

// start runs a program until its end or that of the test.
func start(t *testing.T, p program, args ...string) *reportcard.Adapter {
	t.Helper()
	stderr := io.MultiWriter(t.Output(), cmp.Or(p.stderr, io.Discard))
	adapter, err := reportcard.StartAdapter(t.Context(), slices.Concat(p.command, args), p.env, stderr)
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

// await waits for a client, and reports whether it was in time.
func await(limit time.Duration, cond func() bool) bool {
	for begin := time.Now(); !cond(); time.Sleep(10 * time.Millisecond) {
		if time.Since(begin) > limit {
			return false
		}
	}
	return true
}
