package clientsuite

import (
	"context"
	"net"
	"time"
)

// Client is a client library.
type Client interface {
	Name() string
	// Has reports whether the library supports a feature.
	Has(f Feature) bool
	Producer(c ProducerConfig) (Producer, error)
	Consumer(c ConsumerConfig) (Consumer, error)
	// Code returns the Kafka error code in one of the library's errors.
	Code(err error) (code int16, ok bool)
}

// Feature is something that not every library supports.
type Feature int

// The features that cases need.
const (
	// Idempotence is enable.idempotence.
	Idempotence Feature = iota
	// BatchBytes is batch.size.
	BatchBytes
	// PatienceWithoutLeader is keeping a record while its partition has no leader,
	// instead of failing.
	PatienceWithoutLeader
	// InFlight is having several requests of one partition in flight.
	InFlight
)

// Acks are the values of a producer's acks.
const (
	AcksNone int16 = 0
	AcksOne  int16 = 1
	AcksAll  int16 = -1
)

// Dial connects to a broker.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// ProducerConfig configures a producer of any library.
type ProducerConfig struct {
	Addrs []string
	Dial  Dial
	Topic string
	// Acks is AcksNone, AcksOne or AcksAll. Idempotent producers need AcksAll.
	Acks int16
	// Idempotent is enable.idempotence. It needs Retry.
	Idempotent bool
	// Retry makes the client send a record until it is stored. Otherwise the client sends
	// it once.
	Retry bool
	// InFlight is the number of requests in flight to a broker; 0 is the library's default
	// that keeps the order.
	InFlight int
	// Timeout is the timeoutMs of Produce requests.
	Timeout time.Duration
	// Linger is linger.ms, 0 for none.
	Linger time.Duration
	// BatchBytes is batch.size; 0 means the library's default.
	BatchBytes int
}

// Producer sends records to partition 0 of one topic.
type Producer interface {
	// Send gives a record to the library and does not wait. The outcome is sent to the
	// channel.
	Send(value string) <-chan error
	// Close stops the producer. All records get an outcome.
	Close()
}

// ConsumerConfig configures a consumer.
type ConsumerConfig struct {
	Addrs []string
	Dial  Dial
	Topic string
}

// Consumer reads partition 0 of one topic from its start, without a group.
type Consumer interface {
	// Poll returns some records. It waits for them until ctx ends.
	Poll(ctx context.Context) ([]Record, error)
	Close()
}

// Record is a record as a consumer sees it.
type Record struct {
	Offset int64
	Value  string
}
