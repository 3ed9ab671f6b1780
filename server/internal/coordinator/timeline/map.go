package timeline

import (
	"iter"
	"maps"
	"slices"
)

// Map is a map of a registry (TimelineHashMap). See [NewMap].
type Map[K comparable, V any] struct {
	registry *Registry
	now      map[K]V
	was      []difference[K, V] // since each snapshot, by epoch
}

// difference is what a map had at a snapshot, for the keys that changed before the next
// snapshot.
type difference[K comparable, V any] struct {
	epoch int64
	size  int
	old   map[K]entry[V]
}

// entry is the earlier value of a key, if it had one.
type entry[V any] struct {
	value V
	there bool
}

// NewMap returns an empty map of the registry. It is empty as of earlier epochs, too.
func NewMap[K comparable, V any](r *Registry) *Map[K, V] {
	return &Map[K, V]{registry: r, now: map[K]V{}}
}

// Get returns the newest value of the key, and whether the map has the key.
func (m *Map[K, V]) Get(key K) (V, bool) {
	v, ok := m.now[key]
	return v, ok
}

// GetAt returns the key's value as of the newest snapshot at or before the epoch, or the
// newest value for [Latest].
func (m *Map[K, V]) GetAt(epoch int64, key K) (V, bool) {
	for _, d := range m.since(epoch) {
		if e, ok := d.old[key]; ok {
			return e.value, e.there
		}
	}
	return m.Get(key)
}

// since returns the differences to undo for the state as of the epoch.
func (m *Map[K, V]) since(epoch int64) []difference[K, V] {
	if epoch == Latest || len(m.was) == 0 {
		return nil
	}
	at := m.registry.since(epoch)
	for i := range m.was {
		if m.was[i].epoch >= at {
			return m.was[i:]
		}
	}
	return nil
}

// Len returns the newest number of keys.
func (m *Map[K, V]) Len() int { return len(m.now) }

// LenAt returns the number of keys as of the epoch, see GetAt.
func (m *Map[K, V]) LenAt(epoch int64) int {
	if d := m.since(epoch); len(d) > 0 {
		return d[0].size
	}
	return len(m.now)
}

// Set changes the value of the key.
func (m *Map[K, V]) Set(key K, v V) {
	m.remember(key)
	m.now[key] = v
}

// Delete removes the key.
func (m *Map[K, V]) Delete(key K) {
	if _, ok := m.now[key]; !ok {
		return
	}
	m.remember(key)
	delete(m.now, key)
}

// remember stores the key's value for the newest snapshot, unless it has one.
func (m *Map[K, V]) remember(key K) {
	epoch, ok := m.registry.newest()
	if !ok {
		return
	}
	if n := len(m.was); n == 0 || m.was[n-1].epoch != epoch {
		m.was = append(m.was, difference[K, V]{epoch: epoch, size: len(m.now), old: map[K]entry[V]{}})
		m.registry.add(m)
	}
	old := m.was[len(m.was)-1].old
	if _, ok := old[key]; !ok {
		v, there := m.now[key]
		old[key] = entry[V]{v, there}
	}
}

// All iterates over the newest keys and values, in no order. As with a Go map, the loop may
// change the map.
func (m *Map[K, V]) All() iter.Seq2[K, V] { return maps.All(m.now) }

// AllAt iterates over the keys and values as of the epoch, see GetAt, in no order. The loop
// must not change the map.
func (m *Map[K, V]) AllAt(epoch int64) iter.Seq2[K, V] {
	differences := m.since(epoch)
	if len(differences) == 0 {
		return m.All()
	}
	old := differences[0].old
	if len(differences) > 1 {
		old = map[K]entry[V]{}
		for _, d := range slices.Backward(differences) { // The oldest value of a key counts.
			maps.Copy(old, d.old)
		}
	}
	return func(yield func(K, V) bool) {
		for k, e := range old {
			if e.there && !yield(k, e.value) {
				return
			}
		}
		for k, v := range m.now {
			if _, ok := old[k]; !ok && !yield(k, v) {
				return
			}
		}
	}
}

func (m *Map[K, V]) undo() {
	last := len(m.was) - 1
	for k, e := range m.was[last].old {
		if e.there {
			m.now[k] = e.value
		} else {
			delete(m.now, k)
		}
	}
	m.was = slices.Delete(m.was, last, last+1)
}

func (m *Map[K, V]) drop() {
	m.was[0] = difference[K, V]{}
	m.was = m.was[1:]
}
