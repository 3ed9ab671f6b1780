package auditor

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/internal/audit/reads"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// noLogs has one partition of each topic, without records.
type noLogs struct{}

func (noLogs) Partitions(log.TopicID) int32 { return 1 }

func (noLogs) Read(log.PartitionID, time.Time, func(*log.Batch) error) error { return nil }

func (noLogs) Committed(string) map[log.PartitionID]int64 { return nil }

func (noLogs) Scan(log.PartitionID, int64, func(*log.Batch)) (start, end int64, err error) {
	return 0, 0, nil
}

// Records that were there before the cluster started are lost like others, but for those that
// were not committed.
func TestRecordsOfADataDirectory(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	id := log.PartitionID{Topic: log.TopicID{1}}
	lead := func(broker, epoch int32, unclean bool, end int64) {
		l.Lead(Leadership{
			Topic: "orders", ID: id, Broker: broker, Epoch: epoch, Unclean: unclean,
			Log: History{Start: 2, End: end, Committed: min(end, 8), Epochs: []log.EpochStart{{Epoch: 0, Offset: 0}, {Epoch: 3, Offset: 6}}},
		})
	}
	lead(0, 5, false, 10)
	if r := l.Report(noLogs{}); len(r.Findings) > 0 || r.Acknowledged != 0 {
		t.Errorf("after the start: %v", r)
	}
	lead(1, 6, true, 7)
	r := l.Report(noLogs{})
	if lost := r.Find(audit.Lost); len(lost) != 1 || lost[0].First != 7 || lost[0].Last != 7 {
		t.Errorf("lost: %+v", lost)
	}
	if text := strings.Join(strings.Fields(r.String()), " "); !strings.Contains(text, "stored before the cluster was started") {
		t.Errorf("the report does not say that the record is from the earlier cluster:\n%s", r)
	}
	if l.inherited[id] != 10 {
		t.Errorf("the records of the earlier cluster end at %d, want 10", l.inherited[id])
	}
	lead(0, 7, true, 10)
	if r := l.Report(noLogs{}); len(r.Findings) > 0 {
		t.Errorf("after the return of the broker that has all records: %v", r)
	}
}

// fakePartition is a ledger with a partition, which has the batches that were stored.
type fakePartition struct {
	noLogs
	*Ledger
	t      *testing.T
	id     log.PartitionID
	acks   int16
	stored []log.Batch
}

func newFakePartition(t *testing.T) *fakePartition {
	t.Helper()
	s := &fakePartition{Ledger: NewLedger(), t: t, id: log.PartitionID{Topic: log.TopicID{1}}, acks: -1}
	s.Lead(Leadership{Topic: "orders", ID: s.id, Broker: 0, Epoch: 0})
	return s
}

func (s *fakePartition) Read(_ log.PartitionID, _ time.Time, fn func(*log.Batch) error) error {
	for i := range s.stored {
		if err := fn(&s.stored[i]); err != nil {
			return err
		}
	}
	return nil
}

// produce records that a broker has answered an idempotent producer, whose batch has one record.
func (s *fakePartition) produce(broker int32, code int16, producer int64, sequence int32, r log.Record) *Exchange {
	s.t.Helper()
	raw, err := log.BuildBatch([]log.Record{r}, log.BatchOptions{ProducerID: producer, BaseSequence: sequence})
	if err != nil {
		s.t.Fatal(err)
	}
	batch, err := log.SplitProduced(raw)
	if err != nil {
		s.t.Fatal(err)
	}
	a := Append{Topic: "orders", ID: s.id, Batch: batch, First: -1, Last: -1}
	if code == 0 {
		a.First = int64(len(s.stored))
		a.Last, batch.BaseOffset = a.First, a.First
		s.stored = append(s.stored, batch)
	}
	q, resp := kmsg.NewPtrProduceRequest(), kmsg.NewPtrProduceResponse()
	q.Acks = s.acks
	q.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: raw}}}}
	resp.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: code}}}}
	x := &Exchange{Broker: broker, ClientID: "shop", Request: q, Appends: []Append{a}}
	if s.acks != 0 {
		x.Response = resp
	}
	s.Answer(x)
	return x
}

