package sharecoordinator

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/share"
)

// Types of the records of __share_group_state: the first two bytes of a key.
const (
	snapshotType = 0 // ShareSnapshot: the whole state
	updateType   = 1 // ShareUpdate: what has changed
)

// errRecord is returned for records that cannot be decoded.
var errRecord = errors.New("sharecoordinator: unreadable record in __share_group_state")

// key returns the key of a record (SharePartitionKey).
func (p Partition) key(typ int16) []byte {
	b := kbin.AppendString(kbin.AppendInt16(nil, typ), p.Group)
	return kbin.AppendInt32(kbin.AppendUuid(b, p.Topic), p.Partition)
}

// parseKey decodes a key. ok is false for an unknown type.
func parseKey(b []byte) (p Partition, typ int16, ok bool, err error) {
	r := kbin.Reader{Src: b}
	typ = r.Int16()
	if r.Ok() && typ != snapshotType && typ != updateType {
		return Partition{}, typ, false, nil
	}
	p = Partition{Group: r.String(), Topic: log.TopicID(r.Uuid()), Partition: r.Int32()}
	return p, typ, true, complete(&r)
}

// state is the stored state of a share-partition (ShareGroupOffset). It is immutable.
type state struct {
	snapshotEpoch    int32
	stateEpoch       int32
	leaderEpoch      int32
	start            int64
	deliveryComplete int32 // -1: unknown
	created, written int64 // in ms
	batches          []share.StateBatch
}

func (s *state) snapshot(p Partition) coordinator.Record {
	b := kbin.AppendInt16(nil, 0) // version
	b = kbin.AppendInt32(b, s.snapshotEpoch)
	b = kbin.AppendInt32(b, s.stateEpoch)
	b = kbin.AppendInt32(b, s.leaderEpoch)
	b = kbin.AppendInt64(b, s.start)
	b = kbin.AppendInt64(b, s.created)
	b = kbin.AppendInt64(b, s.written)
	return coordinator.Record{Key: p.key(snapshotType), Value: s.appendTail(b)}
}

func (s *state) update(p Partition) coordinator.Record {
	b := kbin.AppendInt16(nil, 0) // version
	b = kbin.AppendInt32(b, s.snapshotEpoch)
	b = kbin.AppendInt32(b, s.leaderEpoch)
	b = kbin.AppendInt64(b, s.start)
	return coordinator.Record{Key: p.key(updateType), Value: s.appendTail(b)}
}

// appendTail appends the batches, and the delivery complete count as tag 0.
func (s *state) appendTail(b []byte) []byte {
	b = kbin.AppendCompactArrayLen(b, len(s.batches))
	for _, x := range s.batches {
		b = kbin.AppendInt64(kbin.AppendInt64(b, x.First), x.Last)
		b = kbin.AppendInt16(kbin.AppendInt8(b, int8(x.DeliveryState)), x.DeliveryCount)
		b = append(b, 0) // no tags
	}
	if s.deliveryComplete < 0 {
		return append(b, 0)
	}
	return kbin.AppendInt32(append(b, 1, 0, 4), s.deliveryComplete) // one tag, 0, of four bytes
}

// parseValue decodes the value of a record of either type.
func parseValue(typ int16, b []byte) (*state, error) {
	r := kbin.Reader{Src: b}
	if version := r.Int16(); version != 0 {
		return nil, fmt.Errorf("%w: value of version %d", errRecord, version)
	}
	s := &state{snapshotEpoch: r.Int32(), stateEpoch: -1, deliveryComplete: -1}
	if typ == snapshotType {
		s.stateEpoch = r.Int32()
	}
	s.leaderEpoch, s.start = r.Int32(), r.Int64()
	if typ == snapshotType {
		s.created, s.written = r.Int64(), r.Int64()
	}
	for n := r.CompactArrayLen(); n > 0 && r.Ok(); n-- {
		s.batches = append(s.batches, share.StateBatch{
			First: r.Int64(), Last: r.Int64(), DeliveryState: share.RecordState(r.Int8()), DeliveryCount: r.Int16(),
		})
		readTags(&r, func(uint32, []byte) {})
	}
	readTags(&r, func(tag uint32, v []byte) {
		if tag == 0 && len(v) == 4 {
			s.deliveryComplete = int32(binary.BigEndian.Uint32(v))
		}
	})
	return s, complete(&r)
}

func readTags(r *kbin.Reader, f func(tag uint32, v []byte)) {
	for n := r.Uvarint(); n > 0 && r.Ok(); n-- {
		tag := r.Uvarint()
		f(tag, r.Span(int(r.Uvarint())))
	}
}

// complete returns an error unless the reader has read all bytes, and no more.
func complete(r *kbin.Reader) error {
	if !r.Ok() || len(r.Src) > 0 {
		return fmt.Errorf("%w: wrong length", errRecord)
	}
	return nil
}
