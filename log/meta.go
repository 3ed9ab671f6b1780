package log

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Keys of the state bucket: a partition's id and one of these bytes, except stateValue.
const (
	stateMeta     = 'm' // meta
	stateEpochs   = 'e' // leader epochs
	stateSnapshot = 's' // + index: producer state as of that entry
	stateAborted  = 'a' // aborted transactions
	stateValue    = "v" // + name: a value of DB.SetValue
)

// idBytes is the length of a partition id in a key.
const idBytes = 20

func appendID(b []byte, id PartitionID) []byte {
	b = append(b, id.Topic[:]...)
	return binary.BigEndian.AppendUint32(b, uint32(id.Partition))
}

// readID reads the id at the front of b.
func readID(b []byte) PartitionID {
	return PartitionID{TopicID(b), int32(binary.BigEndian.Uint32(b[16:]))}
}

// stateKey returns "p", the partition's id, the kind and the suffix.
func stateKey(id PartitionID, kind byte, suffix []byte) []byte {
	b := make([]byte, 0, 2+idBytes+len(suffix))
	b = append(b, 'p')
	b = appendID(b, id)
	b = append(b, kind)
	return append(b, suffix...)
}

// statePrefix returns the beginning of all state keys of a partition.
func statePrefix(id PartitionID) []byte { return appendID([]byte{'p'}, id) }

// bucketName returns the name of the bucket with the partition's entries.
func bucketName(id PartitionID) []byte {
	return appendID([]byte{'e'}, id)
}

// meta is the state of a partition that does not follow from its entries.
type meta struct {
	logStart int64
	// The entry before the first one, with the log end and byte count after it.
	prevIndex, prevTerm uint64
	prevEnd, prevBytes  int64
	// term is the highest term set. The term of the last entry may be higher.
	term uint64
	// highWatermark was checkpointed when highWatermarkAt was the last entry. Later
	// entries have later checkpoints.
	highWatermark   int64
	highWatermarkAt uint64
	// cleanedBytes is how much smaller compaction has made the entries.
	cleanedBytes int64
	// cleanedTo is the first offset that was never compacted (Kafka's cleaner
	// checkpoint).
	cleanedTo int64
}

func (m *meta) compacted() bool { return m.cleanedTo > 0 || m.cleanedBytes != 0 }

const metaVersion = 1

func (m *meta) encode() []byte {
	b := []byte{metaVersion}
	for _, v := range []uint64{
		uint64(m.logStart), m.prevIndex, m.prevTerm, uint64(m.prevEnd), uint64(m.prevBytes), m.term,
		uint64(m.highWatermark), m.highWatermarkAt, uint64(m.cleanedBytes), uint64(m.cleanedTo),
	} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return b
}

func parseMeta(b []byte) (meta, error) {
	if len(b) == 0 || b[0] != metaVersion {
		return meta{}, fmt.Errorf("%w: partition state", ErrFormat)
	}
	if len(b) != 1+10*8 {
		return meta{}, fmt.Errorf("%w: partition state of %d bytes", ErrCorruptFile, len(b))
	}
	u := func(i int) uint64 { return binary.BigEndian.Uint64(b[1+8*i:]) }
	m := meta{
		logStart: int64(u(0)), prevIndex: u(1), prevTerm: u(2), prevEnd: int64(u(3)), prevBytes: int64(u(4)), term: u(5),
		highWatermark: int64(u(6)), highWatermarkAt: u(7), cleanedBytes: int64(u(8)), cleanedTo: int64(u(9)),
	}
	if m.logStart < 0 || m.prevEnd < 0 || m.prevBytes < 0 {
		return meta{}, fmt.Errorf("%w: partition state out of range", ErrCorruptFile)
	}
	return m, nil
}

// tail describes the end of a log.
type tail struct {
	index, term uint64 // the last entry, or the one before the first
	end         int64  // log end offset
	largest     int64  // timestamp
	bytes       int64  // see header.bytes
	producer    uint64 // see header.producer
}

// emptyTail returns the tail of a log without entries.
func (m *meta) emptyTail() tail {
	return tail{
		index: m.prevIndex, term: m.prevTerm, end: max(m.prevEnd, m.logStart),
		largest: noTimestamp, bytes: m.prevBytes,
	}
}

func (s *stored) tail(m *meta) tail {
	return tail{
		index: s.index, term: s.term, end: max(s.end(), m.logStart),
		largest: s.largest, bytes: s.bytes, producer: s.producer,
	}
}

func (t *tail) empty(m *meta) bool { return t.index == m.prevIndex }

func parseEpochs(b []byte) ([]EpochStart, error) {
	epochs := make([]EpochStart, len(b)/epochBytes)
	if n, err := binary.Decode(b, binary.BigEndian, epochs); err != nil || n != len(b) {
		return nil, fmt.Errorf("%w: leader epochs of %d bytes", ErrCorruptFile, len(b))
	}
	if !slices.IsSortedFunc(epochs, func(a, b EpochStart) int { return int(a.Epoch) - int(b.Epoch) }) {
		return nil, fmt.Errorf("%w: leader epochs are not in order", ErrCorruptFile)
	}
	return epochs, nil
}
