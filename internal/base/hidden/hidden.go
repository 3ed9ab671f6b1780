// Package hidden lets minikafka's own packages reach a field of a public type, whose exported names would be frozen.
//
// The type embeds a [Field] through an unexported alias, so it gains no exported name, and only this package can open the field.
package hidden

// Field holds a value for the struct that embeds it. It is not generic, because the compiler would instantiate its method
// again in every user's test.
type Field struct{ value any }

func (f *Field) open() *Field { return f }

// Owner is a pointer to a struct that embeds a [Field].
type Owner interface{ open() *Field }

// Set sets the hidden field of a struct, before other goroutines use it.
func Set(owner Owner, value any) { owner.open().value = value }

// Get returns the hidden field of a struct, or the zero value if it is not set. It panics if the value has another type.
func Get[T any](owner Owner) (value T) {
	if set := owner.open().value; set != nil {
		value = set.(T)
	}
	return value
}
