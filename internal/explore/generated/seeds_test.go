//go:build unix

package generated

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

var save = flag.String("save", "", "directory in which each seed gets one with its saved runs")

const (
	// sample is the number of seeds of each test, which MINIKAFKA_SEEDS multiplies.
	sample = 4
	// longSearch is the number of seeds from which a test may be slow, and its rates are meaningful.
	longSearch = 100
	// atOnce is the number of seeds at a time. They mostly wait.
	atOnce = 24
)

// quickSeeds returns a few seeds that take only seconds, unless the user has asked for a single seed or a long search.
func quickSeeds(t *testing.T, isQuick func(uint64) bool) []uint64 {
	seeds := seed.Several(t, sample)
	if len(seeds) == 1 || len(seeds) >= longSearch {
		return seeds
	}
	var quick []uint64
	for n := seeds[0]; len(quick) < min(len(seeds), 2*sample); n++ {
		if isQuick(n) {
			quick = append(quick, n)
		}
	}
	return quick
}

// trial is what has become of a seed.
type trial struct {
	// undecided is why explore could not tell, or "".
	undecided string
	// planted is set if the program has a mistake, and shows if the books show it.
	planted, shows bool
}

// score counts seeds.
type score struct{ undecided, planted, showing int }

func (s *score) add(result trial) {
	if result.undecided != "" {
		s.undecided++
	}
	if result.planted {
		s.planted++
	}
	if result.shows {
		s.showing++
	}
}

// showsTooFew reports whether the books show less than four in five of the planted mistakes.
func (s *score) showsTooFew() bool { return s.showing*5 < s.planted*4 }

// trySeeds tries each seed in a subtest.
func trySeeds(t *testing.T, seeds []uint64, try func(*testing.T, uint64) trial) (total score) {
	results := make([]trial, len(seeds))
	var running sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for i, n := range seeds {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(fmt.Sprint(n), func(t *testing.T) {
				results[i] = try(t, n)
				if results[i].undecided != "" {
					t.Log(results[i].undecided)
				}
				if results[i].planted {
					t.Log("the books show the mistake:", results[i].shows)
				}
			})
		})
	}
	running.Wait()
	for _, result := range results {
		total.add(result)
	}
	t.Logf("%d seeds: %d could not tell; the books show %d of %d planted mistakes", len(seeds), total.undecided, total.showing, total.planted)
	return total
}

// saveIn creates the directory for the saved runs of a seed. It returns "" without -save.
func saveIn(t *testing.T, name string) string {
	if *save == "" {
		return ""
	}
	dir := filepath.Join(*save, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

// carryOut carries out a run on a fresh cluster, and reads its books. env selects the program.
func carryOut[T any](ctx context.Context, r *supervisor.Run, s switches, read func(cluster.Cluster, books) (T, error), env ...string) (T, error) {
	var nothing T
	dir, err := os.MkdirTemp("", "books") // the path of a socket must be short
	if err != nil {
		return nothing, err
	}
	defer os.RemoveAll(dir)
	c, err := s.start()
	if err != nil {
		return nothing, err
	}
	defer c.Close()
	if err := r.Execute(ctx, c, append(env, brokersEnv+"="+c.Bootstrap(), dirEnv+"="+dir)); err != nil {
		return nothing, err
	}
	return read(c, books(dir))
}
