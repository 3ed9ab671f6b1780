package election

import (
	"slices"
	"strings"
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

// CreateACLs adds ACLs (AclControlManager.createAcls). The sender checks them. Result: nil.
type CreateACLs struct{ ACLs []ACL }

func (c *CreateACLs) apply(e *edit) (any, error) { //nolint:unparam // Command needs both results.
	for _, a := range c.ACLs {
		if !slices.Contains(e.ACLs, a) {
			e.ACLs, e.changed = append(slices.Clip(e.ACLs), a), true
		}
	}
	return nil, nil
}

// DeleteACLs deletes ACLs (AclControlManager.deleteAcls). Result: [][]ACL, those that each
// filter selects.
type DeleteACLs struct{ Filters []ACLFilter }

func (c *DeleteACLs) apply(e *edit) (any, error) { //nolint:unparam // Command needs both results.
	deleted := make([][]ACL, len(c.Filters))
	var left []ACL
	for _, a := range e.ACLs {
		selected := false
		for i := range c.Filters {
			if c.Filters[i].Selects(a) {
				deleted[i], selected = append(deleted[i], a), true
			}
		}
		if !selected {
			left = append(left, a)
		}
	}
	e.changed = e.changed || len(left) < len(e.ACLs)
	e.ACLs = left
	return deleted, nil
}
