package backstage_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

// losing returns a step whose records are acknowledged, and then lost.
func losing(values ...string) func(stage) {
	var records []kgo.Record
	for _, value := range values {
		records = append(records, *kgo.StringRecord(value))
	}
	return sendingRecords(minikafka.CrashBeforeReplication, records...)
}

// resending returns a step whose record is stored twice.
func resending(value string) func(stage) {
	return func(c stage) {
		producer := newProducer(c, kgo.DisableIdempotentWrite())
		c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "REQUEST_TIMED_OUT", Effect: minikafka.ErrorAfterWork})
		check(c.t, producer.ProduceSync(producer.Context(), kgo.StringRecord(value)).FirstErr())
	}
}

func looking(c stage) { c.Audit() }

const warnsOfDuplicate = "more often than they were sent"

func TestNextCheckAfterSent(t *testing.T) {
	t.Parallel()
	type steps = []func(stage)
	one, store, strict := succeeded("order-1"), sendingValue("order-1"), minikafka.RequireNoLoss()
	for name, row := range map[string]struct {
		first sharingTest
		// next is a part of the failure of the next check, or "".
		next string
	}{
		"a loss without an id":        {sharingTest{steps: steps{losing("a pen"), store, one}}, `Lost: "a pen"`},
		"a loss that was asked for":   {sharingTest{steps: steps{losing("a pen"), store, one, looking}}, ""},
		"a loss after the last look":  {sharingTest{steps: steps{one, looking, losing("order-1")}}, `Lost: "order-1"`},
		"a loss that has failed":      {sharingTest{steps: steps{losing("order-1"), one}, fails: "Lost"}, ""},
		"a loss that an error covers": {sharingTest{steps: steps{losing("order-2"), refused("order-2"), store, one}}, ""},
		"a loss beside a covered one": {
			sharingTest{steps: steps{losing("order-2", "a pen"), refused("order-2"), store, one}}, "a pen",
		},
		"a loss after a covered one and a look": {
			sharingTest{steps: steps{losing("order-2"), refused("order-2"), store, one, looking, losing("a pen")}}, "a pen",
		},
		"a covered loss after one that was asked for": {
			sharingTest{steps: steps{losing("a pen"), looking, losing("order-2"), refused("order-2"), store, one}}, "",
		},
		"a duplicate with a warning": {sharingTest{steps: steps{resending("order-1"), one}, logs: warnsOfDuplicate}, ""},
		"a duplicate without an id":  {sharingTest{steps: steps{resending("a pen"), store, one}}, `Duplicated: "a pen"`},
		"a duplicate with two calls": {sharingTest{steps: steps{resending("order-1"), one, one}}, ""},
		"a loss beside a warning": {
			sharingTest{steps: steps{resending("order-1"), one, losing("a pen")}, logs: warnsOfDuplicate}, `Lost: "a pen"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shared := newShared(t)
			row.first.run(t, shared)
			sharingTest{steps: steps{sendingValue("order-3"), succeeded("order-3")}}.run(t, shared)
			sharingTest{option: strict, fails: row.next}.run(t, shared)
			sharingTest{option: strict}.run(t, shared)
		})
	}
}

// In the packages for other languages, the tests that share a cluster can be its owner one after the other.
func TestNextCheckAfterSentOfTheOwner(t *testing.T) {
	t.Parallel()
	type steps = []func(stage)
	one := succeeded("order-1")
	for name, row := range map[string]struct {
		steps steps
		fails bool
	}{
		"a loss without an id":        {steps{losing("a pen"), sendingValue("order-1"), one}, true},
		"a loss that an error covers": {steps{losing("order-2"), refused("order-2"), sendingValue("order-1"), one}, false},
		"a duplicate with a warning":  {steps{resending("order-1"), one}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
			owner := backstage.Of(c.Unchecked()).Owner()
			for range 2 {
				for _, step := range row.steps {
					step(c)
				}
				if u := owner.Unchecked(); u.Unmet != "" {
					t.Fatal(u.Unmet)
				}
				owner.End()
				if u := owner.NoLoss(); (u.Unmet != "") != row.fails {
					t.Errorf("the next check says %q, want a failure: %t", u.Unmet, row.fails)
				}
				owner.End()
			}
		})
	}
}

func TestLastCheckOfStartFindsADuplicateWithAWarning(t *testing.T) {
	t.Parallel()
	type steps = []func(stage)
	type tests = []sharingTest
	one, duplicate := succeeded("order-1"), resending("order-1")
	warned := sharingTest{steps: steps{duplicate, one}, logs: warnsOfDuplicate}
	asked := sharingTest{steps: steps{resending("order-2"), succeeded("order-2"), looking}}
	twoEvents := sharingTest{steps: steps{sendingValue("order-1 a"), sendingValue("order-1 b"), one}, logs: warnsOfDuplicate}
	twoCalls := steps{resending("order-2"), succeeded("order-2"), succeeded("order-2")}
	inSubtest := func(c stage) { warned.run(t, c.Unchecked()) }
	const found = `Duplicated: "order-1" in`
	for name, row := range map[string]struct {
		tests tests
		fails string
	}{
		"only a warning":                    {tests{warned}, found},
		"later tests are not shown it":      {tests{warned, {steps: steps{looking}, option: minikafka.RequireNoLoss()}}, found},
		"a later test asks for its own":     {tests{warned, asked}, found},
		"an earlier test asks for its own":  {tests{asked, warned}, found},
		"the test asks for it":              {tests{asked}, ""},
		"the test asks before its call":     {tests{{steps: steps{duplicate, looking, one}, logs: warnsOfDuplicate}}, ""},
		"an enclosing test asks for it":     {tests{{steps: steps{inSubtest, looking}}}, ""},
		"the test fails for it":             {tests{{steps: warned.steps, option: minikafka.RequireNoLoss(), fails: found}}, ""},
		"only the calls show a duplicate":   {tests{twoEvents}, ""},
		"two calls explain a later one":     {tests{{steps: slices.Concat(steps{duplicate, one, looking}, twoCalls), logs: warnsOfDuplicate}}, ""},
		"two calls explain the audit's one": {tests{{steps: slices.Concat(twoCalls, twoEvents.steps), logs: warnsOfDuplicate}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &faketest.T{}
			faketest.Run(func() {
				suite := start(r, minikafka.RequireNoLoss(), minikafka.Topic("orders", 1))
				for _, test := range row.tests {
					test.run(t, suite.Unchecked())
				}
			})
			r.End()
			if !strings.Contains(r.Failure, row.fails) || (r.Failure == "") != (row.fails == "") {
				t.Errorf("the suite has failed with %q, want %q", r.Failure, row.fails)
			}
		})
	}
}
