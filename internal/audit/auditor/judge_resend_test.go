package auditor

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/resend"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// fakeCluster is a ledger with two partitions, and their logs. At first, each is led by the broker with its number.
type fakeCluster struct {
	noLogs
	*Ledger
	stored [2][]log.Batch
	ends   [2]int64
	start  int64 // of both logs
	epoch  int32 // of the leader of partition 0
}

func newFakeCluster() *fakeCluster {
	m := &fakeCluster{Ledger: NewLedger()}
	for n := range int32(2) {
		m.Lead(Leadership{Topic: "orders", ID: log.PartitionID{Partition: n}, Broker: n})
	}
	return m
}

func (m *fakeCluster) Whole(log.PartitionID) int64 { return m.start }

func (m *fakeCluster) Copies(log.PartitionID) ([]Copy, error) { return nil, nil }

func (m *fakeCluster) Read(id log.PartitionID, _ time.Time, fn func(*log.Batch) error) error {
	for _, b := range m.stored[id.Partition] {
		if b.BaseOffset >= m.start {
			_ = fn(&b)
		}
	}
	return nil
}

// sentBatch is a batch, and what happens to it.
type sentBatch struct {
	values, client  string
	conn, partition int32
	ms              int64 // its timestamp, from the start
	id              int64 // of an idempotent producer, from 1
	producerEpoch   int16
	sequence        int32
	fate            string        // "" (acknowledged), "acks=1", "refused", "unanswered" but stored, or "dropped"
	then            string        // "close", "reset", "election", "failover" from broker 0, or "pause" or "resume" of broker 1
	cause           string        // of the time that it takes: "fault" of the request, a "replica" with a fault, or "" for a busy machine
	took            time.Duration // from its arrival to its response; zero means a microsecond, and negative no time at all
	deposed         bool          // the previous leader responds
	pause           time.Duration // before it is sent
	beside          string        // the values of a batch for partition 1 in the same request, which is refused
	besideError     *kerr.Error   // nil means NOT_LEADER_OR_FOLLOWER
}

func (m *fakeCluster) batch(s sentBatch, values string) log.Batch {
	var records []log.Record
	for i, v := range strings.Fields(values) {
		records = append(records, log.Record{Offset: int64(i), Timestamp: m.from.UnixMilli() + s.ms, Value: []byte(v)})
	}
	raw, _ := log.BuildBatch(records, log.BatchOptions{ProducerID: s.id - 1, ProducerEpoch: s.producerEpoch, BaseSequence: s.sequence})
	batch, _ := log.SplitProduced(raw)
	return batch
}

func (m *fakeCluster) produce(s sentBatch) {
	arrived := time.Now().Add(-time.Microsecond)
	if s.took != 0 {
		arrived = time.Now()
		time.Sleep(s.took)
	}
	batch := m.batch(s, s.values)
	a := Append{Topic: "orders", ID: log.PartitionID{Partition: s.partition}, Batch: batch, First: -1, Last: -1, Refused: true}
	q := &kmsg.ProduceRequest{Acks: -1, Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: s.partition}}}}}
	resp := &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: s.partition}}}}}
	x := &Exchange{Broker: s.partition, ClientID: s.client, Address: fmt.Sprint(s.conn), Request: q, Response: resp, Arrived: arrived}
	if s.partition == 0 && m.nodes[0].Seq > 0 {
		x.Broker = 1
	}
	if s.partition == 0 && !s.deposed {
		a.Epoch = m.epoch
	}
	switch s.fate {
	case "acks=1":
		q.Acks = 1
	case "refused":
		resp.Topics[0].Partitions[0].ErrorCode = kerr.NotLeaderForPartition.Code
	case "unanswered", "dropped":
		x.Response = nil
	}
	if end := &m.ends[s.partition]; s.fate != "refused" && s.fate != "dropped" {
		a.First, a.Last, batch.BaseOffset = *end, *end+int64(batch.NumRecords)-1, *end
		m.stored[s.partition], *end = append(m.stored[s.partition], batch), a.Last+1
	}
	if s.beside != "" {
		beside := kmsg.ProduceRequestTopicPartition{Partition: 1, Records: m.batch(s, s.beside).Raw}
		refusal := kmsg.ProduceResponseTopicPartition{Partition: 1, ErrorCode: cmp.Or(s.besideError, kerr.NotLeaderForPartition).Code}
		q.Topics[0].Partitions = append(q.Topics[0].Partitions, beside)
		resp.Topics[0].Partitions = append(resp.Topics[0].Partitions, refusal)
	}
	x.Appends = []Append{a}
	switch s.cause {
	case "fault":
		m.Held(x, s.took, false)
	case "replica":
		m.Obstructed(a.ID)
	}
	m.Answer(x)
	m.happen(s.then, x)
}

