package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// inTraffic returns the findings of a run of a producer test, in which the workload has restarted brokers.
func inTraffic(library string, partitions int, changes ...change) []Finding {
	h := History{
		Traffic: &Traffic{Topic: "orders", Fault: "brokers restart", HasStarted: true},
		Sent:    []string{"orders"}, Sends: map[string]Sends{"orders": {Settings: Settings{Partitions: partitions}}},
		Clients: []string{library}, Libraries: []string{library},
	}
	all(changes...)(&h)
	return Judge(&h, nil, strictRules()).Findings
}

func advised(kind audit.Kind, steps advice.Remedy) change {
	f := audit.Finding{Kind: kind, Topic: "orders", Count: 1, Remedy: steps.In("")}
	f.Basis.Steps = steps
	return func(h *History) { h.Audit.Findings = append(h.Audit.Findings, f) }
}

func storedWithKey(key string) change {
	var stored match.Recorder
	stored.Add(match.Record{Key: key, Value: "order-1"})
	return func(h *History) { h.Outputs = map[string]Output{"orders": {Records: stored.Records()}} }
}

func TestAdviceOnPartitionsFollowsTheKeys(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		library, key string
		partitions   int
		want         advice.Remedy
	}{
		{"kafkajs", "", 3, advice.GiveKeys},
		{"kafkajs", "40", 3, advice.OnePartition},
		{"kafkajs", "", 1, nil},
		{"platformatic", "", 3, advice.OnePartition},
	} {
		f := inTraffic(c.library, c.partitions, storedWithKey(c.key), advised(audit.Lost, advice.OnePartition))[0]
		if want := c.want.In(""); f.Fix != want {
			t.Errorf("%s with the key %q and %d partitions gets %q, want %q", c.library, c.key, c.partitions, f.Fix, want)
		}
	}
}

func TestIdempotenceIsAdvisedOnlyIfItIsOff(t *testing.T) {
	t.Parallel()
	for _, isOn := range []bool{false, true} {
		producer := func(h *History) {
			h.Audit.Producers = []audit.Total{{Producer: audit.Producer{Acks: -1, Idempotent: isOn}}}
		}
		f := inTraffic("Java", 1, producer, advised(audit.Reordered, advice.Idempotence.Remedy()))[0]
		if strings.Contains(f.Fix, "idempotence") == isOn || slices.Contains(f.Flaws, lacksIdempotence) == isOn {
			t.Errorf("with idempotence %v, the fix is %q, and the flaws are %v", isOn, f.Fix, f.Flaws)
		}
	}
}

func TestLongRunAsksForTheUsualRetries(t *testing.T) {
	t.Parallel()
	f := inTraffic("Java", 1, func(h *History) {
		h.Accident.Outage = 35 * time.Second
		h.Traffic.Failed = []sent.Call{{ID: "order-1", Failed: true, Error: "timed out"}}
	})[0]
	if !strings.HasPrefix(f.Fix, "Retry for 30 s") {
		t.Errorf("the fix is %q", f.Fix)
	}
}

func TestDefectOfSeveralPartitionsNeedsThem(t *testing.T) {
	t.Parallel()
	stuck := func(h *History) { h.Traffic.Hang = "did not end" }
	for partitions, want := range map[int]string{1: "", 6: "@platformatic/kafka never finds a new leader"} {
		if got := inTraffic("platformatic", partitions, saw(Sent), stuck)[0].Mistake.Defect; got != want {
			t.Errorf("with %d partitions, the defect is %q, want %q", partitions, got, want)
		}
	}
}

func TestUnsentRecordsOfKafkajsSuggestItsDefect(t *testing.T) {
	t.Parallel()
	unacknowledged := func(h *History) { h.Audit.Findings[0].Basis.IsUnacknowledged = true }
	for library, want := range map[string]advice.Remedy{"kafkajs": advice.OnePartition, "Java": advice.ReturnErrors} {
		f := inTraffic(library, 6, storedWithKey("40"), advised(audit.Lost, advice.Unsent), unacknowledged)[0]
		if !strings.HasPrefix(f.Fix, want.In("")) {
			t.Errorf("%s gets %q, want %q first", library, f.Fix, want.In(""))
		}
	}
}

func TestNoAcksDoNotHideAMissingFlush(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]bool{"": true, "brokers restart": false} {
		f := inTraffic("Java", 1, advised(audit.Lost, advice.Unsent), func(h *History) {
			h.Audit.Producers = []audit.Total{{Producer: audit.Producer{Acks: 0}}}
			h.Audit.Findings[0].Producer = &h.Audit.Producers[0].Producer
			h.Traffic.Fault = fault
			h.Traffic.ClosesEarly = true
			h.Traffic.LacksLastRecord = true
		})[0]
		if !f.Steps.HasSetting(advice.AcksAll) || f.Steps.Has(advice.EndWithFlush) != want {
			t.Errorf("with the fault %q, the fix is %q", fault, f.Fix)
		}
	}
}

func TestFlushIsAdvisedOnlyIfItCanBeMissing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		traffic Traffic
		want    bool
	}{
		"a quick close in an outage":       {Traffic{Fault: "brokers are down", ClosesEarly: true}, true},
		"a close that waits in an outage":  {Traffic{Fault: "brokers are down", ClosesEarly: true, ClosesSlowly: true}, false},
		"a slow end without a fault":       {Traffic{ClosesEarly: true, ClosesSlowly: true}, true},
		"an awaited record without faults": {Traffic{}, true},
		"an awaited record in an outage":   {Traffic{Fault: "brokers are down"}, false},
	} {
		f := inTraffic("Java", 1, advised(audit.Lost, advice.Unsent), func(h *History) {
			h.Audit.Findings[0].Basis.IsUnacknowledged = true
			h.Traffic = &c.traffic
			h.Traffic.Topic = "orders"
			h.Traffic.LacksLastRecord = true
		})[0]
		if f.Steps.Has(advice.EndWithFlush) != c.want {
			t.Errorf("%s gets the fix %q", name, f.Fix)
		}
	}
}

func TestHangInCloseNamesOpenSendsBeforeAnExit(t *testing.T) {
	t.Parallel()
	for _, closesEarly := range []bool{true, false} {
		f := inTraffic("kafkajs", 1, func(h *History) {
			h.Traffic = &Traffic{Topic: "orders", Hang: "did not end", HasStarted: true, IsInClose: true, ClosesEarly: closesEarly}
		})[0]
		if (f.Steps[0] == awaitOpenSends[0]) != closesEarly {
			t.Errorf("with ClosesEarly = %v, the fix is %q", closesEarly, f.Fix)
		}
	}
}

func TestDroppedHandshakeNamesTheOptionOfFranzGo(t *testing.T) {
	t.Parallel()
	for library, want := range map[string]bool{"franz-go": true, "sarama": false} {
		f := inTraffic(library, 1, advised(audit.Lost, advice.Unsent), func(h *History) {
			h.Audit.Findings[0].Basis.IsUnacknowledged = true
			h.Traffic.DropsHandshakes = true
		})[0]
		if strings.Contains(f.Fix, "AlwaysRetryEOF") != want {
			t.Errorf("%s gets the fix %q", library, f.Fix)
		}
	}
}
