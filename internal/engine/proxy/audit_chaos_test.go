package proxy_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// In a time of chaos, the proxy reports no record as lost that is in the log, or that its producer was
// not told is stored.
func TestAuditInChaos(t *testing.T) {
	t.Parallel()
	seed.SkipUnlessGiven(t)
	for _, s := range seed.Several(t, 2) {
		t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d", s), func(t *testing.T) {
			t.Parallel()
			auditChaos(t, s)
		})
	}
}

func auditChaos(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	unclean := r.IntN(2) == 0
	acks := []kgo.Acks{kgo.LeaderAck(), kgo.AllISRAcks()}[r.IntN(2)]
	t.Logf("unclean %v, acks %v", unclean, acks)
	c := minikafka.Start(t, minikafka.Brokers(4), minikafka.Topic("orders", 2, minikafka.ReplicationFactor(3)),
		minikafka.Config("min.insync.replicas", "1"), minikafka.Config("unclean.leader.election.enable", strconv.FormatBool(unclean)),
		func(o *cluster.Options) { o.Seed = seed })
	c.Accept(audit.Lost)
	p := start(t, c, cluster.ProxyConfig{})
	ctx, stop := context.WithCancel(t.Context())
	stored := map[string]bool{} // acknowledged values
	done := make(chan bool)
	cl := newClient(t, p.Addrs(), kgo.RequiredAcks(acks), kgo.DisableIdempotentWrite(), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RecordDeliveryTimeout(2*time.Second))
	go func() {
		defer close(done)
		for i := int32(0); ctx.Err() == nil; i++ {
			value := fmt.Sprint(i)
			stored[value] = cl.ProduceSync(t.Context(), &kgo.Record{Value: []byte(value), Partition: i % 2}).FirstErr() == nil
		}
	}()
	c.Chaos(seed, cluster.ChaosOptions{
		For: 5 * time.Second, Every: 200 * time.Millisecond, Lasting: 500 * time.Millisecond, AtOnce: 3,
		Kinds: []cluster.Mishap{cluster.MishapPowerOff, cluster.MishapCrash, cluster.MishapPause, cluster.MishapIsolate, cluster.MishapOrphan, cluster.MishapDelay},
	})()
	stop()
	<-done
	c.WaitHealthy()
	c.Wait("what is stored to be replicated", func() bool {
		return !slices.ContainsFunc(c.Status().Partitions, func(p cluster.PartitionState) bool { return p.HighWatermark < p.Log(p.Leader).LogEnd })
	})
	lost := map[string]bool{}
	for value, acknowledged := range stored {
		if acknowledged {
			lost[value] = true
		}
	}
	for _, r := range c.Records("orders") {
		delete(lost, string(r.Value))
	}
	report, want := p.Audit(t.Context()), c.Audit()
	kinds := []audit.Kind{audit.Lost, audit.ReadThenLost}
	t.Logf("%d of %d records are lost; the proxy reports %d, the cluster %d", len(lost), len(stored), report.Count(kinds...), want.Count(kinds...))
	for _, f := range report.Find(kinds...) {
		for _, r := range f.Records {
			if !lost[r.Value] {
				t.Errorf("%s is not lost (acknowledged: %v): %+v", r.Value, stored[r.Value], f)
			}
		}
	}
	if n := report.Count(kinds...); n > int64(len(lost)) {
		t.Errorf("the proxy reports %d lost records of %d:\n%v\nand the cluster\n%v", n, len(lost), report, want)
	}
	if len(report.Find(audit.BrokenPromise)) > 0 || len(report.Limits) > 0 {
		t.Errorf("%v\n%v", report, report.Limits)
	}
}