// A deposed leader refuses a batch whose second attempt the next leader has acknowledged, and the
// client does not even get this response. The acknowledgement still counts.
func TestLateRefusal(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	book := log.Record{Value: []byte("a book")}
	s.produce(1, 0, 7, 0, book)
	s.Unsent(s.produce(0, kerr.NotLeaderForPartition.Code, 7, 0, book))
	if p, n := s.partitions[s.id], s.Report(s).Acknowledged; len(p.acked) != 1 || n != 1 {
		t.Errorf("%d records are acknowledged, %+v; want 1", n, p.acked)
	}
}

// A broker crashes before it has stored what was sent with acks=0. The producer counts it as sent.
func TestFailedWithoutAcks(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.acks = 0
	s.NodeChanged(0, Crashed)
	s.produce(0, kerr.NotLeaderForPartition.Code, -1, -1, log.Record{Value: []byte("a book")})
	r := s.Report(s)
	lost := r.Find(audit.Lost)
	if len(lost) != 1 || r.Acknowledged != 1 || lost[0].Cause != "The request failed because broker 0 crashed, and a producer with acks=0 is not told about that" {
		t.Errorf("%v\n%+v", r, lost)
	}
}

// A producer sends a batch again though it was acknowledged, as clients do when they see a new leader first, or when the
// response is lost. The records count once, whichever response arrives.
func TestAcknowledgedTwice(t *testing.T) {
	t.Parallel()
	for _, arrived := range []string{"both", "first", "second"} {
		s := newFakePartition(t)
		first := s.produce(0, 0, 7, 0, log.Record{Value: []byte("a book")})
		second := *first
		second.Appends = slices.Clone(first.Appends)
		second.Appends[0].Duplicate = true
		s.Answer(&second)
		switch arrived {
		case "first":
			s.Unsent(&second)
		case "second":
			s.Unsent(first)
		}
		if r := s.Report(s); r.Acknowledged != 1 || len(r.Findings) > 0 {
			t.Errorf("%d records are acknowledged after the answer arrived (%s); want 1\n%v", r.Acknowledged, arrived, r)
		}
	}
}

// The response to the first attempt is lost, and the second attempt is lost with its leader. The next one has the first.
func TestFirstTryIsKept(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	book := log.Record{Value: []byte("a book")}
	s.Unsent(s.produce(0, 0, -1, -1, book))
	s.Closed(0, "", false)
	s.produce(0, 0, -1, -1, book)
	s.stored = s.stored[:1]
	s.lead(1, 1)
	if r := s.Report(s); len(r.Findings) > 0 {
		t.Error(r)
	}
}

// A broker acknowledges a record while its power fails.
func TestLastWords(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	cutPower(s.Ledger, 0)
	s.produce(0, 0, 7, 0, log.Record{Value: []byte("a book")})
	s.stored = nil
	s.lead(0, 0)
	if r := s.Report(s); len(r.Findings) != 1 || len(r.Find(audit.Lost)) != 1 {
		t.Error(r)
	}
}

// lead begins epoch 1 with a leader that has the records of epoch 0 before end.
func (s *fakePartition) lead(broker int32, end int64) {
	s.Lead(Leadership{
		Topic: "orders", ID: s.id, Broker: broker, Epoch: 1, Unclean: true, Log: History{End: end, Epochs: []log.EpochStart{{Epoch: 0}, {Epoch: 1, Offset: end}}},
	})
}

// Two idempotent producers send equal records in the same millisecond. The first attempt of one of
// them fails, which changes no order.
func TestEqualRecordsInOrder(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	at := func(ms int64, value string) log.Record { return log.Record{Timestamp: ms, Value: []byte(value)} }
	s.produce(1, kerr.NotLeaderForPartition.Code, 7, 0, at(1, "a book"))
	s.produce(0, 0, 8, 0, at(1, "a pen"))
	s.produce(0, 0, 8, 1, at(1, "a book"))
	s.produce(0, 0, 7, 0, at(1, "a book"))
	s.produce(0, 0, 8, 2, at(2, "a book"))
	if r := s.Report(s); len(r.Findings) > 0 {
		t.Errorf("the audit found\n%v", r)
	}
}

// A producer sends two records that are refused at first. Another one had sent a record like the second, which is no
// sign that the second came before the first.
func TestEqualRecordBefore(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	pen, book := log.Record{Timestamp: 1, Value: []byte("a pen")}, log.Record{Timestamp: 2, Value: []byte("a book")}
	s.produce(0, 0, 8, 0, book)
	for _, code := range []int16{kerr.NotEnoughReplicas.Code, 0} {
		s.produce(0, code, 7, 0, pen)
		s.produce(0, code, 7, 1, book)
	}
	if r := s.Report(s); len(r.Findings) > 0 {
		t.Errorf("the audit found\n%v", r)
	}
}

