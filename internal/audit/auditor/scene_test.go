package auditor

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// This file plays situations that a rule needs, and that generated histories lack.

// situation is a row of a test. Its steps are such as "send a b acks=1, crash 0, elect keep=0", one millisecond apart.
// Each has one of the [verbs], some words, and options. topic=1 and p=1 choose another partition than topic-0/0.
type situation struct {
	name, steps string
	// found has the findings as [named] writes them, and then what is not judged, such as "lost a b; ?some retries".
	found string
	// says is a part of the causes, remedies and notes. After "!" comes a text that they must not have.
	says string
}

func play(t *testing.T, rows []situation) {
	t.Helper()
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			afterSteps(t, row.steps, func(t *testing.T, s *scene) {
				found, says := summarize(s.report())
				wanted, unwanted, hasUnwanted := strings.Cut(row.says, "!")
				if found != row.found || !strings.Contains(says, wanted) || (hasUnwanted && strings.Contains(says, unwanted)) {
					t.Errorf("found %q with %q, want %q with %q", found, says, row.found, row.says)
				}
			})
		})
	}
}

// afterSteps plays the steps of a [situation], and then calls check.
func afterSteps(t *testing.T, steps string, check func(*testing.T, *scene)) {
	t.Helper()
	withScene(t, func(s *scene) {
		s.doAll(steps)
		check(s.t, s)
	})
}

// withScene runs a test in virtual time. It is for situations that need more than the steps of [play].
func withScene(t *testing.T, test func(*scene)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(newScene(t)) })
}

func (s *scene) doAll(steps string) {
	for step := range strings.SplitSeq(steps, ", ") {
		s.step(step)
	}
}

// wantFound checks the field found of a [situation], and returns what the report says.
func (s *scene) wantFound(want string) (says string) {
	s.t.Helper()
	found, says := summarize(s.report())
	if found != want {
		s.t.Errorf("found %q with %q, want %q", found, says, want)
	}
	return says
}

func summarize(r *audit.Report) (found, says string) {
	found = named(r)
	for _, what := range r.Unjudged {
		found = basis.List("; ", found, "?"+strings.NewReplacer(" in topic-0", "", " of topic-0", "", " to topic-0", "").Replace(what))
	}
	says = fmt.Sprintf("%d acknowledged.", r.Acknowledged)
	for _, f := range r.Findings {
		sender := f.Group
		if f.Producer != nil {
			sender = "sent by " + f.Producer.Describe()
		}
		says += fmt.Sprintf(" %s %s: %s. Fix: %s", basis.OffsetsText(f.First, f.Last), sender, f.Cause, strings.ReplaceAll(f.Remedy, "\n", " "))
		says += basis.PartIf(f.Seen != nil, " Seen: "+strings.Join(f.Seen, "; ")+".")
	}
	return found, basis.List(" ", says, strings.Join(r.Limits, " "))
}

// scene is a [history] that a test writes. At first, each partition is led by the broker with its number.
type scene struct {
	*history
	t     *testing.T
	calls *sent.Calls
	// inTest limits an expectation to the current test.
	inTest   func(Expectation) Expectation
	expected []Expectation
	produced []*Exchange

	// These are for the [tamperings]. view is what the report sees, and meanwhile are the steps that happen when it scans a log.
	view      Logs
	stalled   *Exchange
	meanwhile []string

	// These are the parts of the current step.
	words   []string
	options map[string]string
	log     *simulatedLog
}

func newScene(t *testing.T) *scene {
	t.Helper()
	h := &history{ledger: NewLedger(), logs: map[log.PartitionID]*simulatedLog{}}
	for i := range byte(4) {
		h.addLog(i/2, int32(i%2))
	}
	s := &scene{history: h, t: t, calls: h.ledger.Sent(topicName(0)), inTest: func(x Expectation) Expectation { return x }}
	s.view = s
	return s
}

func (s *scene) report() *audit.Report {
	var expected []Expectation
	for _, x := range s.expected {
		expected = append(expected, s.inTest(x))
	}
	return s.ledger.ReportExpecting(s.view, expected...)
}

