package reportcard

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

func batchOf(t *testing.T, value string, options log.BatchOptions) []byte {
	t.Helper()
	batch, err := log.BuildBatch([]log.Record{{Value: []byte(value)}}, options)
	if err != nil {
		t.Fatal(err)
	}
	return batch
}

// play judges a history of one partition, whose offsets 0 to 3 have the values 0 to 3. Each step takes a second:
//
//	fetch:012   a broker sends these records
//	a:01, b:01  a consumer prints these values
//	commit:2    the group commits this offset
//	told:2      a consumer asks for the group's offset, and gets this one
//	reset:      a fetch gets OFFSET_OUT_OF_RANGE
//	exit:7      consumer a exits with this code
//	loss:       the cluster loses records
//	stall:      the failover is given up, because the consumer has not read in time
func play(t *testing.T, history string) Result {
	t.Helper()
	o := newObserver()
	v := &verdict{row: row{writes: true}, began: time.Unix(0, 0), consumers: make([]consumption, 2), audit: &audit.Report{}}
	for offset := range int64(4) {
		v.stored = append(v.stored, cluster.Record{Offset: offset, Value: strconv.AppendInt(nil, offset, 10)})
	}
	respond := func(p kmsg.FetchResponseTopicPartition) {
		o.observe(0, &kmsg.FetchRequest{}, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}})
	}
	for second, step := range strings.Fields(history) {
		verb, digits, _ := strings.Cut(step, ":")
		n, _ := strconv.ParseInt(digits, 10, 64)
		switch verb {
		case "fetch":
			for _, digit := range digits {
				batch := batchOf(t, string(digit), log.BatchOptions{ProducerID: -1})
				batch[7] = byte(digit - '0') // the last byte of the base offset
				respond(kmsg.FetchResponseTopicPartition{RecordBatches: batch})
			}
		case "a", "b":
			c := &v.consumers[verb[0]-'a']
			for _, digit := range digits {
				c.readings = append(c.readings, reading{string(digit), time.Unix(int64(second), 0)})
			}
		case "commit":
			topics := []kmsg.OffsetCommitRequestTopic{{Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: n}}}}
			o.observe(0, &kmsg.OffsetCommitRequest{Topics: topics}, &kmsg.OffsetCommitResponse{})
		case "told":
			topics := []kmsg.OffsetFetchResponseTopic{{Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: n}}}}
			o.observe(0, &kmsg.OffsetFetchRequest{}, &kmsg.OffsetFetchResponse{Topics: topics})
		case "reset":
			respond(kmsg.FetchResponseTopicPartition{ErrorCode: kerr.OffsetOutOfRange.Code})
		case "exit":
			v.consumers[0].exit = exit{true, int(n)}
		case "loss":
			v.excused = 1
		case "stall":
			v.stalled = true
		}
	}
	v.observed = o.observation()
	return v.result()
}

