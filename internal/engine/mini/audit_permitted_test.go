package mini_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Records that are deleted on purpose, or changed as a config says, are no findings. Each case
// ends with the crash of the leader, and the audit of the next one.
func TestAuditPermits(t *testing.T) {
	t.Parallel()
	type setting struct {
		*testing.T
		c      *minikafka.Cluster
		client *kgo.Client
	}
	send := func(s setting, values ...string) {
		for _, v := range values {
			if err := s.client.ProduceSync(s.Context(), &kgo.Record{Key: []byte("key"), Value: []byte(v)}).FirstErr(); err != nil {
				s.Fatal(err)
			}
		}
	}
	loseAnswer := faults.Fault{APIs: []string{"Produce"}, Effect: faults.LoseAnswer}
	for name, tc := range map[string]struct {
		configs map[string]string
		opts    []kgo.Opt
		do      func(setting)
	}{
		"DeleteRecords": {do: func(s setting) {
			send(s, "a", "b")
			s.c.Broker(0).Shutdown() // the next leader's epoch begins below the new log start
			send(s, "c", "d")
			var upTo kadm.Offsets
			upTo.AddOffset("orders", 0, 3, -1)
			if _, err := kadm.NewClient(s.client).DeleteRecords(s.Context(), upTo); err != nil {
				s.Fatal(err)
			}
			s.c.Broker(0).Restart()
			s.c.Wait("all replicas to delete them", func() bool {
				return !slices.ContainsFunc(s.c.Partition("orders", 0).Logs, func(l cluster.ReplicaState) bool { return l.LogStart != 3 })
			})
		}},
		"retention": {configs: map[string]string{"retention.ms": "1", "segment.ms": "1"}, do: func(s setting) {
			send(s, "a", "b")
			s.c.Wait("the deletion of old records", func() bool { return s.c.Partition("orders", 0).LogStart > 0 })
		}},
		"compaction": {configs: map[string]string{"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0.01"}, do: func(s setting) {
			for n := 1; ; n++ { // a segment lasts for a millisecond
				if send(s, "a"); len(s.c.Records("orders", 0)) < n {
					return
				}
			}
		}},
		"another topic with the same name": {do: func(s setting) {
			send(s, "a", "b")
			s.c.DeleteTopic("orders")
			s.c.CreateTopic("orders", 1)
			s.client.PurgeTopicsFromClient("orders") // Newer releases of franz-go would keep the id of the old topic.
			send(s, "c")
		}},
		"the time of the append": {configs: map[string]string{"message.timestamp.type": "LogAppendTime"}, do: func(s setting) {
			s.c.Fault(loseAnswer)
			send(s, "a", "b")
		}},
		"compression by the broker": {configs: map[string]string{"compression.type": "gzip"}, do: func(s setting) {
			s.c.Fault(loseAnswer)
			send(s, "a", "b")
		}},
		"an aborted transaction": {opts: []kgo.Opt{kgo.TransactionalID("copy")}, do: func(s setting) {
			for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
				if err := s.client.BeginTransaction(); err != nil {
					s.Fatal(err)
				}
				s.c.Fault(loseAnswer)
				send(s, "a", "b")
				if err := s.client.EndTransaction(s.Context(), end); err != nil {
					s.Fatal(err)
				}
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Config("log.retention.check.interval.ms", "10"), minikafka.Config("log.cleaner.backoff.ms", "10"),
				func(o *cluster.Options) {
					o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1, Replicas: map[int32][]int32{0: {0, 1, 2}}, Configs: tc.configs}}
				})
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			s := setting{t, c, client(t, c, append([]kgo.Opt{kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10 * time.Millisecond), kgo.WithContext(ctx)}, tc.opts...)...)}
			tc.do(s)
			c.WaitHealthy()
			c.Leader("orders", 0).Crash()
			if r := c.Audit(); len(r.Findings) > 0 || len(r.Limits) > 0 {
				t.Error(r)
			}
		})
	}
}
