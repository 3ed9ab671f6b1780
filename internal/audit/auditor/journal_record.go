package auditor

import (
	"hash/maphash"
	"math/bits"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// record is what the audit needs of a record to judge it.
type record struct {
	hash        uint64 // of its payload
	timestampMs int64
	// text is set for a settled record that a finding may name, if there was room.
	text  *text
	index int32 // in its batch

	// The rest is what settlements have found out.
	reasons reasons // for which it is kept
	facts   facts
}

// facts are what forgotten records have shown about a record.
type facts uint8

const (
	// isRepeated: the application has sent its payload more than once.
	isRepeated facts = 1 << iota
	// isResend: the failed attempts before it are forgotten, so nobody knows when it was first sent.
	isResend
	// isIncomplete: an equal record came after its stream had run out of room.
	isIncomplete
)

// known reports whether any of some facts holds.
func (r *record) known(f facts) bool { return r.facts&f != 0 }

// reasons are why a settled record stays in the journal.
type reasons uint8

const (
	// forMessage: its message has a finding, or may get one. That is decided again when an equal record comes.
	forMessage reasons = 1 << iota
	// forOrder: its producer has sent nothing newer, so the order of later records depends on it.
	forOrder
	// forTransaction: it is in a failed transaction, or replaces such a record.
	forTransaction
	// forReordering: it has overtaken another record, or was overtaken.
	forReordering
	// forLoss: it is lost, and the finding needs its text.
	forLoss
)

// text is the beginning of a key and of a value.
type text struct {
	key, value string
	tombstone  bool
}

func textOf(r *log.Record) *text { return &text{clip(r.Key), clip(r.Value), r.Value == nil} }

func (t *text) size() int { return textOverhead + len(t.key) + len(t.value) }

func (t *text) record(offset, timestampMs int64) audit.Record {
	return audit.Record{Offset: offset, Time: time.UnixMilli(timestampMs), Key: t.key, Value: t.value, Tombstone: t.tombstone}
}

// reportRecord copies a record for a report.
func reportRecord(r *log.Record, offset int64) audit.Record {
	return textOf(r).record(offset, r.Timestamp)
}

func clip(b []byte) string {
	if len(b) > shownBytes {
		return string(b[:shownBytes]) + "…"
	}
	return string(b)
}

// hashRecord identifies the key, value and headers of a record.
func hashRecord(seed maphash.Seed, r *log.Record) uint64 {
	h := mix(maphash.Bytes(seed, r.Key), maphash.Bytes(seed, r.Value))
	for _, x := range r.Headers {
		h = mix(mix(h, maphash.String(seed, x.Key)), maphash.Bytes(seed, x.Value))
	}
	return h
}

func mix(h, next uint64) uint64 { return h*0x9e3779b97f4a7c15 + next }

// decode sets the hashes of the attempt's records, unless that has been done.
func (a *attempt) decode(seed maphash.Seed) {
	if a.hashed != nil || !a.hasBatch() {
		return
	}
	records, err := log.Records(a.batch, maxDecodedBytes)
	a.undecodable = err != nil
	a.hashed = make([]record, len(records))
	a.digest = 0
	for i := range records {
		r := &records[i]
		a.hashed[i] = record{hash: hashRecord(seed, r), timestampMs: r.Timestamp, index: int32(i)}
		a.digest = mix(a.digest, a.hashed[i].hash)
		a.unsorted = a.unsorted || (i > 0 && r.Timestamp < records[i-1].Timestamp)
	}
}

// hashFilter is a Bloom filter. It rules out most records at a small part of the cost of a map.
type hashFilter []uint64

// newHashFilter returns a filter that is wrong about less than one in a hundred hashes when it has n.
func newHashFilter(n int) hashFilter { return make(hashFilter, 1<<bits.Len(uint(n/4))) }

func (f hashFilter) place(hash uint64) (word *uint64, mask uint64) {
	return &f[(hash>>18)&uint64(len(f)-1)], 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63)
}

func (f hashFilter) add(hash uint64) {
	word, mask := f.place(hash)
	*word |= mask
}

func (f hashFilter) mayHave(hash uint64) bool {
	word, mask := f.place(hash)
	return *word&mask == mask
}
