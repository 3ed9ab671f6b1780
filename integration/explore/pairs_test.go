package explore_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// pair is a program in the folder pairs. It has the mistake of a public report, unless it is told to be careful.
type pair struct {
	file, name string
	report     string
	// outcome is what the mistake does, and fix matches the advice that removes it.
	outcome, fix string
	flags        []string
	sample       bool
	// hangsAfter is an accident after which the careful version hangs, by a defect of its library.
	hangsAfter string
}

// consumer returns the flags of a program that reads the topic "in", and more.
func consumer(more ...string) []string {
	return append(more, "--topic=in:2", "--input=in=1,2,3,4,5,6,7,8")
}

// sink returns the flags of a consumer that writes each result to a file at least once, and more.
func sink(more ...string) []string {
	return consumer(append(more, "--accept=redelivered", `--results=cat "$MINIKAFKA_RUN_DIR/rows"`)...)
}

var httpService = []string{"--drive=curl -fsS --noproxy '*' -X POST 127.0.0.1:$MINIKAFKA_PORT/orders/$MINIKAFKA_CALL"}

var pairs = []pair{
	// Producers.
	{
		file: "confluent.py", name: "logs_failed_delivery", sample: true,
		report:  "https://github.com/confluentinc/confluent-kafka-python/issues/762",
		outcome: "lost", fix: "Check the error of each send",
	},
	{
		file: "kafkajs.js", name: "not_idempotent",
		report:  "https://github.com/MaterializeInc/materialize/pull/3306",
		outcome: "duplicated", fix: "idempotent: true",
	},
	{
		file: "golang", name: "one_replica",
		report:  "https://github.com/gojek/ziggurat/issues/44",
		outcome: "lost", fix: "three replicas",
	},

	// HTTP services.
	{
		file: "platformatic.js", name: "answers_first", flags: httpService,
		report:  "https://github.com/raystack/raccoon/issues/38",
		outcome: "lost", fix: "Accept a call only when Kafka has acknowledged",
	},
	{
		file: "kafka_python.py", name: "swallows_error", flags: httpService,
		report:  "https://github.com/PostHog/posthog/pull/12798",
		outcome: "lost", fix: "report an error",
		// After one refused record, kafka-python 3.0.13 fails each later send.
		hangsAfter: "write-refused",
	},

	// Relays.
	{
		file: "confluent.py", name: "outbox_deletes_first",
		report:  "https://github.com/abpframework/abp/issues/24340",
		outcome: "lost", fix: "remove it from its source, only when Kafka has acknowledged",
	},
	{
		file: "golang", name: "shipper_moves_on", flags: []string{`--setup=printf '%s\n' a b c d e f >"$MINIKAFKA_RUN_DIR/log"`},
		report:  "https://github.com/vectordotdev/vector/issues/13714",
		outcome: "lost", fix: "Check the error of each send",
	},
	{
		file: "confluent.py", name: "relay_does_not_claim", flags: []string{"--service", "--also=second-replica"},
		report:  "https://github.com/xavierjohn/Trellis/pull/644",
		outcome: "duplicated", fix: "claim its work",
	},

	// Consumers with output in Kafka.
	{
		file: "confluent.py", name: "auto_commit", flags: consumer(),
		report:  "https://github.com/eclipse-hono/hono/issues/2480",
		outcome: "lost", fix: "Commit an offset only when",
	},
	{
		file: "golang", name: "commits_past_gap", flags: consumer(), sample: true,
		report:  "https://github.com/bsm/sarama-cluster/issues/148",
		outcome: "lost", fix: "all records before it",
	},
	{
		file: "aio.py", name: "commits_in_finally", flags: consumer(),
		report:  "https://github.com/Azure/azure-functions-kafka-extension/issues/273",
		outcome: "lost", fix: "fail without a commit",
	},
	{
		file: "confluent.py", name: "revoke_drops", flags: consumer(),
		report:  "https://github.com/microsoft/FluidFramework/pull/9404",
		outcome: "lost", fix: "resume from the committed offset",
	},
	{
		file: "confluent.py", name: "stays_out_of_group", flags: consumer("--also=slow-member"),
		report:  "https://github.com/confluentinc/confluent-kafka-python/issues/552",
		outcome: "hung", fix: "recover or exit",
	},
	{
		file: "confluent.py", name: "lists_partitions_once", flags: consumer(),
		report:  "https://github.com/quickwit-oss/quickwit/issues/758",
		outcome: "hung", fix: "look for new partitions",
	},

	// Sinks.
	{
		file: "golang", name: "consumes_once", flags: sink(),
		report:  "https://github.com/google/go-cloud/pull/2445",
		outcome: "hung", fix: "recover or exit",
	},
	{
		file: "golang", name: "worker_dies", flags: sink(),
		report:  "https://github.com/IBMStreams/streamsx.kafka/issues/98",
		outcome: "hung", fix: "recover or exit",
	},
	{
		file: "aio.py", name: "connects_once", flags: sink(),
		report:  "https://github.com/scality/backbeat/pull/314",
		outcome: "hung", fix: "recover or exit",
		// See TestAiokafkaAsksAFormerLeader in integration/defects.
		hangsAfter: "too-few-replicas",
	},
	{
		file: "kafkajs.js", name: "starts_at_latest", flags: sink(),
		report:  "https://github.com/confluentinc/confluent-kafka-python/issues/1329",
		outcome: "lost", fix: "earliest|fromBeginning",
	},
	{
		file: "kafkajs.js", name: "random_group", flags: sink(),
		report:  "https://github.com/DataCater/datacater/issues/60",
		outcome: "duplicated", fix: "same group.id",
	},
	{
		file: "golang", name: "skips_failed_row",
		flags:   sink(`--break=touch "$MINIKAFKA_RUN_DIR/down"`, `--mend=rm "$MINIKAFKA_RUN_DIR/down"`),
		report:  "https://github.com/dotnetcore/CAP/issues/78",
		outcome: "lost", fix: "retry the work",
	},
	{
		file: "golang", name: "retries_poison", flags: sink("--also=bad-record", "--topic=dead-letters:1"),
		report:  "https://github.com/spotify/heroic/issues/53",
		outcome: "hung", fix: "dead-letter topic",
	},
	{
		file: "golang", name: "no_commit_on_stop", flags: sink("--fail-on=redelivered-after-stop"),
		report:  "https://github.com/eclipse-hono/hono/pull/2444",
		outcome: "redelivered-after-stop", fix: "commit it, and close the consumer",
	},
	{
		file: "golang", name: "seen_first", flags: sink(),
		report:  "https://github.com/sksmith/go-micro-example/pull/58",
		outcome: "lost", fix: "Mark a record as done",
	},
	{
		file: "golang", name: "commits_whole_batch", flags: sink(),
		report:  "https://github.com/micronaut-projects/micronaut-kafka/issues/607",
		outcome: "lost", fix: "commit only what is finished",
	},
}

