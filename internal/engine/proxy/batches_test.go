package proxy_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// The proxy counts what the cluster counts, with and without faults, and with any acks.
func TestBatches(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 2, minikafka.TopicConfig("max.message.bytes", "500")))
	p := start(t, c, cluster.ProxyConfig{})
	idempotent := newClient(t, p.Addrs(), kgo.ClientID("a"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	unsafe := newClient(t, p.Addrs(), kgo.ClientID("b"), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck()))
	send := func(cl *kgo.Client, size int) error {
		return cl.ProduceSync(t.Context(), &kgo.Record{Value: make([]byte, size)}).FirstErr()
	}
	if err := send(idempotent, 1000); err == nil {
		t.Error("a record that is too large was accepted")
	}
	if _, err := p.Stage().Faults.Add(faults.Fault{APIs: []string{"Produce"}, Effect: faults.LoseAnswer}); err != nil {
		t.Fatal(err)
	}
	for _, cl := range []*kgo.Client{idempotent, unsafe, idempotent} {
		if err := send(cl, 1); err != nil {
			t.Error(err)
		}
	}
	c.Wait("both to count the batch without an answer", func() bool {
		return c.Batches().Client("b").Batches == 1 && p.Batches().Client("b").Batches == 1
	})
	got, want := p.Batches(), c.Batches()
	if n := got.Client("a"); n.Batches != 4 || n.Refused != 1 || n.Duplicates != 1 {
		t.Errorf("%+v", n)
	}
	if got, want := untimed(got), untimed(want); !reflect.DeepEqual(got, want) {
		t.Errorf("the proxy counts\n%vand the cluster\n%v", got, want)
	}
	if p.ResetBatches(); len(p.Batches().Producers) != 0 {
		t.Error("it has forgotten nothing")
	}
}

// A producer that has lost several answers sends all batches again, which the audit counts once.
func TestSeveralDuplicates(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	p := start(t, c, cluster.ProxyConfig{})
	cl := newClient(t, p.Addrs(), kgo.ClientID("shop"), kgo.MaxVersions(kversion.V3_9_0())) // which names topics
	if err := cl.ProduceSync(t.Context(), kgo.StringRecord("a bag")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for _, sequence := range []int32{0, 1, 2, 0, 1, 2} {
		records, err := log.BuildBatch([]log.Record{{Value: []byte("a book")}}, log.BatchOptions{ProducerID: 7, BaseSequence: sequence})
		if err != nil {
			t.Fatal(err)
		}
		q := kmsg.NewPtrProduceRequest()
		q.Acks, q.TimeoutMillis = -1, 10_000
		q.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records}}}}
		if _, err := cl.Broker(0).Request(t.Context(), q); err != nil {
			t.Fatal(err)
		}
	}
	if n := p.Batches().Client("shop"); n.Batches != 7 || n.Duplicates != 3 {
		t.Errorf("%+v", n)
	}
	if got, want := p.Audit(t.Context()).Acknowledged, c.Audit().Acknowledged; got != 4 || want != 4 {
		t.Errorf("the proxy knows of %d acknowledged records, and the cluster of %d; want 4", got, want)
	}
}

func untimed(r cluster.BatchReport) cluster.BatchReport {
	for i := range r.Producers {
		p := &r.Producers[i]
		p.First, p.Last = time.Time{}, time.Time{}
		for j := range p.Partitions {
			p.Partitions[j].First, p.Partitions[j].Last, p.Partitions[j].ShortestBetween = time.Time{}, time.Time{}, 0
		}
	}
	return r
}
