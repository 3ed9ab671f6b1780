package engine

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// lateMarker has a committed transaction with one record. Its marker arrives while a reading asks for it.
type lateMarker struct {
	Engine
	batch   log.Batch
	written bool
}

func (*lateMarker) Capabilities() Capability { return 0 }

func (e *lateMarker) LeaderLog(context.Context, string, int32) (LeaderLog, error) {
	batches := func(_ context.Context, _, _ int64, _ bool, fn func(*log.Batch) error) error { return fn(&e.batch) }
	if e.written {
		return LeaderLog{LastStable: 2, HighWatermark: 2, End: 2, Batches: batches}, nil
	}
	return LeaderLog{LastStable: 0, HighWatermark: 1, End: 1, Batches: batches}, nil
}

func (e *lateMarker) MarkersWritten(context.Context, string, int32) error {
	e.written = true
	return nil
}

func TestReadSeesATransactionWhoseMarkerHasJustArrived(t *testing.T) {
	t.Parallel()
	raw, err := log.BuildBatch([]log.Record{{Value: []byte("committed")}}, log.BatchOptions{ProducerID: -1})
	if err != nil {
		t.Fatal(err)
	}
	batch, _, err := log.ParseBatch(raw)
	if err != nil {
		t.Fatal(err)
	}
	stage := New(&lateMarker{batch: batch}, nil, time.Minute, nil, slog.New(slog.DiscardHandler))
	records, err := stage.Read(&cluster.Reading{Topic: "orders", Partitions: []int32{0}})
	if err != nil || len(records) != 1 {
		t.Fatalf("got %d records and the error %v, want the committed record", len(records), err)
	}
}