// step carries out one of the [verbs], [tamperings] or [specialSteps].
func (s *scene) step(text string) {
	verb, rest, _ := strings.Cut(text, " ")
	switch {
	case specialSteps[text] != nil:
		s.do("wait") // It lets a millisecond pass, and chooses the first partition.
		specialSteps[text](s)
	case tamperings[verb] != nil:
		s.do("wait")
		tamperings[verb](s, rest)
	default:
		s.do(text)
	}
}

// do carries out one of the [verbs].
func (s *scene) do(step string) {
	time.Sleep(time.Millisecond)
	fields := strings.Fields(step)
	s.words = nil
	s.options = map[string]string{}
	for _, field := range fields[1:] {
		if name, value, isOption := strings.Cut(field, "="); isOption {
			s.options[name] = value
		} else {
			s.words = append(s.words, field)
		}
	}
	s.log = s.logs[partitionOf(byte(s.number("topic", 0)), int32(s.number("p", 0)))]
	if verbs[fields[0]] == nil {
		s.t.Fatalf("the step %q has an unknown verb", step)
	}
	verbs[fields[0]](s)
	if len(s.options) > 0 {
		s.t.Fatalf("the step %q has unknown options: %v", step, s.options)
	}
}

// option returns an option of the step, or "". Each can be taken once.
func (s *scene) option(name string) string {
	value := s.options[name]
	delete(s.options, name)
	return value
}

func (s *scene) number(name string, otherwise int64) int64 {
	return s.parse(cmp.Or(s.option(name), fmt.Sprint(otherwise)))
}

func (s *scene) parse(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *scene) argument() int32 { return int32(s.parse(s.words[0])) }

func (s *scene) millis(name string) time.Duration {
	return time.Duration(s.number(name, 0)) * time.Millisecond
}

func (s *scene) errorCode() int16 {
	name := s.option("error")
	code, known := errorcode.Named(name)
	if name != "" && !known {
		s.t.Fatalf("unknown error %q", name)
	}
	return code
}

var verbs = map[string]func(*scene){
	// The ledger and the cluster.
	"proxy":     (*scene).useProxy,
	"bounds":    (*scene).setBounds,
	"configure": (*scene).configure,
	"wait":      func(s *scene) { time.Sleep(s.millis("ms")) },
	"crash":     func(s *scene) { s.ledger.NodeChanged(s.argument(), Crashed) },
	"power-off": func(s *scene) { cutPower(s.ledger, s.argument()) },
	"pause":     func(s *scene) { s.ledger.NodeChanged(s.argument(), Paused) },
	"restart":   func(s *scene) { s.ledger.NodeChanged(s.argument(), Running) },
	"elect":     (*scene).changeLeader,
	"shrink-isr": func(s *scene) {
		s.ledger.Note(audit.Event{Kind: audit.ISR, Topic: s.log.Topic, Partition: s.log.ID.Partition, Text: "a small ISR"})
	},
	"note": func(s *scene) {
		s.ledger.Note(audit.Event{Kind: audit.Fault, Topic: s.log.Topic, Partition: s.log.ID.Partition, Text: "a note"})
	},
	"delete-records": func(s *scene) { s.log.Log.Start = s.number("before", s.log.Log.End) },
	"delete-topic":   func(s *scene) { s.ledger.ForgetTopic(s.log.ID.Topic) },
	"doubt":          func(s *scene) { s.log.Doubtful = [2]int64{s.number("from", 0), s.number("to", 0)} },
	"overwrite":      func(s *scene) { s.log.batches[0].Batch, _ = s.batch() },
	"setback":        (*scene).setBack,

	// Clients.
	"library": func(s *scene) {
		s.ledger.Greeted(s.client(), &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: s.words[0]})
	},
	"miss-topic": func(s *scene) {
		unknown := kmsg.MetadataResponseTopic{Topic: &s.log.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code}
		s.ledger.Answer(s.exchange(&kmsg.MetadataRequest{}, &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{unknown}}))
	},
	"connect": func(s *scene) { s.exchange(&kmsg.ApiVersionsRequest{}, nil) },
	"send":    (*scene).produce,
	"unsent":  func(s *scene) { s.ledger.Unsent(s.produced[s.argument()]) }, // the response to a send, counted from 0
	"close":   func(s *scene) { s.ledger.Closed(s.log.Broker, s.address(), true) },
	"reset":   func(s *scene) { s.ledger.Closed(s.log.Broker, s.address(), false) },
	"init":    (*scene).initProducer,
	"commit":  func(s *scene) { s.end("commit") },
	"abort":   func(s *scene) { s.end("abort") },
	"timeout": func(s *scene) { s.ledger.TimedOut(0, "payments", 7, 0) },

	// The test.
	"sent":      func(s *scene) { s.call(false) },
	"failed":    func(s *scene) { s.call(true) },
	"expect":    (*scene).expectValues,
	"report":    func(s *scene) { s.report() },
	"next-test": (*scene).nextTest,
}

