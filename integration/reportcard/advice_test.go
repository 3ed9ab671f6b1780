package reportcard_test

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/advice"
	"github.com/minikafka/minikafka/internal/process"
	"github.com/minikafka/minikafka/internal/reportcard"
	"github.com/minikafka/minikafka/server/audit"
)

// carelessness has the settings with which the producers of a library begin.
type carelessness struct {
	// acks are the lines for acks=0, acks=1 and acks=all.
	acks [3]string
	// plain turns idempotence off, and hasty retries.
	plain, hasty string
	// kafkaNames is set if the library takes Kafka's names for its settings.
	kafkaNames bool
}

var withKafkaNames = carelessness{[3]string{"acks=0", "acks=1", "acks=all"}, "enable.idempotence=false", "retries=0", true}

var careless = map[string]carelessness{
	"Java": withKafkaNames, "confluent-kafka": withKafkaNames, "confluent-kafka-go": withKafkaNames,
	"franz-go": {
		acks:  [3]string{"kgo.RequiredAcks(kgo.NoAck())", "kgo.RequiredAcks(kgo.LeaderAck())", "kgo.RequiredAcks(kgo.AllISRAcks())"},
		plain: "kgo.DisableIdempotentWrite()\nkgo.MaxProduceRequestsInflightPerBroker(5)", hasty: "kgo.RecordRetries(0)",
	},
	"sarama": {
		acks:  [3]string{"Producer.RequiredAcks = sarama.NoResponse", "Producer.RequiredAcks = sarama.WaitForLocal", "Producer.RequiredAcks = sarama.WaitForAll"},
		hasty: "Producer.Retry.Max = 0",
	},
	"kafka-go": {
		acks:  [3]string{"RequiredAcks: kafka.RequireNone", "RequiredAcks: kafka.RequireOne", "RequiredAcks: kafka.RequireAll"},
		hasty: "MaxAttempts: 1",
	},
	"kafka-python": {acks: [3]string{"acks=0", "acks=1", `acks="all"`}, plain: "enable_idempotence=False", hasty: "retries=0"},
	"aiokafka":     {acks: [3]string{"acks=0", "acks=1", `acks="all"`}, hasty: "request_timeout_ms=2000"},
	"kafkajs":      {acks: [3]string{"send({ acks: 0 })", "send({ acks: 1 })", "send({ acks: -1 })"}, hasty: "producer({ retry: { retries: 0 } })"},
	"platformatic": {acks: [3]string{"acks: 0", "acks: 1", "acks: ProduceAcks.ALL"}, hasty: "retries: 0"},
}

// The results of a cell, from the best to the worst.
const (
	noFinding = iota
	remedied
	noRemedy
)

// possibleResults returns those that a cell may have.
func possibleResults(client string, kind accident.Kind) []int {
	results := []int{remedied}
	switch {
	case kind == accident.WriteRefused, client == "kafka-go" && (kind == accident.NoLeader || kind == accident.CrashBeforeAnswer):
		return []int{noRemedy}
	case client == "kafka-go": // On a busy machine it can notice any short election, and gives up then.
		results = append(results, noRemedy)
	}
	if kind == accident.PowerCut || kind == accident.Pause { // The followers or the election may win the race.
		results = append(results, noFinding)
	}
	return results
}

// saysNoRemedy matches advice which admits that settings are not enough.
var saysNoRemedy = regexp.MustCompile(`does not have|does not retry`)

// adviceSample has the cells that run unless -client is given.
var adviceSample = map[string][]accident.Kind{
	"franz-go": {accident.CrashBeforeReplication},
	"sarama":   {accident.NoLeader, accident.CrashBeforeAnswer},
	"kafka-go": {accident.NoLeader},
}

