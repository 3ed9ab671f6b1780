package timeline

import "slices"

// Value is one value of a registry (TimelineObject). See [NewValue].
type Value[V any] struct {
	registry *Registry
	now      V
	was      []earlier[V] // by epoch
}

// earlier is a value as of a snapshot.
type earlier[V any] struct {
	epoch int64
	value V
}

// NewValue returns a value of the registry. It is v as of earlier epochs, too.
func NewValue[V any](r *Registry, v V) *Value[V] { return &Value[V]{registry: r, now: v} }

// Get returns the newest value.
func (v *Value[V]) Get() V { return v.now }

// At returns the value as of the newest snapshot at or before the epoch, or the newest
// value for [Latest].
func (v *Value[V]) At(epoch int64) V {
	if epoch == Latest || len(v.was) == 0 {
		return v.now
	}
	since := v.registry.since(epoch)
	for i := range v.was {
		if v.was[i].epoch >= since {
			return v.was[i].value
		}
	}
	return v.now
}

// Set changes the value.
func (v *Value[V]) Set(to V) {
	if epoch, ok := v.registry.newest(); ok {
		if n := len(v.was); n == 0 || v.was[n-1].epoch != epoch {
			v.was = append(v.was, earlier[V]{epoch, v.now})
			v.registry.add(v)
		}
	}
	v.now = to
}

func (v *Value[V]) undo() {
	last := len(v.was) - 1
	v.now = v.was[last].value
	v.was = slices.Delete(v.was, last, last+1)
}

func (v *Value[V]) drop() {
	v.was[0] = earlier[V]{}
	v.was = v.was[1:]
}