func TestConsumerVerdicts(t *testing.T) {
	t.Parallel()
	for history, want := range map[string]string{
		"told:-1 fetch:01 a:01 fetch:23 a:23": "ok, 4.0 s",
		"fetch:0123 a:01":                     "2 unread, not recovered",
		"fetch:0123 a:02":                     "1 unread, 1 skipped, not recovered",
		"fetch:0123 a:023":                    "1 skipped, continued",
		"fetch:0123 a:0213":                   "1 read out of order, 1.0 s",
		"fetch:0123 a:01239":                  "1 invented, 1.0 s",
		"fetch:012 a:0123":                    "1 invented, 1.0 s",
		"fetch:0123 a:01123":                  "1 read again, 1.0 s",

		// Uncommitted offsets explain repetitions, from the committed offset on.
		"told:-1 fetch:0123 a:0123 commit:2 fetch:23 a:23":   "ok, 2.0 s",
		"told:-1 fetch:0123 a:0123 commit:2 fetch:123 a:123": "1 read again, 2.0 s",
		"fetch:0123 a:0123 fetch:23 a:2323":                  "2 read again, 1.0 s",
		// So does a rebalance, from the offset on that the new owner is told, even if the old one continues for a while.
		"fetch:01 a:01 told:1 fetch:123 b:123 commit:4 fetch:23 a:23": "ok, 4.0 s",
		"fetch:01 a:01 commit:1 told:1 fetch:0123 b:0123":             "1 read again, 5.0 s",
		"fetch:01 a:01 told:2 fetch:23 b:23 told:0 fetch:01 b:01":     "ok, 4.0 s",
		// So does auto.offset.reset.
		"fetch:0123 a:0123 commit:4 reset: fetch:01 a:01": "ok, 1.0 s",
		"fetch:0123 a:0123 commit:4 loss: fetch:01 a:01":  "ok, 1.0 s",
		"fetch:0123 a:0123 commit:4 loss: a:01":           "2 read again, 1.0 s",

		// A consumer that catches up too late has not been through the failover.
		"fetch:0123 a:01 stall: a:23": "unread, 3.0 s",
		"fetch:0123 a:01 stall:":      "2 unread, not recovered",

		"fetch:0123 a:0123 exit:0":      "ok, 1.0 s",
		"fetch:0123 a:01 exit:0":        "consumer ended, not recovered",
		"fetch:0123 a:01 exit:7":        "consumer crashed, not recovered",
		"fetch:0123 a:01 exit:2 b:23":   "consumer crashed, 3.0 s",
		"fetch:0123 a:0123 exit:139 b:": "consumer crashed, 1.0 s",
	} {
		r := play(t, history)
		if got := r.Verdict + ", " + r.ConsumerRecoveryText(); got != want {
			t.Errorf("%s: %s, want %s", history, got, want)
		}
	}
}

func TestEndlessOutputIsBounded(t *testing.T) {
	t.Parallel()
	a := &Adapter{lines: map[string]line{}}
	for value := range maxReadings + 10 {
		a.add(strconv.Itoa(value))
		a.add(strconv.Itoa(value) + " delivered")
	}
	if len(a.lines) != maxReadings || len(a.readings) != maxReadings {
		t.Errorf("%d lines and %d readings are kept, want %d", len(a.lines), len(a.readings), maxReadings)
	}
}

// TestOvertakenBatch checks when the card holds Kafka's defect KAFKA-15591 responsible.
func TestOvertakenBatch(t *testing.T) {
	t.Parallel()
	type response struct {
		sequence int32
		err      *kerr.Error
		offset   int64
	}
	unknown, outOfOrder := kerr.UnknownTopicOrPartition, kerr.OutOfOrderSequenceNumber
	for name, test := range map[string]struct {
		responses []response
		want      bool
	}{
		"the defect":                     {[]response{{5, unknown, -1}, {6, nil, 0}, {5, outOfOrder, -1}}, true},
		"the client has begun with 6":    {[]response{{6, nil, 0}, {5, outOfOrder, -1}, {5, outOfOrder, -1}}, false},
		"the partition was not empty":    {[]response{{5, unknown, -1}, {6, nil, 1}, {5, outOfOrder, -1}}, false},
		"the refused batch is the later": {[]response{{7, unknown, -1}, {5, nil, 0}, {7, outOfOrder, -1}}, false},
		"the client has not retried":     {[]response{{5, unknown, -1}, {6, nil, 0}}, false},
	} {
		o := newObserver()
		for _, r := range test.responses {
			sent := kmsg.ProduceRequestTopicPartition{Records: batchOf(t, "a", log.BatchOptions{ProducerID: 1, BaseSequence: r.sequence})}
			got := kmsg.ProduceResponseTopicPartition{BaseOffset: r.offset}
			if r.err != nil {
				got.ErrorCode = r.err.Code
			}
			o.observe(0, &kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{{Partitions: []kmsg.ProduceRequestTopicPartition{sent}}}},
				&kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Partitions: []kmsg.ProduceResponseTopicPartition{got}}}})
		}
		if got := o.observation().overtaken; got != test.want {
			t.Errorf("%s: overtaken is %v", name, got)
		}
	}
}
