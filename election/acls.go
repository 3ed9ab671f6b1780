package election

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/immutable"
)

// ACL allows or denies an operation on resources to a principal. Its numbers are those of the
// protocol.
type ACL struct {
	Resource   int8 // the kind, such as topic
	Name       string
	Pattern    int8
	Principal  string // such as "User:alice"
	Host       string // an address, or "*"
	Operation  int8
	Permission int8
}

// ClusterResource is the name of the only resource of its kind.
const ClusterResource = "kafka-cluster"

// aclAny selects every kind of resource, pattern, operation or permission in a filter.
const aclAny = 1

// The patterns of ACLs (PatternType). Filters may have PatternMatch, which selects the ACLs
// that apply to the resource of a name.
const (
	PatternMatch    = 2
	PatternLiteral  = 3
	PatternPrefixed = 4
)

// AppliesTo reports whether an ACL is about a resource.
func (a *ACL) AppliesTo(resource int8, name string) bool {
	if a.Resource != resource {
		return false
	}
	return a.Name == name || a.Pattern == PatternPrefixed && strings.HasPrefix(name, a.Name) ||
		a.Pattern == PatternLiteral && a.Name == "*"
}

// ACLFilter selects ACLs (AclBindingFilter). It has the fields of an [ACL]; nil selects all.
type ACLFilter struct {
	Resource        int8
	Name            *string
	Pattern         int8
	Principal, Host *string
	Operation       int8
	Permission      int8
}

// Selects reports whether the filter selects an ACL.
func (f *ACLFilter) Selects(a ACL) bool {
	matchesCode := func(wanted, v int8) bool { return wanted == aclAny || wanted == v }
	matchesText := func(wanted *string, v string) bool { return wanted == nil || *wanted == v }
	named := matchesText(f.Name, a.Name) && matchesCode(f.Pattern, a.Pattern)
	if f.Pattern == PatternMatch {
		named = f.Name == nil || a.AppliesTo(a.Resource, *f.Name)
	}
	return named && matchesCode(f.Resource, a.Resource) && matchesText(f.Principal, a.Principal) && matchesText(f.Host, a.Host) &&
		matchesCode(f.Operation, a.Operation) && matchesCode(f.Permission, a.Permission)
}

// ACLs are the ACLs of an image. A value never changes, and the zero value is empty.
type ACLs struct{ byResource immutable.Map }

// resourceKey is the beginning of the keys of the ACLs with one pattern. Its first two bytes are the numbers.
func resourceKey(resource, pattern int8, name string) string {
	return string([]byte{byte(resource), byte(pattern)}) + name + "\x00"
}

func (a *ACL) key() string {
	return resourceKey(a.Resource, a.Pattern, a.Name) + fmt.Sprintf("%q %q %d %d", a.Principal, a.Host, a.Operation, a.Permission)
}

// prefixes returns the beginnings of the keys of all ACLs that the filter can select.
func (f *ACLFilter) prefixes() []string {
	if f.Resource == aclAny || f.Name == nil {
		return []string{""}
	}
	literal := resourceKey(f.Resource, PatternLiteral, *f.Name)
	prefixed := resourceKey(f.Resource, PatternPrefixed, *f.Name)
	if f.Pattern != PatternMatch {
		return []string{literal, prefixed}
	}
	return slices.Compact([]string{literal, resourceKey(f.Resource, PatternLiteral, "*"), prefixed[:2]})
}

// With returns the ACLs with one more.
func (s ACLs) With(a ACL) ACLs { return ACLs{s.byResource.With(a.key(), a)} }

// Select returns the ACLs that a filter selects.
func (s ACLs) Select(f ACLFilter) (selected []ACL) {
	for _, prefix := range f.prefixes() {
		for value := range s.byResource.Values(prefix) {
			if a := value.(ACL); f.Selects(a) {
				selected = append(selected, a)
			}
		}
	}
	return selected
}

// Of returns the ACLs that apply to a resource.
func (s ACLs) Of(resource int8, name string) []ACL {
	return s.Select(ACLFilter{Resource: resource, Name: &name, Pattern: PatternMatch, Operation: aclAny, Permission: aclAny})
}

// All returns all ACLs.
func (s ACLs) All() []ACL {
	return s.Select(ACLFilter{Resource: aclAny, Pattern: aclAny, Operation: aclAny, Permission: aclAny})
}

// CreateACLs adds ACLs (AclControlManager.createAcls). The sender checks them. Result: nil.
type CreateACLs struct{ ACLs []ACL }

func (c *CreateACLs) apply(e *edit) (any, error) { //nolint:unparam // Command needs both results.
	for _, a := range c.ACLs {
		if e.ACLs.byResource.Get(a.key()) == nil {
			e.ACLs = e.ACLs.With(a)
			e.changed = true
		}
	}
	return nil, nil
}

// DeleteACLs deletes ACLs (AclControlManager.deleteAcls). Result: [][]ACL, those that each
// filter selects.
type DeleteACLs struct{ Filters []ACLFilter }

func (c *DeleteACLs) apply(e *edit) (any, error) { //nolint:unparam // Command needs both results.
	deleted := make([][]ACL, len(c.Filters))
	before := e.ACLs
	for i, f := range c.Filters {
		deleted[i] = before.Select(f)
		for _, a := range deleted[i] {
			e.ACLs = ACLs{e.ACLs.byResource.Without(a.key())}
			e.changed = true
		}
	}
	return deleted, nil
}
