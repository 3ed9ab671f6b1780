package transactions

import "slices"

// State is the state of a transaction (TransactionState). The numbers are those of the
// records in __transaction_state.
type State int8

// States of a transaction. PrepareEpochFence is only a name to filter by: fencing a
// producer and deciding to abort its transaction are one step here.
const (
	Empty State = iota
	Ongoing
	PrepareCommit
	PrepareAbort
	CompleteCommit
	CompleteAbort
	Dead
	PrepareEpochFence
)

var stateNames = []string{
	"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence",
}

func (s State) String() string { return stateNames[s] }

// ParseState returns the state with a name.
func ParseState(name string) (s State, ok bool) {
	i := slices.Index(stateNames, name)
	return State(i), i >= 0
}

// decided reports whether the outcome is fixed and its markers are being written.
func (s State) decided() bool { return s == PrepareCommit || s == PrepareAbort }
