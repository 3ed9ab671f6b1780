package election

import "testing"

// A new topic is compared with all others, also when a start replays its creation. So a comparison must be cheap.
func TestCollidingNames(t *testing.T) { // It is not parallel, because it counts the allocations of the process.
	m := &Image{Topics: map[string]*Topic{"a.b_c": {}, "a.b": {}, "x-y.z": {}}}
	for name, want := range map[string]string{"a_b.c": "a.b_c", "a_b": "a.b", "a.b": "", "a_b_": "", "a_c": "", "x.y.z": ""} {
		var got string
		allocations := testing.AllocsPerRun(100, func() { got = m.colliding(name) })
		if got != want || allocations > 0 {
			t.Errorf("%s collides with %q after %v allocations, want %q after none", name, got, allocations, want)
		}
	}
}
