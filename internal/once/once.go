// Package once keeps a warning from being repeated.
package once

import "sync"

// limit is how many keys a [Set] remembers. Clients choose them.
const limit = 1024

// Set remembers keys. The zero value is empty, and safe for concurrent use.
type Set struct {
	mu   sync.Mutex
	seen map[string]bool
}

// First reports whether a key is new. No key is new to a full set.
func (s *Set) First(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen[key] || len(s.seen) >= limit {
		return false
	}
	if s.seen == nil {
		s.seen = map[string]bool{}
	}
	s.seen[key] = true
	return true
}
