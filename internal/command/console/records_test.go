package console_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// abortBatch writes one compressed batch in a transaction, and aborts that.
func abortBatch(t *testing.T, c *minikafka.Cluster, codec kgo.CompressionCodec, records []*kgo.Record) {
	t.Helper()
	p, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.TransactionalID("till"),
		kgo.ProducerBatchCompression(codec), kgo.ManualFlushing())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if err := p.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		p.Produce(t.Context(), r, nil)
	}
	if err := errors.Join(p.Flush(t.Context()), p.EndTransaction(t.Context(), kgo.TryAbort)); err != nil {
		t.Fatal(err)
	}
	c.Records("orders") // This waits for the marker.
}

func TestEachOffsetOfACompressedBatch(t *testing.T) {
	t.Parallel()
	for name, codec := range map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	} {
		t.Run(name, func(t *testing.T) {
			c, page := start(t)
			records := make([]*kgo.Record, 8)
			now := time.Now()
			for i := range records {
				records[i] = kgo.StringRecord(fmt.Sprint(strings.Repeat("order ", 50), i))
				records[i].Timestamp = now.Add(time.Duration(i) * time.Second)
			}
			abortBatch(t, c, codec, records)
			for offset, r := range records {
				checkEachWayToRead(t, page, offset, r)
			}
		})
	}
}

func checkEachWayToRead(t *testing.T, page string, offset int, want *kgo.Record) {
	t.Helper()
	query := func(format string, number any) string {
		return `{"topic":"orders",` + fmt.Sprintf(format, number) + "}"
	}
	if got := ask[[]byte](t, page+"api/value", query(`"offset":%d`, offset)); string(got) != string(want.Value) {
		t.Errorf("the value at offset %d is %q", offset, got)
	}
	shown := ask[struct{ Records json.RawMessage }](t, page+"api/records", query(`"from":{"0":%d}`, offset)).Records
	if got := ask[map[int]string](t, page+"api/recheck", query(`"records":%s`, shown)); got[offset] != "aborted" {
		t.Errorf("the transaction at offset %d is %v", offset, got)
	}
	for q, view := range map[string]string{
		query(`"from":{"0":%d}`, offset):                                                                  "records",
		query(`"from":{"0":-1},"time_ms":%d`, want.Timestamp.UnixMilli()):                                 "records",
		query(`"reading":{"topic":"orders","partitions":[0],"uncommitted":true,"next":{"0":%d}}`, offset): "search",
	} {
		got := ask[struct{ Records []struct{ Value []byte } }](t, page+"api/"+view, q).Records
		if len(got) == 0 || string(got[0].Value) != string(want.Value) {
			t.Errorf("%s does not begin at offset %d: %q", q, offset, got)
		}
	}
}
