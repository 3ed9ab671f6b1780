package match

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"iter"
	"strings"
	"unicode/utf8"
)

// Record is a record, or a line of results.
type Record struct {
	Key   string `json:"key,omitempty"`
	Value string `json:"value"`
	// Headers has a line "name=value" for each header.
	Headers   string `json:"headers,omitempty"`
	Partition int32  `json:"partition,omitempty"`
	Offset    int64  `json:"offset,omitempty"`
}

// Records is a list that takes little more memory than its text. Lists with the same records are ==.
type Records struct {
	packed string
	count  int
}

// Recorder makes [Records].
type Recorder struct {
	packed strings.Builder
	count  int
}

// Add adds a record.
func (r *Recorder) Add(record Record) {
	r.number(int64(record.Partition))
	r.number(record.Offset)
	for _, text := range [...]string{record.Key, record.Value, record.Headers} {
		r.number(int64(len(text)))
		r.packed.WriteString(text)
	}
	r.count++
}

func (r *Recorder) number(n int64) {
	var buffer [binary.MaxVarintLen64]byte
	r.packed.Write(binary.AppendUvarint(buffer[:0], uint64(n)))
}

// Records returns the records that were added.
func (r *Recorder) Records() Records { return Records{r.packed.String(), r.count} }

// Len returns the number of records.
func (r Records) Len() int { return r.count }

// All yields the records in order, each with its index.
func (r Records) All() iter.Seq2[int, Record] {
	return func(yield func(int, Record) bool) {
		rest := r.packed
		number := func() int64 {
			n, size := binary.Uvarint([]byte(rest[:min(len(rest), binary.MaxVarintLen64)]))
			rest = rest[size:]
			return int64(n)
		}
		text := func() string {
			length := number()
			part := rest[:length]
			rest = rest[length:]
			return part
		}
		for i := range r.count {
			if !yield(i, Record{Partition: int32(number()), Offset: number(), Key: text(), Value: text(), Headers: text()}) {
				return
			}
		}
	}
}

// Filter returns the records for which keep is true.
func (r Records) Filter(keep func(int, Record) bool) Records {
	var kept Recorder
	for i, record := range r.All() {
		if keep(i, record) {
			kept.Add(record)
		}
	}
	return kept.Records()
}

// Replace returns the records with some others in place of the one at an index.
func (r Records) Replace(index int, others ...Record) Records {
	var changed Recorder
	const roomForOthers = 1 << 16 // or else the memory of a long list would double
	changed.packed.Grow(len(r.packed) + roomForOthers)
	for i, record := range r.All() {
		if i != index {
			changed.Add(record)
			continue
		}
		for _, other := range others {
			changed.Add(other)
		}
	}
	return changed.Records()
}

// At returns the record with an index.
func (r Records) At(index int) Record {
	for i, record := range r.All() {
		if i == index {
			return record
		}
	}
	return Record{}
}

// Without returns the records that have been added since an earlier look at the same output.
func (r Records) Without(earlier Records) Records {
	old := map[Record]int{}
	for _, record := range earlier.All() {
		old[record]++
	}
	return r.Filter(func(_ int, record Record) bool {
		old[record]--
		return old[record] < 0
	})
}

// lastOfEachKey returns what a complete compaction would leave.
func (r Records) lastOfEachKey() Records {
	last := map[string]int{}
	for i, record := range r.All() {
		last[record.Key] = i
	}
	return r.Filter(func(i int, record Record) bool { return last[record.Key] == i })
}

// RepeatedKey returns the first key that several records have.
func (r Records) RepeatedKey() (key string, found bool) {
	seen := map[string]bool{}
	for _, record := range r.All() {
		if seen[record.Key] || len(seen) > MostRows {
			return record.Key, seen[record.Key]
		}
		seen[record.Key] = record.Key != ""
	}
	return "", false
}

// jsonRecord is a record in JSON. If one of its texts is not UTF-8, all three are in Base64.
type jsonRecord struct {
	Record
	Base64 bool `json:"base64,omitempty"`
}

// encodedTexts returns the texts that are in Base64.
func (r *jsonRecord) encodedTexts() []*string {
	if !r.Base64 {
		return nil
	}
	return []*string{&r.Key, &r.Value, &r.Headers}
}

// MarshalJSON returns a list of objects.
func (r Records) MarshalJSON() ([]byte, error) {
	list := make([]jsonRecord, 0, r.count)
	for _, record := range r.All() {
		j := jsonRecord{record, !utf8.ValidString(record.Key + " " + record.Value + " " + record.Headers)}
		for _, text := range j.encodedTexts() {
			*text = base64.StdEncoding.EncodeToString([]byte(*text))
		}
		list = append(list, j)
	}
	return json.Marshal(list)
}

// UnmarshalJSON reads what MarshalJSON returns.
func (r *Records) UnmarshalJSON(data []byte) error {
	var list []jsonRecord
	if err := json.Unmarshal(data, &list); err != nil {
		return err
	}
	var all Recorder
	for _, j := range list {
		for _, text := range j.encodedTexts() {
			decoded, err := base64.StdEncoding.DecodeString(*text)
			if err != nil {
				return err
			}
			*text = string(decoded)
		}
		all.Add(j.Record)
	}
	*r = all.Records()
	return nil
}