// happen stages what follows a request.
func (m *fakeCluster) happen(what string, x *Exchange) {
	switch what {
	case "close", "reset":
		m.Closed(x.Broker, x.Address, what == "close")
	case "pause":
		m.NodeChanged(1, Paused)
	case "resume":
		m.NodeChanged(1, Running)
	case "failover":
		m.NodeChanged(0, ShutDown)
		m.happen("election", x)
	case "election":
		m.epoch++
		m.Lead(Leadership{Topic: "orders", Broker: 1, Epoch: m.epoch, Log: History{End: m.ends[0], Epochs: []log.EpochStart{{}}}})
	}
}

// named returns the records of all findings: "lost a b; duplicated c".
func named(r *audit.Report) string {
	var all []string
	for _, f := range r.Findings {
		text := string(f.Kind)
		for _, record := range f.All {
			text += " " + cmp.Or(record.ID, record.Value)
		}
		if len(f.All) == 0 {
			text += fmt.Sprint(" ", f.Count)
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}

func TestResends(t *testing.T) {
	t.Parallel()
	lost, refused := sentBatch{values: "a", fate: "unanswered", conn: 9}, sentBatch{values: "a", fate: "refused"}
	for name, tc := range map[string]struct {
		software, want string
		batches        []sentBatch
	}{
		"a new timestamp":             {"", "duplicated a", []sentBatch{lost, {values: "a", ms: 1}}},
		"a new partition":             {"", "duplicated a", []sentBatch{lost, {values: "a", partition: 1}}},
		"a new producer id":           {"", "duplicated a", []sentBatch{{values: "a", id: 1, fate: "unanswered", conn: 9}, {values: "a", id: 2, ms: 1}}},
		"three copies":                {"", "duplicated a", []sentBatch{lost, {values: "a", ms: 1, fate: "unanswered", conn: 8}, {values: "a", ms: 2}}},
		"three refusals":              {"", "abandoned a", []sentBatch{refused, {values: "a", ms: 1, fate: "refused"}, {values: "a", ms: 2, fate: "refused"}}},
		"a late first attempt":        {"", "", []sentBatch{{values: "a"}, {values: "b", ms: 1}, {values: "a", fate: "dropped", conn: 9}}},
		"another client":              {"", "unknown-stored a", []sentBatch{lost, {values: "a", client: "other"}}},
		"equal in a batch":            {"", "abandoned a a a", []sentBatch{{values: "a a a", fate: "refused"}}},
		"equal, partly resent":        {"", "abandoned a guessed", []sentBatch{{values: "a a a", fate: "refused"}, {values: "a a"}}},
		"equal, in one millisecond":   {"kgo", "guessed", []sentBatch{{values: "a a"}, {values: "a a", fate: "unanswered", conn: 9}, {values: "a a"}}},
		"equal, in another partition": {"kgo", "unknown-stored a a", []sentBatch{{values: "a a", fate: "unanswered", conn: 9}, {values: "a a", partition: 1}}},
		"equal, with a new timestamp": {"sarama", "guessed", []sentBatch{{values: "a a", fate: "unanswered", conn: 9}, {values: "a a", ms: 1}}},
		"equal, before a failure":     {"kgo", "guessed", []sentBatch{{values: "a a a"}, {values: "a a", fate: "unanswered", conn: 9}}},
		"equal, all resent":           {"kgo", "duplicated a a", []sentBatch{{values: "a a", fate: "unanswered", conn: 9}, {values: "a a"}, {values: "a", ms: 2}}},
		"equal after a success":       {"", "abandoned a", []sentBatch{{values: "a"}, {values: "a", ms: 1, fate: "refused"}}},
		"a program runs twice":        {"", "", []sentBatch{{values: "a b", then: "close"}, {values: "a b", conn: 1}}},
		"overtaken":                   {"", "reordered a", []sentBatch{refused, {values: "b"}, {values: "a"}}},
		"overtaken after a reset":     {"", "reordered a", []sentBatch{{values: "a", fate: "dropped", conn: 9}, {values: "b", ms: 1}, {values: "a"}}},
		"by another producer":         {"", "", []sentBatch{refused, {values: "b", ms: 1, conn: 1}, {values: "a"}}},
		"event time":                  {"", "", []sentBatch{{values: "x", ms: -1}, {values: "y", ms: -2}, {values: "a", ms: -3, fate: "refused"}, {values: "a", ms: -3}}},
		"other acks":                  {"", "unknown-stored a", []sentBatch{lost, {values: "a", fate: "acks=1"}}},

		// These rows are named after the rules that they need.
		"retriesWholeCall":                  {"kafkajs", "duplicated a", []sentBatch{{values: "a", fate: "unanswered"}, {values: "a", ms: 1}}},
		"stillAwaited":                      {"", "unknown-stored a", []sentBatch{{values: "a", fate: "unanswered"}, {values: "a", ms: 1}}},
		"numberedAnew":                      {"", "abandoned a", []sentBatch{{values: "a", id: 1, fate: "refused"}, {values: "a", id: 1, sequence: 1}}},
		"gaveUp":                            {"kgo", "unknown-stored a", []sentBatch{lost, {values: "a", ms: 1}, {values: "a", ms: 2}}},
		"repeatsFailedCall after a refusal": {"kafkajs", "duplicated b", []sentBatch{{values: "b", partition: 1}, refused, {values: "a", ms: 3}, {values: "b", partition: 1, ms: 3}}},
		"repeatsFailedCall, isFailing":      {"kafkajs", "duplicated b", []sentBatch{refused, {values: "b", partition: 1, ms: 1}, {values: "a", ms: 3}, {values: "b", partition: 1, ms: 3}}},
		"repeatsFailedCall, the retry ends the disruption": {"kafkajs", "", []sentBatch{refused, {values: "a x", ms: 1}, {values: "b", partition: 1, ms: 2}, {values: "b", partition: 1, ms: 3}}},
		"repeatsFailedCall, a disruption after both":       {"kafkajs", "", []sentBatch{{values: "a"}, {values: "a", ms: 1, conn: 1, then: "reset"}}},
		"repeatsFailedCall, the second call is refused":    {"kafkajs", "", []sentBatch{{values: "a"}, {values: "a", ms: 1, fate: "refused"}, {values: "a", ms: 2}}},
		"repeatsFailedCall, a partly refused request":      {"platformatic", "abandoned b; duplicated a", []sentBatch{{values: "a", beside: "b"}, {values: "a", beside: "b", ms: 1}}},
		"repeatsFailedCall needs such a client":            {"kgo", "abandoned b", []sentBatch{{values: "a", beside: "b"}, {values: "a", ms: 1}}},
		"repeatsFailedCall, applicationRepeats":            {"kafkajs", "abandoned b", []sentBatch{{values: "a"}, {values: "a", beside: "b", ms: 1}, {values: "a", ms: 2}}},
		"repeatsFailedCall needs a retriable error":        {"kafkajs", "abandoned b", []sentBatch{{values: "a", beside: "b", besideError: kerr.MessageTooLarge}, {values: "a", ms: 1}}},
		"repeatsFailedCall, maxRetryBackoff":               {"kafkajs", "abandoned b", []sentBatch{{values: "a", beside: "b"}, {values: "a", ms: 60_000, pause: time.Minute}}},
		"repeatsFailedCall, disruptByReset":                {"kafkajs", "duplicated a b c", []sentBatch{{values: "a b c", then: "reset"}, {values: "a b c", ms: 1, conn: 1}}},
		"repeatsFailedCall, disruptByOutage":               {"kafkajs", "duplicated a", []sentBatch{{values: "x", partition: 1, then: "pause"}, {values: "a", pause: time.Minute}, {values: "a", ms: 1}}},
		"repeatsFailedCall, noteRoute":                     {"kafkajs", "duplicated a", []sentBatch{{values: "a", then: "pause"}, {values: "a", ms: 1, then: "resume"}, {values: "b", partition: 1}}},
		"repeatsFailedCall, noteIfDelayed":                 {"kafkajs", "duplicated a", []sentBatch{{values: "a", took: 500 * time.Millisecond, cause: "fault"}, {values: "a", ms: 300}}},
		"repeatsFailedCall, Obstructed":                    {"kafkajs", "duplicated a", []sentBatch{{values: "a", took: 500 * time.Millisecond, cause: "replica"}, {values: "a", ms: 300}}},
		"repeatsFailedCall, a short delay":                 {"kafkajs", "", []sentBatch{{values: "a", took: 100 * time.Millisecond, cause: "fault"}, {values: "a", ms: 102}}},
		"possiblyResent after a slow response":             {"kafkajs", "possibly", []sentBatch{{values: "a", took: 500 * time.Millisecond}, {values: "a", ms: 300}}},
		"possiblyResent hides no other resend":             {"kafkajs", "duplicated a possibly", []sentBatch{{values: "a", took: 500 * time.Millisecond}, {values: "a", ms: 600, pause: 2 * time.Second, then: "reset"}, {values: "a", ms: 2600, conn: 1}}},
		"possiblyResent while another broker is down":      {"kafkajs", "possibly", []sentBatch{{values: "x", then: "pause"}, {values: "a"}, {values: "a", ms: 1}}},
		"possiblyResent, markAfterHangUp":                  {"", "possibly", []sentBatch{{values: "a", took: 300 * time.Millisecond, then: "close"}, {values: "a", conn: 1}}},
		"sameRecord":                                       {"", "", []sentBatch{{values: "a", then: "reset"}, {values: "a", ms: 1, conn: 1}}},
		"clockStoodStill":                                  {"", "", []sentBatch{{values: "a", ms: 1, took: -1, then: "reset"}, {values: "a", ms: 1, conn: 1}}},
		"resentOnNewConnection, markAfterReset":            {"", "duplicated a", []sentBatch{{values: "a", then: "reset"}, {values: "a", conn: 1}}},
		"resentOnNewConnection after a delay":              {"", "duplicated a", []sentBatch{{values: "a", took: 300 * time.Millisecond, cause: "fault", then: "close"}, {values: "a", conn: 1}}},
		"resentOnNewConnection, markAfterLeaderChange":     {"", "duplicated a", []sentBatch{{values: "a", then: "election"}, {values: "a", conn: 1}}},
		"resentOnNewConnection, fromDeposedLeader":         {"", "", []sentBatch{{values: "x", then: "election"}, {values: "a", deposed: true}, {values: "a", conn: 1}}},
		"resentBehindFailure":                              {"kgo", "duplicated b; reordered a", []sentBatch{refused, {values: "b"}, {values: "a"}, {values: "b c"}}},
		"resentWholeBatch":                                 {"", "duplicated b", []sentBatch{{values: "b", partition: 1}, refused, {values: "a"}, {values: "b", partition: 1}}},
		"resentWholeBatch, followsDisruption":              {"", "duplicated b", []sentBatch{refused, {values: "a"}, {values: "b"}, {values: "b"}}},
		"overtakenByResend":                                {"", "duplicated a", []sentBatch{{values: "a"}, lost}},

		"a new producer epoch": {"", "duplicated a", []sentBatch{
			{values: "a", id: 1, sequence: 5, fate: "unanswered", conn: 9},
			{values: "a", id: 1, producerEpoch: 1},
		}},
		"a refusal that comes after the retry": {"", "", []sentBatch{
			{values: "a"},
			{values: "a", conn: 9, fate: "refused", pause: time.Second},
		}},
		"a timestamp that the application has chosen": {"", "", []sentBatch{
			{values: "a", ms: -3_600_000, then: "reset"},
			{values: "a", ms: -3_600_000, conn: 1},
		}},
		"a call that fails for longer than one backoff": {"kafkajs", "duplicated a", []sentBatch{
			{values: "a", beside: "b"},
			{values: "b", partition: 1, fate: "refused", ms: 20_000, pause: 20 * time.Second},
			{values: "a b", ms: 40_000, pause: 20 * time.Second},
		}},
		"a replay after a final error": {"kgo", "abandoned x", []sentBatch{
			{values: "a", beside: "x", besideError: kerr.MessageTooLarge},
			{values: "b", partition: 1, ms: 2000, pause: 2 * time.Second},
			{values: "b", partition: 1, ms: 2000},
		}},
		"a replay long after a failover": {"kgo", "", []sentBatch{
			{values: "a", then: "failover"},
			{values: "b", partition: 1, conn: 1, ms: 7000, pause: 7 * time.Second},
			{values: "b", partition: 1, conn: 1, ms: 7000},
		}},
		"a call that finds the former leader down": {"kafkajs", "duplicated b", []sentBatch{
			{values: "a", then: "failover"},
			{values: "b", partition: 1, conn: 1, ms: 7000, pause: 7 * time.Second},
			{values: "b", partition: 1, conn: 1, ms: 7300, pause: 300 * time.Millisecond},
			{values: "c", conn: 1, ms: 7300},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m := newFakeCluster()
				m.Greeted("", &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: tc.software})
				for _, s := range tc.batches {
					time.Sleep(time.Millisecond + s.pause)
					m.produce(s)
				}
				r := m.Report(m)
				found := named(r)
				for _, note := range r.Limits {
					if strings.Contains(note, "possibly duplicated") {
						note = "possibly"
					}
					if strings.HasPrefix(note, "Not judged: equal records") {
						note = "guessed"
					}
					found = basis.List(" ", found, note)
				}
				if found != tc.want {
					t.Errorf("found %q, want %q:\n%v", found, tc.want, r)
				}
			})
		})
	}
}

