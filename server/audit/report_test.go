package audit

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
)

func TestOnlyLeavesOutTheNotesOfOtherTopics(t *testing.T) {
	t.Parallel()
	d := newDraft()
	d.omit("pictures", needAttempts, "equal records in pictures", "they look alike")
	d.omit(anyTopic, needReplicas, "a failed disk", "it is full")
	d.expired["pictures"] = true
	d = d.clone()
	d.warn("pictures", "A key is in two partitions of pictures.")
	all := d.finish()
	r := all.Only("orders")
	if text := r.String(); strings.Contains(text, "pictures") || strings.Count(text, "a failed disk") != 2 || r.ExpiredOnArrival || len(r.Warnings) > 0 {
		t.Errorf("want only the failed disk, got the warnings %q and:\n%s", r.Warnings, text)
	}
	if r := all.Only("pictures"); r.String() != all.String() || !r.ExpiredOnArrival || len(r.Warnings) != 1 {
		t.Errorf("want all notes, got the warnings %q and:\n%s", r.Warnings, r)
	}
}

func TestOnlyKeepsTheEventsOfBrokers(t *testing.T) {
	t.Parallel()
	r := &Report{Timeline: []Event{{Kind: NodeDown}, {Topic: "orders"}, {Topic: "pictures"}, {Kind: Fault, Topic: "pictures"}}}
	if got := r.Only("orders").Timeline; !slices.Equal(got, r.Timeline[:2]) {
		t.Errorf("got %+v, want all events but those of pictures", got)
	}
}

func TestJoinedFindingsHaveTheFirstTimeAndEachEventOnce(t *testing.T) {
	t.Parallel()
	d := newDraft()
	crash, none := Event{Seq: 4}, Event{}
	d.add(Finding{Time: time.Unix(2, 0)}, crash, none)
	if sum := d.add(Finding{Time: time.Unix(1, 0)}, crash); sum.Time.Unix() != 1 || !slices.Equal(sum.Events, []int64{4}) {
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

// encoding/json/v2 refuses an embedded field that is not exported, and yaml.v3 panics, unless a tag excludes the field.
func TestEncodersSkipEmbeddedFields(t *testing.T) {
	t.Parallel()
	for _, owner := range []reflect.Type{reflect.TypeFor[Report](), reflect.TypeFor[Finding]()} {
		for _, f := range reflect.VisibleFields(owner) {
			if f.Anonymous && f.Tag != `json:"-" yaml:"-"` {
				t.Errorf("%v embeds %s with the tag %q", owner, f.Name, f.Tag)
			}
		}
	}
}

func TestReportDoesNotDependOnTheOrderOfMaps(t *testing.T) {
	t.Parallel()
	const steps = "send a acks=1, send b p=1 acks=1, elect keep=0, elect p=1 keep=0, expect count=1"
	afterSteps(t, steps, func(t *testing.T, s *scene) {
		for range 100 {
			if missing := s.report().Find(Missing); len(missing) != 1 || missing[0].Partition != 0 {
				t.Fatalf("got %+v, want one record that the loss in the first partition explains", missing)
			}
		}
	})
}
