package datadir_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/cluster"
)

// repair does what a refusal suggests about a file, and checks that a damaged one is kept.
func repair(t *testing.T, o cluster.Options, name, refusal string) *mini.Cluster {
	t.Helper()
	before := read(t, o.DataDir)
	if strings.Contains(refusal, "remove it") {
		must(t, os.RemoveAll(filepath.Join(o.DataDir, name)))
	}
	o.AcceptLoss = strings.Contains(refusal, "--accept-loss")
	c := start(t, o)
	if strings.Contains(refusal, ".damaged") {
		if kept, err := os.ReadFile(filepath.Join(o.DataDir, name+".damaged")); err != nil || string(kept) != before[name] {
			t.Errorf("the damaged file is not kept: %v", err)
		}
	}
	return c
}

// The topic single has two partitions with one replica on each broker. The odd ones begin after deleted records.
const singlePartitions, singleRecords, singleDeleted = 6, 8, 3

func singleValue(partition int32, offset int) string {
	return fmt.Sprintf("single %d/%d %s", partition, offset, strings.Repeat("y", offset%3*2100))
}

func fillSingles(t *testing.T, c *mini.Cluster) {
	t.Helper()
	topic := cluster.Topic{Name: "single", Partitions: singlePartitions, Replicas: map[int32][]int32{}}
	for p := range int32(singlePartitions) {
		topic.Replicas[p] = []int32{p / 2}
	}
	must(t, c.CreateTopic(topic))
	var starts kadm.Offsets
	for p := range int32(singlePartitions) {
		for offset := 0; offset < singleRecords; offset += 2 {
			_, err := c.Produce("single", p, cluster.Values(singleValue(p, offset), singleValue(p, offset+1))...)
			must(t, err)
		}
		starts.AddOffset("single", p, int64(p%2*singleDeleted), -1)
	}
	ctx, cl := client(t, c.Addrs())
	deleted, err := kadm.NewClient(cl).DeleteRecords(ctx, starts)
	must(t, err, deleted.Error())
}

// checkSingles returns how many records of single are lost, and fails if a refusal has not announced that.
func checkSingles(t *testing.T, c *mini.Cluster, refusal string) (lost int) {
	t.Helper()
	for p := range int32(singlePartitions) {
		promised := singleRecords
		if m := regexp.MustCompile(fmt.Sprintf(`single/%d(?: from offset (\d+))?`, p)).FindStringSubmatch(refusal); m != nil {
			promised, _ = strconv.Atoi(m[1])
		}
		records, err := c.Records("single", p)
		must(t, err)
		for _, r := range records {
			if string(r.Value) != singleValue(p, int(r.Offset)) {
				t.Errorf("single/%d has %.30q at offset %d", p, r.Value, r.Offset)
			}
		}
		for offset := int(p) % 2 * singleDeleted; offset < singleRecords; offset++ {
			if slices.ContainsFunc(records, func(r cluster.Record) bool { return r.Offset == int64(offset) }) {
				continue
			}
			if lost++; offset < promised {
				t.Errorf("single/%d has lost offset %d after: %s", p, offset, refusal)
			}
		}
		_, err = c.Produce("single", p, cluster.Values("more")...)
		must(t, err)
	}
	return lost
}

func TestARepairCostsOnlyWhatIsDamaged(t *testing.T) {
	t.Parallel()
	_, _, good := sample(t, 1, fillSingles)
	const name = "broker-0.db"
	for _, c := range []struct {
		what, old, with, says string
		lost                  int
	}{
		{"a replicated record", "amount=2", "amount=9", "no records are lost; partitions that are copied from other brokers: 1", 0},
		{"the only copy of a record", "single 1/6", "single 1/9", "it loses any records of single/1 from offset 6", 2},
		{"the state of all partitions", "vcluster.id", "vcluster.ie", "no records are lost", 0},
	} {
		t.Run(c.what, func(t *testing.T) {
			o := options(good.with(name, strings.ReplaceAll(good[name], c.old, c.with)).write(t, t.TempDir()))
			refusal := refused(t, o, c.says, ".damaged")
			repaired := repair(t, o, name, refusal)
			whole(t, repaired)
			if lost := checkSingles(t, repaired, refusal); lost != c.lost {
				t.Errorf("%d records are lost", lost)
			}
			must(t, repaired.Close())
			whole(t, start(t, o))
		})
	}
}

