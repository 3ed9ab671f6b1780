package console_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/lists"
)

type tailRecord struct {
	Value []byte
	Sum   string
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
		tail := ask[struct {
			Records []tailRecord
			More    bool
		}](t, page+"api/records", `{"tail":true,"topic":"`+name+`"}`)
		got := lists.Map(tail.Records, func(r tailRecord) string { return string(r.Value) })
		if !slices.Equal(got, want[len(want)-50:]) || tail.More != (test.records > 50) {
			t.Errorf("%s: the tail has %v, and says that there are more: %v", name, got, tail.More)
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
	first := ask[struct {
		Records []tailRecord
		Version string
	}](t, page+"api/records", `{"tail":true,"topic":"busy"}`)
	shown, _ := json.Marshal(lists.Map(first.Records, func(r tailRecord) string { return r.Sum }))
	refresh := fmt.Sprintf(`{"tail":true,"topic":"busy","version":%q,"shown":%s}`, first.Version, shown)
	if idle := ask[json.RawMessage](t, page+"api/records", refresh); len(first.Records) != 50 || len(idle) > 100 {
		t.Errorf("got %d records, and then without a change %s", len(first.Records), idle)
	}
	c.Produce("busy", 31, minikafka.Values(value)...)
	if n := len(ask[json.RawMessage](t, page+"api/records", refresh)); n < valueBytes || n > 2*valueBytes {
		t.Errorf("one new record of %d bytes takes %d", valueBytes, n)
	}
}
