package wire

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// MaxArrayElements is the most elements an array in a request may have,
	// as in Apache Kafka 4.4.0.
	MaxArrayElements = 1_000_000

	// MaxTaggedFields is the most tagged fields a struct in a request may
	// have, as in Apache Kafka 4.4.0.
	MaxTaggedFields = 10_000

	// MaxStringBytes is the longest string. Flexible versions could encode longer ones.
	MaxStringBytes = 0x7fff
)

// MaxAllocation returns the most memory that decoding a body may take. Kafka has no such
// limit. It only refuses bodies above 64 KiB that consist of almost empty elements, such as
// a Metadata request for 10,000 topics with names of two letters. Ordinary requests take
// four times their length.
func MaxAllocation(bodyLen int) int {
	return min(64<<10+16*bodyLen, 256<<20)
}

// scan walks the body of a request in the way in which kmsg decodes it, and reports whether
// that is safe. It compares lengths and counts with the remaining bytes, accepts null only
// where Kafka does, and adds up the memory that decoding needs. It does not check values: a
// boolean may be 2. Like Kafka it ignores bytes after the last field, and returns their number.
//
// Errors are ErrUnknownRequest, ErrMalformed, ErrTooMany and ErrTooLarge. The last three name
// the request and the field. Without an error scan allocates nothing.
func scan(key, version int16, body []byte) (surplus int, _ error) {
	p, ok := find(key, version)
	if !ok {
		return 0, fmt.Errorf("%w: key %d version %d", ErrUnknownRequest, key, version)
	}
	w := walker{buf: body, left: MaxAllocation(len(body))}
	if !w.walk(ops[p.start:p.end]) {
		return 0, fmt.Errorf("%w: %s version %d, field %s, at byte %d of %d: %s",
			w.err, kmsg.NameForKey(key), version, w.path(p), w.pos, len(body), w.problem)
	}
	return len(body) - w.pos, nil
}

// A walker walks one body.
type walker struct {
	buf  []byte
	pos  int
	left int // the bytes that decoding may still allocate

	// These are set when a method returns false. trail leads from the field that is wrong up to the request.
	err     error
	problem string
	trail   []step
}

func (w *walker) fail(err error, problem string) bool {
	w.err = err
	w.problem = problem
	return false
}

// walk walks the fields of one struct.
func (w *walker) walk(fields []op) bool {
	for i := 0; i < len(fields); i++ {
		f := &fields[i]
		ok := false
		switch f.do {
		case skip:
			ok = w.skip(int(f.n))
		case str:
			ok = w.str(f)
		case byt:
			ok = w.byt(f)
		case arr:
			ok = w.arr(f, fields[i+1:i+1+int(f.body)])
		case opt:
			ok = w.opt(f, fields[i+1:i+1+int(f.body)])
		case tags:
			ok = w.tags(fields[i+1 : i+1+int(f.body)])
		case tag:
			panic("wire: a tagged field outside of tags")
		}
		if !ok {
			w.trail = append(w.trail, step{field: f})
			return false
		}
		i += int(f.body)
	}
	return true
}

const endsEarly = "the request ends before this field is complete"

func (w *walker) skip(n int) bool {
	if n > len(w.buf)-w.pos {
		return w.fail(ErrMalformed, endsEarly)
	}
	w.pos += n
	return true
}

// spend counts n bytes that decoding allocates.
func (w *walker) spend(n int) bool {
	w.left -= n
	return w.left >= 0 || w.fail(ErrTooLarge, "decoding so many small elements would take too much memory")
}

// rounded returns the most that the allocator uses for n bytes: it rounds up to its next
// size class.
func rounded(n int) int { return n + n/4 + 16 }

func (w *walker) str(f *op) bool {
	n, ok := w.length(f, 2)
	switch {
	case !ok:
		return false
	case n < 0:
		return true
	case n > MaxStringBytes:
		return w.fail(ErrMalformed, fmt.Sprintf("its length is %d, but a string has at most %d bytes", n, MaxStringBytes))
	}
	// Strings of up to one byte need no allocation.
	cost := int(f.mem)
	if n > 1 {
		cost += rounded(n)
	}
	return (w.skip(n) || w.tooLong(n)) && w.spend(cost)
}

// byt walks bytes, which kmsg does not copy.
func (w *walker) byt(f *op) bool {
	n, ok := w.length(f, 4)
	return ok && (n < 0 || w.skip(n) || w.tooLong(n))
}

// tooLong fails for a length that exceeds the rest of the request.
func (w *walker) tooLong(n int) bool {
	return w.fail(ErrMalformed, fmt.Sprintf("its length is %d, but only %d bytes are left", n, len(w.buf)-w.pos))
}

