package wire

import (
	"encoding/binary"
	"fmt"
	"math"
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

// Scan walks the body of a request in the way in which kmsg decodes it, and reports whether
// that is safe. It compares lengths and counts with the remaining bytes, accepts null only
// where Kafka does, and adds up the memory that decoding needs. It does not check values: a
// boolean may be 2. Like Kafka it ignores bytes after the body.
//
// Errors are ErrUnknownRequest, ErrMalformed, ErrTooMany and ErrTooLarge. Without an error
// Scan allocates nothing.
func Scan(key, version int16, body []byte) error {
	p, ok := find(key, version)
	if !ok {
		return fmt.Errorf("%w: key %d version %d", ErrUnknownRequest, key, version)
	}
	w := walker{buf: body, left: MaxAllocation(len(body))}
	if !w.walk(ops[p.start:p.end]) {
		return fmt.Errorf("%w: key %d version %d, at byte %d of %d", w.err, key, version, w.pos, len(body))
	}
	return nil
}

// A walker walks one body.
type walker struct {
	buf  []byte
	pos  int
	left int   // the bytes that decoding may still allocate
	err  error // set before a method returns false
}

func (w *walker) fail(err error) bool {
	w.err = err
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
			return false
		}
		i += int(f.body)
	}
	return true
}

func (w *walker) skip(n int) bool {
	if n > len(w.buf)-w.pos {
		return w.fail(ErrMalformed)
	}
	w.pos += n
	return true
}

// spend counts n bytes that decoding allocates.
func (w *walker) spend(n int) bool {
	w.left -= n
	return w.left >= 0 || w.fail(ErrTooLarge)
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
		return w.fail(ErrMalformed)
	}
	// Strings of up to one byte need no allocation.
	cost := int(f.mem)
	if n > 1 {
		cost += rounded(n)
	}
	return w.skip(n) && w.spend(cost)
}

// byt walks bytes, which kmsg does not copy.
func (w *walker) byt(f *op) bool {
	n, ok := w.length(f, 4)
	return ok && (n < 0 || w.skip(n))
}

func (w *walker) arr(f *op, elem []op) bool {
	n, ok := w.length(f, 4)
	switch {
	case !ok:
		return false
	case n <= 0:
		return true
	case n > MaxArrayElements:
		return w.fail(ErrTooMany)
	}
	// kmsg wants at least a byte for each element.
	if n*max(int(f.n), 1) > len(w.buf)-w.pos {
		return w.fail(ErrMalformed)
	}
	if !w.spend(rounded(n * int(f.mem))) {
		return false
	}
	if len(elem) == 0 {
		return w.skip(n * int(f.n))
	}
	for range n {
		if !w.walk(elem) {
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
		return w.fail(ErrMalformed)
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
		return w.fail(ErrTooMany)
	}
	unknown := 0
	for range n {
		tag, ok1 := w.uvarint()
		size, ok2 := w.uvarint()
		if !ok1 || !ok2 {
			return false
		}
		if uint64(size) > uint64(len(w.buf)-w.pos) {
			return w.fail(ErrMalformed)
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
	end := w.pos + size
	return w.walk(fields) && (w.pos == end || w.fail(ErrMalformed))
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
			return 0, w.fail(ErrMalformed)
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
	if n < 0 {
		return -1, f.null || w.fail(ErrMalformed)
	}
	return n, true
}

// uvarint reads a number of at most 5 bytes and 32 bits.
func (w *walker) uvarint() (uint32, bool) {
	if w.pos < len(w.buf) && w.buf[w.pos] < 0x80 {
		w.pos++
		return uint32(w.buf[w.pos-1]), true
	}
	x, n := binary.Uvarint(w.buf[w.pos:])
	if n <= 0 || n > binary.MaxVarintLen32 || x > math.MaxUint32 {
		return 0, w.fail(ErrMalformed)
	}
	w.pos += n
	return uint32(x), true
}
