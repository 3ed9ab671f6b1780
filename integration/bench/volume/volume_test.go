package volume

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/allocated"
	"github.com/minikafka/minikafka/internal/testkit/cputime"
)

var (
	measure = flag.Bool("measure", false, "run TestVolume; make bench-volume sets it")
	profile = flag.String("profile", "", "write CPU profiles of the operations whose names contain this text")
)

// shape is the traffic of the smaller run.
type shape struct {
	name                                  string
	batches, records, valueBytes, writers int
}

var (
	large        = shape{name: "large", batches: 100, records: 100, valueBytes: 9980, writers: 2} // 1 MB each
	medium       = shape{name: "medium", batches: 500, records: 100, valueBytes: 150, writers: 8} // 16 kB each, as from Java
	tiny         = shape{name: "tiny", batches: 20_000, records: 1, valueBytes: 20, writers: 64}
	transactions = shape{name: "tiny", batches: 5000, records: 1, valueBytes: 20, writers: 32}
)

func TestVolume(t *testing.T) {
	if !*measure {
		t.Skip("make bench-volume runs this")
	}
	for _, scenario := range []struct {
		name   string
		play   func(*run)
		shapes []shape
	}{
		{"life", life, []shape{large, tiny}},
		{"copies", copies, []shape{large, tiny}},
		{"divergence", divergence, []shape{large, tiny}},
		{"retention", retention, []shape{large, tiny}},
		{"compaction", compaction, []shape{large, tiny}},
		{"share", shareGroup, []shape{large, medium, tiny}},
		{"transactions", abortedTransactions, []shape{transactions}},
		{"producers", manyProducers, []shape{tiny}},
		{"commits", offsetCommits, []shape{tiny}},
	} {
		for _, s := range scenario.shapes {
			name := scenario.name + "/" + s.name
			t.Run(name+"/temporary", func(t *testing.T) { compare(t, run{shape: s}, scenario.play) })
			t.Run(name+"/synced", func(t *testing.T) { compare(t, run{shape: s, hasDataDir: true}, scenario.play) })
		}
	}
	for _, scenario := range []struct {
		name  string
		play  func(*run)
		steps int
	}{
		{"starts", starts, 20},
		{"leaders", leaderChanges, 200},
		{"topics", manyTopics, 200},
		{"acls", manyACLs, 500},
		{"shared", sharedCluster, 500},
	} {
		t.Run("history/"+scenario.name, func(t *testing.T) { compare(t, run{shape: shape{batches: scenario.steps}}, scenario.play) })
	}
}

// compare plays a scenario at both sizes, and prints a row for each operation.
func compare(t *testing.T, base run, play func(*run)) {
	costsAt := func(factor int) []cost {
		r := base
		r.batches *= factor
		t.Run(fmt.Sprint("x", factor), func(t *testing.T) {
			r.t = t
			play(&r)
		})
		return r.costs
	}
	once, tenfold := costsAt(1), costsAt(10)
	table := fmt.Sprintf("%s\n%-34s %23s %27s %13s", t.Name(), "", "CPU ms, ratio", "allocated MB, ratio", "heap +MB")
	for i := range min(len(once), len(tenfold)) {
		a, b := once[i], tenfold[i]
		cpu, bytes := b.cpuMs/a.cpuMs, b.allocatedMB/a.allocatedMB
		table += fmt.Sprintf("\n%-34s %8.0f %7.0f %6.1f %11.1f %8.1f %6.1f %7.0f %5.0f",
			a.operation, a.cpuMs, b.cpuMs, cpu, a.allocatedMB, b.allocatedMB, bytes, a.heapMB, b.heapMB)
		if max(cpu, bytes) > 20 {
			table += "  above 20"
		}
	}
	t.Log(table)
}

// cost is what one operation has used. heapMB is the largest growth of the live heap.
type cost struct {
	operation                  string
	cpuMs, allocatedMB, heapMB float64
}

func (r *run) measure(operation string, f func()) cost {
	runtime.GC()
	if *profile != "" && strings.Contains(operation, *profile) {
		file, err := os.CreateTemp("", "volume-*.pprof")
		check(err)
		defer file.Close()
		r.t.Logf("the profile of %q is %s", operation, file.Name())
		check(pprof.StartCPUProfile(file))
		defer pprof.StopCPUProfile()
	}
	c := cost{operation: operation}
	r.excluded = cost{}
	before := cputime.Used()
	c.allocatedMB = float64(allocated.Bytes(func() { c.heapMB = heapGrowthMB(f) })) / 1e6
	c.cpuMs = (cputime.Used() - before).Seconds() * 1000
	c.cpuMs -= r.excluded.cpuMs
	c.allocatedMB -= r.excluded.allocatedMB
	r.costs = append(r.costs, c)
	return c
}

// exclude runs a part of a measured operation that does not count.
func (r *run) exclude(f func()) {
	before := cputime.Used()
	r.excluded.allocatedMB += float64(allocated.Bytes(f)) / 1e6
	r.excluded.cpuMs += (cputime.Used() - before).Seconds() * 1000
}

// heapGrowthMB samples what the garbage collector has found alive while f runs.
func heapGrowthMB(f func()) float64 {
	live := func() float64 {
		s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(s)
		return float64(s[0].Value.Uint64()) / 1e6
	}
	before := live()
	done, result := make(chan struct{}), make(chan float64)
	go func() {
		for peak := before; ; peak = max(peak, live()) {
			select {
			case <-time.After(20 * time.Millisecond):
			case <-done:
				result <- max(peak, live()) - before
				return
			}
		}
	}()
	f()
	close(done)
	return <-result
}

// awaitIdle waits until the cleaner and the erasure of deleted records have ended. Only the use of the processor shows that.
func (r *run) awaitIdle() {
	for began := time.Now(); time.Since(began) < waitLimit; {
		before := cputime.Used()
		time.Sleep(500 * time.Millisecond)
		if cputime.Used()-before < 25*time.Millisecond {
			return
		}
	}
	r.t.Fatalf("the brokers are still busy after %v", waitLimit)
}
