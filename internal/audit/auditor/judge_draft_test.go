package auditor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

func TestOnlyLeavesOutTheNotesOfOtherTopics(t *testing.T) {
	t.Parallel()
	d := newDraft()
	d.omit("pictures", needAttempts, "equal records in pictures", "they look alike")
	d.omit(basis.AnyTopic, needReplicas, "a failed disk", "it is full")
	d.Basis.Expired["pictures"] = true
	d = d.clone()
	warnIn(d.Report, "pictures", "A key is in two partitions of pictures.")
	all := d.finish()
	r := all.Only("orders")
	if text := r.String(); strings.Contains(text, "pictures") || strings.Count(text, "a failed disk") != 2 || r.ExpiredOnArrival || len(r.Warnings) > 0 {
		t.Errorf("want only the failed disk, got the warnings %q and:\n%s", r.Warnings, text)
	}
	if r := all.Only("pictures"); r.String() != all.String() || !r.ExpiredOnArrival || len(r.Warnings) != 1 {
		t.Errorf("want all notes, got the warnings %q and:\n%s", r.Warnings, r)
	}
}

func TestJoinedFindingsHaveTheFirstTimeAndEachEventOnce(t *testing.T) {
	t.Parallel()
	d := newDraft()
	crash, none := audit.Event{Seq: 4}, audit.Event{}
	d.add(audit.Finding{Time: time.Unix(2, 0)}, crash, none)
	if sum := d.add(audit.Finding{Time: time.Unix(1, 0)}, crash); sum.Time.Unix() != 1 || !slices.Equal(sum.Events, []int64{4}) {
		t.Errorf("got the second %d and the events %v, want 1 and [4]", sum.Time.Unix(), sum.Events)
	}
}

func TestOnlyALargeBatchNeedsRoomForItsTexts(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ records, room, named int }{
		{records: textsPromised, named: textsPromised},
		{records: textsPromised + 1},
		{records: textsPromised + 1, room: 1, named: textsPromised + 1},
	} {
		raw, err := log.BuildBatch(make([]log.Record, row.records), log.BatchOptions{})
		if err != nil {
			t.Fatal(err)
		}
		batch, _, _ := log.ParseBatch(raw)
		d := newDraft()
		d.textRoom = row.room
		if got := len(d.namedBatch(batch, 0)); got != row.named {
			t.Errorf("%+v: %d records are named", row, got)
		}
	}
}

func TestReportDoesNotDependOnTheOrderOfMaps(t *testing.T) {
	t.Parallel()
	const steps = "send a acks=1, send b p=1 acks=1, elect keep=0, elect p=1 keep=0, expect count=1"
	afterSteps(t, steps, func(t *testing.T, s *scene) {
		for range 100 {
			if missing := s.report().Find(audit.Missing); len(missing) != 1 || missing[0].Partition != 0 {
				t.Fatalf("got %+v, want one record that the loss in the first partition explains", missing)
			}
		}
	})
}

func TestBrokenInvariantIsNoAllClear(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.Break("epoch 3 there are two leaders")
	text := (&audit.Report{Acknowledged: 1, Findings: l.settled.Findings}).String()
	if !strings.HasPrefix(text, "Please report this bug in minikafka") || strings.Contains(text, "0 records") {
		t.Error(text)
	}
}

func TestFailedTestTellsEachMistakeOnce(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"send a acks=1, elect keep=0, expect a":                              "[lost]",
		"send a acks=1, elect keep=0, expect count=1":                        "[lost]",
		"send a acks=1, sent a, elect keep=0, expect a":                      "[lost]",
		"send a error=INVALID_RECORD, expect a":                              "[abandoned]",
		"send a response=none, send a conn=2, expect a":                      "[duplicated]",
		"send a acks=1, elect keep=0, expect b":                              "[lost missing]",
		"send a b acks=1, elect keep=0, expect a":                            "[lost missing]",
		"send a b acks=1, elect keep=0, send c acks=0 stored=no, expect a c": "[lost lost missing]",
	} {
		afterSteps(t, steps, func(t *testing.T, s *scene) {
			r := s.report()
			for i := range r.Findings {
				r.Findings[i].Site = "orders_test.go:31"
				r.Findings[i].Cause = fmt.Sprint("Wording ", i) // The words must not matter.
			}
			shown := lists.Filter(r.Findings, func(f audit.Finding) bool { return strings.Contains(r.String(), f.Cause) })
			if got := fmt.Sprint(lists.Map(shown, func(f audit.Finding) audit.Kind { return f.Kind })); got != want {
				t.Errorf("%s: the sections are %s, want %s", steps, got, want)
			}
		})
	}
}
