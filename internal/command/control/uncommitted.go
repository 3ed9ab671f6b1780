package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
)

// The states of a record whose transaction is not committed.
const (
	Aborted = "aborted"
	Open    = "open"
)

// Uncommitted returns the states of the records at some ascending offsets, if they are [Aborted] or [Open]. It reads
// their batches, and then on to the markers of their transactions.
func (e *Executor) Uncommitted(ctx context.Context, topic string, partition int32, offsets []int64) (map[int64]string, error) {
	s := markerSearch{ahead: offsets, undecided: map[int64][]int64{}, states: map[int64]string{}}
	for len(s.ahead)+len(s.undecided) > 0 {
		if len(s.undecided) == 0 {
			s.next = s.ahead[0]
		}
		batches, err := e.fetch(ctx, topic, partition, s.next)
		if errors.Is(err, kerr.OffsetOutOfRange) && len(s.ahead) > 0 { // the record has just been deleted
			s.ahead = s.ahead[1:]
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("the transactions of %s/%d: %w", topic, partition, err)
		}
		if !s.read(batches) {
			break
		}
	}
	return s.states, nil
}

// markerSearch looks for the markers of some records' transactions.
type markerSearch struct {
	next      int64
	ahead     []int64           // offsets whose batches were not seen yet
	undecided map[int64][]int64 // offsets without a marker so far, by producer id
	states    map[int64]string
}

// read reports whether there was a whole batch.
func (s *markerSearch) read(batches []byte) (some bool) {
	for b := range fetched.Batches(batches) {
		s.see(&b)
		some = true
	}
	return some
}

func (s *markerSearch) see(b *log.Batch) {
	s.next = fetched.NextOffset(b)
	for ; len(s.ahead) > 0 && s.ahead[0] < s.next; s.ahead = s.ahead[1:] {
		if offset := s.ahead[0]; offset >= b.BaseOffset && b.Transactional() && !b.Control() {
			s.undecided[b.ProducerID] = append(s.undecided[b.ProducerID], offset)
			s.states[offset] = Open
		}
	}
	if !b.Control() {
		return
	}
	marker, err := b.Producer()
	if err != nil || marker == nil {
		return
	}
	for _, offset := range s.undecided[b.ProducerID] {
		s.states[offset] = Aborted
		if marker.Commit {
			delete(s.states, offset)
		}
	}
	delete(s.undecided, b.ProducerID)
}