// A transaction commits an offset after records that its group was not sent. The request names the topic or its id, and
// the response has an unknown partition first.
func TestSkippedInATransaction(t *testing.T) {
	t.Parallel()
	for name, id := range map[string]log.TopicID{"orders": {}, "": {1}} {
		s := newFakePartition(t)
		s.partitions[s.id].reader(s.connection(&Exchange{}), "shop", 0).Read(fetchOf(0, 0, 1))
		s.partitions[s.id].end = 3
		s.Answer(&Exchange{
			ClientID: "shop",
			Request: &kmsg.TxnOffsetCommitRequest{Group: "g", Topics: []kmsg.TxnOffsetCommitRequestTopic{{
				Topic: name, TopicID: id, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 3}, {Partition: 9}},
			}}},
			Response: &kmsg.TxnOffsetCommitResponse{Topics: []kmsg.TxnOffsetCommitResponseTopic{{
				Topic: name, TopicID: id, Partitions: []kmsg.TxnOffsetCommitResponseTopicPartition{{Partition: 9, ErrorCode: kerr.UnknownTopicOrPartition.Code}, {}},
			}}},
		})
		if r := s.Report(s); r.Count(audit.Skipped) != 2 {
			t.Errorf("topic %q: want 2 skipped records: %v", name, r)
		}
	}
}

// The first leader after a start has the longest log, and a paused broker reports its election late.
func TestLeadersInTheTimeline(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	for _, s := range []Leadership{{Epoch: 0, Unclean: true}, {Epoch: 2}, {Epoch: 1}, {Epoch: 3, Unclean: true}} {
		s.Topic = "orders"
		s.Broker = s.Epoch
		l.Lead(s)
	}
	var got []string
	for _, e := range l.Report(noLogs{}).Timeline {
		got = append(got, fmt.Sprint(e.Broker, strings.TrimPrefix(e.Text, "leads orders/0 from offset 0")))
	}
	if want := []string{"0", "2", "3, not in sync"}; !slices.Equal(got, want) {
		t.Errorf("the leaders are %q, want %q", got, want)
	}
}

func TestCrashIsNoPowerCut(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.NodeChanged(0, Crashed)
	if at := s.powerCut(s.id); !at.IsZero() {
		t.Errorf("the ledger has a power cut at %v", at)
	}
}

// leaderless has a partition without a leader.
type leaderless struct {
	noLogs
	copies []Copy
}

func (leaderless) Whole(log.PartitionID) int64 { return 0 }

func (l leaderless) Copies(log.PartitionID) ([]Copy, error) { return l.copies, nil }

// A record is stored at its second attempt, and then its only broker stops.
func TestRetryIsUnavailable(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	for _, code := range []int16{kerr.NotEnoughReplicas.Code, 0} {
		s.produce(0, code, -1, -1, log.Record{Value: []byte("a book")})
	}
	stopped := Copy{Stopped: true, Log: History{End: 1, Epochs: []log.EpochStart{{}}}}
	if r := s.Report(leaderless{copies: []Copy{stopped}}); named(r) != "unavailable a book" {
		t.Error(r)
	}
}

// A request has the same partition of two topics, and names them or their ids.
func TestTwoTopicsInARequest(t *testing.T) {
	t.Parallel()
	orders, payments := log.TopicID{1}, log.TopicID{2}
	x := &Exchange{Appends: []Append{{Topic: "orders", ID: log.PartitionID{Topic: orders}}, {Topic: "payments", ID: log.PartitionID{Topic: payments}}}}
	for _, topic := range []kmsg.ProduceRequestTopic{{Topic: "payments"}, {TopicID: payments}} {
		if got := x.appended(&topic, 0, nil, 0); len(got) != 1 || got[0].Topic != "payments" {
			t.Errorf("%+v has the batches %+v", topic, got)
		}
	}
}

func TestTwinSeesEachChangeOnce(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.twin = newLedger(twinBounds, s.interference)
	s.produce(0, 0, -1, -1, log.Record{Value: []byte("a pen")})
	s.Unsent(s.produce(0, 0, -1, -1, log.Record{Value: []byte("a book")}))
	for _, r := range []*audit.Report{s.Report(s), s.twin.Report(s)} {
		if named(r) != "unknown-stored a book" || r.Acknowledged != 1 {
			t.Error(r)
		}
	}
}

