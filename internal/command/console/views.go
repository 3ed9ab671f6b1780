package console

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// views answer the page's questions. page/types.d.ts describes the answers.
type views struct {
	cluster  cluster.Cluster
	stage    *engine.Stage
	executor *control.Executor
	setup    setup
	run      string // differs at each start, so that an open page notices a restart
	// audited are the producers of the latest audit, which knows their acks.
	audited *atomic.Pointer[[]audit.Total]
	// waiting has a channel for the outcome of each click that has a ticket.
	waiting *sync.Map
}

type object = map[string]any

// about lists what the cluster can do, with the help of each flag.
func (v views) about(context.Context, struct{}) (object, error) {
	verbs, help := control.Table(v.cluster), map[string]string{}
	for _, verb := range verbs {
		help[verb.Name] = verb.Long
		for _, flag := range verb.Options {
			help[verb.Name+" --"+flag.Name] = flag.Help
		}
	}
	return object{"verbs": verbs, "help": help, "setup": v.setup, "run": v.run}, nil
}

// ticketAfter is how long a click may occupy a connection. A browser has only six, and needs one for the repair that a click waits for.
const ticketAfter = time.Second

// outcome is the response to a click, and the time at which it was ready. If the click still waits, it has only a ticket.
type outcome struct {
	control.Response
	TimeMs int64  `json:"time_ms"`
	Ticket string `json:"ticket,omitempty"`
}

// do carries out a click, even if the page is closed meanwhile.
func (v views) do(_ context.Context, req control.Request) (outcome, error) {
	if req.Verb == "topics delete" && slices.ContainsFunc(req.Args, broker.InternalTopic) {
		return outcome{}, errors.New("an internal topic cannot be deleted: it has the state of groups or transactions")
	}
	if req.Verb == "groups reset" && len(req.Args) > 0 { // The command would create the group.
		if g, err := v.cluster.Group(req.Args[0]); err == nil && g.State == cluster.DeadGroup {
			return outcome{}, errors.New("this group has been deleted")
		}
	}
	done := make(chan outcome, 1)
	go func() { done <- outcome{Response: v.executor.Do(req), TimeMs: time.Now().UnixMilli()} }()
	select {
	case o := <-done:
		return o, nil
	case <-time.After(ticketAfter):
		ticket := rand.Text()
		v.waiting.Store(ticket, done)
		return outcome{Ticket: ticket}, nil
	}
}

// outcome returns the outcome of a click once, or else its ticket. It does not wait.
func (v views) outcome(_ context.Context, q struct{ Ticket string }) (outcome, error) {
	done, isKnown := v.waiting.Load(q.Ticket)
	if !isKnown {
		return outcome{}, errors.New("the cluster has been restarted, so the outcome is unknown")
	}
	select {
	case o := <-done.(chan outcome):
		v.waiting.Delete(q.Ticket)
		return o, nil
	default:
		return outcome{Ticket: q.Ticket}, nil
	}
}

// status has the time of the audit's clock, which may not be the browser's. For a click, it counts the batches that producers have sent.
func (v views) status(_ context.Context, q struct{ IsClick bool }) (object, error) {
	var batches int64
	if q.IsClick {
		for _, p := range v.cluster.Batches().Producers {
			batches += p.Batches
		}
	}
	return object{
		"status": v.cluster.Status(), "accidents": accidents(v.cluster), "time_ms": time.Now().UnixMilli(),
		"run": v.run, "disk_error": control.DiskTrouble(v.cluster), "batches": batches,
	}, nil
}