func (s *scene) client() string { return cmp.Or(s.option("client"), "shop") }

func (s *scene) address() string { return cmp.Or(s.option("conn"), "1") }

func (s *scene) useProxy() {
	s.ledger.Outside = true
	for _, p := range s.ledger.partitions {
		p.shared = true
	}
}

// setBounds with recent=1 settles each batch when the next request comes.
func (s *scene) setBounds() {
	b := &s.ledger.bounds
	for name, bound := range map[string]*int{
		"recent": &b.recentBytes, "watched": &b.watchedBytes, "kept": &b.keptBytes, "ranges": &b.ranges, "transactional": &b.transactional,
		"deleted": &b.deleted, "producers": &b.producers,
	} {
		*bound = int(s.number(name, int64(*bound)))
	}
}

func (s *scene) configure() {
	s.ledger.Configure(s.log.Topic, s.log.ID, Settings{
		Replicas: int(s.number("replicas", 3)), MinInsyncReplicas: int(s.number("min-isr", 1)),
		Clean: s.option("clean") != "", Synced: s.option("synced") != "", ProducerExpiration: s.millis("expiration"),
	})
}

// changeLeader elects the other broker, which keeps some batches, or has the log of the former leader.
func (s *scene) changeLeader() {
	l := s.log
	batches := l.former
	if s.option("log") != "former" {
		batches = l.without(len(l.batches) - int(s.number("keep", int64(len(l.batches)))))
	}
	l.Broker = int32(s.number("broker", int64(1-l.Broker)))
	l.Unclean = s.option("unclean") != ""
	s.lead(l, batches)
}

func (s *scene) setBack() {
	kinds := map[string]advice.SetbackKind{
		"refused": advice.Refused, "closed": advice.Closed, "throttled": advice.Throttled, "failed": advice.Failed,
		"leaderless": advice.NoLeader, "advertised": advice.OtherAddress,
	}
	s.ledger.Saw(advice.Setback{
		Kind: kinds[s.words[0]], Broker: int32(s.number("by", 0)), ClientID: s.client(), Address: s.address(), Topic: s.option("only"), What: s.words[0] + " it", ErrorCode: s.errorCode(),
		Remedy: s.option("fix"),
	})
}

// exchange returns a request that took some milliseconds, or that a fault has held for that long, or has cut off. With
// late=5, it has arrived 5 ms ago. Its response can be "none" or "forged".
func (s *scene) exchange(q kmsg.Request, response kmsg.Response) *Exchange {
	x := &Exchange{
		Broker: int32(s.number("broker", int64(s.log.Broker))), ClientID: s.client(), Address: s.address(), Request: q, Response: response,
		Arrived: time.Now().Add(-time.Microsecond - s.millis("late")),
	}
	held := s.millis("held")
	time.Sleep(held + s.millis("took"))
	s.ledger.Held(x, held, s.option("cut") != "")
	switch s.option("response") {
	case "none":
		x.Response = nil
	case "forged":
		x.Forged = true
	}
	return x
}

