// Package lists applies functions to the elements of slices, and splits the lists in configs.
package lists

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Map returns the result of f for each element. It returns nil for an empty list.
func Map[E, R any](list []E, f func(E) R) []R {
	if len(list) == 0 {
		return nil
	}
	results := make([]R, len(list))
	for i, e := range list {
		results[i] = f(e)
	}
	return results
}

// Parallel calls f for all elements at the same time, and returns the results in their order.
func Parallel[E, R any](list []E, f func(E) R) []R {
	results := make([]R, len(list))
	var all sync.WaitGroup
	for i, e := range list {
		all.Go(func() { results[i] = f(e) })
	}
	all.Wait()
	return results
}

// Split splits a value at its commas, and drops blanks and empty elements.
func Split(value string) (list []string) {
	for element := range strings.SplitSeq(value, ",") {
		if element = strings.TrimSpace(element); element != "" {
			list = append(list, element)
		}
	}
	return list
}

// Filter returns a new slice with the elements for which keep is true. It is never nil.
func Filter[T any](all []T, keep func(T) bool) []T {
	kept := []T{}
	for i := range all {
		if keep(all[i]) {
			kept = append(kept, all[i])
		}
	}
	return kept
}

// ByKey returns the values of a map in the order of their keys.
func ByKey[K cmp.Ordered, V any](m map[K]V) []V {
	return Map(slices.Sorted(maps.Keys(m)), func(key K) V { return m[key] })
}
