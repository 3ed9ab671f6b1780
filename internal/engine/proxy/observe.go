package proxy

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/log"
)

// watches reports whether the audit has to know of requests with this key.
func (l *leaders) watches(key int16) bool { return l != nil && auditor.Watches(kmsg.Key(key)) }

// observe tells the audit what the client is about to be answered. Its Response is nil if the
// client gets no answer.
func (c *conn) observe(x auditor.Exchange) {
	l := c.proxy.leaders
	if !l.watches(x.Request.Key()) {
		return
	}
	if c.ctx.Err() != nil || (c.socket != nil && c.socket.HungUp()) {
		x.Response = nil // the client is gone
	}
	x.Broker = c.node.id
	x.Address = c.address
	x.Arrived = c.arrived
	switch q := x.Request.(type) {
	case *kmsg.ProduceRequest:
		if q.Acks == 0 {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.unsent = true
			return
		}
		x.Appends = l.place(c.ctx, c.node.id, x.Appends)
		c.answered = &x
	case *kmsg.FetchRequest:
		if resp, _ := x.Response.(*kmsg.FetchResponse); resp != nil {
			l.meet(c.ctx, c.node.id, resp)
		}
	}
	l.ledger.Answer(&x)
}

// observeHeld tells the audit what faults have done to a request.
func (c *conn) observeHeld(x auditor.Exchange, held time.Duration, closed bool) {
	x.Broker = c.node.id
	x.Address = c.address
	c.proxy.stage.Ledger.Held(&x, held, closed)
}

// observeDropped records a request that the client has sent, and that no broker will get.
func (c *conn) observeDropped(frame []byte) {
	if clientID, q := wire.DecodeProduce(frame); q != nil && !c.session.Pending() {
		c.observe(auditor.Exchange{ClientID: clientID, Request: q})
	}
}

// observeEnd records the requests that were still in the closed socket, and the end of the connection.
func (c *conn) observeEnd(orderly bool) {
	for frame := range wire.Frames(c.in, maxFrame) {
		c.observeDropped(frame)
	}
	c.proxy.stage.Ledger.Closed(c.node.id, c.address, orderly)
}

// greet tells the audit of a request that shows the library of a client.
func (l *leaders) greet(h wire.Header, body []byte) {
	switch key := kmsg.Key(h.Key); {
	case l == nil:
	case key == kmsg.Metadata:
		l.ledger.Answer(&auditor.Exchange{ClientID: string(h.ClientID), Request: &kmsg.MetadataRequest{Version: h.Version}})
	case key == kmsg.ApiVersions:
		if q, err := wire.Decode(h, body); err == nil {
			l.ledger.Greeted(string(h.ClientID), q.(*kmsg.ApiVersionsRequest))
		}
	}
}

// retract tells the audit that the client did not get the last answer.
func (c *conn) retract() {
	if c.answered != nil {
		c.proxy.leaders.ledger.Unsent(c.answered)
	}
}

// expect finds out who leads the partitions to which records are on their way, if the ledger does not
// know them yet. Their broker may crash before it answers.
func (l *leaders) expect(ctx context.Context, broker int32, r kmsg.Request) {
	if _, deletes := r.(*kmsg.DeleteTopicsRequest); deletes {
		l.hurry() // This is the last chance to hear of a new leader, but the request must not wait for it.
	}
	q, is := r.(*kmsg.ProduceRequest)
	if l == nil || !is {
		return
	}
	var unknown []string
	for i := range q.Topics {
		name, _ := l.proxy.identify(q.Topics[i].Topic, q.Topics[i].TopicID)
		l.mu.Lock()
		if _, known := l.topics[name]; !known {
			unknown = append(unknown, name)
		}
		l.mu.Unlock()
	}
	l.ask(ctx, broker, unknown)
}

// place sets the epochs of batches that a broker has acknowledged. If it does not know the epoch, it removes the
// first offset, or the whole batch if it does not know the topic's id either. The audit then looks for that batch in the log.
func (l *leaders) place(ctx context.Context, broker int32, appends []auditor.Append) []auditor.Append {
	l.mu.Lock()
	var unknown []string
	for i := range appends {
		if a := &appends[i]; a.Refused {
			l.hurry()
		} else if f := l.partitions[a.ID]; f == nil || f.epoch < 0 || f.reigns[f.epoch].leader != broker {
			unknown = append(unknown, a.Topic)
		}
	}
	l.mu.Unlock()
	for _, topic := range unknown {
		l.watch(topic) // This broker may never respond again.
	}
	l.ask(ctx, broker, unknown)
	l.mu.Lock()
	defer l.mu.Unlock()
	kept := appends[:0]
	for _, a := range appends {
		if a.First >= 0 && !l.placed(broker, &a) {
			_, _, clientsKnowID := l.proxy.topic("", a.ID.Topic)
			if l.partitions[a.ID] == nil && !clientsKnowID {
				continue
			}
			a.First = -1
		}
		kept = append(kept, a)
	}
	return kept
}

// placed sets the epoch of a batch, if it is known. Called with mu.
func (l *leaders) placed(broker int32, a *auditor.Append) bool {
	f := l.partitions[a.ID]
	if f == nil || f.epoch < 0 {
		return false
	}
	led, known := f.led[broker]
	if !known || led > f.epoch {
		return false
	}
	a.Epoch = led
	for i := len(f.log.Epochs) - 1; i > 0 && a.First < f.log.Epochs[i].Offset; i-- {
		// An earlier leader had stored it already.
		a.Epoch = min(a.Epoch, f.log.Epochs[i-1].Epoch)
		a.Duplicate = true
	}
	f.since = min(f.since, a.First)
	f.hasRecords = true
	return true
}

// meet finds out who leads the partitions in an answer that the ledger does not know yet.
func (l *leaders) meet(ctx context.Context, broker int32, resp *kmsg.FetchResponse) {
	var unknown []string
	for i := range resp.Topics {
		t := &resp.Topics[i]
		name, id := l.proxy.identify(t.Topic, t.TopicID)
		l.mu.Lock()
		for j := range t.Partitions {
			f := l.partitions[log.PartitionID{Topic: id, Partition: t.Partitions[j].Partition}]
			if f == nil || f.epoch < 0 {
				unknown = append(unknown, name)
				break
			}
		}
		l.mu.Unlock()
	}
	l.ask(ctx, broker, unknown)
}

// ask asks one broker for the leaders of topics, and then for the logs of those that it leads.
func (l *leaders) ask(ctx context.Context, broker int32, topics []string) {
	if len(topics) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	if m, _ := l.proxy.MetadataOf(ctx, broker, topics...); m != nil { // Each topic has its own error.
		l.reached(broker, 0, true)
		l.learn(broker, m, 0)
		l.claim(ctx, broker)
	}
	l.hurry()
}
