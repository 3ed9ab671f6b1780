package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

const waitGroupHelp = `Wait until a group is stable and has members. A consumer that was killed is a member until its session ends.
A consumer that starts at the end may not have looked up its offset by then, and misses a record that you write next. So set
auto.offset.reset=earliest, or run minikafka groups reset GROUP TOPIC --to end before the consumer starts.

With --caught-up, wait until the group has committed all records of the topics that its members are assigned, or subscribe
to by name. If it has no members, those are the topics for which it has offsets. The records of aborted transactions do not
count, and an open transaction keeps the command waiting. A topic that only matches a consumer's pattern counts once the
consumer has noticed it, which can take minutes. So create such topics before the consumer starts.`

func waitGroupFlags(flags *pflag.FlagSet, req *Request) {
	timeoutFlag(flags, req)
	flags.BoolVar(&req.CaughtUp, "caught-up", false, "wait until the group has read and committed all records")
}

// waitGroup waits until a group is stable, or has caught up.
func (e *Executor) waitGroup(req Request) (string, any, error) {
	id := req.Args[0]
	goal, check := "stable", checkStable
	if req.CaughtUp {
		goal = "caught up"
		check = func(g cluster.GroupState) error { return e.checkCaughtUp(req.Context(), g) }
	}
	var refusal error
	err := e.stage.AskUntil(req.Context(), fmt.Sprintf("group %q to be %s", id, goal), func() error {
		g, err := e.cluster.Group(id)
		if err != nil {
			return err
		}
		if req.CaughtUp && g.Type == "share" {
			refusal = badRequest("group %q is a share group, which commits no offsets: leave out --caught-up", id)
			return nil
		}
		err = check(g)
		if errors.Is(err, cluster.ErrUnknownTopic) {
			return errors.New(err.Error()) // The group has yet to notice a deletion, so the error is not final.
		}
		return err
	})
	return fmt.Sprintf("group %q is %s", id, goal), result{Verb: req.Verb}, errors.Join(refusal, e.stage.WithState(err))
}

func checkStable(g cluster.GroupState) error {
	switch {
	case g.State == cluster.DeadGroup:
		return errors.New("no consumer has joined it: check its name with minikafka groups")
	case g.State != "Stable" || len(g.Members) == 0:
		g.Offsets = nil
		return errors.New(g.String())
	}
	return nil
}

// topicsOf returns the sorted topics that a group has to read. A subscribed topic may be too new to be assigned.
func (e *Executor) topicsOf(ctx context.Context, g cluster.GroupState) ([]string, error) {
	topics := map[string]bool{}
	if g.State == "Empty" {
		for _, o := range g.Offsets {
			topics[o.Topic] = true
		}
		return slices.Sorted(maps.Keys(topics)), nil
	}
	if err := checkStable(g); err != nil {
		return nil, err
	}
	subscribed, err := e.stage.Subscriptions(ctx, g.Coordinator, g.ID, g.Type)
	if err != nil {
		return nil, err
	}
	existing, err := e.stage.TopicNames(ctx)
	for _, m := range g.Members {
		for topic := range m.Assigned {
			topics[topic] = true
		}
		for _, topic := range subscribed[m.ID] {
			if slices.Contains(existing, topic) {
				topics[topic] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(topics)), err
}

func (e *Executor) checkCaughtUp(ctx context.Context, g cluster.GroupState) error {
	topics, err := e.topicsOf(ctx, g)
	if err != nil {
		return err
	}
	if len(topics) == 0 {
		return errors.New("it has no partitions: check that its consumers are running, and that their topics exist")
	}
	if err := e.stage.FinishReplication(topics...); err != nil {
		return err
	}
	for _, topic := range topics {
		count, err := e.stage.PartitionCount(ctx, topic)
		if err != nil {
			return err
		}
		for p := range int32(count) {
			if err := e.checkCommitted(ctx, topic, p, g.Offset(topic, p)); err != nil {
				return fmt.Errorf("%s/%d: %w", escape.Name(topic), p, err)
			}
		}
	}
	return nil
}

// checkCommitted fails if a partition has a record from a committed offset on. The lag cannot show that: it also counts the
// markers of transactions, which many consumers never commit.
func (e *Executor) checkCommitted(ctx context.Context, topic string, partition int32, committed int64) error {
	l, err := e.stage.LeaderLog(ctx, topic, partition)
	from := max(committed, l.Start)
	switch {
	case err != nil:
		return err
	case committed > l.End:
		return fmt.Errorf("the committed offset %d is beyond the log's end", committed)
	case from == l.End:
		return nil
	case l.HighWatermark < l.End:
		return fmt.Errorf("the records from offset %d on are not replicated", l.HighWatermark)
	case l.LastStable < l.End:
		return fmt.Errorf("a transaction is open at offset %d", l.LastStable)
	}
	return l.Batches(ctx, from, l.End, true, func(b *log.Batch) error {
		records, err := engine.Decode(b, partition, from)
		if err == nil && !b.Control() && len(records) > 0 {
			err = fmt.Errorf("the record at offset %d is not committed, and the log ends at %d", records[0].Offset, l.End)
		}
		return err
	})
}
