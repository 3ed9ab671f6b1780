package control

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func clientOf(t testing.TB, e *Executor, options ...kgo.Opt) (context.Context, *kgo.Client) {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(e.cluster.Addrs()...), kgo.FetchMaxWait(50*time.Millisecond))...)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(func() { cancel(); client.Close() })
	return ctx, client
}

func write(t testing.TB, e *Executor, topic string, partition int32, records ...cluster.Record) {
	t.Helper()
	_, err := e.cluster.Produce(topic, partition, records...)
	must(t, err)
}

// join lets a member of the group readers read and commit the records from one offset to another, and returns it.
func join(t *testing.T, e *Executor, first, last int64) *kgo.Client {
	t.Helper()
	ctx, member := clientOf(t, e, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	for next := first; next <= last; next++ {
		fetches := member.PollRecords(ctx, 1)
		must(t, fetches.Err())
		if got := fetches.Records()[0].Offset; got != next {
			t.Fatalf("the member has read offset %d, not %d", got, next)
		}
	}
	must(t, member.CommitUncommittedOffsets(ctx))
	return member
}

func TestPositionsOfAReset(t *testing.T) {
	e := newExecutor(t)
	script(t, e, "topics create bills:2,retention.ms=-1")
	for _, at := range []time.Time{time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2020, 1, 1, 12, 0, 0, 0, time.UTC), time.Now()} {
		write(t, e, "bills", 1, cluster.Record{Timestamp: at})
	}
	script(t, e,
		`groups reset readers -> bad-request: group "readers" has no offsets`,
		`groups reset readers bills --to=end -> the new group "readers" continues with bills/0 at 0, bills/1 at 3`,
		"groups readers -> bills/1: committed 3",
		"groups reset readers -> bills/1 at 0",
		"groups reset readers bills/1 --to=2 -> with bills/1 at 2",
		"groups reset readers --to=9 -> bills/0 at 0 (its end), bills/1 at 3 (its end)",
		"groups reset readers --to=2020-01-01T12:00:00.000 -> bills/1 at 1",
		"groups reset readers --to=2020-01-01T12:00:00-01:00 -> bills/1 at 2",
		"groups reset readers --to=2020-01-01 -> bills/1 at 0",
		"groups reset readers --to="+time.Now().Add(23*time.Hour).Format(time.RFC3339)+" -> bills/1 at 3 (its end)",
		`groups reset readers --to=2999-01-01 -> bad-request: --to "2999-01-01" is more than a day ahead`,
		"groups reset readers --to=1h -> bills/1 at 2",
		"groups reset readers --to=-1 -> bad-request: --to",
		"groups reset readers bills nope -> bad-request: unknown topic",
		"groups reset readers bills/2 -> unknown-topic",
		"groups delete readers nope -> bad-request: unknown group",
		"groups readers -> bills/1: committed 2",
		"topics empty bills",
		"groups reset readers --to=1 -> bills/1 at 3",
		"groups delete readers readers",
		"groups -> there are no groups",
	)
}

func TestAResetFarAheadNeedsARecordThere(t *testing.T) {
	e := newExecutor(t)
	script(t, e, "topics create bills:2,message.timestamp.after.max.ms=9223372036854775807")
	write(t, e, "bills", 0, cluster.Record{})
	write(t, e, "bills", 1, cluster.Record{Timestamp: time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)})
	script(t, e, "groups reset readers bills --to=2199-01-01 -> bills/0 at 1 (its end), bills/1 at 0",
		"groups reset readers --to=2201-01-01 -> bad-request: --to", "groups readers -> bills/1: committed 0")
}

