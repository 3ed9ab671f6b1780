package election

import (
	"slices"
	"testing"
)

// Select looks only at some keys. It must find the same ACLs as a look at each of them.
func TestSelectMissesNoACL(t *testing.T) {
	t.Parallel()
	const topic, group = 2, 3
	names := []string{"*", "a", "ab", "a\x00", "b"}
	var acls ACLs
	filters := []ACLFilter{{Resource: topic, Pattern: aclAny}, {Resource: group, Pattern: PatternMatch}}
	for _, name := range names {
		for _, resource := range []int8{topic, group} {
			for _, principal := range []string{"User:alice", "User:bob"} {
				acls = acls.With(ACL{Resource: resource, Name: name, Pattern: PatternLiteral, Principal: principal})
				acls = acls.With(ACL{Resource: resource, Name: name, Pattern: PatternPrefixed, Principal: principal})
			}
		}
		for _, pattern := range []int8{aclAny, PatternMatch, PatternLiteral, PatternPrefixed} {
			filters = append(filters, ACLFilter{Resource: aclAny, Name: &name, Pattern: pattern}, ACLFilter{Resource: topic, Name: &name, Pattern: pattern})
		}
	}
	if n := len(acls.All()); n != 8*len(names) {
		t.Fatalf("there are %d ACLs, want %d", n, 8*len(names))
	}
	for i, f := range filters {
		got, want := acls.Select(f), slices.DeleteFunc(acls.All(), func(a ACL) bool { return !f.Selects(a) })
		isMissing := func(a ACL) bool { return !slices.Contains(got, a) }
		if len(want) == 0 || len(got) != len(want) || slices.ContainsFunc(want, isMissing) {
			t.Errorf("filter %d selects %+v, want %+v", i, got, want)
		}
	}
}
