package broker

import (
	"context"
	"errors"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/once"
)

const (
	// settleWithin bounds the wait for a change to be in force where the request has no
	// timeout of its own.
	settleWithin = 30 * time.Second
	// CreateWithin is how long a request waits for topics that the broker creates.
	CreateWithin = 3 * time.Second
)

// Settle waits until the brokers have applied what commands have changed, above all the
// leaders of the topics. So clients can rely on it at once; Kafka does not wait.
func (b *Broker) Settle(ctx context.Context, topics []string) {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	if err := b.Controller.Settle(ctx, topics); err != nil {
		b.Logger.Debug("answering before a change is in force everywhere", "topics", topics, "error", err)
	}
}

// AutoCreate creates topics in the background, and logs errors: clients ask again until the
// topics exist (AutoTopicCreationManager).
func (b *Broker) AutoCreate(names []string) {
	missing := b.newTopics.claim(names)
	if len(missing) == 0 {
		return
	}
	b.Spawn(func() {
		b.createTopics(b.Ctx, missing)
		b.newTopics.release(missing)
	})
}

// createTopics creates topics with the broker's defaults. They may exist already.
func (b *Broker) createTopics(ctx context.Context, names []string) {
	v := b.Values(b.Image())
	b.CreateMissing(ctx, lists.Map(names, func(n string) election.NewTopic { return newAutoTopic(v, n) })...)
}

// CreateMissing creates topics that may exist already. It returns when this broker knows them,
// with the errors of those that it could not create.
func (b *Broker) CreateMissing(ctx context.Context, topics ...election.NewTopic) (failed []election.CreateTopicResult) {
	b.FitReplicas(topics)
	answer, err := b.Controller.Do(ctx, &election.CreateTopics{Topics: topics, KeepExisting: true})
	results, _ := answer.([]election.CreateTopicResult)
	if err != nil {
		results = nil
		for _, t := range topics {
			results = append(results, election.CreateTopicResult{Name: t.Name, Err: err})
		}
	}
	abandoned := errors.Is(ctx.Err(), context.Canceled) // the client has hung up, or the broker is ending
	var index uint64
	for _, r := range results {
		if r.Err != nil {
			failed = append(failed, r)
		}
		if r.Err != nil && !abandoned {
			b.warnNotCreated(r)
		}
		index = max(index, r.Index)
	}
	_ = b.client.WaitFor(ctx, index)
	return failed
}

// warnNotCreated warns once, although clients keep asking. All such warnings share the limit of one client.
func (b *Broker) warnNotCreated(r election.CreateTopicResult) {
	const message = "topic was not created"
	if unwarned := b.Config.Unwarned; unwarned == nil || unwarned(once.Key(message, "", r.Name+r.Err.Error())) {
		b.Logger.Warn(message, "topic", r.Name, "error", r.Err)
	}
}

// AwaitTopic returns metadata with an internal topic. It creates the topic if it does not
// exist, and waits shortly until the leaders of a new one serve, even if another broker has
// created it. After that the metadata may still lack the topic.
func (b *Broker) AwaitTopic(ctx context.Context, name string) *election.Image {
	ctx, cancel := context.WithTimeout(ctx, CreateWithin)
	defer cancel()
	if b.Image().Topics.Get(name) == nil {
		b.createTopics(ctx, []string{name})
	}
	if serve := b.newTopics.served(name); serve != nil {
		select {
		case <-serve:
		case <-ctx.Done():
		}
	}
	return b.Image()
}

// noteNewTopics lets AwaitTopic wait for the leaders of internal topics that m adds.
func (b *Broker) noteNewTopics(old, m *election.Image) {
	for _, name := range []string{ConsumerOffsets, ShareGroupState, TransactionState} {
		if old == nil || old.Topics.Get(name) != nil || m.Topics.Get(name) == nil {
			continue
		}
		serve := make(chan struct{})
		b.newTopics.setServed(name, serve)
		b.Spawn(func() {
			defer close(serve)
			b.Settle(b.Ctx, []string{name})
		})
	}
}
