// Package immutable has a sorted map that never changes. A changed map is a new value that shares all but a few nodes with
// the old one. So a change, and the search for it, take logarithmic time.
//
// The map is not generic, because the compiler would instantiate it again in every package that can reach the metadata.
package immutable

import (
	"hash/maphash"
	"iter"
	"strings"
)

// Map has comparable values other than nil. Its zero value is empty.
type Map struct{ root *node }

// node is a node of a treap: a search tree by key, and a heap by priority. The priority is the hash of the key, so the tree is
// balanced, and its shape does not depend on the order of the changes.
type node struct {
	key         string
	value       any
	priority    uint64
	left, right *node
}

var hashSeed = maphash.MakeSeed()

// Get returns the value of a key, or nil.
func (m Map) Get(key string) any {
	for n := m.root; n != nil; {
		switch order := strings.Compare(key, n.key); {
		case order < 0:
			n = n.left
		case order > 0:
			n = n.right
		default:
			return n.value
		}
	}
	return nil
}

// With returns a map in which the key has the value.
func (m Map) With(key string, value any) Map {
	return Map{m.root.insert(&node{key: key, value: value, priority: maphash.String(hashSeed, key)})}
}

// Without returns a map that lacks the key.
func (m Map) Without(key string) Map {
	left, _, right := m.root.split(key)
	return Map{join(left, right)}
}

// Values returns the values whose keys begin with a prefix, in the order of the keys.
func (m Map) Values(prefix string) iter.Seq[any] {
	return func(yield func(any) bool) { m.root.walk(prefix, yield) }
}

// Changes returns the old and the new value of each key in which an older map differs, in the order of the keys. A missing value is nil.
func (m Map) Changes(old Map) iter.Seq2[any, any] {
	return func(yield func(before, after any) bool) { compare(old.root, m.root, yield) }
}

func (n *node) withChildren(left, right *node) *node {
	return &node{key: n.key, value: n.value, priority: n.priority, left: left, right: right}
}

// insert returns the tree with a node that nobody else has seen yet.
func (n *node) insert(added *node) *node {
	switch {
	case n == nil || added.priority >= n.priority:
		added.left, _, added.right = n.split(added.key)
		return added
	case added.key < n.key:
		return n.withChildren(n.left.insert(added), n.right)
	default:
		return n.withChildren(n.left, n.right.insert(added))
	}
}

// split returns the trees of the lower and the higher keys, and the key's own value.
func (n *node) split(key string) (lower *node, value any, higher *node) {
	switch {
	case n == nil:
		return nil, nil, nil
	case key < n.key:
		lower, value, higher = n.left.split(key)
		return lower, value, n.withChildren(higher, n.right)
	case key > n.key:
		lower, value, higher = n.right.split(key)
		return n.withChildren(n.left, lower), value, higher
	default:
		return n.left, n.value, n.right
	}
}

func join(lower, higher *node) *node {
	switch {
	case lower == nil:
		return higher
	case higher == nil:
		return lower
	case lower.priority > higher.priority:
		return lower.withChildren(lower.left, join(lower.right, higher))
	default:
		return higher.withChildren(join(lower, higher.left), higher.right)
	}
}

// walk and compare report whether yield wants more.
func (n *node) walk(prefix string, yield func(any) bool) bool {
	switch {
	case n == nil:
		return true
	case strings.HasPrefix(n.key, prefix):
		return n.left.walk(prefix, yield) && yield(n.value) && n.right.walk(prefix, yield)
	case n.key < prefix:
		return n.right.walk(prefix, yield)
	default:
		return n.left.walk(prefix, yield)
	}
}

func compare(before, after *node, yield func(before, after any) bool) bool {
	if before == after {
		return true
	}
	if before == nil {
		return after.walk("", func(value any) bool { return yield(nil, value) })
	}
	lower, value, higher := after.split(before.key)
	if !compare(before.left, lower, yield) {
		return false
	}
	if value != before.value && !yield(before.value, value) {
		return false
	}
	return compare(before.right, higher, yield)
}
