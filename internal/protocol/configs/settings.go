package configs

import (
	"fmt"
	"reflect"
	"slices"
)

// TopicSettings are the configs of a topic that have an effect, parsed for the path of a
// request. Parsing takes some µs: do it once for a topic and a metadata image. The tag of
// a field names its config. Times are in ms; -1 means unlimited where Kafka allows that.
type TopicSettings struct {
	CleanupPolicy []string `config:"cleanup.policy"` // May be empty: then nothing is deleted.

	MaxMessageBytes             int32  `config:"max.message.bytes"`
	MaxDecompressedMessageBytes int32  `config:"max.decompressed.message.bytes"`
	MessageTimestampType        string `config:"message.timestamp.type"`
	MessageTimestampBeforeMaxMs int64  `config:"message.timestamp.before.max.ms"`
	MessageTimestampAfterMaxMs  int64  `config:"message.timestamp.after.max.ms"`

	CompressionType      string `config:"compression.type"`
	CompressionGzipLevel int32  `config:"compression.gzip.level"` // -1: the codec's own default.
	CompressionLz4Level  int32  `config:"compression.lz4.level"`
	CompressionZstdLevel int32  `config:"compression.zstd.level"`

	MinInsyncReplicas           int32 `config:"min.insync.replicas"`
	UncleanLeaderElectionEnable bool  `config:"unclean.leader.election.enable"`

	RetentionBytes int64 `config:"retention.bytes"`
	RetentionMs    int64 `config:"retention.ms"`
	SegmentBytes   int32 `config:"segment.bytes"`
	SegmentMs      int64 `config:"segment.ms"`
	FlushMessages  int64 `config:"flush.messages"`
	FlushMs        int64 `config:"flush.ms"`

	LeaderThrottledReplicas   []string `config:"leader.replication.throttled.replicas"`
	FollowerThrottledReplicas []string `config:"follower.replication.throttled.replicas"`

	DeleteRetentionMs      int64   `config:"delete.retention.ms"`
	MinCompactionLagMs     int64   `config:"min.compaction.lag.ms"`
	MaxCompactionLagMs     int64   `config:"max.compaction.lag.ms"`
	MinCleanableDirtyRatio float64 `config:"min.cleanable.dirty.ratio"`

	DeadLetters bool `config:"errors.deadletterqueue.group.enable"`
}

// Compact reports whether the topic is compacted: keys must not be null.
func (s *TopicSettings) Compact() bool { return slices.Contains(s.CleanupPolicy, "compact") }

// Delete reports whether old records are deleted by age and size.
func (s *TopicSettings) Delete() bool { return slices.Contains(s.CleanupPolicy, "delete") }

// LogAppendTime reports whether records get the broker's time (TimestampType).
func (s *TopicSettings) LogAppendTime() bool { return s.MessageTimestampType == "LogAppendTime" }

// Settings parses the topic's configs. As in Kafka, internal.segment.bytes replaces
// segment.bytes, and may be smaller than that allows.
func (t TopicValues) Settings() TopicSettings {
	var s TopicSettings
	read(&s, t.Value)
	t.limitTimestamps(&s)
	if v, ok := t.overrides[internalSegmentBytes]; ok {
		if parsed, err := t.broker.mustLookup(Topic, internalSegmentBytes).Parse(v); err == nil {
			s.SegmentBytes = int32(mustInt(internalSegmentBytes, parsed))
		}
	}
	return s
}

const internalSegmentBytes = "internal.segment.bytes"

