package console_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/lists"
)

type tailRecord struct {
	Value []byte
	Sum   string
}

// liveTail refreshes a tail as the page does.
type liveTail struct {
	page, topic string
	records     []tailRecord
	cursor      json.RawMessage
	more        bool
	bytes       int // of the last answer
}

// refresh returns the values, the oldest first.
func (l *liveTail) refresh(t *testing.T) []string {
	t.Helper()
	shown := l.records
	sums := lists.Map(shown, func(r tailRecord) string { return r.Sum })
	query, _ := json.Marshal(map[string]any{"tail": true, "topic": l.topic, "cursor": l.cursor, "shown": sums})
	body := ask[json.RawMessage](t, l.page+"api/records", string(query))
	var answer struct {
		Records []json.RawMessage
		Cursor  json.RawMessage
		More    bool
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		t.Fatal(err)
	}
	l.cursor, l.more, l.bytes = answer.Cursor, answer.More, len(body)
	l.records = lists.Map(answer.Records, func(text json.RawMessage) (r tailRecord) {
		if i, err := strconv.Atoi(string(text)); err == nil {
			return shown[i]
		}
		if err := json.Unmarshal(text, &r); err != nil {
			t.Fatal(err)
		}
		return r
	})
	return lists.Map(l.records, func(r tailRecord) string { return string(r.Value) })
}

// produceAt writes n records with one timestamp, and returns their values.
func produceAt(c *minikafka.Cluster, topic string, partition int32, n int, at time.Time) (values []string) {
	var records []minikafka.Record
	for i := range n {
		values = append(values, fmt.Sprint(partition, "/", i, " at ", at.UnixMilli()))
		records = append(records, minikafka.Record{Value: []byte(values[i]), Timestamp: at})
	}
	c.Produce(topic, partition, records...)
	return values
}

func TestTailHasTheNewestRecordsOfAllPartitions(t *testing.T) {
	c, page := start(t)
	began := time.Now()
	for name, test := range map[string]struct {
		records   int
		partition func(i int) int
	}{
		"fifty-in-one":     {50, func(int) int { return 3 }},
		"fifty-one-in-one": {51, func(int) int { return 39 }},
		"even":             {200, func(i int) int { return i % 40 }},
		"in-runs":          {200, func(i int) int { return 5 - i/35 }},
	} {
		c.CreateTopic(name, 40)
		byPartition := map[int][]minikafka.Record{}
		var want []string
		for i := range test.records {
			at := began.Add(time.Duration(i) * time.Millisecond)
			r := minikafka.Record{Value: []byte(strconv.Itoa(i)), Timestamp: at}
			byPartition[test.partition(i)] = append(byPartition[test.partition(i)], r)
			want = append(want, string(r.Value))
		}
		for partition, records := range byPartition {
			c.Produce(name, int32(partition), records...)
		}
		tail := liveTail{page: page, topic: name}
		got := tail.refresh(t)
		if !slices.Equal(got, want[len(want)-50:]) || tail.more != (test.records > 50) {
			t.Errorf("%s: got the records %v and More=%v", name, got, tail.more)
		}
	}
}

func TestTailSendsOnlyNewRecords(t *testing.T) {
	c, page := start(t)
	const valueBytes = 1000
	value := strings.Repeat("a", valueBytes)
	c.CreateTopic("busy", 32)
	for partition := range int32(32) {
		c.Produce("busy", partition, minikafka.Values(slices.Repeat([]string{value}, 60)...)...)
	}
	tail := liveTail{page: page, topic: "busy"}
	tail.refresh(t)
	if idle := tail.refresh(t); len(idle) != 50 || !tail.more || tail.bytes > valueBytes {
		t.Errorf("without a change, %d records take %d bytes; more: %v", len(idle), tail.bytes, tail.more)
	}
	c.Produce("busy", 31, minikafka.Values(value)...)
	if tail.refresh(t); tail.bytes < valueBytes || tail.bytes > 3*valueBytes {
		t.Errorf("one new record of %d bytes takes %d", valueBytes, tail.bytes)
	}
}

func TestTailKeepsTheRecordsBeforeLateEvents(t *testing.T) {
	c, page := start(t)
	now := time.Now()
	c.CreateTopic("events", 2)
	produceAt(c, "events", 1, 60, now.Add(-time.Second))
	want := slices.Concat(produceAt(c, "events", 0, 30, now), produceAt(c, "events", 0, 20, now.Add(-time.Minute)))
	if got := (&liveTail{page: page, topic: "events"}).refresh(t); !slices.Equal(got, want) {
		t.Errorf("the tail has %v", got)
	}
}

func TestTailSharesABurstAmongThePartitions(t *testing.T) {
	c, page := start(t)
	now := time.Now()
	c.CreateTopic("burst", 5)
	var want []string
	for partition, n := range []int{100, 10, 300, 60, 100} {
		want = append(want, produceAt(c, "burst", int32(partition), n, now)[n-10:]...)
	}
	got := (&liveTail{page: page, topic: "burst"}).refresh(t)
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("want the last ten records of each partition, got %v", got)
	}
}

func TestTailFollowsTheOrderOfArrival(t *testing.T) {
	c, page := start(t)
	now := time.Now()
	for name, step := range map[string]time.Duration{"fixed-clock": 0, "older": -time.Minute, "newer": time.Minute} {
		c.CreateTopic(name, 4)
		tail := liveTail{page: page, topic: name}
		var all []string
		for i, n := range []int{49, 1, 1, 60} {
			all = append(all, produceAt(c, name, int32(3-i), n, now.Add(time.Duration(i)*step))...)
			for range 2 {
				got := tail.refresh(t)
				if !slices.Equal(got, all[max(0, len(all)-50):]) || tail.more != (len(all) > 50) {
					t.Errorf("%s: of %d records, the tail has %v; more: %v", name, len(all), got, tail.more)
				}
			}
		}
	}
}

func TestTailReplacesDeletedRecordsWithOlderOnes(t *testing.T) {
	c, page := start(t)
	now := time.Now()
	c.CreateTopic("events", 2)
	older := produceAt(c, "events", 0, 30, now)
	tail := liveTail{page: page, topic: "events"}
	tail.refresh(t)
	replayed := produceAt(c, "events", 1, 45, now.Add(-time.Minute))
	tail.refresh(t)
	admin, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	deletion := &kmsg.DeleteRecordsRequest{TimeoutMillis: 30000, Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: "events", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: 1, Offset: 40}}},
	}}
	if _, err := deletion.RequestWith(t.Context(), admin); err != nil {
		t.Fatal(err)
	}
	if got := tail.refresh(t); !slices.Equal(got, slices.Concat(older, replayed[40:])) || tail.more {
		t.Errorf("the tail has %v; more: %v", got, tail.more)
	}
}

func TestTailForgetsTheOffsetsOfADeletedTopic(t *testing.T) {
	c, page := start(t)
	now := time.Now()
	c.CreateTopic("events", 2)
	produceAt(c, "events", 1, 100, now)
	tail := liveTail{page: page, topic: "events"}
	tail.refresh(t)
	c.DeleteTopic("events")
	c.CreateTopic("events", 2)
	all := slices.Concat(produceAt(c, "events", 0, 60, now), produceAt(c, "events", 1, 30, now.Add(time.Second)))
	if got := tail.refresh(t); !slices.Equal(got, all[40:]) {
		t.Errorf("the tail has %v", got)
	}
}
