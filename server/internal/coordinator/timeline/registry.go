package timeline

import (
	"fmt"
	"math"
	"slices"
	"sort"
)

// Latest is the epoch of the newest state.
const Latest = math.MaxInt64

// Registry is the list of snapshots of its maps and values. The zero value has none.
type Registry struct {
	snapshots []snapshot // by epoch, ascending
}

type snapshot struct {
	epoch int64
	// changed are the objects that have changed between this snapshot and the next.
	changed []object
}

// object is a map or a value. For each snapshot that lists it as changed, it remembers its
// content at the snapshot.
type object interface {
	undo() // reverts to the newest of these snapshots and forgets it
	drop() // forgets the oldest of these snapshots
}

// NewRegistry returns a registry without snapshots.
func NewRegistry() *Registry { return &Registry{} }

// Snapshot makes a snapshot of the current state. It does nothing if the newest snapshot
// has the same epoch, and panics if that has a higher one.
func (r *Registry) Snapshot(epoch int64) {
	switch newest, ok := r.newest(); {
	case !ok || epoch > newest:
		r.snapshots = append(r.snapshots, snapshot{epoch: epoch})
	case epoch < newest:
		panic(fmt.Sprintf("timeline: snapshot %d after %d", epoch, newest))
	}
}

// Revert restores the state of the snapshot with the epoch, and deletes the snapshots after
// it. It panics if there is no such snapshot.
func (r *Registry) Revert(epoch int64) {
	i := r.floor(epoch)
	if i < 0 || r.snapshots[i].epoch != epoch {
		panic(fmt.Sprintf("timeline: no snapshot %d to revert to", epoch))
	}
	for n := len(r.snapshots) - 1; n >= i; n-- {
		for _, o := range r.snapshots[n].changed {
			o.undo()
		}
		r.snapshots[n].changed = nil
	}
	r.snapshots = slices.Delete(r.snapshots, i+1, len(r.snapshots))
}

// Release deletes the snapshots before the epoch.
func (r *Registry) Release(upTo int64) {
	n := 0
	for ; n < len(r.snapshots) && r.snapshots[n].epoch < upTo; n++ {
		for _, o := range r.snapshots[n].changed {
			o.drop()
		}
	}
	r.snapshots = slices.Delete(r.snapshots, 0, n)
}

// Floor returns the epoch of the newest snapshot at or before the given one.
func (r *Registry) Floor(epoch int64) (at int64, ok bool) {
	i := r.floor(epoch)
	if i < 0 {
		return 0, false
	}
	return r.snapshots[i].epoch, true
}

// floor returns the index of the newest snapshot at or before the epoch, or -1.
func (r *Registry) floor(epoch int64) int {
	return sort.Search(len(r.snapshots), func(i int) bool { return r.snapshots[i].epoch > epoch }) - 1
}

// since returns the epoch of the snapshot that shows the state as of the given epoch: the
// newest one at or before it. Without one it returns the lowest number, which stands for
// the oldest snapshot.
func (r *Registry) since(epoch int64) int64 {
	if at, ok := r.Floor(epoch); ok {
		return at
	}
	return math.MinInt64
}

// newest returns the epoch of the newest snapshot, if any: objects remember their content
// for it before they change.
func (r *Registry) newest() (epoch int64, ok bool) {
	if n := len(r.snapshots); n > 0 {
		return r.snapshots[n-1].epoch, true
	}
	return 0, false
}

// add lists o as changed since the newest snapshot.
func (r *Registry) add(o object) {
	s := &r.snapshots[len(r.snapshots)-1]
	s.changed = append(s.changed, o)
}
