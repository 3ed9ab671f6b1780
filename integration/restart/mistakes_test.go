package restart

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/minikafka/minikafka"
)

var all = flag.Bool("all", false, "try each design with each client, not only a sample")

// database outlives the pods of a run.
type database struct {
	mu            sync.Mutex // guards the following
	ledger, marks []string
}

// shop is one start of a service that charges each payment once, and sends at least one receipt for it.
type shop struct {
	pod *pod
	db  *database
	// seen has the ids that this start has charged.
	seen sync.Map
}

// transaction is one write. No statement of this database fails.
func (s *shop) transaction(name string, do func(*database)) {
	_ = s.pod.write(name, func() error {
		s.db.mu.Lock()
		defer s.db.mu.Unlock()
		do(s.db)
		return nil
	})
}

func (s *shop) isMarked(id string) bool {
	s.db.mu.Lock()
	defer s.db.mu.Unlock()
	return slices.Contains(s.db.marks, id)
}

func (s *shop) charge(id string) {
	s.transaction("charge "+id, func(db *database) { db.ledger = append(db.ledger, id) })
}

func (s *shop) mark(id string) {
	s.transaction("mark "+id, func(db *database) { db.marks = append(db.marks, id) })
}

func (s *shop) chargeOnce(id string) {
	s.transaction("charge and mark "+id, func(db *database) {
		if !slices.Contains(db.marks, id) {
			db.ledger = append(db.ledger, id)
			db.marks = append(db.marks, id)
		}
	})
}

// finish sends the receipt, and then commits.
func finish(p payment) error {
	if err := p.sendReceipt(); err != nil {
		return err
	}
	p.commit()
	return nil
}

// A harm is what a restart does to a payment.
type harm string

const (
	notCharged   harm = "is not charged"
	chargedTwice harm = "is charged twice"
	noReceipt    harm = "has no receipt"
)

// A design is a way to write the service.
type design struct {
	handle         func(context.Context, *shop, payment) error
	commitsByClock bool
	twoPartitions  bool
	// want is "" for a correct design.
	want harm
}

func correctly(_ context.Context, s *shop, p payment) error {
	s.chargeOnce(p.id)
	return finish(p)
}

func commitFirst(_ context.Context, s *shop, p payment) error {
	p.commit()
	s.chargeOnce(p.id)
	return p.sendReceipt()
}

var designs = map[string]design{
	"correct":                           {handle: correctly},
	"correct with commits by the clock": {handle: correctly, commitsByClock: true},
	"correct with two partitions":       {handle: correctly, twoPartitions: true},

	"early commit":              {handle: commitFirst, want: notCharged},
	"early commit by the clock": {handle: commitFirst, commitsByClock: true, want: notCharged},
	"ids only in memory": {want: chargedTwice, handle: func(_ context.Context, s *shop, p payment) error {
		if _, isRepeat := s.seen.LoadOrStore(p.id, true); !isRepeat {
			s.charge(p.id)
		}
		return finish(p)
	}},
	"row before its mark": {want: chargedTwice, handle: func(_ context.Context, s *shop, p payment) error {
		if !s.isMarked(p.id) {
			s.charge(p.id)
			s.mark(p.id)
		}
		return finish(p)
	}},
	"mark before its row": {want: notCharged, handle: func(_ context.Context, s *shop, p payment) error {
		if !s.isMarked(p.id) {
			s.mark(p.id)
			s.charge(p.id)
		}
		return finish(p)
	}},
	"repeat skips the receipt": {want: noReceipt, handle: func(ctx context.Context, s *shop, p payment) error {
		if s.isMarked(p.id) {
			p.commit()
			return nil
		}
		return correctly(ctx, s, p)
	}},
	"shutdown commits unfinished work": {want: noReceipt, handle: func(ctx context.Context, s *shop, p payment) error {
		s.chargeOnce(p.id)
		if ctx.Err() != nil {
			p.commit()
			return nil
		}
		return finish(p)
	}},
}

// try runs the service with a restart, and returns what is wrong with each payment.
func (d design) try(t *testing.T, first *pod, consume client) map[string]harm {
	partitions := int32(1)
	if d.twoPartitions {
		partitions = 2
	}
	c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("payments", int(partitions)), minikafka.Topic("receipts", 1))
	db := &database{}
	service := func(ctx context.Context, p *pod) {
		s := &shop{pod: p, db: db}
		err := consume(ctx, c.Addrs(), d.commitsByClock, func(next payment) error { return d.handle(ctx, s, next) })
		t.Log("the service has ended:", err)
	}
	var ids []string
	ends := map[int32]int64{}
	pay := func(count int32) {
		for i := range count {
			id := fmt.Sprintf("pay-%03d", len(ids)+1)
			ids = append(ids, id)
			ends[i%partitions] = c.Produce("payments", i%partitions, minikafka.Values(id)...) + 1
		}
	}
	isDone := func() bool {
		for partition, end := range ends {
			if c.CommittedOffset("billing", "payments", partition) < end {
				return false
			}
		}
		return true
	}

	pay(2)
	first.run(c, service, isDone)
	pay(partitions)
	first.next().run(c, service, isDone)

	harms := map[string]harm{}
	receipts := c.Records("receipts")
	for _, id := range ids {
		switch at := slices.Index(db.ledger, id); {
		case at < 0:
			harms[id] = notCharged
		case slices.Contains(db.ledger[at+1:], id):
			harms[id] = chargedTwice
		case !slices.ContainsFunc(receipts, func(r minikafka.Record) bool { return string(r.Value) == id }):
			harms[id] = noReceipt
		}
	}
	return harms
}

func TestDesigns(t *testing.T) {
	t.Parallel()
	for i, name := range slices.Sorted(maps.Keys(designs)) {
		d := designs[name]
		for k, library := range slices.Sorted(maps.Keys(clients)) {
			if isInSample := name == "correct" || k == i%len(clients); !isInSample && !*all {
				continue
			}
			t.Run(library+"/"+name, func(t *testing.T) {
				t.Parallel()
				var shown sync.Map
				atEachWrite(t, func(t *testing.T, first *pod) {
					for id, h := range d.try(t, first, clients[library]) {
						shown.Store(h, true)
						if d.want == "" || first.endsAt == 0 {
							t.Errorf("%s %s", id, h)
						}
					}
				})
				if _, isShown := shown.Load(d.want); d.want != "" && !isShown {
					t.Errorf("no run has a payment that %s", d.want)
				}
			})
		}
	}
}