// An application sends one payload to two partitions, and a third partition of that request is refused.
func TestRequestIsNotItsOwnRetry(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	m.Greeted("", &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "kafkajs"})
	m.produce(sentBatch{values: "a", beside: "b"})
	first := &resolvedAttempt{attempt: m.journal.attempts[0], partition: &partitionEvidence{}}
	equal := []resend.Occurrence{{Attempt: first.describe()}, {Attempt: first.describe()}}
	if !first.disrupted() || len(resend.Group(equal, false).Messages) != 2 {
		t.Error("the refusal is no disruption, or the second record counts as a resend")
	}
}

func TestExpect(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	for _, s := range []sentBatch{{values: "a", fate: "unanswered", conn: 9}, {values: "a b b"}, {values: "c", fate: "refused"}} {
		m.produce(s)
	}
	var records []log.Record
	for v := range strings.FieldsSeq("a b b b c") {
		records = append(records, log.Record{Value: []byte(v)})
	}
	mixed := Expectation{Topic: "orders", Records: records[:2], Lines: []byte("b\nb\nc\n")}
	if r := m.ReportExpecting(m, mixed); named(r) != "abandoned c; missing b; missing c; duplicated a; extra a" || r.Expected != 5 {
		t.Errorf("with lines:\n%v", r)
	}
	for want, x := range map[string]Expectation{
		"abandoned c; missing b; missing c; duplicated a; extra a": {Topic: "orders", Records: records},
		"abandoned c; missing 1; duplicated a; extra 1":            {Topic: "orders", Count: 4}, // the copy hides nothing
		"abandoned c; missing 2; duplicated a":                     {Topic: "unknown", Count: 2},
	} {
		for _, m.start = range []int64{0, 4} { // deleted records have arrived
			if r := m.ReportExpecting(m, x); named(r) != want {
				t.Errorf("found %q, want %q:\n%v", named(r), want, r)
			}
		}
	}
}