func (w *walker) arr(f *op, elem []op) bool {
	n, ok := w.length(f, 4)
	switch {
	case !ok:
		return false
	case n <= 0:
		return true
	case n > MaxArrayElements:
		return w.fail(ErrTooMany, fmt.Sprintf("its count is %d, but an array has at most %d elements", n, MaxArrayElements))
	}
	// kmsg wants at least a byte for each element.
	if least, rest := n*max(int(f.n), 1), len(w.buf)-w.pos; least > rest {
		return w.fail(ErrMalformed, fmt.Sprintf("its count is %d, which needs at least %d bytes, but only %d are left", n, least, rest))
	}
	if !w.spend(rounded(n * int(f.mem))) {
		return false
	}
	if len(elem) == 0 {
		return w.skip(n * int(f.n))
	}
	for i := range n {
		if !w.walk(elem) {
			w.trail = append(w.trail, step{element: i})
			return false
		}
	}
	return true
}

// opt walks a struct that may be null: −1 for kmsg, any negative number for Kafka.
func (w *walker) opt(f *op, fields []op) bool {
	if !w.skip(1) {
		return false
	}
	switch present := int8(w.buf[w.pos-1]); {
	case present == -1:
		return true
	case present < 0:
		return w.fail(ErrMalformed, fmt.Sprintf("its first byte is %d, but must be -1 for null, or 1", present))
	}
	return w.spend(rounded(int(f.mem))) && w.walk(fields)
}

// The memory of unknown tagged fields, which kmsg keeps in a map.
const (
	firstTagsBytes = 384 // for up to 8
	moreTagBytes   = 192 // for each of the others
)

// tags walks the tagged fields of a struct. kmsg decodes the content of the known ones.
// Numbers may come in any order, and more than once.
func (w *walker) tags(known []op) bool {
	n, ok := w.uvarint()
	if !ok || n == 0 {
		return ok
	}
	if n > MaxTaggedFields {
		return w.fail(ErrTooMany, fmt.Sprintf("its count is %d, but a struct has at most %d tagged fields", n, MaxTaggedFields))
	}
	unknown := 0
	for range n {
		tag, ok1 := w.uvarint()
		size, ok2 := w.uvarint()
		if !ok1 || !ok2 {
			return false
		}
		if uint64(size) > uint64(len(w.buf)-w.pos) {
			return w.fail(ErrMalformed, fmt.Sprintf("the size of tag %d is %d, but only %d bytes are left", tag, size, len(w.buf)-w.pos))
		}
		if fields := content(known, tag); fields == nil {
			unknown++
			w.pos += int(size)
		} else if !w.within(int(size), fields) {
			return false
		}
	}
	if unknown == 0 {
		return true
	}
	return w.spend(firstTagsBytes + moreTagBytes*max(unknown-8, 0))
}

// content returns the fields of a known tag, or nil.
func content(known []op, tag uint32) []op {
	for i := 0; i < len(known); i += 1 + int(known[i].body) {
		if uint32(known[i].n) == tag {
			return known[i+1 : i+1+int(known[i].body)]
		}
	}
	return nil
}

// within walks the content of a known tagged field. Its size must be exact: Kafka continues
// after the content, but kmsg after the size.
func (w *walker) within(size int, fields []op) bool {
	start := w.pos
	if !w.walk(fields) {
		return false
	}
	if used := w.pos - start; used != size {
		return w.fail(ErrMalformed, fmt.Sprintf("the size of a tag is %d, but its content has %d bytes", size, used))
	}
	return true
}

// length reads the length of a string, of bytes or of an array: a number of the given
// width, or a uvarint of one more. It returns −1 for null.
func (w *walker) length(f *op, width int) (int, bool) {
	var n int
	if f.compact {
		u, ok := w.uvarint()
		if !ok {
			return 0, false
		}
		// Java and kmsg's arrays subtract in 32 bits. kmsg's strings and bytes
		// subtract in 64, and then lack bytes.
		n = int(int32(u - 1))
		if n < -1 && f.do != arr {
			return 0, w.fail(ErrMalformed, fmt.Sprintf("its length is %d", n))
		}
	} else {
		if !w.skip(width) {
			return 0, false
		}
		if width == 2 {
			n = int(int16(binary.BigEndian.Uint16(w.buf[w.pos-2:])))
		} else {
			n = int(int32(binary.BigEndian.Uint32(w.buf[w.pos-4:])))
		}
	}
	switch {
	case n >= 0:
		return n, true
	case f.null:
		return -1, true
	case f.compact:
		return -1, w.fail(ErrMalformed, "it must not be null, and a compact length is the real length plus one")
	}
	return -1, w.fail(ErrMalformed, "it must not be null, but its length is negative")
}

// uvarint reads a number of at most 5 bytes and 32 bits.
func (w *walker) uvarint() (uint32, bool) {
	if w.pos < len(w.buf) && w.buf[w.pos] < 0x80 {
		w.pos++
		return uint32(w.buf[w.pos-1]), true
	}
	x, n := binary.Uvarint(w.buf[w.pos:])
	if n == 0 {
		return 0, w.fail(ErrMalformed, endsEarly)
	}
	if n < 0 || n > binary.MaxVarintLen32 || x > math.MaxUint32 {
		return 0, w.fail(ErrMalformed, "it has a varint of more than 32 bits")
	}
	w.pos += n
	return uint32(x), true
}