// The twin forgets that the application repeats a value, so it takes the last record for a resend. That must not panic.
func TestTwinMayDifferAboutEqualRecords(t *testing.T) {
	t.Parallel()
	m := newFakeCluster()
	m.twin = newLedger(twinBounds, m.interference)
	m.Greeted("", &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "kgo"})
	for _, s := range []sentBatch{{values: "a a"}, {values: "a", ms: 1, fate: "unanswered", conn: 9}, {values: "a", ms: 2}} {
		m.produce(s)
	}
	if r := m.Report(m); named(r) != "unknown-stored a" {
		t.Error(r)
	}
}

func TestManyProducers(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	s.bounds.producers = 2
	for id := range int64(5) {
		s.produce(0, 0, id, 0, log.Record{})
	}
	if len(s.producers) > 2 {
		t.Errorf("the ledger remembers %d producers, want at most 2", len(s.producers))
	}
}

// A producer that is counted already keeps its own total when there is no room for further ones.
func TestManyTotals(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	p, first := s.partitions[s.id], &audit.Producer{ClientID: "0"}
	for i := range totalsKept + 2 {
		s.count(p, &audit.Producer{ClientID: fmt.Sprint(i)}, 1)
	}
	s.count(p, first, 1)
	if totals := s.settled.uncounted; len(totals) != totalsKept+1 || totals[sourceOf("orders", first)] != 2 {
		t.Errorf("there are %d totals, and the first is %d", len(totals), totals[sourceOf("orders", first)])
	}
}

// A client has introduced itself, and many others come before its first record.
func TestLibraryOfANewClientIsKept(t *testing.T) {
	t.Parallel()
	play(t, []situation{{
		"kafkajs repeats a call",
		"bounds producers=1, library kafkajs, send x client=b conn=2, send y client=c conn=3, send a, reset, send a conn=4",
		"duplicated a", "",
	}})
}

func TestKeptSize(t *testing.T) {
	t.Parallel()
	book := &text{value: "a book"}
	needed := decoded{hashed: []record{{reasons: forMessage, text: book}, {}}}
	for name, row := range map[string]struct {
		attempt       attempt
		hashes, texts int
	}{
		"a recent attempt has its own room": {attempt{state: recent, decoded: needed}, 0, book.size()},
		"a watched record has a reason":     {attempt{state: watched, decoded: needed}, attemptBytes + recordBytes, book.size()},
		"only the header is kept":           {attempt{state: kept}, attemptBytes, 0},
	} {
		if hashes, texts := row.attempt.keptSize(); hashes != row.hashes || texts != row.texts {
			t.Errorf("%s: the sizes are %d and %d, want %d and %d", name, hashes, texts, row.hashes, row.texts)
		}
	}
}

func TestLongValueIsCut(t *testing.T) {
	t.Parallel()
	s := newFakePartition(t)
	shown := strings.Repeat("x", shownBytes)
	s.produce(0, kerr.InvalidRecord.Code, -1, -1, log.Record{Value: []byte(shown + "y")})
	if r := s.Report(s); named(r) != "abandoned "+shown+"…" {
		t.Error(r)
	}
}

func TestNilLedgerRecordsNothing(t *testing.T) {
	t.Parallel()
	ledger := reflect.ValueOf((*Ledger)(nil))
	for i := range ledger.NumMethod() {
		t.Run(ledger.Type().Method(i).Name, func(t *testing.T) {
			defer func() {
				if r := recover(); r != nil {
					t.Errorf("the method panics: %v", r)
				}
			}()
			method := ledger.Method(i)
			var args []reflect.Value
			for j := range method.Type().NumIn() {
				in := method.Type().In(j)
				if in.Kind() == reflect.Pointer {
					args = append(args, reflect.New(in.Elem()))
				} else {
					args = append(args, reflect.Zero(in))
				}
			}
			if method.Type().IsVariadic() {
				args = args[:len(args)-1]
			}
			method.Call(args)
		})
	}
}

// fetchOf returns the arguments of Read for one batch.
func fetchOf(epoch int32, from, to int64) (int64, iter.Seq[reads.Span]) {
	return from, slices.Values([]reads.Span{{Epoch: epoch, From: from, To: to}})
}

// cutPower tells a ledger that a broker has lost power, and with it what it had not synced in any partition.
func cutPower(l *Ledger, broker int32) {
	l.NodeChanged(broker, PoweredOff)
	l.Interference().Add(interference.PowerCut, interference.Cluster())
}
