// Package once keeps a warning from being repeated.
package once

import (
	"strings"
	"sync"
)

// limit is how many keys a [Set] remembers. Clients choose them.
const limit = 1024

// limitOfClient is how many keys one client may add, so that a flood from it leaves room for the others.
const limitOfClient = 50

// Set remembers keys. The zero value is empty, and safe for concurrent use.
type Set struct {
	mu   sync.Mutex
	seen map[string]bool
	// added counts the keys by client.
	added map[string]int
}

// First reports whether a key is new. No key is new to a full set. What precedes a zero byte in the key names its client.
func (s *Set) First(key string) bool {
	client, _, _ := strings.Cut(key, "\x00")
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen[key] || len(s.seen) >= limit || s.added[client] >= limitOfClient {
		return false
	}
	if s.seen == nil {
		s.seen = map[string]bool{}
		s.added = map[string]int{}
	}
	s.added[client]++
	s.seen[key] = true
	return true
}

// WithoutNumbers makes a key of the text of an error. Errors that differ only in their lengths or positions get the same.
func WithoutNumbers(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || ('0' <= r && r <= '9') {
			return -1
		}
		return r
	}, text)
}
