package clientsuite

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/minikafka/minikafka"
)

// [Copies] copies topic CopyFrom to CopyTo. Both have CopyPartitions partitions. CopyFrom has
// CopyCount records in each.
const (
	CopyFrom       = "originals"
	CopyTo         = "copies"
	CopyPartitions = 2
	CopyCount      = 50
	CopyGroup      = "copiers"
	CopyID         = "copier"
)

// CopyEnd is the value of the last record in each partition of CopyTo. It is in no
// transaction.
const CopyEnd = "end"

// ErrFenced is the error of a producer that another one has replaced.
var ErrFenced = errors.New("clientsuite: the producer is fenced")

// Copier copies CopyFrom to CopyTo, partition by partition. Its transactions have the
// transactional id CopyID and commit the offsets of CopyGroup. When it starts, and after each
// error, it fences other producers of the id and continues from the committed offsets.
type Copier interface {
	// Copy copies the next n records, or the rest, and commits or aborts.
	Copy(n int, commit bool) error
	// Open writes the next n records and leaves the transaction open.
	Open(n int) error
	// End commits the open transaction.
	End() error
}

// copyTries is the number of attempts for an operation that must succeed.
const copyTries = 10

// CopyOptions spare a client what it cannot handle.
type CopyOptions struct {
	// RestartAtOnce restarts a broker as soon as others have taken over its roles, and not
	// only when the transaction has ended.
	RestartAtOnce bool
	// SpareGroup and SpareTransaction never crash the coordinator of the group or of the
	// transaction.
	SpareGroup, SpareTransaction bool
}

// copying is one run of Copies.
type copying struct {
	CopyOptions
	t TB
	c *minikafka.Cluster
}

// Copies copies records in transactions. Meanwhile it crashes and restarts the leader of the
// partition, the coordinator of the transaction and that of the group, each once between
// requests and once during them. Some transactions are aborted, and one is interrupted by a
// second producer that fences the first. Copies returns the cluster with all copies.
func Copies(t TB, o CopyOptions, start func(c *minikafka.Cluster) Copier) *minikafka.Cluster {
	t.Helper()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Config("min.insync.replicas", "2"),
		minikafka.Topic(CopyFrom, CopyPartitions), minikafka.Topic(CopyTo, CopyPartitions))
	for p := range int32(CopyPartitions) {
		c.Produce(CopyFrom, p, minikafka.Values(copyValues(p)...)...)
	}
	// This creates the coordinators' topics before the first timeout runs.
	c.Coordinator(CopyGroup)
	c.TransactionCoordinator(CopyID)
	r := &copying{o, t, c}
	first := start(c)
	r.must("copy", first.Copy(5, true))
	r.must("abort", first.Copy(5, false))
	for _, victim := range r.victims() {
		r.crashAmid(first, victim())
		r.crashWhile(first, victim())
		r.must("abort", r.tried(func() error { return first.Copy(5, false) }))
	}
	r.must("open", r.tried(func() error { return first.Open(5) }))
	second := start(c)
	r.must("the second: copy", r.tried(func() error { return second.Copy(5, true) }))
	if err := first.End(); !errors.Is(err, ErrFenced) {
		t.Errorf("the first producer was not fenced by the second: %v", err)
	}
	for !r.complete() {
		r.must("the second: copy", r.tried(func() error { return second.Copy(15, true) }))
	}
	for p := range int32(CopyPartitions) {
		c.Produce(CopyTo, p, minikafka.Values(CopyEnd)...)
	}
	return c
}

// victims returns functions that return the next broker to crash, nil if it must be spared.
func (r *copying) victims() []func() *minikafka.Node {
	c := r.c
	spare := func(b *minikafka.Node) bool {
		return r.SpareGroup && b == c.Coordinator(CopyGroup) || r.SpareTransaction && b == c.TransactionCoordinator(CopyID)
	}
	return []func() *minikafka.Node{
		func() *minikafka.Node {
			for p := range int32(CopyPartitions) {
				if b := c.Leader(CopyTo, p); !spare(b) {
					return b
				}
			}
			return nil
		},
		func() *minikafka.Node {
			if b := c.TransactionCoordinator(CopyID); !spare(b) {
				return b
			}
			return nil
		},
		func() *minikafka.Node {
			if b := c.Coordinator(CopyGroup); !spare(b) {
				return b
			}
			return nil
		},
	}
}

func copyValues(p int32) []string {
	values := make([]string, CopyCount)
	for i := range values {
		values[i] = fmt.Sprintf("%d-%d", p, i)
	}
	return values
}

func (r *copying) must(what string, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
}

// tried calls f until it succeeds, because clients may abandon a transaction when a broker
// crashes. A fenced producer is not tried again.
func (r *copying) tried(f func() error) error {
	r.t.Helper()
	var err error
	for range copyTries {
		if err = f(); err == nil || errors.Is(err, ErrFenced) {
			return err
		}
		r.t.Logf("trying again after: %v", err)
	}
	return err
}

// crashAmid crashes a broker between the last record of a transaction and its commit.
func (r *copying) crashAmid(p Copier, b *minikafka.Node) {
	r.t.Helper()
	r.must("open", r.tried(func() error { return p.Open(5) }))
	restore := r.crash(b)
	if err := p.End(); err != nil {
		r.t.Logf("the transaction in which %v crashed was not committed: %v", b, err)
		r.must("copy", r.tried(func() error { return p.Copy(5, true) }))
	}
	restore()
}

// crashWhile crashes a broker during a transaction.
func (r *copying) crashWhile(p Copier, b *minikafka.Node) {
	r.t.Helper()
	var crash sync.WaitGroup
	var restore func()
	crash.Go(func() { restore = r.crash(b) })
	err := r.tried(func() error { return p.Copy(5, true) })
	crash.Wait()
	r.must("copy", err)
	restore()
}

// crash crashes a broker, unless it is nil. restore waits until the cluster is healthy again.
func (r *copying) crash(b *minikafka.Node) (restore func()) {
	if b == nil {
		return func() {}
	}
	b.Crash()
	if !r.RestartAtOnce {
		return func() {
			b.Restart()
			r.c.WaitHealthy()
		}
	}
	for p := range int32(CopyPartitions) {
		r.c.WaitLeader(CopyTo, p)
	}
	r.c.TransactionCoordinator(CopyID)
	r.c.Coordinator(CopyGroup)
	b.Restart()
	return r.c.WaitHealthy
}

// complete reports whether the group has committed the ends of all partitions.
func (r *copying) complete() bool {
	g := r.c.Group(CopyGroup)
	for p := range int32(CopyPartitions) {
		if g.Offset(CopyFrom, p) < CopyCount {
			return false
		}
	}
	return true
}

// CheckCopies compares the records that a read_committed consumer has read from CopyTo, by
// partition, with the originals.
func CheckCopies(t TB, who string, got map[int32][]string) {
	t.Helper()
	for p := range int32(CopyPartitions) {
		if want := append(copyValues(p), CopyEnd); !slices.Equal(got[p], want) {
			t.Errorf("%s: a read_committed consumer has read from partition %d\n%q, want\n%q", who, p, got[p], want)
		}
	}
}
