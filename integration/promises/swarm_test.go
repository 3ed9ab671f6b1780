package promises

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/base/lists"
)

var swarm = flag.Bool("swarm", false, "run the swarm test with each of the bugs that it must find")

// formerBugs are bugs that releases have had. Changes with the same name are one bug.
var formerBugs = []bug{
	{
		"take a high watermark after a power cut has undone a truncation", "replication/marks.go",
		"if !r.alignedLocked(w.Epoch) {",
		"if !r.alignedLocked(w.Epoch) && !(BUG && r.isFollowerLocked(w.Epoch)) {",
	},
	{
		"empty a log whose conflicting term begins below a log start", "replication/align.go",
		"		if kept, err := r.log.Entry(index); err == nil {\n",
		"		if start := max(terms[0].Index, m.Terms[0].Index); BUG && start > 0 && terms[len(terms)-1].Index <= start {\n" +
			"			return false, nil\n		}\n		if kept, err := r.log.Entry(index); err == nil {\n",
	},
	{
		"delete empty entries that are not committed", "log/trim.go",
		"	keep, err := v.firstKept(tr.offset)\n",
		"	keep, err := v.firstKept(tr.offset)\n	if BUG {\n		keep, err = v.findOffset(tr.offset)\n	}\n",
	},
	{
		"rebuild producers from a compacted log", "log/snapshot_cleaned.go",
		"if err == nil && c.last > 0 {",
		"if err == nil && c.last > 0 && !BUG {",
	},
	{
		"count a queued marker as replicated", "server/internal/txnapi/write_txn_markers.go",
		"	return b.AppendMarker(",
		`	if queued, _ := replica.MarkerQueued(m.ProducerID, m.ProducerEpoch); BUG && bumps(m) && queued {
		for end := replica.Log().LogEndOffset(); ctx.Err() == nil; time.Sleep(time.Millisecond) {
			if hw, leads := replica.LeaderWatermark(); leads && hw >= end {
				return nil
			}
		}
	}
	return b.AppendMarker(`,
	},
	{
		"count a queued marker as replicated", "replication/verification.go",
		"func (r *Replica) unverifyLocked(",
		`func (r *Replica) MarkerQueued(producerID int64, epoch int16) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if q := r.producers[producerID]; BUG && q != nil {
		return q.state.MarkerWritten(producerID, epoch)
	}
	return r.log.CloneProducer(producerID).MarkerWritten(producerID, epoch)
}

func (r *Replica) unverifyLocked(`,
	},
	{
		"accept offsets behind a queued marker", "server/internal/coordinator/operations.go",
		"q.producer.ProducerID == b.ProducerID {",
		"q.producer.ProducerID == b.ProducerID && !(BUG && q.producer.ProducerEpoch == b.ProducerEpoch) {",
	},
	{
		"give a zombie's error to others", "server/internal/coordinator/operations.go",
		"			earlier = append(earlier, *q.producer)\n",
		"			if !BUG || q.producer.ProducerEpoch == b.ProducerEpoch {\n				earlier = append(earlier, *q.producer)\n			}\n",
	},
	{
		"give a zombie's error to others", "server/internal/coordinator/append.go",
		"if errors.Is(own, kerr.NotCoordinator) {",
		"if errors.Is(own, kerr.NotCoordinator) || BUG {",
	},
	{
		"give up transactions in a new epoch of their coordinator", "server/internal/coordinator/host.go",
		"rt.config.NewEpochShard == nil &&",
		"(rt.config.NewEpochShard == nil || BUG) &&",
	},
	{
		"give up transactions in a new epoch of their coordinator", "server/internal/txnapi/markers.go",
		"if err == nil || ctx.Err() != nil {",
		"if err == nil || ctx.Err() != nil || BUG && errors.Is(err, kerr.NotCoordinator) {",
	},
	{
		"let a producer's epoch overflow", "server/internal/transactions/shard.go",
		"n.Epoch == fencingEpoch {",
		"n.Epoch == fencingEpoch && !BUG {",
	},
	{
		"let a producer's epoch overflow", "server/internal/transactions/transaction.go",
		"{ return min(t.Epoch, fencingEpoch-1) + 1 }",
		"{\n	if BUG {\n		return t.Epoch + 1\n	}\n	return min(t.Epoch, fencingEpoch-1) + 1\n}",
	},
	{
		"let a request refill the cache of settings from older metadata", "server/broker/broker.go",
		"type Broker struct {\n",
		"var _ = BUG\n\ntype Broker struct {\n	cached sync.Map\n",
	},
	{ // The race needs the time that a broker with many topics spends here. In virtual time, a sleep of 1 ms stands for that.
		"let a request refill the cache of settings from older metadata", "server/broker/images.go",
		"	b.settings.Store(",
		"	if BUG && reconfigured {\n		b.cached.Clear()\n		notify.Sleep(b.Ctx, 1e6)\n	}\n	b.settings.Store(",
	},
	{
		"let a request refill the cache of settings from older metadata", "server/broker/settings.go",
		"	if newest := b.settings.Load();",
		`	if BUG {
		s, known := b.cached.Load(t)
		if !known {
			s = newTopicSettings(b.Values(m).Topic(t.Configs).Settings())
			b.cached.Store(t, s)
		}
		return s.(*TopicSettings)
	}
	if newest := b.settings.Load();`,
	},
	{
		"drop settings that a change of the ISR has overtaken", "replication/replica.go",
		"	r.configureLocked(a.Settings)\n",
		"	if !BUG || a.PartitionEpoch >= r.partitionEpoch {\n		r.configureLocked(a.Settings)\n	}\n",
	},
}

// firstFailure finds a seed that has failed, and why.
var firstFailure = regexp.MustCompile(`--- FAIL: TestSwarm/(MINIKAFKA_SEED=\d+).*\n.*?\.go:\d+: (.*)`)

// The swarm finds each former bug within 300 seeds.
func TestSwarmFindsFormerBugs(t *testing.T) {
	t.Parallel()
	if !*swarm {
		plant(t, formerBugs) // they still fit the source
		t.Skip("takes a few minutes: run make find-planted-bugs")
	}
	program := compile(t, formerBugs, "github.com/minikafka/minikafka/internal/testkit/swarm")
	for _, name := range slices.Compact(lists.Map(formerBugs, func(b bug) string { return b.name })) {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), program, "-test.failfast")
			cmd.Env = append(os.Environ(), "MINIKAFKA_BUG="+name, "MINIKAFKA_SEED=1", "MINIKAFKA_SEEDS=30")
			out, err := cmd.CombinedOutput()
			failure := firstFailure.FindSubmatch(out)
			if failure == nil {
				t.Fatalf("no seed has failed (%v):\n%s", err, out)
			}
			t.Logf("%s: %s", failure[1], failure[2])
		})
	}
}
