package txnapi_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// logged collects what a cluster logs.
type logged struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logged) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logged) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// producer has the transactional id "shop" and a transaction timeout of one second.
type producer struct {
	t     *testing.T
	conn  *rawclient.Conn
	id    int64
	epoch int16
}

func newProducer(t *testing.T, log *logged) *producer {
	t.Helper()
	o := cluster.NewOptions()
	o.Network = network.NewPipes()
	o.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	o.Configs = map[string]string{"transaction.state.log.num.partitions": "1"}
	c, err := mini.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if _, err := c.TransactionCoordinator("shop"); err != nil {
		t.Fatal(err)
	}
	conn, err := c.DialContext(t.Context(), "tcp", c.Addrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	p := &producer{t: t, conn: rawclient.New(conn, "test")}
	resp := p.initialize()
	p.id, p.epoch = resp.ProducerID, resp.ProducerEpoch
	return p
}

func (p *producer) ask(q kmsg.Request) kmsg.Response {
	p.t.Helper()
	resp, err := p.conn.Request(q)
	if err != nil {
		p.t.Fatal(err)
	}
	return resp
}

func (p *producer) initialize() *kmsg.InitProducerIDResponse {
	q := &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: new("shop"), TransactionTimeoutMillis: 1000}
	return p.ask(q).(*kmsg.InitProducerIDResponse)
}

func (p *producer) batch(sequence int32) rawclient.Batch {
	return rawclient.NewBatch("a").From(p.id, p.epoch, sequence)
}

func (p *producer) produce(version int16, b rawclient.Batch) int16 {
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: b.Bytes()}}
	q := &kmsg.ProduceRequest{
		Version: version, Acks: -1, TimeoutMillis: 1000, TransactionID: new("shop"),
		Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: partitions}},
	}
	return p.ask(q).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
}

func (p *producer) commit() int16 {
	q := &kmsg.EndTxnRequest{Version: 5, TransactionalID: "shop", ProducerID: p.id, ProducerEpoch: p.epoch, Commit: true}
	return p.ask(q).(*kmsg.EndTxnResponse).ErrorCode
}

func TestFatalErrorsAreLogged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		act  func(*producer) int16
		want *kerr.Error
		logs []string // none: nothing is logged
	}{
		"a commit": {
			act: func(p *producer) int16 {
				p.produce(12, p.batch(0).InTransaction())
				return p.commit()
			},
		},
		"a commit of nothing": {
			act:  (*producer).commit,
			want: kerr.InvalidTxnState,
			logs: []string{"error=INVALID_TXN_STATE", "no transaction has begun", "transactionalID=shop", "state=Empty", "requestEpoch=0", " epoch=0"},
		},
		"a commit after the timeout": {
			act: func(p *producer) int16 {
				p.produce(12, p.batch(0).InTransaction())
				time.Sleep(2 * time.Second)
				return p.commit()
			},
			want: kerr.InvalidTxnState,
			logs: []string{"by its timeout", "state=CompleteAbort", "requestEpoch=0", " epoch=1", "timeoutMs=1000"},
		},
		"a commit of a fenced producer": {
			act: func(p *producer) int16 {
				p.initialize()
				return p.commit()
			},
			want: kerr.ProducerFenced,
			logs: []string{"error=PRODUCER_FENCED", "another epoch", "requestEpoch=0", " epoch=1"},
		},
		"a partition that was not added": {
			act:  func(p *producer) int16 { return p.produce(9, p.batch(0).InTransaction()) },
			want: kerr.InvalidTxnState,
			logs: []string{"orders/0 was not added", "state=Empty"},
		},
		"a plain batch during a transaction": {
			act: func(p *producer) int16 {
				p.produce(12, p.batch(0).InTransaction())
				return p.produce(12, p.batch(1))
			},
			want: kerr.InvalidTxnState,
			logs: []string{"the batch is not transactional", "topic=orders", " epoch=0", "transactionStartOffset=0"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var log logged
				got := kerr.TypedErrorForCode(c.act(newProducer(t, &log)))
				if got != c.want {
					t.Errorf("got %v, want %v", got, c.want)
				}
				text := log.String()
				if len(c.logs) == 0 && text != "" {
					t.Errorf("unexpected log:\n%s", text)
				}
				for _, want := range c.logs {
					if !strings.Contains(text, want) {
						t.Errorf("the log lacks %q:\n%s", want, text)
					}
				}
			})
		})
	}
}
