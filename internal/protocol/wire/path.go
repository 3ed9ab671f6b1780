package wire

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A step is a field on the way to a mistake. Without a field, it is an element of an array.
type step struct {
	field   *op
	element int
}

// path names the field at which the walk of a program has failed, as in Topics[0].Partitions[2].Records.
func (w *walker) path(p *program) string {
	names := map[*op]string{}
	for i, name := range strings.Split(p.names, " ") {
		names[&ops[int(p.start)+i]] = name
	}
	var path strings.Builder
	for _, s := range slices.Backward(w.trail) {
		switch name := names[s.field]; {
		case s.field == nil:
			fmt.Fprintf(&path, "[%d]", s.element)
		case s.field.do == skip:
			path.WriteString("." + firstIncomplete(name, len(w.buf)-w.pos))
		case name != "":
			path.WriteString("." + name)
		}
	}
	return strings.TrimPrefix(path.String(), ".")
}

// firstIncomplete returns the first field of a skip for which the bytes that are left do not suffice.
func firstIncomplete(fields string, left int) (name string) {
	for field := range strings.SplitSeq(fields, ",") {
		var sizeText string
		name, sizeText, _ = strings.Cut(field, ":")
		size, _ := strconv.Atoi(sizeText) // genschema has written it
		left -= size
		if left < 0 {
			break
		}
	}
	return name
}