// BrokerSettings are configs of a broker, parsed for the path of a request. The tag of a
// field names its config. Times are in ms.
type BrokerSettings struct {
	// Connections.
	SocketRequestMaxBytes int32 `config:"socket.request.max.bytes"`
	QueuedMaxRequestBytes int64 `config:"queued.max.request.bytes"` // -1: unlimited.
	ConnectionsMaxIdleMs  int64 `config:"connections.max.idle.ms"`
	MaxConnections        int32 `config:"max.connections"`
	MaxConnectionsPerIP   int32 `config:"max.connections.per.ip"`

	// Authentication.
	SaslEnabledMechanisms                 []string `config:"sasl.enabled.mechanisms"`
	SaslServerMaxReceiveSize              int32    `config:"sasl.server.max.receive.size"`
	ConnectionsMaxReauthMs                int64    `config:"connections.max.reauth.ms"`
	ConnectionFailedAuthenticationDelayMs int32    `config:"connection.failed.authentication.delay.ms"`

	// What clients may do, and how much of it.
	AuthorizerClassName         string `config:"authorizer.class.name"` // "": everything.
	SuperUsers                  string `config:"super.users"`
	AllowEveryoneIfNoACLIsFound string `config:"allow.everyone.if.no.acl.found"` // "true": yes.
	QuotaWindowNum              int32  `config:"quota.window.num"`
	QuotaWindowSizeSeconds      int32  `config:"quota.window.size.seconds"`

	// Topics.
	NumPartitions int32 `config:"num.partitions"`

	// Fetches and logs.
	FetchMaxBytes                        int32 `config:"fetch.max.bytes"`
	MaxIncrementalFetchSessionCacheSlots int32 `config:"max.incremental.fetch.session.cache.slots"`
	ReplicaFetchMaxBytes                 int32 `config:"replica.fetch.max.bytes"`
	LogRetentionCheckIntervalMs          int64 `config:"log.retention.check.interval.ms"`
	LogCleanerEnable                     bool  `config:"log.cleaner.enable"`
	LogCleanerBackoffMs                  int64 `config:"log.cleaner.backoff.ms"`
	ControlledShutdownEnable             bool  `config:"controlled.shutdown.enable"`

	// Groups.
	OffsetsTopicNumPartitions           int32    `config:"offsets.topic.num.partitions"`
	OffsetsRetentionMinutes             int32    `config:"offsets.retention.minutes"`
	OffsetsRetentionCheckIntervalMs     int64    `config:"offsets.retention.check.interval.ms"`
	OffsetMetadataMaxBytes              int32    `config:"offset.metadata.max.bytes"`
	GroupInitialRebalanceDelayMs        int32    `config:"group.initial.rebalance.delay.ms"`
	GroupMinSessionTimeoutMs            int32    `config:"group.min.session.timeout.ms"`
	GroupMaxSessionTimeoutMs            int32    `config:"group.max.session.timeout.ms"`
	GroupMaxSize                        int32    `config:"group.max.size"`
	GroupCoordinatorRebalanceProtocols  []string `config:"group.coordinator.rebalance.protocols"`
	GroupConsumerAssignors              []string `config:"group.consumer.assignors"`
	GroupConsumerMaxSize                int32    `config:"group.consumer.max.size"`
	GroupShareMaxSize                   int32    `config:"group.share.max.size"`
	GroupStreamsMaxSize                 int32    `config:"group.streams.max.size"`
	GroupConsumerMigrationPolicy        string   `config:"group.consumer.migration.policy"`
	GroupConsumerRegexRefreshIntervalMs int32    `config:"group.consumer.regex.refresh.interval.ms"`

	// Transactions.
	TransactionStateLogNumPartitions       int32 `config:"transaction.state.log.num.partitions"`
	TransactionMaxTimeoutMs                int32 `config:"transaction.max.timeout.ms"`
	TransactionPartitionVerificationEnable bool  `config:"transaction.partition.verification.enable"`
}

// Settings parses the broker's configs.
func (b BrokerValues) Settings() BrokerSettings {
	var s BrokerSettings
	read(&s, func(name string) string { v, _ := b.Value(name); return v })
	return s
}

// read sets the fields of a struct of settings. The values are valid: read panics only if
// a field has the wrong type.
func read(settings any, value func(name string) string) {
	s := reflect.ValueOf(settings).Elem()
	for i := range s.NumField() {
		name := s.Type().Field(i).Tag.Get("config")
		v := value(name)
		switch f := s.Field(i).Addr().Interface().(type) {
		case *string:
			*f = v
		case *[]string:
			*f = splitList(v)
		case *bool:
			*f = v == "true"
		case *int16, *int32, *int64:
			s.Field(i).SetInt(mustInt(name, v))
		case *float64:
			*f = mustFloat(name, v)
		default:
			panic(fmt.Sprintf("configs: the field of %s has the unknown type %T", name, f))
		}
	}
}
