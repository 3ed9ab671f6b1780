package wire

// An op is one field of a request, or a run of fields of fixed size. A field
// that holds others is followed by them.
type op struct {
	do      kind
	null    bool   // may be null
	compact bool   // the length is a uvarint of one more
	mem     uint16 // the memory that kmsg allocates for it, or for each element of an array
	n       uint16 // the length of a skip, the least length of an element, or the number of a tag
	body    uint16 // the number of following ops that belong to it
}

type kind uint8

const (
	skip kind = iota
	str
	byt
	arr  // without a body, its elements have n bytes each
	opt  // a struct after a byte, which is −1 for null
	tags // its body is the known tagged fields
	tag
)

// A program is the ops of one version of one request.
type program struct {
	start, end uint16 // in ops
	retains    bool   // has bytes, which kmsg does not copy
	// names has kmsg's name for each op, separated by spaces. That of an array's element may be empty. A skip
	// lists its fields with their sizes, as in "Acks:2,TimeoutMillis:4".
	names string
}

// A request is the programs of one API key, from version 0.
type request struct {
	first    uint16 // in programs
	versions int8
	flexible int8 // the first version with tagged fields, or −1
}

// known reports whether clients may use an API key.
func known(key int16) bool {
	return key >= 0 && int(key) < len(requests) && requests[key].versions > 0
}

// find returns the program for a request.
func find(key, version int16) (*program, bool) {
	if !known(key) || version < 0 || version >= int16(requests[key].versions) {
		return nil, false
	}
	return &programs[requests[key].first+uint16(version)], true
}
