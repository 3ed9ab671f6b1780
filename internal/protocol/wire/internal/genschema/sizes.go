package main

import (
	"reflect"
	"strings"
)

// addSizes adds the sizes in memory of a type and of those in it, by their names in kmsg's code.
func addSizes(sizes map[string]int, t reflect.Type) {
	sizes[strings.NewReplacer("kmsg.", "", "uint8", "byte").Replace(t.String())] = int(t.Size())
	switch t.Kind() {
	case reflect.Slice, reflect.Pointer:
		addSizes(sizes, t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			addSizes(sizes, f.Type)
		}
	default:
	}
}
