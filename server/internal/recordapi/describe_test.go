package recordapi_test

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// describe returns a response as the tests expect it: each partition's number, its error, and the fields that are not -1.
// Topics other than the first begin with a bar.
func describe(response kmsg.Response, err error) string {
	switch {
	case errors.Is(err, rawclient.ErrClosed):
		return "closed"
	case errors.Is(err, rawclient.ErrTimeout):
		return "no response"
	case err != nil:
		return err.Error()
	}
	var w words
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		w.produce(r)
	case *kmsg.FetchResponse:
		w.fetch(r)
	case *kmsg.ListOffsetsResponse:
		for _, p := range r.Topics[0].Partitions {
			w.partition(p.Partition, p.ErrorCode)
			w.field("offset", p.Offset)
			w.field("time", p.Timestamp)
			w.field("epoch", int64(p.LeaderEpoch))
		}
	case *kmsg.OffsetForLeaderEpochResponse:
		for _, p := range r.Topics[0].Partitions {
			w.partition(p.Partition, p.ErrorCode)
			w.field("epoch", int64(p.LeaderEpoch))
			w.field("end", p.EndOffset)
		}
	case *kmsg.DeleteRecordsResponse:
		for _, p := range r.Topics[0].Partitions {
			w.partition(p.Partition, p.ErrorCode)
			w.field("low", p.LowWatermark)
		}
	}
	return strings.Join(w, " ")
}

type words []string

func (w *words) addIf(condition bool, format string, args ...any) {
	if condition {
		*w = append(*w, fmt.Sprintf(format, args...))
	}
}

func (w *words) field(name string, value int64) { w.addIf(value != -1, "%s=%d", name, value) }

func (w *words) partition(partition int32, code int16) {
	*w = append(*w, fmt.Sprint(partition, ":"))
	w.addIf(code != 0, "%s", errorcode.Name(code))
}

func (w *words) produce(r *kmsg.ProduceResponse) {
	for i, t := range r.Topics {
		w.addIf(i > 0, "|")
		for _, p := range t.Partitions {
			w.partition(p.Partition, p.ErrorCode)
			w.field("offset", p.BaseOffset)
			w.field("start", p.LogStartOffset)
			w.field("time", p.LogAppendTime)
			w.field("leader", int64(p.CurrentLeader.LeaderID))
			w.field("epoch", int64(p.CurrentLeader.LeaderEpoch))
			for _, record := range p.ErrorRecords {
				w.field("record", int64(record.RelativeOffset))
			}
			w.addIf(p.ErrorMessage != nil, "message")
		}
	}
	for _, b := range r.Brokers {
		w.addIf(b.Port > 0, "address of %d", b.NodeID)
	}
}

// fetch writes the log start, the last stable offset and the high watermark as in 0/1/2.
func (w *words) fetch(r *kmsg.FetchResponse) {
	w.addIf(r.ErrorCode != 0, "%s", errorcode.Name(r.ErrorCode))
	for i, t := range r.Topics {
		w.addIf(i > 0, "|")
		for _, p := range t.Partitions {
			w.partition(p.Partition, p.ErrorCode)
			w.addIf(p.HighWatermark != -1, "%d/%d/%d", p.LogStartOffset, p.LastStableOffset, p.HighWatermark)
			w.records(p.RecordBatches)
			for _, aborted := range p.AbortedTransactions {
				*w = append(*w, fmt.Sprintf("aborted=%d@%d", aborted.ProducerID, aborted.FirstOffset))
			}
			w.addIf(p.DivergingEpoch.Epoch != -1, "epoch %d ends at %d", p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset)
			w.field("prefer", int64(p.PreferredReadReplica))
			w.field("leader", int64(p.CurrentLeader.LeaderID))
			w.field("epoch", int64(p.CurrentLeader.LeaderEpoch))
		}
	}
	for _, b := range r.Brokers {
		w.addIf(b.Port > 0, "address of %d", b.NodeID)
	}
}

// records writes the values in all complete batches.
func (w *words) records(data []byte) {
	w.addIf(data == nil, "null")
	batches, _, err := rawclient.ParseBatches(data)
	w.addIf(err != nil, "%v", err)
	for _, b := range batches {
		for _, record := range b.Records {
			w.addIf(b.Attributes&rawclient.Control == 0, "%s", record.Value)
		}
	}
}