// program returns the careless program, or with the argument "careful" its careful version.
func (p pair) program(args ...string) program {
	return program{folder: "pairs", file: p.file, name: p.name, args: args, flags: p.flags, topic: "orders:1"}
}

// isMistake reports whether a finding has the true outcome and the right advice.
func (p pair) isMistake(f report.Finding) bool {
	return f.Fails && string(judge.KnownAs(f.Kind)) == p.outcome && regexp.MustCompile("(?i)"+p.fix).MatchString(f.Fix)
}

func (p pair) shownBy(r *report.Run) bool { return slices.ContainsFunc(r.Findings, p.isMistake) }

func (p pair) meetsDefect(r *report.Run) bool {
	return r.Outcome == "hung" && strings.HasPrefix(r.Name, p.hangsAfter+"@")
}

// firstRuns is the number of runs that show each mistake.
const firstRuns = 10

func TestPairs(t *testing.T) {
	t.Parallel()
	install.Need(t, "curl")
	bin := build(t, "pairs")
	most, again := 4, 0
	if *all {
		most, again = 24, 5
	}
	plan := []string{fmt.Sprint("--runs=", most), "--budget=1h"}
	replayed := newTally(t, 95)
	for _, p := range pairs {
		if !*all && !p.sample {
			continue
		}
		t.Run(p.name+"/careless", func(t *testing.T) {
			t.Parallel()
			try := p.program().explorer(t, bin)
			r := try(plan...)
			first := slices.IndexFunc(r.Runs, p.shownBy)
			if first < 0 || !slices.ContainsFunc(r.Findings, p.isMistake) {
				t.Fatalf("no finding is %q with the advice %q, as in %s", p.outcome, p.fix, p.report)
			}
			t.Logf("found by run %d", first+1)
			if first >= firstRuns {
				t.Errorf("the plan should find this mistake within %d runs", firstRuns)
			}
			replayed.replay(t, try, r.Runs[first], again, p.shownBy)
		})
		t.Run(p.name+"/careful", func(t *testing.T) {
			t.Parallel()
			r := p.program("careful").explorer(t, bin)(plan...)
			r.Runs = slices.DeleteFunc(r.Runs, p.meetsDefect)
			expectNoFinding(t, r)
		})
	}
}
