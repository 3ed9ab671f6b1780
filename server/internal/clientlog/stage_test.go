package clientlog_test

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// stage is a broker with the topic orders, and its log, in virtual time.
type stage struct {
	*minikafka.Cluster
	t *testing.T

	mu  sync.Mutex // guards log
	log []string
}

func onStage(t *testing.T, level slog.Level, test func(*stage), opts ...minikafka.Option) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &stage{t: t}
		s.Cluster = minikafka.Start(t, append([]minikafka.Option{
			minikafka.Topic("orders", 1), minikafka.InMemory(), minikafka.Logger(slog.New(slog.NewTextHandler(s, &slog.HandlerOptions{Level: level}))),
			func(o *minikafka.Options) { o.Refusals = slog.New(slog.DiscardHandler) }, // Reports quote those.
		}, opts...)...)
		test(s)
	})
}

func (s *stage) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log, strings.TrimSuffix(string(line), "\n"))
	return len(line), nil
}

// take empties the log, and returns the lines that contain a text.
func (s *stage) take(text string) []string {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := lists.Filter(s.log, func(line string) bool { return strings.Contains(line, text) })
	s.log = nil
	return lines
}

// want takes the lines with a text, and fails unless there is one for each part.
func (s *stage) want(text string, parts ...string) {
	s.t.Helper()
	if lines := s.take(text); !slices.EqualFunc(lines, parts, strings.Contains) {
		s.t.Errorf("want %q, got the log %q", parts, lines)
	}
}

func (s *stage) dial(clientID string) *rawclient.Conn {
	conn, err := s.DialContext(s.t.Context(), "tcp", s.Addrs()[0])
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = conn.Close() })
	return rawclient.New(conn, clientID)
}

// ask sends requests on a new connection, and returns the last response. That is nil if the broker has closed the connection.
func (s *stage) ask(requests ...kmsg.Request) (last kmsg.Response) {
	conn := s.dial("shop")
	defer conn.Close()
	for _, q := range requests {
		last, _ = conn.Request(q)
	}
	return last
}

func metadata(topics ...string) *kmsg.MetadataRequest {
	q := &kmsg.MetadataRequest{Version: 12}
	for _, topic := range topics {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	return q
}

func creating(topic string) *kmsg.MetadataRequest {
	q := metadata(topic)
	q.AllowAutoTopicCreation = true
	return q
}

func produce(topic string, acks int16, batch rawclient.Batch) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: 12, Acks: acks, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.At(time.Now().UnixMilli()).Bytes()}},
	}}}
}

func fetch(topic string) *kmsg.FetchRequest {
	return &kmsg.FetchRequest{Version: 11, ReplicaID: -1, MaxBytes: 1000, MinBytes: 1, MaxWaitMillis: 500, Topics: []kmsg.FetchRequestTopic{{
		Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, PartitionMaxBytes: 1000}},
	}}}
}
