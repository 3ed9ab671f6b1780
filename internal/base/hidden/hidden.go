// Package hidden lets minikafka's own packages reach a field of a public type, whose exported names would be frozen.
//
// The type embeds a [Field] through an unexported alias, so it gains no exported name, and only [Of] can open the field.
package hidden

// Field holds a value for the struct that embeds it.
type Field[T any] struct{ value T }

func (f *Field[T]) open() *T { return &f.value }

// Owner is a pointer to a struct that embeds a [Field].
type Owner[T any] interface{ open() *T }

// Of returns the hidden field of a struct.
func Of[T any](owner Owner[T]) *T { return owner.open() }
