package proxied

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/kafka"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/server/cluster"
)

// Step is a call through the proxy. It can be repeated.
type Step struct {
	Name  string
	Since string // the first release that can answer, if that is after 2.8
	Want  string // a part of the result

	arrange func(*World)
	act     func(*World) (any, error)
}

// Unknown is the result of a call that has no error, and says in another way that it could not find out.
const Unknown = "unknown"

// Steps are all steps.
var Steps = slices.Concat(ofTopics, ofRecords, ofGroups, ofTransactions)

func withTopic(w *World) { w.createTopic(w.name, nil) }

var ofTopics = []Step{
	{Name: "Connect", Want: "true", act: func(w *World) (any, error) {
		c, err := kafka.Connect(kafka.Config{ProxyConfig: cluster.ProxyConfig{To: w.brokers[:1], NoAudit: true}})
		if err != nil {
			return nil, err
		}
		defer c.Close()
		return len(c.Addrs()) == len(w.brokers), nil
	}},
	{Name: "Topics", Want: "orders", act: func(w *World) (any, error) { return w.TopicNames(w.t.Context()) }},
	{Name: "CreateTopic", Want: "true", act: func(w *World) (any, error) {
		if err := w.CreateTopic(cluster.Topic{Name: w.name, Partitions: 1}); err != nil {
			return nil, err
		}
		return w.exists()
	}},
	{Name: "DeleteTopic", Want: "false", arrange: withTopic, act: func(w *World) (any, error) {
		if err := w.DeleteTopic(w.name); err != nil {
			return nil, err
		}
		return w.exists()
	}},
	{Name: "an unknown topic", Want: "true", act: func(w *World) (any, error) {
		_, reading := w.Records("nope")
		_, electing := w.Elect("nope", 0, false)
		for _, err := range []error{reading, electing, w.DeleteTopic("nope")} {
			if !errors.Is(err, cluster.ErrUnknownTopic) || errors.Is(err, cluster.ErrTimeout) {
				return false, err
			}
		}
		return true, nil
	}},
	{Name: "Partition", Want: "0 3 3", act: func(w *World) (any, error) {
		p, err := w.Partition("orders", 0)
		offsets := []int64{p.LogStart, p.HighWatermark, p.Log(p.Leader).LogEnd}
		if slices.Contains(offsets, -1) {
			return Unknown, err
		}
		return offsets, err
	}},
	{Name: "WaitHealthy", act: func(w *World) (any, error) { return "", errors.Join(w.WaitISR("orders", 0), w.WaitHealthy()) }},
	{Name: "Reassign and Elect", Want: "true", arrange: withTopic, act: func(w *World) (any, error) {
		replicas := []int32{w.IDs()[1], w.IDs()[0]}
		if err := w.Reassign(w.name, 0, replicas); err != nil {
			return nil, err
		}
		var err error
		w.must(w.Wait("the reassignment", func() bool {
			var m *kmsg.MetadataResponse
			m, err = w.Metadata(w.t.Context(), w.name)
			return err != nil || slices.Equal(m.Topics[0].Partitions[0].Replicas, replicas)
		}))
		if err != nil {
			return nil, err
		}
		leader, err := w.Elect(w.name, 0, false)
		return err == nil && leader.ID() == replicas[0], err
	}},
	{Name: "topic configs", Want: "1234567", arrange: withTopic, act: func(w *World) (any, error) {
		err := engine.SetTopicConfigs(w.t.Context(), w.Cluster, w.name, map[string]string{"retention.ms": "1234567"})
		var configs map[string]string
		w.must(w.Wait("the brokers to hear of the change", func() bool {
			if err == nil {
				configs, err = w.TopicConfigs(w.name)
			}
			return err != nil || configs["retention.ms"] != "604800000"
		}))
		return configs["retention.ms"], err
	}},
}

var ofRecords = []Step{
	{Name: "Produce", Want: "[0]", arrange: withTopic, act: func(w *World) (any, error) {
		offset, err := w.Produce(w.name, 0, cluster.Values("a")...)
		return []int64{offset}, err
	}},
	{Name: "Records", Want: "[a b]", act: func(w *World) (any, error) {
		records, err := w.Records("orders")
		return minikafka.Strings(records), err
	}},
	{Name: "Records of a follower", Want: "[a b c]", act: func(w *World) (any, error) {
		records, err := w.Brokers()[1].Records("orders", 0)
		return minikafka.Strings(records), err
	}},
	{
		Name: "EmptyTopic", Want: "[2]",
		arrange: func(w *World) { w.createTopic(w.name, map[string]string{"cleanup.policy": "compact"}, "a", "b") },
		act: func(w *World) (any, error) {
			if err := engine.EmptyTopic(w.t.Context(), w.Cluster, w.name); err != nil {
				return nil, err
			}
			o, err := w.Offsets(w.t.Context(), w.name, 0)
			return []int64{o.Start}, err
		},
	},
	{Name: "Audit", Want: "findings: 1, missing: 1", arrange: withAudit, act: func(w *World) (any, error) {
		client := w.client(w.audited.Addrs())
		defer client.Close()
		w.send(client, w.name, "b")
		return w.audit(3)
	}},
	{Name: "Audit without clients", Want: "findings: 1, missing: 1", arrange: withAudit, act: func(w *World) (any, error) { return w.audit(2) }},
}