// batch has the words of the step as values. id=7 makes it idempotent, and txn=7 transactional. ms=1 is the timestamp of
// the first step, and spread the difference from one record to the next. With dip=5, the second record is 5 ms older.
func (s *scene) batch() (log.Batch, *simulatedProducer) {
	p := &simulatedProducer{id: s.number("id", -1), epoch: int16(s.number("epoch", 0))}
	if id := s.number("txn", -1); id >= 0 {
		p.id = id
		p.txn = &simulatedTransaction{}
	}
	p.idempotent = p.id >= 0
	timestampMs, spreadMs := s.ledger.from.UnixMilli()+s.number("ms", time.Since(s.ledger.from).Milliseconds()), s.number("spread", 0)
	var records []log.Record
	for i, value := range s.words {
		records = append(records, log.Record{Timestamp: timestampMs + int64(i)*spreadMs, Value: []byte(value)})
	}
	if dipMs := s.number("dip", 0); dipMs != 0 {
		records[1].Timestamp -= dipMs
	}
	raw, err := log.BuildBatch(records, log.BatchOptions{
		ProducerID: p.id, ProducerEpoch: p.epoch, BaseSequence: int32(s.number("seq", 0)), Transactional: p.txn != nil,
	})
	if err != nil {
		s.t.Fatal(err)
	}
	batch, _, _ := log.ParseBatch(raw)
	return batch, p
}

// produce sends a batch, which is stored unless it gets an error. The option stored can also be "no", "yes", "again" although
// the log has its sequence number, or "unseen" by the ledger. leader-epoch is what the ledger is told.
func (s *scene) produce() {
	l := s.log
	batch, p := s.batch()
	code := s.errorCode()
	q := &kmsg.ProduceRequest{Acks: int16(s.number("acks", -1)), TransactionID: new("payments"), Topics: []kmsg.ProduceRequestTopic{
		{Topic: l.Topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: l.ID.Partition}}},
	}}
	x := s.exchange(q, &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{
		{Topic: l.Topic, Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: l.ID.Partition, ErrorCode: code}}},
	}})
	if q.Acks == 0 {
		x.Response = nil
	}
	a := Append{Topic: l.Topic, ID: l.ID, Batch: batch, Epoch: l.Epoch, First: -1, Last: -1, Refused: true}
	stored := cmp.Or(s.option("stored"), basis.PartIf(code != 0, "no"))
	if stored != "no" {
		p.idempotent = p.idempotent && stored != "again"
		l.store(&a, p, nil)
	}
	if stored == "unseen" {
		a.First = -1
	}
	a.Epoch = int32(s.number("leader-epoch", int64(a.Epoch)))
	x.Appends = []Append{a}
	s.ledger.Answer(x)
	s.produced = append(s.produced, x)
}

// initProducer gives an epoch to the producer 7. With id=7, it names itself.
func (s *scene) initProducer() {
	q := &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: new("payments"), ProducerID: s.number("id", -1), TransactionTimeoutMillis: 1000}
	s.ledger.Answer(s.exchange(q, &kmsg.InitProducerIDResponse{ProducerID: 7, ProducerEpoch: int16(s.number("epoch", 0)), ErrorCode: s.errorCode()}))
}

// end asks to end the transaction of the producer 7. The log gets that marker, or that of the option, which can be "none".
func (s *scene) end(how string) {
	p := &simulatedProducer{id: 7, epoch: int16(s.number("epoch", 0))}
	if marker := cmp.Or(s.option("marker"), how); marker != "none" {
		s.log.mark(p, marker == "commit")
	}
	q := &kmsg.EndTxnRequest{Version: int16(s.number("version", 4)), ProducerID: p.id, ProducerEpoch: p.epoch, Commit: how == "commit"}
	s.ledger.Answer(s.exchange(q, &kmsg.EndTxnResponse{ProducerID: p.id, ProducerEpoch: p.epoch + 1, ErrorCode: s.errorCode()}))
}

func (s *scene) call(failed bool) {
	caller := s.number("caller", 0)
	for _, id := range s.words {
		s.calls.Add(sent.Call{ID: id, Failed: failed, Caller: caller})
	}
	s.expected = append(s.expected, Expectation{Topic: topicName(0), Sent: s.calls})
}

func (s *scene) expectValues() {
	x := Expectation{Topic: s.log.Topic, Count: s.number("count", 0), Blanks: s.number("blanks", 0)}
	for _, value := range s.words {
		x.Records = append(x.Records, log.Record{Value: []byte(value)})
	}
	s.expected = append(s.expected, x)
}

func (s *scene) nextTest() {
	s.ledger.EndTests()
	s.inTest = s.ledger.FromNow(func(int32, string, int32) *log.Partition { return nil })
}