func TestAResetCausesNoFinding(t *testing.T) {
	e := newExecutor(t)
	clean := func(after string) {
		t.Helper()
		if r := e.cluster.Audit(); len(r.Findings) > 0 {
			t.Fatalf("after %s: %v", after, r)
		}
	}
	write(t, e, "orders", 0, cluster.Values("a", "b", "c")...)
	member := join(t, e, 0, 2)
	script(t, e, `groups reset readers -> failed: group "readers" has members`, `groups delete readers -> failed: group "readers" has members`)
	member.Close()
	end := int64(2)
	for _, step := range []struct {
		line  string
		first int64
	}{{"groups reset readers", 0}, {"groups reset readers --to=1", 1}, {"groups reset readers --to=end", 11}, {"groups delete readers", 0}, {"groups reset readers --to=4", 4}} {
		write(t, e, "orders", 0, cluster.Values("d", "e")...)
		script(t, e, step.line)
		clean(step.line)
		write(t, e, "orders", 0, cluster.Values("f")...)
		end += 3
		join(t, e, step.first, end).Close()
		clean(step.line + " and a member")
	}
	script(t, e, "topics empty orders")
	clean("topics empty")
}

func TestSkippedRecordsOutliveAReset(t *testing.T) {
	e := newExecutor(t)
	// With "b" still in its buffer, the member sends no further fetch, which could outlive it and get the later records.
	write(t, e, "orders", 0, cluster.Values("a", "b")...)
	member := join(t, e, 0, 0)
	must(t, member.CommitRecords(t.Context(), &kgo.Record{Topic: "orders", Offset: 3, LeaderEpoch: -1}))
	member.Close()
	write(t, e, "orders", 0, cluster.Values("c", "d", "e")...)
	script(t, e, "groups reset readers --to=end")
	if found := e.cluster.Audit().Findings; len(found) != 1 || found[0].Kind != audit.Skipped || found[0].First != 2 || found[0].Last != 3 {
		t.Errorf("%+v", found)
	}
}

func TestAShareGroupIsReset(t *testing.T) {
	e := newExecutor(t)
	write(t, e, "orders", 0, cluster.Values("a", "b")...)
	beat := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "workers", MemberID: "m", SubscribedTopicNames: []string{"orders"}}
	send := func(epoch int32) {
		beat.MemberEpoch = epoch
		_, err := engine.Ask[*kmsg.ShareGroupHeartbeatResponse](t.Context(), e.cluster, e.coordinatorOf("workers"), beat)
		must(t, err)
	}
	send(0)
	script(t, e, `groups reset workers orders -> failed: group "workers" has members`)
	send(-1)
	script(t, e, "groups reset workers orders --to=1 -> orders/0 at 1")
	q := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "workers"}}}
	resp, err := engine.Ask[*kmsg.DescribeShareGroupOffsetsResponse](t.Context(), e.cluster, e.coordinatorOf("workers"), q)
	if err != nil || resp.Groups[0].Topics[0].Partitions[0].StartOffset != 1 {
		t.Errorf("%+v, %v", resp, err)
	}
	script(t, e, "groups delete workers", "groups -> there are no groups")
}

func TestEmptyTopics(t *testing.T) {
	e := newExecutor(t)
	script(t, e, "topics create table:2:3:compact", "wait coordinator group:readers")
	record := cluster.Record{Key: []byte("k"), Value: []byte("v")}
	write(t, e, "table", 1, record)
	write(t, e, "orders", 0, record)
	count := func() string {
		orders, err := e.cluster.Records("orders")
		table, other := e.cluster.Records("table")
		must(t, err, other)
		return fmt.Sprint(len(orders), len(table))
	}
	script(t, e, "topics empty orders nope -> bad-request: unknown topic", "topics empty orders __consumer_offsets -> bad-request: __consumer_offsets is an internal")
	if got := count(); got != "1 1" {
		t.Errorf("records after refusals: %s", got)
	}
	script(t, e, "topics empty orders,table -> emptied orders, table")
	if configs, err := e.stage.TopicConfigs("table"); count() != "0 0" || configs[cleanupPolicy] != "compact" {
		t.Errorf("records: %s; configs: %v, %v", count(), configs, err)
	}
}

