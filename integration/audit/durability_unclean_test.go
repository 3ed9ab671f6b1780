package audit_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// TestDurabilityWithUncleanElections lets franz-go produce, and consume in a group, while all partitions lose records
// in unclean elections. The audit must name the delivered records that are gone, and the cluster must not blame itself.
func TestDurabilityWithUncleanElections(t *testing.T) {
	t.Parallel()
	c := libraries.All[0]
	if !libraries.IsChosen(c.Name) {
		t.Skipf("only %s takes this test", c.Name)
	}
	p := c.Program(t, libraries.BuildGolang(t))
	for _, s := range seed.Several(t, 1) {
		for _, policy := range []string{"delete", "compact,delete"} {
			t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d,%s", s, policy), func(t *testing.T) {
				t.Parallel()
				// Retention deletes nothing, so that each missing record needs another explanation.
				o := newOrdeal(t, p, policy, 24*time.Hour, s,
					minikafka.Config("min.insync.replicas", "1"), minikafka.Config("unclean.leader.election.enable", "true"),
					minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Config("log.roll.ms", "100"))
				o.Accept("lost")
				o.passUncleanly()
				o.compareWithAudit()
			})
		}
	}
}

// passUncleanly lets each broker in turn be the only one with the latest records, and then fail.
func (o *ordeal) passUncleanly() {
	o.Coordinator(group)
	start(o.t, o.program, "consume", o.Bootstrap())
	o.startProducer()
	defer func() { o.finish() }()
	o.awaitDelivery(libraries.Starting)
	for i := range uint64(3) {
		alone := o.Broker(int32((o.seed + i) % 3))
		second, third := o.others(alone)
		second.Crash()
		third.Shutdown()
		o.awaitDelivery(libraries.Patience)
		moment()
		alone.Crash()
		second.Restart()
		o.awaitDelivery(libraries.Patience)
		third.Restart()
		alone.Restart()
		o.WaitHealthy()
	}
}

func (o *ordeal) compareWithAudit() {
	report := o.Audit()
	named := map[string]bool{}
	lastOfKey := map[string]bool{} // named because compaction has removed them
	for _, f := range report.Lost() {
		for _, r := range f.All {
			named[r.Value] = true
			lastOfKey[r.Value] = lastOfKey[r.Value] || strings.Contains(f.Cause, "the last value of a key")
		}
	}
	// Compaction may have removed values in favour of one that an election has then lost. The audit names the last of them.
	explained := func(value int) bool {
		key := value / (partitions * keyRun)
		for later := value + partitions; o.compacts && later/(partitions*keyRun) == key; later += partitions {
			if lastOfKey[strconv.Itoa(later)] {
				return true
			}
		}
		return named[strconv.Itoa(value)]
	}
	gone := 0
	for partition := range int32(partitions) {
		var delivered []int
		for value := int(partition); value < len(o.sentTimes()); value += partitions {
			if o.delivered(value) {
				delivered = append(delivered, value)
			}
		}
		records := o.Records(topic, partition)
		lost := o.lost(delivered, records)
		gone += len(lost)
		if unnamed := slices.DeleteFunc(lost, explained); len(unnamed) > 0 {
			o.t.Errorf("the audit does not name these lost records: %v\n%v", unnamed, report)
		}
		if i := slices.IndexFunc(records, func(r minikafka.Record) bool { return named[string(r.Value)] }); i >= 0 {
			o.t.Errorf("the audit calls this record lost: %v\n%v", records[i], report)
		}
	}
	o.t.Logf("%d records sent in %v; %d delivered ones are certainly lost, and the audit names %d",
		len(o.sentTimes()), time.Since(o.sentTimes()[0]).Round(time.Second), gone, len(named))
	if len(named) == 0 {
		o.t.Error("no record was lost")
	}
}