// fill makes the journal forget what is not eventful.
func (m *fakeCluster) fill() {
	for i := range 17 {
		m.produce(sentBatch{values: strconv.Itoa(i) + strings.Repeat("x", m.bounds.recentBytes/16), partition: 1, conn: 7})
	}
}

// A late resend stays a finding when its batch has left the journal, and when retention has deleted it too.
func TestForgetting(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	m.bounds.recentBytes = 1 << 20
	m.produce(sentBatch{values: "a", fate: "unanswered", conn: 9})
	for i := range 3 * maxInFlight {
		m.produce(sentBatch{values: strconv.Itoa(i)})
	}
	m.produce(sentBatch{values: "a", ms: time.Hour.Milliseconds()})
	m.fill()
	if r := m.Report(m); named(r) != "duplicated a" || m.journal.recentBytes > m.bounds.recentBytes {
		t.Error(r)
	}
	m.start = 100
	if r := m.Report(m); named(r) != "duplicated a" || len(r.Limits) > 0 {
		t.Error(r)
	}
}

// The records that have shown an application to repeat a value are forgotten. Its next one is still no resend.
func TestRepeatedValueStaysKnown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := newFakeCluster()
		m.bounds.recentBytes = 1 << 20
		m.bounds.watchedBytes = 0
		m.Greeted("", &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "kgo"})
		m.produce(sentBatch{values: "a a b"})
		m.produce(sentBatch{values: "a", ms: 1, fate: "unanswered", conn: 9})
		m.fill()
		m.produce(sentBatch{values: "a", ms: 2})
		if r := m.Report(m); named(r) != "unknown-stored a" {
			t.Errorf("found %q, want only the unanswered record:\n%v", named(r), r)
		}
	})
}