// configs returns a topic's configs, and again those that differ from Kafka's defaults, and those that a copied test sets.
// A topic may set a config to Kafka's default in order to override a config of the brokers.
func (v views) configs(_ context.Context, q struct{ Topic string }) (object, error) {
	all, err := v.stage.TopicConfigs(q.Topic)
	changed, defaults := map[string]string{}, configs.BrokerValues{}.Topic(nil)
	for name, value := range all {
		if configs.Lookup(configs.Topic, name) != nil && value != defaults.Value(name) {
			changed[name] = value
		}
	}
	copied := maps.Clone(changed)
	for name, value := range v.stage.TopicOverrides([]string{q.Topic})[q.Topic] {
		if configs.Lookup(configs.Topic, name) != nil {
			copied[name] = value
		}
	}
	return object{"all": all, "changed": changed, "copied": copied}, err
}

// sizesWithin is how long the page waits for a broker's sizes.
const sizesWithin = 5 * time.Second

// sizes returns the bytes of each topic. A partition counts once, with its largest replica on the brokers that respond.
func (v views) sizes(ctx context.Context, _ struct{}) (map[string]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, sizesWithin)
	defer cancel()
	logDirs := func(n cluster.Node) []kmsg.DescribeLogDirsResponseDir {
		if n.State() != cluster.Running {
			return nil
		}
		resp, err := v.stage.Ask(ctx, n.ID(), &kmsg.DescribeLogDirsRequest{Version: 1})
		if err != nil {
			return nil
		}
		return resp.(*kmsg.DescribeLogDirsResponse).Dirs
	}
	largest := map[place]int64{}
	for _, dir := range slices.Concat(lists.Parallel(v.cluster.Brokers(), logDirs)...) {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				at := place{t.Topic, p.Partition}
				largest[at] = max(largest[at], p.Size)
			}
		}
	}
	sizes := map[string]int64{}
	for at, size := range largest {
		sizes[at.Topic] += size
	}
	return sizes, nil
}

// The page gets up to maxFindings findings, each with its last victimsShown records.
const maxFindings, victimsShown = 100, 5

// finding has its records as bytes, because a JSON string cannot hold all of them.
type finding struct {
	audit.Finding
	Records    []victim `json:"records"`
	SafeConfig string   `json:"safe_config,omitempty"`
	// MayRetry is set for abandoned records whose client is connected, and has got an error that clients retry.
	MayRetry bool `json:"may_retry,omitempty"`
}

// victim is a record of a finding. Its key and value may be cut.
type victim struct {
	Offset, TimeMs int64
	Key, Value     []byte
}

func findingOf(f audit.Finding) finding {
	victims := lists.Map(last(f.All, victimsShown), func(r audit.Record) victim {
		v := victim{Offset: r.Offset, TimeMs: r.Time.UnixMilli()}
		if r.Key != "" {
			v.Key = []byte(r.Key)
		}
		if !r.Tombstone {
			v.Value = []byte(r.Value)
		}
		return v
	})
	f.All = nil
	isRetriable := f.Basis.LastErrorCode == basis.NoResponse || kerr.IsRetriable(kerr.ErrorForCode(f.Basis.LastErrorCode))
	return finding{f, victims, advice.SafeConfigs(f.SafeConfigFor), f.Basis.IsConnected && isRetriable}
}

// audit returns the worst findings, and what they have cost: the page rests accordingly.
func (v views) audit(context.Context, struct{}) (object, error) {
	v.stage.Settle()
	began := time.Now()
	r := v.stage.Owner().Report()
	// There can be thousands of producers, so the page gets only those that it shows, from [views.producers].
	v.audited.Store(new(r.Producers))
	// Redeliveries are normal, and get one line.
	findings := lists.Filter(r.Findings, func(f audit.Finding) bool { return f.Kind != audit.Redelivered })
	return object{
		"findings": append([]finding{}, lists.Map(head(findings, maxFindings), findingOf)...), "more": max(0, len(findings)-maxFindings),
		"redelivered": r.Count(audit.Redelivered), "acknowledged": r.Acknowledged, "limits": r.Limits,
		"is_partial": len(r.Basis.Notes) > 0, // Other limits are only hints.
		"from":       r.From, "to": r.To, "took_ms": time.Since(began).Milliseconds(),
	}, nil
}