func TestLagAndLogStartAreShown(t *testing.T) {
	e := newExecutor(t)
	write(t, e, "orders", 0, cluster.Values("a", "b", "c")...)
	join(t, e, 0, 0).Close()
	const lag = "orders/0: committed 1, high watermark 3, lag 2"
	script(t, e, "groups -> "+lag, "groups readers -> "+lag)
	if got := string(e.Do(line("groups readers")).Result); !strings.Contains(got, `"offset":1,"high_watermark":3,"lag":2`) {
		t.Error(got)
	}
	script(t, e, "topics empty orders", "groups -> "+lag+"; the records before offset 3 are deleted")
	if got := e.Do(line("topics describe orders")).Text; !regexp.MustCompile(`LOG START +HW.*\n.* \[] +3 +3 `).MatchString(got) {
		t.Error(got)
	}
}

func TestAuditShowsEachLagThatGroupsShows(t *testing.T) {
	e := newExecutor(t)
	write(t, e, "orders", 0, cluster.Values("a", "b", "c")...)
	script(t, e, "groups reset billing orders --to=1", "hold orders/0")
	leader, err := e.cluster.Leader("orders", 0)
	must(t, err)
	_, err = leader.Produce("orders", 0, cluster.Values("only the leader has it")...)
	must(t, err)
	const lag = "orders/0: committed 1, high watermark 3, lag 2; the log ends at 4"
	script(t, e, "groups -> "+lag, "audit --lag=true -> "+lag, `audit --lag=true -> Group "billing" has a lag of 2`)
}

func TestListsAreCompleteOrFail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1), minikafka.Config("offsets.topic.num.partitions", "2"),
			minikafka.Config("offsets.topic.replication.factor", "1"), minikafka.Config("transaction.state.log.num.partitions", "2"))
		e := NewExecutor(c.Unchecked())
		script(t, e, "crash 0", "crash 1", "groups -> there are no groups", "transactions -> there are no transactions", "restart 0 1")
		script(t, e, "groups reset billing orders")
		_, err := engine.NewTxnWriter(t.Context(), e.cluster, "writer", "orders")
		must(t, err)

		down := c.Coordinator("billing")
		down.Crash()
		script(t, e, "groups -> timeout: minikafka: timed out waiting for the coordinators that know all groups: __consumer_offsets/",
			"groups billing -> its coordinator is down", "audit --lag=true -> It is unknown whether a consumer group lags",
			"transactions -> writer: Empty") // Its topic has a replica on the other broker.
		c.Broker(1 - down.ID()).Crash()
		c.Controller().Crash()
		script(t, e, "transactions -> timeout", "transactions writer -> its coordinator is down",
			"topics -> orders", "topics describe -> orders/0", "status -> orders/0")

		c.Controllers()[0].Restart()
		script(t, e, "restart 0 1", "groups -> billing: Empty", "transactions -> writer: Empty")
	})
}

func TestLagOfAPartitionWithoutAnOffsetIsUnknown(t *testing.T) {
	e := newExecutor(t)
	write(t, e, "orders", 0, cluster.Values("a")...)
	g := withLag(e.cluster, cluster.GroupState{Members: []cluster.GroupMember{{Assigned: map[string][]int32{"orders": {0}}}}})
	if !strings.HasSuffix(g.String(), "orders/0: nothing committed, high watermark 1") || g.Lag[0].Lag != -1 {
		t.Error(g)
	}
}

func TestAPositionMayBeDaysAgo(t *testing.T) {
	now := time.Date(2026, time.January, 31, 12, 0, 0, 0, time.UTC)
	if got, err := parsePosition("2d", now); err != nil || got.timeMs != now.AddDate(0, 0, -2).UnixMilli() {
		t.Errorf("%v, %v", got, err)
	}
	for _, text := range []string{"d", "-1d", "0d", "999999d"} {
		if got, err := parsePosition(text, now); err == nil {
			t.Errorf("%s is read as %v", text, got)
		}
	}
}

// The packages for other languages print this audit for a test that has failed.
func TestAuditOfAFailedTestNamesItsAccident(t *testing.T) {
	e := newExecutor(t)
	if _, err := accident.Arm(e.cluster, accident.Accident{Kind: accident.LeaderMoves, Target: accident.Target{Topic: "orders"}}); err != nil {
		t.Fatal(err)
	}
	write(t, e, "orders", 0, cluster.Values("a")...)
	script(t, e, "audit --lag=true -> The test had the accident leader-moves: the leader of orders/0 hands over")
}
