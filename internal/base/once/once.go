// Package once keeps a warning from being repeated.
package once

import (
	"strings"
	"sync"
)

// Clients choose the keys, so a [Set] bounds them. Each kind of warning has these limits to itself.
const (
	limitOfKind   = 1024
	limitOfClient = 50 // leaves room for other clients
)

// Key names a warning for [Set.First]. The kind is usually its message, and must not contain text that a client has
// chosen. With an empty client, all warnings of the kind share the limit of one client.
func Key(kind, client, subject string) string { return kind + "\x00" + client + "\x00" + subject }

// Set remembers keys. The zero value is empty, and safe for concurrent use.
type Set struct {
	mu       sync.Mutex // guards the following
	seen     map[string]bool
	ofKind   map[string]int
	ofClient map[[2]string]int // by kind and client
}

// First reports whether a [Key] is new. No key is new once its kind, or its client within that kind, is at the limit.
func (s *Set) First(key string) bool {
	kind, rest, _ := strings.Cut(key, "\x00")
	client, _, _ := strings.Cut(rest, "\x00")
	source := [2]string{kind, client}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen[key] || s.ofKind[kind] >= limitOfKind || s.ofClient[source] >= limitOfClient {
		return false
	}
	if s.seen == nil {
		s.seen = map[string]bool{}
		s.ofKind = map[string]int{}
		s.ofClient = map[[2]string]int{}
	}
	s.seen[key] = true
	s.ofKind[kind]++
	s.ofClient[source]++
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
