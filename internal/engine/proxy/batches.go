package proxy

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Batches reports how producers have sent their batches through the proxy. Those that have got no
// answer from the cluster are not counted, and duplicates only if the proxy has seen the first one.
func (p *Proxy) Batches() cluster.BatchReport { return p.batches.Report() }

// ResetBatches forgets what [Proxy.Batches] has counted.
func (p *Proxy) ResetBatches() { p.batches.Reset() }

// latestBatches has the last batches of each idempotent producer in each partition, as many as Kafka's brokers remember
// (ProducerStateEntry). The next one is a duplicate if it has the place of one of them.
type latestBatches struct {
	mu      sync.Mutex
	batches map[latestKey][5]latestBatch
}

type latestKey struct {
	log.PartitionID
	producerID int64
}

type latestBatch struct {
	epoch    int16
	sequence int32
	end      int64 // the offset behind it, so never 0
}

// repeats reports whether a batch that a broker has acknowledged had been stored before.
func (l *latestBatches) repeats(a *auditor.Append) bool {
	if a.Batch.ProducerID < 0 || a.First < 0 {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.batches == nil || len(l.batches) >= latestKept {
		l.batches = map[latestKey][5]latestBatch{}
	}
	key := latestKey{a.ID, a.Batch.ProducerID}
	now := latestBatch{a.Batch.ProducerEpoch, a.Batch.BaseSequence, a.Last + 1}
	all := l.batches[key]
	if slices.Contains(all[:], now) {
		return true
	}
	copy(all[1:], all[:])
	all[0] = now
	l.batches[key] = all
	return false
}

// latestKept limits the memory for them.
const latestKept = 1 << 16

// produced counts the batches of a Produce request that a broker has carried out, and returns what
// became of them. answer is nil with acks=0.
func (c *conn) produced(clientID string, arrived time.Time, q *kmsg.ProduceRequest, answer kmsg.Response) []auditor.Append {
	all := c.proxy.appends(q, answer)
	c.proxy.batches.Note(clientID, arrived, all)
	return all
}

// Produce is [Proxy.Ask] for records. The audit takes them for a client's.
func (p *Proxy) Produce(ctx context.Context, broker int32, q *kmsg.ProduceRequest) (*kmsg.ProduceResponse, error) {
	const client = "minikafka"
	finished := make(chan struct{})
	defer close(finished)
	answer, err := p.stage.Faults.RunTraps(&faults.Request{Context: ctx, Broker: broker, ClientID: client, Body: q}, &faults.Server{
		Work: func(q kmsg.Request) (kmsg.Response, error) { return p.Ask(ctx, broker, q) }, Topics: p.topic, Finished: finished,
	})
	c := &conn{proxy: p, node: &node{id: broker}, ctx: ctx, address: client}
	c.observe(auditor.Exchange{ClientID: client, Request: q, Response: answer, Appends: p.appends(q, answer)})
	resp, _ := answer.(*kmsg.ProduceResponse)
	return resp, err
}

// appends returns what became of the batches of a Produce request.
func (p *Proxy) appends(q *kmsg.ProduceRequest, answer kmsg.Response) []auditor.Append {
	resp, _ := answer.(*kmsg.ProduceResponse)
	var all []auditor.Append
	for i := range q.Topics {
		t := &q.Topics[i]
		name, id := p.identify(t.Topic, t.TopicID)
		for j := range t.Partitions {
			n := t.Partitions[j].Partition
			b, err := log.SplitProduced(t.Partitions[j].Records)
			if err != nil {
				continue // the broker refuses it
			}
			a := auditor.Append{Topic: name, ID: log.PartitionID{Topic: id, Partition: n}, Batch: b, First: -1, Last: -1}
			if resp != nil {
				x := auditor.Answer(resp, t, n, i, j)
				a.Refused = x == nil || x.ErrorCode != 0
				if !a.Refused && x.BaseOffset >= 0 {
					a.First, a.Last = x.BaseOffset, x.BaseOffset+int64(b.LastOffset)
					a.Duplicate = p.latest.repeats(&a)
				}
			}
			all = append(all, a)
		}
	}
	return all
}
