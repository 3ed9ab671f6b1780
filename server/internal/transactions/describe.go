package transactions

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Describe returns the state of a transactional id and its sorted partitions, or
// TRANSACTIONAL_ID_NOT_FOUND (handleDescribeTransactions).
func (s *Shard) Describe(id string) (*Transaction, []Partition, error) {
	t, ok := s.ids.Get(id)
	if !ok {
		return nil, nil, kerr.TransactionalIDNotFound
	}
	t = s.visible(t)
	return t, t.sorted(), nil
}

// List returns the transactions that match, sorted by id.
func (s *Shard) List(matches func(*Transaction) bool) []*Transaction {
	var list []*Transaction
	for _, t := range s.ids.All() {
		if t = s.visible(t); matches(t) {
			list = append(list, t)
		}
	}
	slices.SortFunc(list, func(a, b *Transaction) int { return cmp.Compare(a.ID, b.ID) })
	return list
}
