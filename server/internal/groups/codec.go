package groups

import (
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// codec writes the value of a record, or reads it: each of its methods does one or the
// other, so that a record's fields are listed once.
type codec struct {
	out []byte
	in  *kbin.Reader // nil when writing
}

// record is a record whose value has the fields. All values are of version 0, which is
// flexible.
func record(key []byte, fields func(*codec)) coordinator.Record {
	c := &codec{out: kbin.AppendInt16(nil, 0)}
	fields(c)
	return coordinator.Record{Key: key, Value: c.out}
}

// readValue reads the fields of a value.
func readValue(what string, value []byte, fields func(*codec)) error {
	c := &codec{in: &kbin.Reader{Src: value}}
	if v := c.in.Int16(); v != 0 {
		return fmt.Errorf("%w: %s: unknown version %d of the value", ErrRecord, what, v)
	}
	fields(c)
	return unreadable(what, c.in.Complete())
}

// field writes the value with one function, or reads it with the other.
func field[T any](c *codec, v *T, write func([]byte, T) []byte, read func(*kbin.Reader) T) {
	if c.in != nil {
		*v = read(c.in)
	} else {
		c.out = write(c.out, *v)
	}
}

func (c *codec) int8(n *int8)   { field(c, n, kbin.AppendInt8, (*kbin.Reader).Int8) }
func (c *codec) int16(n *int16) { field(c, n, kbin.AppendInt16, (*kbin.Reader).Int16) }
func (c *codec) int32(n *int32) { field(c, n, kbin.AppendInt32, (*kbin.Reader).Int32) }
func (c *codec) int64(n *int64) { field(c, n, kbin.AppendInt64, (*kbin.Reader).Int64) }

func (c *codec) string(s *string) {
	field(c, s, kbin.AppendCompactString, (*kbin.Reader).CompactString)
}

func (c *codec) bytes(b *[]byte) {
	field(c, b, kbin.AppendCompactBytes, (*kbin.Reader).CompactBytes)
}

func (c *codec) nullableString(s **string) {
	field(c, s, kbin.AppendCompactNullableString, (*kbin.Reader).CompactNullableString)
}

func (c *codec) topic(id *log.TopicID) {
	field(c, (*[16]byte)(id), kbin.AppendUuid, (*kbin.Reader).Uuid)
}

// allocate makes an array of n elements that have at least size bytes each. A length that the
// data has no room for makes it unreadable before memory is allocated.
func allocate[T any](b *kbin.Reader, n int32, size int) []T {
	if int(n) > len(b.Src)/size {
		b.Span(-1) // makes the reader fail
		n = 0
	}
	return make([]T, max(n, 0))
}

// list is an array whose elements have at least size bytes each.
func list[T any](c *codec, l *[]T, size int, element func(*T)) {
	if c.in == nil {
		c.out = kbin.AppendCompactArrayLen(c.out, len(*l))
	} else {
		*l = allocate[T](c.in, c.in.CompactArrayLen(), size)
	}
	for i := range *l {
		element(&(*l)[i])
	}
}

func (c *codec) int32s(l *[]int32)   { list(c, l, 4, c.int32) }
func (c *codec) strings(l *[]string) { list(c, l, 1, c.string) }

// byTopic is an array with an element for each topic, by topic id.
func byTopic[V any](c *codec, m map[log.TopicID]V, element func(*V)) {
	const size = 17 // the id, and the number of the element's tags
	byKey(c, assignor.SortedTopics(m), size, c.topic, m, element)
}

// byKey is an array with some elements of a map. Each has at least size bytes.
func byKey[V any](c *codec, ids []log.TopicID, size int, key func(*log.TopicID), m map[log.TopicID]V, element func(*V)) {
	list(c, &ids, size, func(id *log.TopicID) {
		key(id)
		v := m[*id]
		element(&v)
		m[*id] = v
	})
}

// partitions end a structure. They are ascending, whatever the record says.
func (c *codec) partitions(ps *assignor.Partitions) {
	c.int32s((*[]int32)(ps))
	if c.in != nil {
		slices.Sort(*ps)
	}
	c.end()
}

// owned is an assignment whose tagged field has the epoch of each partition. Records
// from before Kafka 4.3 have none: the member's epoch takes their place.
func (c *codec) owned(o owned, memberEpoch int32) {
	byTopic(c, o, c.epochs(memberEpoch, true))
}

// epochs is an element of owned, whose epochs may be left out.
func (c *codec) epochs(memberEpoch int32, stored bool) func(*map[int32]int32) {
	return func(at *map[int32]int32) {
		ps := slices.Sorted(maps.Keys(*at))
		epochs := make([]int32, len(ps))
		for i, p := range ps {
			epochs[i] = (*at)[p]
		}
		c.int32s(&ps)
		c.tagged(stored, func(c *codec) { c.int32s(&epochs) })
		if c.in == nil {
			return
		}
		*at = make(map[int32]int32, len(ps))
		for i, p := range ps {
			(*at)[p] = max(memberEpoch, 0)
			if len(epochs) == len(ps) {
				(*at)[p] = epochs[i]
			}
		}
	}
}

// end ends a structure without tagged fields.
func (c *codec) end() { c.tags() }

// tagged ends a structure whose only tagged field has tag 0.
func (c *codec) tagged(present bool, fields func(*codec)) { c.tags(tagged{present, fields}) }

// tagged is a tagged field. It is written if it is present.
type tagged struct {
	present bool
	fields  func(*codec)
}

// tags ends a structure with tagged fields, whose tags are their indexes. Unknown tags are
// skipped.
func (c *codec) tags(all ...tagged) {
	if c.in == nil {
		var out []byte
		count := uint32(0)
		for tag, t := range all {
			if t.present {
				value := &codec{}
				t.fields(value)
				out = kbin.AppendUvarint(kbin.AppendUvarint(out, uint32(tag)), uint32(len(value.out)))
				out = append(out, value.out...)
				count++
			}
		}
		c.out = append(kbin.AppendUvarint(c.out, count), out...)
		return
	}
	for range c.in.Uvarint() {
		tag := c.in.Uvarint()
		value := &codec{in: &kbin.Reader{Src: c.in.Span(int(c.in.Uvarint()))}}
		if int(tag) < len(all) && c.in.Ok() {
			all[tag].fields(value)
		}
		if !c.in.Ok() || !value.in.Ok() {
			c.in.Span(-1)
			return
		}
	}
}
