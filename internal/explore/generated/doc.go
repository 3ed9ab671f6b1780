// Package generated holds only tests: they check the verdicts of explore on programs that a seed puts together.
//
// One program has switches for its shape, its encoding, its state and its mistake (switches_test.go, program_test.go,
// state_test.go). Explore runs it as a command on a real cluster. After each run the test reads the books: what was
// promised, and what has arrived (books_test.go). It knows the encoding, so it needs no markers. The verdict must agree
// with the books, or be "could not tell", and its causes must include the mistake that was planted.
//
// A second program has a handler that takes from 5 ms to 2 s, and meets the accidents that interrupt its work or scale it up
// (busy_test.go, busy_program_test.go).
//
// A third program has the mistakes that need no accident: a batch that outlasts the poll interval, updates that race, and
// more records than the user expects (unprovoked_test.go, unprovoked_program_test.go). Its exploration ends after the runs
// without faults.
//
// These tests wait for real processes, so they only run with -run, MINIKAFKA_SEED or MINIKAFKA_SEEDS, as in CI.
// make explore-verdicts runs 300 seeds of each (seeds_test.go). With -save DIRECTORY it keeps the runs with an accident, for
// minikafka explore --judge.
package generated
