// Package versioned has the types with which coordinators declare the maps and values of their
// [timeline]. The methods are documented there.
//
// The compiler instantiates all methods of a generic type again in every package that can reach the
// type, even through private fields. Every package of request handlers reaches the coordinators'
// state. An interface has no method bodies to instantiate, which makes builds and links faster. These
// are aliases, because a defined generic interface would still get a wrapper for each method.
//
// [timeline]: https://pkg.go.dev/github.com/minikafka/minikafka/server/internal/coordinator/timeline
package versioned

import "iter"

// Map is a *timeline.Map.
type Map[K comparable, V any] = interface {
	Get(key K) (V, bool)
	GetAt(epoch int64, key K) (V, bool)
	Len() int
	LenAt(epoch int64) int
	All() iter.Seq2[K, V]
	AllAt(epoch int64) iter.Seq2[K, V]
	Set(key K, value V)
	Delete(key K)
}

// Value is a *timeline.Value.
type Value[V any] = interface {
	Get() V
	At(epoch int64) V
	Set(value V)
}
