package mini_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/allocated"
)

func TestAShareFetchReadsAboutWhatItDelivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1), minikafka.InMemory(),
			minikafka.Config("group.share.partition.max.record.locks", "300"))
		fromTheBeginning(t, c)
		batch := slices.Repeat(minikafka.Values(strings.Repeat("v", 1000)), 100)
		for range 60 {
			c.Produce("orders", 0, batch...)
		}
		s := newSharer(t, c, "a")
		next := int64(0)
		for i, test := range []struct{ maxRecords, want int32 }{{1, 100}, {1, 100}, {200, 200}, {201, 300}, {math.MaxInt32, 300}} {
			q := &kmsg.ShareFetchRequest{
				Version: 2, GroupID: new(shareGroup), MemberID: &s.id, ShareSessionEpoch: s.epoch,
				MaxWaitMillis: 5000, MinBytes: 1, MaxBytes: 50 << 20, MaxRecords: test.maxRecords, BatchSize: 500,
				Topics: []kmsg.ShareFetchRequestTopic{{TopicID: s.topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}},
			}
			s.epoch++
			var got kmsg.ShareFetchResponseTopicPartition
			bytes := allocated.Bytes(func() { got = s.ask(s.leader, q).(*kmsg.ShareFetchResponse).Topics[0].Partitions[0] })
			last := next + int64(test.want) - 1
			if a := got.AcquiredRecords; len(a) != 1 || a[0].FirstOffset != next || a[0].LastOffset != last {
				t.Fatalf("%+v: acquired %+v, want %d to %d", test, a, next, last)
			}
			// The first fetch also loads the group's state.
			if i > 0 && bytes > 10*int64(len(got.Records)) {
				t.Errorf("%+v: delivering %d bytes has allocated %d", test, len(got.Records), bytes)
			}
			const accept = 1
			if err := s.ack(next, last, accept); err != nil {
				t.Fatal(err)
			}
			next = last + 1
		}
	})
}
