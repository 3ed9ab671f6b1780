package audit

import "testing"

func TestNotJudgedExcusesOnlyItsTopicAndKinds(t *testing.T) {
	t.Parallel()
	const tooFew, tooMany = "silently counts too few lost records in orders", "counts too many lost records in orders"
	for _, row := range []struct {
		name, topic string
		kinds       []Kind
		lost        int64
		want        string
	}{
		{"fewer, with an excuse", "orders", needAttempts, 1, ""},
		{"fewer, with an excuse for all topics", anyTopic, needAttempts, 1, ""},
		{"fewer, with an excuse for another topic", "payments", needAttempts, 1, tooFew},
		{"fewer, with an excuse for another kind", "orders", needCommits, 1, tooFew},
		{"more, with an excuse", "orders", needAttempts, 3, ""},
		{"more, with an excuse for another topic", "payments", needAttempts, 3, tooMany},
		{"more, with an excuse for another kind", "orders", needWholeLog, 3, tooMany},
	} {
		small, large := newDraft(), newDraft()
		large.add(Finding{Kind: Lost, Topic: "orders", Count: 2})
		small.add(Finding{Kind: Lost, Topic: "orders", Count: row.lost})
		small.omit(row.topic, row.kinds, "something", "it is forgotten")
		if got := difference(small.clone().Report, large.Report); got != row.want {
			t.Errorf("%s: the difference is %q, want %q", row.name, got, row.want)
		}
	}
}

func TestUnjudgedSendsExcuseNoFindingOfConsumers(t *testing.T) {
	t.Parallel()
	for kind, want := range map[Kind]string{Duplicated: "", Skipped: "silently counts too few skipped records in orders"} {
		small, large := newDraft(), newDraft()
		large.add(Finding{Kind: kind, Topic: "orders", Count: 1})
		small.sent["orders"] = sendTotal{}
		small.omit("orders", needCommits, "something", "it is forgotten")
		exempt := incomparable(small.Report, nil)
		if got := difference(comparablePart(small.Report, exempt), comparablePart(large.Report, exempt)); got != want {
			t.Errorf("%s: the difference is %q, want %q", kind, got, want)
		}
	}
}