// withAudit starts a proxy with an audit, after the record a was stored.
func withAudit(w *World) {
	w.createTopic(w.name, nil, "a")
	w.audited = w.connect(cluster.ProxyConfig{To: w.brokers})
}

// audit summarizes what the audit says if it expects some records, and closes its proxy.
func (w *World) audit(expected int64) (string, error) {
	defer w.audited.Close()
	ctx, cancel := context.WithTimeout(w.t.Context(), proxy.Patience)
	defer cancel()
	r := w.audited.AuditExpecting(ctx, auditor.Expectation{Topic: w.name, Count: expected})
	if ctx.Err() != nil {
		return "", cluster.ErrTimeout
	}
	if len(r.Findings) == 0 && len(r.Unjudged) > 0 {
		return Unknown, nil
	}
	missing := int64(0)
	for _, f := range r.Findings {
		missing += f.Count
	}
	return fmt.Sprintf("findings: %d, missing: %d\n%v", len(r.Findings), missing, r), nil
}

var ofGroups = []Step{
	{Name: "Coordinator", Want: "broker", act: func(w *World) (any, error) { return w.Coordinator("new") }},
	{Name: "a new group", Want: cluster.DeadGroup, act: func(w *World) (any, error) {
		g, err := w.Group("new")
		return g.State, err
	}},
	{Name: "Group", Want: "billing Empty 1", act: func(w *World) (any, error) {
		g, err := w.Group("billing")
		return summary(g), err
	}},
	{Name: "Groups", Want: "billing Empty 1", act: func(w *World) (any, error) {
		all, err := w.Groups()
		if slices.ContainsFunc(all, func(g cluster.GroupState) bool { return g.State == "" }) {
			return Unknown, err
		}
		return lists.Map(all, summary), err
	}},
	{Name: "groups", Want: "billing", act: func(w *World) (any, error) { return w.command("groups", nil) }},
	{Name: "groups reset", Want: "[2]", act: func(w *World) (any, error) {
		if _, err := w.command("groups reset", map[string]string{"to": "2"}, w.name, "orders"); err != nil {
			return nil, err
		}
		offset, err := w.offsetOf(w.name)
		return []int64{offset}, err
	}},
	{Name: "groups delete", Want: "-1", arrange: func(w *World) { w.commit(w.name) }, act: func(w *World) (any, error) {
		if _, err := w.command("groups delete", nil, w.name); err != nil {
			return nil, err
		}
		return w.offsetOf(w.name)
	}},
	{Name: "a member", Want: "Stable [map[orders:[0]]]", arrange: withMember, act: func(w *World) (any, error) {
		g, err := w.Group("readers")
		if err != nil || len(g.Members) == 0 {
			return g.State, err
		}
		assigned := lists.Map(g.Members, func(m cluster.GroupMember) map[string][]int32 { return m.Assigned })
		return fmt.Sprint(g.State, " ", assigned), nil
	}},
	{Name: "wait group", Want: "caught up", arrange: withMember, act: func(w *World) (any, error) {
		return w.command("wait group", map[string]string{"caught-up": "true", "timeout": "30s"}, "idle")
	}},
}

func summary(g cluster.GroupState) string {
	return fmt.Sprint(g.ID, " ", g.State, " ", g.Offset("orders", 0))
}

// withMember starts the consumers of two groups. That of "idle" reads an empty topic.
func withMember(w *World) {
	if w.hasMembers {
		return
	}
	w.hasMembers = true
	w.createTopic("empty", nil)
	for group, topic := range map[string]string{"readers": "orders", "idle": "empty"} {
		w.client(w.brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
		_, err := w.command("wait group", map[string]string{"timeout": "1m"}, group)
		w.must(err)
	}
}

var ofTransactions = []Step{
	{Name: "TransactionCoordinator", Want: "broker", act: func(w *World) (any, error) { return w.TransactionCoordinator("new") }},
	{Name: "Transaction", Since: "3.0", Want: "shop Ongoing [2]", act: func(w *World) (any, error) {
		s, err := w.Transaction("shop")
		return firstOffsets(s), err
	}},
	{Name: "Transactions", Since: "3.0", Want: "shop Ongoing [2]", act: func(w *World) (any, error) {
		all, err := w.Transactions()
		return lists.Map(all, firstOffsets), err
	}},
	{Name: "transactions", Since: "3.0", Want: "shop", act: func(w *World) (any, error) { return w.command("transactions", nil) }},
	{Name: "Records after a commit", Want: "[a]", arrange: withTopic, act: func(w *World) (any, error) {
		writer, err := engine.NewTxnWriter(w.t.Context(), w.Cluster, w.name, w.name)
		if err == nil {
			err = writer.Write(0, cluster.Values("a")[0])
		}
		if err == nil {
			err = writer.Commit()
		}
		if err != nil {
			return nil, err
		}
		records, err := w.Records(w.name)
		return minikafka.Strings(records), err
	}},
}

func firstOffsets(s cluster.TransactionState) string {
	return fmt.Sprint(s.ID, " ", s.State, " ", lists.Map(s.Partitions, func(p cluster.TransactionPartition) int64 { return p.FirstOffset }))
}
