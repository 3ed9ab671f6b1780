//go:build unix

package generated

import (
	"context"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

const (
	// unprovokedSeedEnv makes the test binary a program whose mistake needs no accident.
	unprovokedSeedEnv = "GENERATED_UNPROVOKED_SEED"
	// runEnv has the number of the run, from 1.
	runEnv = "GENERATED_RUN"
)

// unprovokedProgram is a busy program with two further ways to consume.
type unprovokedProgram struct {
	busyProgram
	settings
}

func (p unprovokedProgram) run(running context.Context) {
	switch p.cause {
	case judge.SlowBatch:
		for running.Err() == nil {
			p.consumeUntilEvicted(running)
		}
	case judge.Unordered:
		p.updateInPool(running)
	default:
		p.busyProgram.run(running)
	}
}

// orderIn returns the order of an input record. The input has one partition.
func orderIn(r *kgo.Record) int { return int(r.Offset) + 1 }

// consumeUntilEvicted leaves the group without a commit if a batch outlasts the poll interval, as the Java client does.
// It counts only the time of the handler, so that a busy machine evicts no correct consumer.
func (p unprovokedProgram) consumeUntilEvicted(running context.Context) {
	books := p.program.books
	client := joinGroup(kgo.RebalanceTimeout(p.pollInterval))
	defer client.Close()
	p.program.client = client
	for running.Err() == nil {
		batch := client.PollRecords(running, p.maxPollRecords).Records()
		if len(batch) == 0 {
			continue
		}
		books.write("batches", orderIn(batch[0]))
		for _, r := range batch {
			time.Sleep(p.handler)
			if !p.idempotent || !slices.Contains(books.read("seen"), orderIn(r)) {
				p.store(orderIn(r))
			}
			books.write("seen", orderIn(r))
		}
		if time.Duration(len(batch))*p.handler > p.pollInterval {
			return
		}
		_ = client.CommitRecords(context.Background(), batch...) // the next commit covers this one
	}
}

// updateInPool stands for workers that handle a batch at the same time. They finish in reverse order in every second run,
// so that the race does not depend on the machine. The correct version never replaces a status by an older one.
func (p unprovokedProgram) updateInPool(running context.Context) {
	books := p.program.books
	client := joinGroup()
	defer client.Close()
	latest := make([]int, p.accounts)
	for running.Err() == nil {
		batch := client.PollFetches(running).Records()
		if must(strconv.Atoi(os.Getenv(runEnv)))%2 == 0 {
			slices.Reverse(batch)
		}
		for _, r := range batch {
			time.Sleep(p.handler)
			order := orderIn(r)
			if p.has(lastWins) || order > latest[order%p.accounts] {
				latest[order%p.accounts] = order
				books.write("applied", order)
				p.writeRows(latest)
			}
			books.write("seen", order)
		}
		_ = client.CommitRecords(context.Background(), batch...) // the next commit covers this one
	}
}

// writeRows shows the latest order of each account that has one.
func (p unprovokedProgram) writeRows(latest []int) {
	now := time.Now().Format(time.RFC3339Nano)
	var lines []string
	for _, order := range latest {
		if order > 0 {
			lines = append(lines, p.program.line([]any{p.accountOf(order), statuses[order]}, now))
		}
	}
	p.program.books.replaceRows(lines)
}
