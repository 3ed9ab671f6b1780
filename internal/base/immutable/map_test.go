package immutable

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/seed"
)

type entry struct {
	key    string
	number int
}

// version is a map beside a plain one with the same contents.
type version struct {
	Map
	want map[string]any
}

func TestRandomChanges(t *testing.T) {
	t.Parallel()
	random := seed.Rand(t)
	versions := []version{{want: map[string]any{}}}
	for range 500 {
		last := versions[len(versions)-1]
		next := version{want: maps.Clone(last.want)}
		key := fmt.Sprint(random.IntN(150))
		if random.IntN(3) == 0 {
			next.Map = last.Without(key)
			delete(next.want, key)
		} else {
			next.want[key] = entry{key, random.IntN(2)}
			next.Map = last.With(key, next.want[key])
		}
		versions = append(versions, next)
	}
	for _, v := range versions { // Later changes have left them as they were.
		v.checkValues(t, "")
		v.checkValues(t, fmt.Sprint(random.IntN(15)))
		v.checkChanges(t, versions[random.IntN(len(versions))])
	}
}

func (v version) checkValues(t *testing.T, prefix string) {
	var want []any
	for _, key := range slices.Sorted(maps.Keys(v.want)) {
		if strings.HasPrefix(key, prefix) {
			want = append(want, v.want[key])
		}
	}
	if got := slices.Collect(v.Values(prefix)); !slices.Equal(got, want) || v.Get(prefix) != v.want[prefix] {
		t.Fatalf("%q has the value %v, and is the prefix of %v, want %v and %v", prefix, v.Get(prefix), got, v.want[prefix], want)
	}
}

func (v version) checkChanges(t *testing.T, old version) {
	both := maps.Clone(old.want)
	maps.Copy(both, v.want)
	var got, want [][2]any
	for _, key := range slices.Sorted(maps.Keys(both)) {
		if old.want[key] != v.want[key] {
			want = append(want, [2]any{old.want[key], v.want[key]})
		}
	}
	for before, after := range v.Changes(old.Map) {
		got = append(got, [2]any{before, after})
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got the changes %v, want %v", got, want)
	}
}

func TestAChangeCopiesFewNodes(t *testing.T) { // It is not parallel, because it counts the allocations of the process.
	var m Map
	for i := range 10_000 {
		m = m.With(fmt.Sprintf("%05d", i), i)
	}
	i := 0
	allocations := testing.AllocsPerRun(100, func() {
		i += 97
		for range m.Without(fmt.Sprintf("%05d", i)).With("new", 1).Changes(m) {
		}
	})
	if allocations > 500 {
		t.Errorf("making and finding two changes among 10,000 keys takes %v allocations, want at most 500", allocations)
	}
}
