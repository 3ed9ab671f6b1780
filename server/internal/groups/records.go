package groups

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// Types of records (CoordinatorRecordType): Kafka stores them as the versions of the keys.
const (
	offsetCommitV0 = 0
	offsetCommit   = 1
	groupMetadata  = 2
)

// Versions of values (GroupCoordinatorRecordHelpers).
const (
	offsetValueWithExpiry = 1
	offsetValue           = 4
	groupMetadataValue    = 3
	// newestGroupMetadataValue can be read, but is not written yet.
	newestGroupMetadataValue = 4
)

// ErrRecord is returned for records that do not match their type.
var ErrRecord = errors.New("groups: unreadable record")

// versionOf reads the first two bytes of a key, a value, a subscription or an assignment.
func versionOf(what string, data []byte) (int16, error) {
	if len(data) < 2 {
		return 0, fmt.Errorf("%w: %s of %d bytes", ErrRecord, what, len(data))
	}
	return int16(binary.BigEndian.Uint16(data)), nil
}

// unreadable wraps a decoding error, and returns nil for nil.
func unreadable(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %s: %w", ErrRecord, what, err)
}

func offsetKey(group string, p topicPartition) []byte {
	k := kmsg.OffsetCommitKey{Version: offsetCommit, Group: group, Topic: p.topic, Partition: p.partition}
	return k.AppendTo(nil)
}

func offsetRecord(group string, p topicPartition, o committed) coordinator.Record {
	v := kmsg.NewOffsetCommitValue()
	v.Version = offsetValue
	v.Offset, v.LeaderEpoch, v.Metadata, v.CommitTimestamp = o.offset, o.leaderEpoch, o.metadata, o.timestamp
	v.TopicID = o.topicID
	if o.expires >= 0 {
		v.Version, v.ExpireTimestamp = offsetValueWithExpiry, o.expires
	}
	return coordinator.Record{Key: offsetKey(group, p), Value: v.AppendTo(nil)}
}

func offsetTombstone(group string, p topicPartition) coordinator.Record {
	return coordinator.Record{Key: offsetKey(group, p)}
}

// readOffset decodes a record of types 0 and 1; o is nil for a tombstone.
func readOffset(r coordinator.Record) (key kmsg.OffsetCommitKey, o *committed, err error) {
	if err := unreadable("offset commit key", key.ReadFrom(r.Key)); err != nil {
		return key, nil, err
	}
	if r.Value == nil {
		return key, nil, nil
	}
	v := kmsg.NewOffsetCommitValue()
	v.LeaderEpoch, v.ExpireTimestamp = -1, -1 // for the versions without them
	if err := readVersioned("offset commit value", r.Value, offsetValue, v.ReadFrom); err != nil {
		return key, nil, err
	}
	return key, &committed{
		offset: v.Offset, leaderEpoch: v.LeaderEpoch, metadata: v.Metadata,
		timestamp: v.CommitTimestamp, expires: v.ExpireTimestamp, topicID: v.TopicID,
	}, nil
}

// readVersioned reads a value, unless its version is unknown.
func readVersioned(what string, value []byte, newest int16, read func([]byte) error) error {
	switch v, err := versionOf("a value", value); {
	case err != nil:
		return err
	case v < 0 || v > newest:
		return fmt.Errorf("%w: a value of version %d", ErrRecord, v)
	}
	return unreadable(what, read(value))
}

// groupRecord persists a classic group with the assignments of a generation.
func groupRecord(g *classicGroup, assignments map[string][]byte) coordinator.Record {
	v := kmsg.GroupMetadataValue{
		Version: groupMetadataValue, ProtocolType: g.protocolType, Generation: g.generation, Protocol: g.protocolName,
		Leader: orNil(g.leader), CurrentStateTimestamp: g.since,
	}
	for _, m := range g.all() {
		w := kmsg.NewGroupMetadataValueMember()
		w.MemberID, w.InstanceID, w.ClientID, w.ClientHost = m.id, m.instanceID, m.clientID, m.clientHost
		w.RebalanceTimeoutMillis, w.SessionTimeoutMillis = m.rebalanceMs, m.sessionMs
		w.Subscription, w.Assignment = m.metadata(orEmpty(g.protocolName)), assignments[m.id]
		v.Members = append(v.Members, w)
	}
	return coordinator.Record{Key: recordKey(groupMetadata, g.groupID), Value: v.AppendTo(nil)}
}

// newGroupRecord persists a group without members.
func newGroupRecord(g *classicGroup) coordinator.Record {
	v := kmsg.GroupMetadataValue{Version: groupMetadataValue, CurrentStateTimestamp: g.since}
	return coordinator.Record{Key: recordKey(groupMetadata, g.groupID), Value: v.AppendTo(nil)}
}
