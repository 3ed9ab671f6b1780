package server

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

func TestClosedConnectionMakesRoomForOne(t *testing.T) {
	t.Parallel()
	s := connections{limit: 10, perHost: 2}
	first := &conn{host: "a"}
	s.add(first)
	s.add(&conn{host: "a"})
	s.remove(first)
	if !s.add(&conn{host: "a"}) {
		t.Error("max.connections.per.ip must not count a closed connection")
	}
	if s.add(&conn{host: "a"}) {
		t.Error("max.connections.per.ip must still count the host's other connections")
	}
}

func TestThrottledFetchUsesNoQuota(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &conn{server: bubbleBroker()}
		quota := election.Quota{Entity: election.QuotaEntity{"", "test"}, Limits: map[string]float64{fetchQuota: 1000}}
		c.server.Publish(&election.Image{Quotas: []election.Quota{quota}})
		fetch := func(bytes int) time.Duration {
			partitions := []kmsg.FetchResponseTopicPartition{{RecordBatches: make([]byte, bytes)}}
			resp := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: partitions}}}
			return c.throttle(&broker.Request{Key: kmsg.Fetch, ClientID: "test"}, 0, time.Now(), resp)
		}
		if fetch(100_000) == 0 {
			t.Error("a fetch above consumer_byte_rate must be throttled")
		}
		if pause := fetch(100); pause != 0 {
			t.Errorf("records that were withheld must not count, but the next fetch is throttled for %v", pause)
		}
	})
}
