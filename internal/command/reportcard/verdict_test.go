package reportcard

import (
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/explore/adapter"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// facts describes a run with a letter for each record's outcome, and a digit for each stored value. Record n is
// sent after n seconds, and has its outcome a second later. The cluster is repaired before record 3.
func facts(name, outcomes, stored string) *verdict {
	chosen, _ := choose([]string{name})
	v := &verdict{row: chosen[0], repaired: 3, producer: exit{ended: true}, audit: &audit.Report{}}
	if v.row.deletes {
		v.excused = v.repaired
	}
	words := map[rune]string{'d': "delivered", 't': "failed: timed out", 'u': "failed: UNKNOWN_TOPIC_ID"}
	for i, letter := range outcomes {
		sent := time.Unix(int64(i), 0)
		v.records = append(v.records, record{line{outcome: words[letter], at: sent.Add(time.Second)}, sent})
	}
	for _, digit := range stored {
		v.stored = append(v.stored, cluster.Record{Partition: (digit - '0') % partitions, Value: []byte{byte(digit)}})
	}
	return v
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	excuse := func(n int) func(*verdict) { return func(v *verdict) { v.excused = n } }
	exits := func(code int) func(*verdict) { return func(v *verdict) { v.producer.code = code } }
	for _, test := range []struct {
		row, outcomes, stored string
		change                func(*verdict)
		want                  string
	}{
		{"pause", "dddddd", "012345", nil, "ok, 1.0 s"},
		{"pause", "dddddd", "01345", nil, "1 lost, 1.0 s"},
		{"pause", "dddddd", "01234500", nil, "1 duplicated, 1.0 s"},
		{"pause", "dddddd", "312045", nil, "1 reordered, 1.0 s"},
		{"pause", "tddddd", "12345", nil, "1 refused, 4.0 s"},
		{"pause", "-ddddd", "12345", nil, "producer ended, 4.0 s"},
		{"pause", "dddddd", "012345", exits(139), "producer crashed, 1.0 s"},
		{"pause", "dddddd", "012345", func(v *verdict) { v.records[4].contradicted = true }, "1 delivered and failed, 1.0 s"},
		{"pause", "dddddd", "012345", func(v *verdict) { v.producer.ended = false }, "producer stuck, 1.0 s"},
		{"all-brokers-lose-power", "dddddd", "2345", excuse(2), "ok, 1.0 s"},
		{"all-brokers-lose-power", "dddddd", "345", excuse(2), "1 lost, 1.0 s"}, // Record 2 was sent during the outage.
		{"hung-leader", "tddddd", "123450", nil, "ok, 4.0 s"},
		{"hung-leader", "tddtdd", "1245", func(v *verdict) { v.stalled, v.producer.ended = true, false }, "producer stuck, not recovered"},
		{"recreated-topic", "ddduuu", "", nil, "ok, not recovered"},
		{"recreated-topic", "ddduuu", "", exits(1), "ok, not recovered"},
		{"recreated-topic", "ddduuu", "", exits(2), "producer crashed, not recovered"},
		{"recreated-topic", "dddu--", "", func(v *verdict) { v.stalled = true }, "ok, not recovered"},
		{"recreated-topic", "dddt--", "", func(v *verdict) { v.stalled = true }, "producer ended, not recovered"},
		{"recreated-topic", "ddduud", "", nil, "1 lost, not recovered"},
	} {
		v := facts(test.row, test.outcomes, test.stored)
		if test.change != nil {
			test.change(v)
		}
		r := v.result()
		if got := r.Verdict + ", " + r.RecoveryText(); got != test.want || (r.Outcome == OK) != strings.HasPrefix(test.want, "ok") {
			t.Errorf("%+v: %s: %s", test, r.Outcome, got)
		}
	}
}

func TestMoreTimeIsAdvisedOnlyIfTheProducerStillWaits(t *testing.T) {
	t.Parallel()
	for outcomes, isAdvised := range map[string]bool{"ddd---": true, "ddt---": true, "dddt--": false, "dddttt": false} {
		v := facts("hung-leader", outcomes, "012")
		v.repaired, v.stalled, v.producer.ended = 3, true, false
		r := v.result()
		r.Replay = "minikafka report-card"
		if text := r.explanation(); r.Verdict != "producer stuck" || strings.Contains(text, "--timeout") != isAdvised {
			t.Errorf("%s: %s: %s", outcomes, r.Verdict, text)
		}
	}
}

func TestLaterLossIsNotBlamedOnThePowerCut(t *testing.T) {
	t.Parallel()
	v := facts("all-brokers-lose-power", "dddddd", "345")
	v.excused = 2
	v.audit.Findings = []audit.Finding{{Kind: audit.Lost, Count: 2, Cause: "The power failed"}}
	if cause := v.result().Cause; !strings.Contains(cause, "sent after") {
		t.Errorf("the cause is %q", cause)
	}
}

func TestAdviceIsTheAudits(t *testing.T) {
	t.Parallel()
	v := facts("pause", "dddddd", "2")
	v.audit.Findings = []audit.Finding{{Kind: audit.Lost, Cause: "the leader changed", Remedy: "Set acks=all.\nGive the topic three replicas."}}
	v.audit.Producers = []audit.Total{{Producer: audit.Producer{Acks: 1}}}
	const want = "Lost: 0 (orders/0), 1 (orders/1), 3 (orders/0) and 2 more. The producer reported them as delivered. The leader changed.\n" +
		"Set acks=all.\nGive the topic three replicas.\n" +
		"The producer has unsafe settings: acks=1, no idempotence."
	if cause := v.result().Cause; cause != want {
		t.Errorf("the cause is %q", cause)
	}
}

func TestBothOutcomes(t *testing.T) {
	t.Parallel()
	a := &Adapter{lines: map[string]line{}}
	_, _ = (&adapter.Lines{Take: a.add}).Write([]byte("0 delivered\n0 failed: a\n1 failed: b\n1 delivered\n2 delivered\n2 delivered\n3 failed: c\n3 failed: d\n"))
	for value, want := range map[string]bool{"0": true, "1": true, "2": false, "3": false} {
		if l := a.lines[value]; l.contradicted != want || l.delivered() != (value != "3") {
			t.Errorf("record %s has %+v", value, l)
		}
	}
}

func TestConsumerWithoutNewRecordsHasNoRecoveryTime(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]string{"012345": "9.0 s", "01245": "unknown"} {
		v := facts("hung-leader", "dddtdd", stored)
		var c consumption
		for _, value := range stored {
			c.readings = append(c.readings, reading{string(value), time.Unix(10, 0)})
		}
		v.consumers = []consumption{c}
		if got := v.result().ConsumerRecoveryText(); got != want {
			t.Errorf("with the records %s, the consumer's recovery is %q, want %q", stored, got, want)
		}
	}
}
