// Package seed seeds randomised tests. Tests log their seed, and set MINIKAFKA_SEED to it to
// repeat a failure.
//
// A plain go test must be quick, so it runs a quarter of each sample. With MINIKAFKA_SEED or MINIKAFKA_SEEDS, as in CI,
// samples have their full size.
package seed

import (
	"math/rand/v2"
	"os"
	"strconv"
)

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
	Skip(args ...any)
}

// fraction divides the samples of a plain go test.
const fraction = 4

// Given reports whether MINIKAFKA_SEED or MINIKAFKA_SEEDS is set.
func Given() bool { return os.Getenv("MINIKAFKA_SEED") != "" || os.Getenv("MINIKAFKA_SEEDS") != "" }

// Sample returns how many of n rounds a test makes. A repetition with the seed should begin with the same rounds.
func Sample(n int) int {
	if Given() {
		return n
	}
	return (n + fraction - 1) / fraction
}

// SkipOutsideSample leaves three in four cases of a generated table out of a plain go test, at random.
func SkipOutsideSample(t TB) {
	t.Helper()
	if !Given() && rand.IntN(fraction) > 0 {
		t.Skip("this case is not in the sample: MINIKAFKA_SEEDS=1 runs all, as CI does")
	}
}

// SkipUnlessGiven leaves a test out of a plain go test, because even one of its seeds takes many seconds of real time.
func SkipUnlessGiven(t TB) {
	t.Helper()
	if !Given() {
		t.Skip("this test is slow: MINIKAFKA_SEEDS=1 runs it, as CI does")
	}
}

// New returns the seed in MINIKAFKA_SEED, or else a random one, and logs it.
func New(t TB) uint64 {
	t.Helper()
	return Several(t, 1)[0]
}

// Rand returns random numbers with a seed from New.
func Rand(t TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(New(t), 0))
}

// Several returns a [Sample] of n consecutive seeds, and logs the first, which is MINIKAFKA_SEED or else random.
// MINIKAFKA_SEEDS multiplies n. Without it, MINIKAFKA_SEED is the only seed.
func Several(t TB, n int) []uint64 {
	t.Helper()
	first := rand.Uint64()
	text := os.Getenv("MINIKAFKA_SEED")
	if text != "" {
		var err error
		if first, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("MINIKAFKA_SEED=%s is not a number: %v", text, err)
		}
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
