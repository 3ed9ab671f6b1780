//go:build unix

package supervisor_test

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/internal/testkit/overlap"
	"github.com/minikafka/minikafka/server/cluster"
)

// consumerEnv makes the test binary the program that is explored.
const consumerEnv = "EXPLORED_CONSUMER_OF"

// functions are accidents that only these tests have. Each begins when the program has received its input.
var functions = map[accident.Kind]func(scenario.Script) error{
	"kill-twice": killTwice,
	"kill-often": func(s scenario.Script) error {
		for range 5 {
			if err := cmp.Or(s.Kill(), s.StartNext()); err != nil {
				return err
			}
			s.AwaitWork(time.Minute)
		}
		return s.Kill()
	},
	"kill-the-dead": func(s scenario.Script) error {
		_ = s.Kill()
		_ = s.Kill()
		return nil
	},
	"start-twice": func(s scenario.Script) error { return cmp.Or(s.Kill(), s.StartNext(), s.StartNext()) },
	"only-talk": func(s scenario.Script) error {
		s.Note("the program was killed")
		return nil
	},
}

func killTwice(s scenario.Script) error {
	if err := s.Kill(); err != nil {
		return err
	}
	if err := s.StartNext(); err != nil {
		return err
	}
	s.WriteRestOfInput()
	s.AwaitWork(s.Timeouts().Restart)
	return s.Kill()
}

func TestMain(m *testing.M) {
	if brokers := os.Getenv(consumerEnv); brokers != "" {
		consume(brokers)
	}
	for name, stage := range functions {
		scenario.Accidents = append(scenario.Accidents, &scenario.Accident{
			Name: name, Stage: stage, Story: "the program is killed WHEN",
			Moments: []scenario.Moment{scenario.AtWork}, OnlyAtMoments: true, NeedsCommand: true, Effect: judge.Kills,
		})
	}
	overlap.Allow()
	m.Run()
}

// consume copies the topic in to out, from its beginning, so that each instance has work.
func consume(brokers string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(brokers, ",")...), kgo.ConsumeTopics("in"), kgo.FetchMaxWait(100*time.Millisecond))
	if err != nil {
		panic(err)
	}
	for ctx := context.Background(); ; {
		for _, r := range client.PollFetches(ctx).Records() {
			client.ProduceSync(ctx, &kgo.Record{Topic: "out", Value: r.Value})
		}
	}
}

// exploreConsumer returns the one run of an accident.
func exploreConsumer(t *testing.T, name string) *report.Run {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	records := []cluster.Record{{Value: []byte("ann")}, {Value: []byte("bob")}}
	command := &supervisor.Command{
		Args: []string{self}, Service: true, Quiet: 2 * time.Second, Check: "exit 0",
		Inputs: []supervisor.Input{{Topic: "in", Partitions: 1, Records: slices.Values(records)}},
	}
	command.WithCluster = func(ctx context.Context, r *supervisor.Run) error {
		c, err := minikafka.New(minikafka.Topic("out", 1))
		if err != nil {
			return err
		}
		defer c.Close()
		return r.Execute(ctx, c, []string{consumerEnv + "=" + c.Bootstrap()})
	}
	// The output is not compared, because a starved program seems idle before it has written all of it.
	r, err := explore.Explore(t.Context(), command, explore.Options{
		Only: []string{name + "@work"}, Ignore: []string{"out"}, Parallel: 2, Replay: func(string) string { return "" },
	})
	if err != nil {
		t.Fatal(err)
	}
	return r.Runs[0]
}

func TestAccidentSpansRestarts(t *testing.T) {
	t.Parallel()
	for name, kills := range map[string]int{"kill-twice": 2, "kill-often": 6} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := exploreConsumer(t, name)
			restarts := strings.Count(r.Output, "[minikafka ends the program, and starts it again]")
			if restarts != kills || !r.Happened() || r.Fails() || r.End != judge.Stopped {
				t.Errorf("%d restarts, want %d; the program %s; %s", restarts, kills, r.How, r.Verdict())
			}
		})
	}
}

func TestAccidentCannotClaimToHaveHappened(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]judge.Outcome{"kill-the-dead": judge.NotStaged, "only-talk": judge.NotReached} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if r := exploreConsumer(t, name); r.Outcome != want {
				t.Errorf("want %s, got %s", want, r.Verdict())
			}
		})
	}
}

func TestLatestInstanceEndsTheRunAfterAMissedStep(t *testing.T) {
	t.Parallel()
	if r := exploreConsumer(t, "start-twice"); r.Outcome != judge.NotStaged || r.End != judge.Stopped {
		t.Errorf("the program %s; %s", r.How, r.Verdict())
	}
}
