package security

import (
	"fmt"

	"github.com/minikafka/minikafka/election"
)

// NewUsers lets clients authenticate with PLAIN and SCRAM, as users with these passwords by their names.
func NewUsers(passwords map[string]string) (*SASL, error) {
	type key struct {
		mechanism int8
		name      string
	}
	credentials := map[key]election.SCRAMCredential{}
	for name, password := range passwords {
		for _, mechanism := range []int8{ScramSHA256, ScramSHA512} {
			c, err := NewCredential(mechanism, password)
			if err != nil {
				return nil, fmt.Errorf("security: user %s: %w", name, err)
			}
			credentials[key{mechanism, name}] = c
		}
	}
	plain := Plain(func(name string) (string, bool) { password, known := passwords[name]; return password, known })
	users := func(mechanism int8, name string, _ bool) (election.SCRAMCredential, Client, bool) {
		c, known := credentials[key{mechanism, name}]
		return c, User(name), known
	}
	return &SASL{Mechanisms: map[string]func() Mechanism{
		"PLAIN":         func() Mechanism { return plain },
		"SCRAM-SHA-256": func() Mechanism { return NewScram(ScramSHA256, users) },
		"SCRAM-SHA-512": func() Mechanism { return NewScram(ScramSHA512, users) },
	}}, nil
}
