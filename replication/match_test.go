package replication

import (
	"testing"

	"github.com/hashicorp/raft"
)

// The leader of term 3 has three entries of term 1, and then its own.
func TestSurplusOfAFollower(t *testing.T) {
	t.Parallel()
	old, own := &raft.Log{Index: 3, Term: 1}, &raft.Log{Index: 4, Term: 3}
	for name, tc := range map[string]struct {
		entries     []*raft.Log
		last, match uint64
		surplus     bool
	}{
		"an empty request removes nothing":    {nil, 5, 2, true},
		"an old entry removes nothing":        {[]*raft.Log{old}, 5, 3, true},
		"an entry of this term truncates":     {[]*raft.Log{old, own}, 5, 4, false},
		"the follower has no further entries": {nil, 2, 2, false},
	} {
		req := &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 2, PrevLogTerm: 1, Entries: tc.entries}
		if match, surplus := matchOf(req, &raft.AppendEntriesResponse{LastLog: tc.last}); match != tc.match || surplus != tc.surplus {
			t.Errorf("%s: index %d, surplus %v", name, match, surplus)
		}
	}
}
