package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

const resetHelp = `Set where a group continues to read: in the topics and partitions that you name, or in all for which it has offsets.
Stop the group's consumers first.

    --to start                   the first record; this is the default
    --to end                     after the last record
    --to 42                      this offset; if it is out of range, the nearer end of the partition
    --to 2026-01-31T12:00:00Z    the first record at or after this time (UTC if it names no zone)
    --to 10m                     the same for ten minutes ago; 3h and 2d work too`

func resetFlags(flags *pflag.FlagSet, req *Request) {
	flags.StringVar(&req.To, "to", "start", "start, end, an offset, a time, or how long ago")
}

// resetResult is the result of groups reset.
type resetResult struct {
	Verb    string        `json:"verb"`
	Group   string        `json:"group"`
	Offsets []groupOffset `json:"offsets"`
}

type groupOffset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// resetGroup sets a group's offsets. It finds all of them before it changes any.
func (e *Executor) resetGroup(req Request) (string, any, error) {
	to, err := parsePosition(cmp.Or(req.To, "start"), time.Now())
	if err != nil {
		return "", nil, err
	}
	g, err := e.idleGroup(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	offsets, err := e.partitionsToReset(g, req.Args[1:])
	if err != nil {
		return "", nil, err
	}
	var places []string
	isFarAhead := time.Until(time.UnixMilli(to.timeMs)) > 24*time.Hour // and after all records
	for i, o := range offsets {
		offset, isLate, err := e.locate(req.Context(), o.Topic, o.Partition, to)
		if err != nil {
			return "", nil, fmt.Errorf("%s/%d: %w", o.Topic, o.Partition, err)
		}
		offsets[i].Offset = offset
		places = append(places, fmt.Sprintf("%s/%d at %d", o.Topic, o.Partition, offset))
		if isLate {
			places[i] += " (its end)"
		}
		isFarAhead = isFarAhead && isLate
	}
	if isFarAhead {
		return "", nil, badRequest("--to %q is more than a day ahead, and after all records: correct the date, or to skip all records, choose end", req.To)
	}
	for _, o := range offsets {
		if err := e.setOffset(req.Context(), g, o); err != nil {
			return "", nil, groupError(g.ID, err)
		}
	}
	text := fmt.Sprintf("group %q continues with %s", g.ID, strings.Join(places, ", "))
	if g.State == cluster.DeadGroup {
		text = "the new " + text
	}
	return text, resetResult{req.Verb, g.ID, offsets}, nil
}

// idleGroup describes a group, which may be unknown, and refuses one with members.
func (e *Executor) idleGroup(id string) (cluster.GroupState, error) {
	g, err := e.cluster.Group(id)
	if err == nil && g.State == "" {
		_, err = e.cluster.Coordinator(id)
		if err == nil {
			g, err = e.cluster.Group(id)
		}
	}
	if err == nil && len(g.Members) > 0 {
		err = groupError(id, kerr.NonEmptyGroup)
	}
	return g, err
}

func groupError(id string, err error) error {
	if errors.Is(err, kerr.NonEmptyGroup) || errors.Is(err, kerr.UnknownMemberID) {
		return fmt.Errorf("group %q has members: stop its consumers first; one that was killed stays a member until its session ends", id)
	}
	return fmt.Errorf("group %q: %w", id, err)
}

// partitionsToReset returns the partitions that arguments name, or else those for which a group has offsets.
func (e *Executor) partitionsToReset(g cluster.GroupState, args []string) (all []groupOffset, err error) {
	for _, arg := range args {
		topic, partitions, err := e.knownPartitions(arg)
		if err != nil {
			return nil, err
		}
		for _, p := range partitions {
			all = append(all, groupOffset{Topic: topic, Partition: p})
		}
	}
	if len(args) == 0 {
		for _, o := range g.Offsets {
			all = append(all, groupOffset{Topic: o.Topic, Partition: o.Partition})
		}
	}
	if len(all) == 0 {
		return nil, badRequest("group %q has no offsets: see minikafka groups, or name a topic after the group", g.ID)
	}
	return all, nil
}

// setOffset sets one offset, as an administrator does. The audit learns of it before, so that it never sees an offset
// that has gone back without a reason.
func (e *Executor) setOffset(ctx context.Context, g cluster.GroupState, o groupOffset) error {
	if g.Type == "share" {
		return e.setShareOffset(ctx, g.ID, o)
	}
	e.stage.Ledger.ResetOffset(g.ID, o.Topic, o.Partition, o.Offset)
	q := &kmsg.OffsetCommitRequest{Version: 8, Group: g.ID, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
		Topic: o.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1}},
	}}}
	_, err := engine.Ask[*kmsg.OffsetCommitResponse](ctx, e.cluster, e.coordinatorOf(g.ID), q)
	return err
}

func (e *Executor) setShareOffset(ctx context.Context, group string, o groupOffset) error {
	q := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{
		Topic: o.Topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{Partition: o.Partition, StartOffset: o.Offset}},
	}}}
	_, err := engine.Ask[*kmsg.AlterShareGroupOffsetsResponse](ctx, e.cluster, e.coordinatorOf(group), q)
	return err
}

// coordinatorOf finds a group's coordinator for [engine.Ask].
func (e *Executor) coordinatorOf(group string) func() (cluster.Node, error) {
	return func() (cluster.Node, error) { return e.cluster.Coordinator(group) }
}

// groupsResult is the result of groups delete.
type groupsResult struct {
	Verb   string   `json:"verb"`
	Groups []string `json:"groups"`
}

// deleteGroups deletes groups. If one of them is unknown or has members, it deletes none.
func (e *Executor) deleteGroups(req Request) (string, any, error) {
	for _, id := range req.Args {
		g, err := e.idleGroup(id)
		if err != nil {
			return "", nil, err
		}
		if g.State == cluster.DeadGroup {
			return "", nil, badRequest("unknown group %q: see minikafka groups", id)
		}
	}
	for i, id := range req.Args {
		if slices.Contains(req.Args[:i], id) {
			continue
		}
		e.stage.Ledger.ForgetGroup(id)
		q := &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{id}}
		resp, err := engine.Ask[*kmsg.DeleteGroupsResponse](req.Context(), e.cluster, e.coordinatorOf(id), q)
		isGone := resp != nil && errors.Is(err, kerr.GroupIDNotFound) // A request whose response was lost may have deleted it.
		if err != nil && !isGone {
			return "", nil, groupError(id, err)
		}
	}
	return "deleted " + strings.Join(req.Args, ", "), groupsResult{req.Verb, req.Args}, nil
}