// After thousands of turns and events, a loss with acks=1 is still that, and the timeline has its cause.
func TestManyTurns(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	const turns = 12_000
	m.produce(sentBatch{values: "safe"})
	for i := range int32(turns) {
		m.produce(sentBatch{values: "a", conn: i % 2, fate: "acks=1"})
	}
	m.NodeChanged(0, Crashed)
	m.Lead(Leadership{Topic: "orders", Broker: 1, Epoch: 1, Log: History{End: 1, Epochs: []log.EpochStart{{}}}})
	for range 2 * eventsKept {
		m.Note(audit.Event{Kind: audit.Fault, Text: "noise"})
	}
	// The log start passes the lost offsets.
	m.Lead(Leadership{Topic: "orders", Broker: 2, Epoch: 2, Log: History{Start: 1 << 20, End: 1 << 20, Epochs: []log.EpochStart{{Epoch: 1, Offset: 1 << 20}}}})
	r := m.Report(m)
	if r.Count(audit.Lost) != turns || r.Count(audit.Kinds()...) != turns || !strings.Contains(r.String(), "node 0 crashed") {
		t.Error(r)
	}
}

func TestPageHasAllFindings(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	for i := range 38 {
		m.produce(sentBatch{values: fmt.Sprint("record-", i), client: strconv.Itoa(i), fate: "refused"})
	}
	var page bytes.Buffer
	if err := m.Report(m).WriteHTML(&page); err != nil || strings.Count(page.String(), "<code>record-") != 38 {
		t.Error(err, page.String())
	}
}