// TestAnInterruptedRepairGoesOn ends a repair of three files after any one was replaced. Two of the new files
// lack the damaged partition, and must not pass for whole copies of it.
func TestAnInterruptedRepairGoesOn(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	c := start(t, o)
	produce(t, c, "before")
	produce(t, c, "DAMAGED")
	must(t, c.Close())
	damaged := read(t, o.DataDir)
	for name, data := range damaged {
		damaged[name] = strings.ReplaceAll(data, "DAMAGED", "EAMAGED")
	}
	d, err := datadir.Open(datadir.Options{Path: damaged.write(t, o.DataDir), Controllers: 1, AcceptLoss: true, Warn: func(m string) { t.Log(m) }})
	must(t, err)
	must(t, d.Prepare())
	d.Close()
	repaired := read(t, o.DataDir)
	for id := range int32(3) {
		name := datadir.BrokerFile(id)
		o.DataDir = damaged.with(name, repaired[name]).write(t, t.TempDir())
		c = repair(t, o, datadir.BrokerFile((id+1)%3), refused(t, o))
		must(t, c.WaitHealthy())
		if got, err := c.Records("orders"); err != nil || !slices.Equal(cluster.Strings(got), []string{"before"}) {
			t.Errorf("after %s was replaced: %q, %v", name, cluster.Strings(got), err)
		}
	}
}

// TestARepairLeavesNoTransactionOpen loses a marker on all replicas.
func TestARepairLeavesNoTransactionOpen(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	c := start(t, o)
	ctx, cl := client(t, c.Addrs(), kgo.TransactionalID("billing"), kgo.DefaultProduceTopic("orders"))
	produce(t, c, "before")
	must(t, cl.BeginTransaction(), cl.ProduceSync(ctx, kgo.StringRecord("half")).FirstErr())
	produce(t, c, "beside")
	produce(t, c, "DAMAGED")
	franz.AwaitPartitions(t, cl, "orders")
	must(t, cl.EndTransaction(ctx, kgo.TryCommit), c.Close())
	all := read(t, o.DataDir)
	for name, data := range all {
		all[name] = strings.ReplaceAll(data, "DAMAGED", "EAMAGED")
	}
	all.write(t, o.DataDir)
	c = repair(t, o, "broker-1.db", refused(t, o, "broker-0.db", "broker-2.db", "orders/0 from offset 3"))
	must(t, c.WaitHealthy())
	produce(t, c, "after")
	if got, err := c.Records("orders"); err != nil || !slices.Equal(cluster.Strings(got), []string{"before", "beside", "after"}) {
		t.Errorf("%v, %v", got, err)
	}
}

// TestDamagedLogWithoutItsStateIsNamedInFull damages a log whose first records were deleted, and the state that says so.
// Nothing then shows whether the records before the first readable one were deleted or lost.
func TestDamagedLogWithoutItsStateIsNamedInFull(t *testing.T) {
	t.Parallel()
	_, _, good := sample(t, 1, fillSingles)
	const name = "broker-0.db"
	damage := strings.NewReplacer("vcluster.id", "vcluster.ie", "single 1/6", "single 1/9")
	o := options(good.with(name, damage.Replace(good[name])).write(t, t.TempDir()))
	refusal := refused(t, o, "it loses any records of single/1")
	records, err := repair(t, o, name, refusal).Records("single", 1)
	must(t, err)
	// Deleted records are erased in the background, so the file may still have had them.
	hasStart := len(records) > 0 && records[0].Offset == 0
	if strings.Contains(refusal, "single/1 from offset") != hasStart {
		t.Errorf("the repaired log begins at offset 0: %t, but the refusal was: %s", hasStart, refusal)
	}
}
