package election

import "testing"

func TestCollidingNames(t *testing.T) {
	t.Parallel()
	m := &Image{}
	for i, name := range []string{"a.b_c", "a.b", "x-y.z", "gone.too"} {
		m.Topics = m.Topics.With(&Topic{Name: name, ID: [16]byte{byte(i)}})
	}
	m.Topics = m.Topics.without(m.Topics.Get("gone.too"))
	for name, want := range map[string]string{"a_b.c": "a.b_c", "a_b": "a.b", "a.b": "", "a_b_": "", "a_c": "", "x.y.z": "", "gone_too": ""} {
		if got := m.colliding(name); got != want {
			t.Errorf("%s collides with %q, want %q", name, got, want)
		}
	}
}
