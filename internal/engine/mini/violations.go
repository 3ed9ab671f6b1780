package mini

import (
	"fmt"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/server/cluster"
)

// violations are the invariants that the brokers have broken, and failures of the real disk. [Cluster.Close] returns them.
type violations struct {
	ledger *auditor.Ledger // nil without an audit

	mu   sync.Mutex // guards errs
	errs []error
}

// add records a broken invariant, also for the audit.
func (v *violations) add(what string) {
	v.addError(fmt.Errorf("%w: %s", cluster.ErrInvariant, what))
	v.ledger.Break(what)
}

func (v *violations) addError(err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.errs = append(v.errs, err)
}

func (v *violations) all() []error {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clone(v.errs)
}
