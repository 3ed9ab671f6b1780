package coordinator

import (
	"sync"

	"github.com/minikafka/minikafka/election"
)

// deletions are the topics that the latest change of the metadata has deleted.
type deletions struct {
	mu       sync.Mutex // guards the following
	from, to *election.Image
	ids      map[string][16]byte // by name
}

// DeletedTopics is Context's.
func (p *partition) DeletedTopics(from, to *election.Image, find func(from, to *election.Image) map[string][16]byte) map[string][16]byte {
	d := &p.rt.deletions
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.from != from || d.to != to {
		d.ids = find(from, to)
		d.from, d.to = from, to
	}
	return d.ids
}
