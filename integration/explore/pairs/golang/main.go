// Command golang has pairs on franz-go, sarama and kafka-go. The first argument names one, and a second argument,
// careful, removes its mistake.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

var (
	careful = slices.Contains(os.Args, "careful")
	servers = strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
)

func main() {
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	map[string]func(running context.Context){
		"one_replica":         oneReplica,
		"commits_past_gap":    commitsPastGap,
		"retries_poison":      retriesPoison,
		"no_commit_on_stop":   noCommitOnStop,
		"shipper_moves_on":    shipperMovesOn,
		"consumes_once":       consumesOnce,
		"worker_dies":         workerDies,
		"skips_failed_row":    skipsFailedRow,
		"seen_first":          seenFirst,
		"commits_whole_batch": commitsWholeBatch,
	}[os.Args[1]](running)
}

func file(name string) string { return filepath.Join(os.Getenv("MINIKAFKA_RUN_DIR"), name) }

// store stands for a database, which is down while the file "down" exists.
func store(order []byte) error {
	time.Sleep(50 * time.Millisecond)
	if _, err := os.Stat(file("down")); err == nil {
		return errors.New("the database is down")
	}
	rows, err := os.OpenFile(file("rows"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(rows, "order %s is billed\n", order)
	return errors.Join(err, rows.Close())
}

// retry repeats work until it succeeds. At SIGTERM, it ends the program instead.
func retry(running context.Context, work func() error) {
	for failed(work()) {
		check(running.Err())
		time.Sleep(500 * time.Millisecond)
	}
}

// failed logs an error, and reports whether there is one.
func failed(err error) bool {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	return err != nil
}

// check ends the program after an error.
func check(err error) {
	if failed(err) {
		os.Exit(1)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
