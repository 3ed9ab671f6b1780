package mini_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestTooManyNodes(t *testing.T) {
	t.Parallel()
	for _, option := range []minikafka.Option{minikafka.Brokers(5000), minikafka.Controllers(5000)} {
		if _, err := minikafka.New(option); !errors.Is(err, cluster.ErrOption) || !strings.Contains(err.Error(), "at most") {
			t.Error(err)
		}
	}
}

func TestDecodeLimitsExpansion(t *testing.T) {
	t.Parallel()
	for what, r := range map[string]log.Record{"bytes": {Value: make([]byte, 64<<20)}, "headers": {Headers: make([]log.Header, 1<<20+1)}} {
		raw, err := log.BuildBatch([]log.Record{r}, log.BatchOptions{ProducerID: -1, Codec: log.CodecZstd})
		b, _, unparsed := log.ParseBatch(raw)
		if err != nil || unparsed != nil {
			t.Fatal(err, unparsed)
		}
		if _, err := engine.Decode(&b, 0, 0); err == nil || !strings.Contains(err.Error(), "exceeds the limit") {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestReadCountsExpandedBytes(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Config("compression.type", "zstd"), minikafka.Topic("orders", 1))
	for range 3 {
		c.Produce("orders", 0, cluster.Record{Value: make([]byte, 600_000)})
	}
	if got, err := c.Unchecked().Read(&cluster.Reading{Topic: "orders"}); err != nil || len(got) != 2 {
		t.Errorf("%d records at once, %v", len(got), err)
	}
}