// TestAdvice lets careless producers meet each accident. It applies the settings that the findings name, as they are
// printed, and stages the accident again, until there is no finding.
func TestAdvice(t *testing.T) {
	t.Parallel()
	chosen := chosenClients(t)
	isSample := true
	flag.Visit(func(f *flag.Flag) { isSample = isSample && f.Name != "client" })
	if isSample {
		chosen = slices.DeleteFunc(slices.Clone(clients), func(c client) bool { return adviceSample[c.name] == nil })
	}
	var mu sync.Mutex
	var cells [noRemedy + 1][]string
	t.Cleanup(func() {
		t.Logf("%d cells have a remedy that works", len(cells[remedied]))
		t.Logf("%d have none: %v", len(cells[noRemedy]), cells[noRemedy])
		t.Logf("%d have no finding: %v", len(cells[noFinding]), cells[noFinding])
	})
	golang := ""
	for _, c := range chosen {
		if c.module != "" && golang == "" {
			golang = buildGolang(t)
		}
		p := c.program(t, golang)
		for _, definition := range accident.Definitions {
			if isSample && !slices.Contains(adviceSample[c.name], definition.Kind) {
				continue
			}
			t.Run(c.name+"/"+string(definition.Kind), func(t *testing.T) {
				t.Parallel()
				result := followInCell(t, c.name, p, definition.Kind)
				mu.Lock()
				defer mu.Unlock()
				cells[result] = append(cells[result], c.name+"/"+string(definition.Kind))
			})
		}
	}
}

// followInCell follows the advice for three producers without idempotence: one with acks=0, one without retries, and one
// with its library's retries. It returns the worst result.
func followInCell(t *testing.T, library string, p program, kind accident.Kind) (result int) {
	begin := careless[library]
	acks := begin.acks[1]
	topicConfigs := map[string]string{"min.insync.replicas": "1", "unclean.leader.election.enable": fmt.Sprint(kind == accident.UncleanElection)}
	if kind == accident.TooFewReplicas { // It does no harm to others.
		acks = begin.acks[2]
		topicConfigs["min.insync.replicas"] = "2"
	}
	stories := ""
	for _, settings := range [][]string{{begin.plain, acks, begin.hasty}, {begin.plain, acks}, {begin.plain, begin.acks[0]}} {
		f := follower{t: t, library: library, program: p, kind: kind, topicConfigs: maps.Clone(topicConfigs)}
		f.settings = strings.FieldsFunc(strings.Join(settings, "\n"), func(r rune) bool { return r == '\n' })
		result = max(result, f.follow())
		stories += f.story
	}
	if want := possibleResults(library, kind); !slices.Contains(want, result) {
		t.Errorf("the result is %d, want one of %d:\n%s", result, want, stories)
	}
	return result
}

// follower is a user who does what the advice says.
type follower struct {
	t            *testing.T
	library      string
	program      program
	kind         accident.Kind
	settings     []string // later ones replace earlier ones
	topicConfigs map[string]string
	story        string // of the rounds so far
}

// follow returns when the findings are gone, or the advice has no further setting.
func (f *follower) follow() int {
	for result := noFinding; ; result = remedied {
		report := f.stage()
		if len(report.Findings) == 0 {
			return result
		}
		changed := false
		for _, finding := range report.Findings {
			changed = f.apply(finding) || changed
		}
		if changed {
			continue
		}
		promisesMore := func(found audit.Finding) bool { return !saysNoRemedy.MatchString(found.Remedy) }
		if slices.ContainsFunc(report.Findings, promisesMore) {
			f.t.Fatalf("the advice was followed, and there is still a finding:\n%s", f.story)
		}
		return noRemedy
	}
}

var (
	assignment = regexp.MustCompile(`([a-z.]+)=(\w+)`)
	ownNames   = regexp.MustCompile(`\(in ([\w-]+): (.*)\)`)
)

// apply takes the settings from a finding's remedy, and reports whether one of them is new.
func (f *follower) apply(finding audit.Finding) (changed bool) {
	f.checkNeeded(finding)
	var lines []string
	text := ownNames.ReplaceAllString(finding.Remedy, "")
	for _, m := range assignment.FindAllStringSubmatch(text, -1) {
		if value, isOfTopic := f.topicConfigs[m[1]]; isOfTopic {
			changed = changed || value != m[2]
			f.topicConfigs[m[1]] = m[2]
		} else if careless[f.library].kafkaNames {
			lines = append(lines, m[0])
		}
	}
	if m := ownNames.FindStringSubmatch(finding.Remedy); m != nil {
		if m[1] != f.library {
			f.t.Fatalf("the advice is for %s:\n%s", m[1], f.story)
		}
		lines = append(lines, strings.Split(m[2], "; ")...)
	}
	for _, line := range lines {
		isFlush := slices.Contains(advice.Libraries[f.library].Lines[advice.Flush], line) // Each adapter does that.
		if !isFlush && !slices.Contains(f.settings, line) {
			f.settings = append(f.settings, line)
			changed = true
		}
	}
	return changed
}

