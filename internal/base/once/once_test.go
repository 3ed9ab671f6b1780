package once

import (
	"strconv"
	"testing"
)

func TestEachKindHasItsOwnLimits(t *testing.T) {
	t.Parallel()
	var s Set
	flood := func(kind, client string) (added int) {
		for subject := range 60 {
			if s.First(Key(kind, client, strconv.Itoa(subject))) {
				added++
			}
		}
		return added
	}
	for _, kind := range []string{"deleted offset", "refused record"} {
		added := flood(kind, "shop")
		if added != 50 {
			t.Errorf("%s: one client gets %d warnings, want 50", kind, added)
		}
		for client := range 30 {
			added += flood(kind, strconv.Itoa(client))
		}
		if added != 1024 {
			t.Errorf("%s: all clients get %d warnings, want 1024", kind, added)
		}
	}
	if key := Key("another kind", "shop", ""); !s.First(key) || s.First(key) {
		t.Error("after two floods, a new key must be new once")
	}
}
