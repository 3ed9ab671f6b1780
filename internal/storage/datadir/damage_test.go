package datadir_test

import (
	"errors"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

var flips = flag.Int("flips", 30, "how many bits TestDamage flips")

// TestDamage damages one file at a time. The cluster has all data, or refuses and names the file. The repair that it
// suggests then loses nothing that the refusal has not named.
func TestDamage(t *testing.T) {
	t.Parallel()
	random := seed.Rand(t)
	older, killed, closed := sample(t, 1, fillSingles)
	outcomes := map[string]int{}
	// The sizes of the files vary, so the place of a damage is logged, and is not a part of the name of its case.
	try := func(kind, name string, damaged files, place ...any) {
		t.Run(name+" "+kind, func(t *testing.T) {
			seed.SkipOutsideSample(t)
			defer func() {
				if t.Failed() {
					t.Log(place...)
				}
			}()
			o := options(damaged.write(t, t.TempDir()))
			c, refusal := mini.New(o)
			if refusal == nil {
				defer func() { must(t, c.Close()) }()
				whole(t, c)
				checkSingles(t, c, "")
				outcomes[kind+": opened, whole"]++
				return
			}
			checkRefusal(t, refusal, damaged, o.DataDir, name, "Put the good file back")
			if !strings.Contains(refusal.Error(), "--accept-loss") {
				t.Fatalf("the directory is lost without a backup: %v", refusal)
			}
			c = repair(t, o, name, refusal.Error())
			whole(t, c)
			lost := checkSingles(t, c, refusal.Error())
			outcomes[kind+": repaired"]++
			outcomes[kind+": repaired with a loss"] += min(1, lost)
			outcomes[kind+": records lost"] += lost
		})
	}
	for _, good := range []files{killed, closed} {
		names := good.names()
		for _, name := range names {
			try("emptied", name, good.with(name, ""))
			try("cut", name, good.with(name, good[name][:random.IntN(len(good[name]))]))
			try("removed", name, good.without(name))
			try("older", name, good.with(name, older[name]))
		}
		for range *flips / 2 {
			name := names[random.IntN(len(names))]
			data := []byte(good[name])
			at, bit := random.IntN(len(data)), random.IntN(8)
			if page := os.Getpagesize(); len(data) > page && random.IntN(2) == 0 {
				at = at/page*page + at%96 // the structure of a page is at its front
			}
			data[at] ^= 1 << bit
			try("flipped", name, good.with(name, string(data)), "byte", at, "bit", bit)
		}
	}
	for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
		t.Log(outcome, outcomes[outcome])
	}
}

// TestRepairs follows the advice of each refusal.
func TestRepairs(t *testing.T) {
	t.Parallel()
	older, _, good := sample(t, 3)
	replace := func(name, old, with string) string { return strings.ReplaceAll(good[name], old, with) }
	for _, c := range []struct{ name, data, words string }{
		{"broker-0.db", replace("broker-0.db", "amount=2", "amount=9"), "wrong checksum"},
		{"broker-0.db", replace("broker-0.db", strings.Repeat("x", 4400), strings.Repeat("x", 4399)+"y"), "wrong checksum"},
		{"broker-1.db", older["broker-1.db"], "older copy"},
		{"broker-2.db", good["broker-1.db"], `belongs to broker "1"`},
		{"controller-0.db", replace("controller-0.db", "orders", "orderz"), "wrong checksum"},
		{"cluster.json", "{", "--accept-loss"},
	} {
		t.Run(c.name+" "+c.words, func(t *testing.T) {
			o := options(good.with(c.name, c.data).write(t, t.TempDir()))
			o.Controllers = 3
			whole(t, repair(t, o, c.name, refused(t, o, c.name, c.words)))
		})
	}
	o := options(good.without("controller-0.db", "controller-2.db").write(t, t.TempDir()))
	o.Controllers = 3
	refused(t, o, "controller-0.db, controller-2.db")
	files{"controller-2.db": good["controller-2.db"]}.write(t, o.DataDir)
	whole(t, start(t, o))
}

// Each start takes a snapshot of the metadata. That must not make the logs of an unknown topic look as if it was deleted.
func TestOlderSnapshotWithoutCommits(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	for range 3 {
		must(t, start(t, o).Close())
	}
	older := read(t, o.DataDir)
	c := start(t, o)
	fill(t, c.Addrs())
	must(t, c.Close())
	mixed := read(t, o.DataDir).without("commits", copyFile).with(controllerFile, older[controllerFile])
	refused(t, options(mixed.write(t, t.TempDir())), controllerFile, "does not fit")
}

func TestOlderControllerWithoutCommits(t *testing.T) {
	t.Parallel()
	older, _, good := sample(t, 1)
	refused(t, options(good.without("commits", copyFile).with("controller-0.db", older["controller-0.db"]).write(t, t.TempDir())), "controller-0.db", "does not fit")
}

func TestOnlyCopyIsMissing(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1, Replicas: map[int32][]int32{0: {0, 1}}}}
	c := start(t, o)
	produce(t, c, "on both")
	must(t, c.Brokers()[1].Shutdown(), c.WaitISR("orders", 0, 0))
	produce(t, c, "on broker 0")
	must(t, c.Brokers()[0].Shutdown(), os.Remove(filepath.Join(o.DataDir, datadir.BrokerFile(0))))
	if err := c.Brokers()[0].Restart(); !errors.Is(err, cluster.ErrDataDir) {
		t.Fatalf("the restart without a file: %v", err)
	}
	must(t, c.Close())
	refused(t, o, "broker-0.db", "orders/0", "--accept-loss")
	o.AcceptLoss = true
	if got, err := start(t, o).Records("orders"); err != nil || len(got) != 1 {
		t.Errorf("%v, %v", got, err)
	}
}

func TestDamageWhileRunning(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Brokers, o.Topics = 1, []cluster.Topic{{Name: "orders", Partitions: 1}}
	c := start(t, o)
	produce(t, c, "amount=100")
	must(t, c.Close())
	c = start(t, o) // without the record in memory
	f, err := os.OpenFile(filepath.Join(o.DataDir, "broker-0.db"), os.O_WRONLY, 0)
	must(t, err)
	defer f.Close()
	data := running(t, c)["broker-0.db"]
	for at := range len(data) {
		if strings.HasPrefix(data[at:], "amount=100") {
			_, err := f.WriteAt([]byte("amount=900"), int64(at))
			must(t, err)
		}
	}
	if got, err := c.Records("orders"); !errors.Is(err, log.ErrCorruptFile) {
		t.Errorf("%v, %v", got, err)
	}
}

func produce(t testing.TB, c *mini.Cluster, value string) {
	t.Helper()
	_, err := c.Produce("orders", 0, cluster.Values(value)...)
	must(t, err)
}

// TestLongestLogLeads starts a cluster in which unclean elections could choose a replica that is behind.
func TestLongestLogLeads(t *testing.T) {
	t.Parallel()
	older, _, good := sample(t, 1)
	for id := range int32(3) {
		a, b := datadir.BrokerFile(id), datadir.BrokerFile((id+1)%3)
		o := options(good.with(a, older[a]).without(b).write(t, t.TempDir()))
		o.AcceptLoss = true
		c := start(t, o)
		whole(t, c)
		must(t, c.Brokers()[id].Crash(), os.Remove(filepath.Join(o.DataDir, a)), c.Brokers()[id].Restart())
		whole(t, c)
	}
}