// checkNeeded checks that a remedy names nothing that the brokers have seen the producer do.
func (f *follower) checkNeeded(finding audit.Finding) {
	p := cmp.Or(finding.Producer, &audit.Producer{})
	names := func(s advice.Setting) bool { return strings.Contains(finding.Remedy, s.String()) }
	if (p.Acks == -1 && names(advice.AcksAll)) || (p.Idempotent && names(advice.Idempotence)) {
		f.t.Errorf("the advice names what the producer does already:\n%s", f.story)
	}
}

// stage returns the audit of one round. A producer with short timeouts may fail to start on a busy machine, and gets further tries.
func (f *follower) stage() (report *audit.Report) {
	const tries = 5
	for range tries {
		if !f.t.Run("round", func(t *testing.T) { report = f.play(t) }) {
			f.t.FailNow()
		}
		if report != nil {
			return report
		}
	}
	f.t.Fatalf("the producer does not get its first record to a broker:\n%s", f.story)
	return nil
}

// play lets the accident happen to the first record, and sends a second one when the first has its outcome. It returns nil
// if the producer fails before the accident.
func (f *follower) play(t *testing.T) *audit.Report {
	var configs []minikafka.TopicOption
	for name, value := range f.topicConfigs {
		configs = append(configs, minikafka.TopicConfig(name, value))
	}
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(topic, 1, configs...), minikafka.WaitTimeout(starting), minikafka.LogLevel(slog.LevelError))
	// kafka-go refreshes its metadata at random times, and retries until it has seen that there is no leader. An outage of a
	// fixed length would test its luck.
	lastsUntilOutcomes := f.library == "kafka-go" && f.kind == accident.NoLeader
	var outage []minikafka.AccidentOption
	switch {
	case lastsUntilOutcomes:
		outage = append(outage, minikafka.Outage(starting))
	case f.kind == accident.SilentConnection:
		outage = append(outage, minikafka.Outage(accident.DefaultOutage))
	}
	staged := c.Accident(f.kind, topic, 0, outage...)
	var log process.Tail
	env := append(slices.Clone(f.program.env), "SETTINGS="+strings.Join(f.settings, "\n"))
	producer, err := reportcard.StartAdapter(t.Context(), slices.Concat(f.program.command, []string{"produce", c.Bootstrap()}), env, &log)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Kill()
	f.story += fmt.Sprintf("\nwith %q and %v:\n", f.settings, f.topicConfigs)
	wait := func(what string, cond func() bool) {
		if !await(starting, func() bool { return cond() || producer.Ended() }) {
			t.Fatalf("timed out waiting for %s:\n%s\n%s", what, f.story, &log)
		}
	}

	fmt.Fprintln(producer.In, "0 0")
	wait("the accident", func() bool { return staged.Happened() || strings.HasPrefix(producer.Outcome("0"), "failed") })
	if !staged.Happened() {
		staged.End()
		f.story += fmt.Sprintln(producer.Outcome("0"), &log)
		return nil
	}
	wait("the first outcome", func() bool { return producer.Outcome("0") != "" })
	fmt.Fprintln(producer.In, "0 1")
	wait("the second outcome", func() bool { return producer.Outcome("1") != "" })
	if lastsUntilOutcomes {
		staged.End()
	}
	staged.Wait()
	c.Expect(topic, minikafka.Values("0", "1")...)
	report := c.Audit()
	f.story += fmt.Sprintf("0 %s\n1 %s\n%v", producer.Outcome("0"), producer.Outcome("1"), report)
	return report
}
