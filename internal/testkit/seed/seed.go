// Package seed seeds randomised tests. Tests log their seed, and set MINIKAFKA_SEED to it to
// repeat a failure.
//
// A plain go test must be quick and repeatable, so it always runs the same quarter of each sample, with seeds from 1.
// With MINIKAFKA_SEED or MINIKAFKA_SEEDS, samples have their full size. A test that -run names is never skipped.
package seed

import (
	"cmp"
	"crypto/sha256"
	"flag"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Name() string
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
	Skip(args ...any)
}

// fraction divides the samples of a plain go test.
const fraction = 4

// Given reports whether a seed or a number of seeds was asked for.
func Given() bool { return givenSeed() != "" || os.Getenv("MINIKAFKA_SEEDS") != "" }

// inName matches the seed in the name of a subtest.
var inName = regexp.MustCompile(`MINIKAFKA_SEED=(\d+)`)

// givenSeed returns MINIKAFKA_SEED, or else the seed of the subtest that -run names, or "".
func givenSeed() string {
	named := ""
	if match := inName.FindStringSubmatch(runPattern()); match != nil {
		named = match[1]
	}
	return cmp.Or(os.Getenv("MINIKAFKA_SEED"), named)
}

// runPattern returns the value of -run.
func runPattern() string {
	run := flag.Lookup("test.run")
	if run == nil { // The flag does not exist yet while package variables are initialized.
		return ""
	}
	return run.Value.String()
}

// NamesSubtests reports whether -run chooses subtests. A sample must not keep those from starting.
func NamesSubtests() bool { return strings.Contains(runPattern(), "/") }

// isPlain reports whether tests may be skipped to save time. Under -run, every test that starts has been asked for.
func isPlain() bool { return !Given() && runPattern() == "" }

// Sample returns how many of n rounds a test makes. A repetition with the seed should begin with the same rounds.
func Sample(n int) int {
	if Given() {
		return n
	}
	return (n + fraction - 1) / fraction
}

// SkipOutsideSample leaves three in four cases of a generated table out of a plain go test. It chooses them by their names.
func SkipOutsideSample(t TB) {
	t.Helper()
	hash := sha256.Sum256([]byte(t.Name()))
	if isPlain() && hash[0]%fraction != 0 {
		t.Skip("this case is not in the sample: name it with -run, or set MINIKAFKA_SEEDS=1")
	}
}

// SkipUnlessGiven leaves a test out of a plain go test, because even one of its seeds takes many seconds of real time.
func SkipUnlessGiven(t TB) {
	t.Helper()
	if isPlain() {
		t.Skip("this test is slow: name it with -run, or set MINIKAFKA_SEEDS=1")
	}
}

// New returns the first seed of [Several], and logs it.
func New(t TB) uint64 {
	t.Helper()
	return Several(t, 1)[0]
}

// Rand returns random numbers with a seed from New.
func Rand(t TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(New(t), 0))
}

// Several returns a [Sample] of n consecutive seeds, and logs the first, which is MINIKAFKA_SEED or else 1.
// MINIKAFKA_SEEDS multiplies n. Without it, MINIKAFKA_SEED is the only seed. By itself, it searches from a random seed.
func Several(t TB, n int) []uint64 {
	t.Helper()
	first := uint64(1)
	text := givenSeed()
	if text != "" {
		var err error
		if first, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("MINIKAFKA_SEED=%s is not a number: %v", text, err)
		}
	} else if Given() {
		first = rand.Uint64()
	}
	if more, err := strconv.Atoi(os.Getenv("MINIKAFKA_SEEDS")); err == nil {
		n *= more
	} else if text != "" {
		n = 1
	}
	t.Logf("MINIKAFKA_SEED=%d", first)
	seeds := make([]uint64, Sample(n))
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	return seeds
}
