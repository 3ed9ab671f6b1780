package reportcard_test

import (
	"flag"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/advice"
	"github.com/minikafka/minikafka/internal/process"
	"github.com/minikafka/minikafka/internal/reportcard"
	"github.com/minikafka/minikafka/server/audit"
)

// adviceSample has the accidents that run unless -client is given.
var adviceSample = map[string]accident.Kind{
	"franz-go": accident.CrashBeforeReplication,
	"sarama":   accident.CrashBeforeAnswer,
	"kafka-go": accident.CrashBeforeReplication,
}

// TestAdvice applies the safe config of each library on top of careless settings, and lets the producer meet each accident.
// Its records are an hour old.
func TestAdvice(t *testing.T) {
	t.Parallel()
	chosen := chosenClients(t)
	isSample := true
	flag.Visit(func(f *flag.Flag) { isSample = isSample && f.Name != "client" })
	if isSample {
		chosen = slices.DeleteFunc(slices.Clone(clients), func(c client) bool { return adviceSample[c.name] == "" })
	}
	golang := ""
	for _, c := range chosen {
		if c.module != "" && golang == "" {
			golang = buildGolang(t)
		}
		current := advised{client: c, program: c.program(t, golang)}
		if isSample {
			current.run(t, "sample", func(t *testing.T) { current.survives(t, "produce", adviceSample[c.name]) })
			continue
		}
		current.runAll(t)
		if install := oldReleases[c.name]; install != nil {
			advised{client: c, program: install(t), old: true}.runAll(t)
		}
	}
}

// advised is a release of a library whose user follows the advice.
type advised struct {
	client
	program program
	// old is set if the release lacks the settings for which the config names a version.
	old bool
}

func (a advised) run(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(a.name+"@"+a.program.version+"/"+name, func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}

func (a advised) runAll(t *testing.T) {
	a.run(t, "careless", a.isToldTheConfig)
	for _, definition := range accident.Definitions {
		a.run(t, string(definition.Kind), func(t *testing.T) { a.survives(t, "produce", definition.Kind) })
	}
	if a.hasIdempotence() {
		a.run(t, "transaction", func(t *testing.T) { a.survives(t, "transact", accident.LeaderMoves) })
	}
}

func (a advised) hasIdempotence() bool {
	return a.name != "kafka-go" && (a.name != "kafka-python" || !a.old)
}

// mayGiveUp reports whether the advice leaves an accident to the application, which then has to send records again.
func (a advised) mayGiveUp(kind accident.Kind) bool {
	// kafka-go can notice that there is no leader in any election.
	return kind == accident.WriteRefused || a.name == "kafka-go" || a.hangsIn(kind)
}

func (a advised) hangsIn(kind accident.Kind) bool {
	return a.name == "kafkajs" && kind == accident.SilentConnection
}

// isToldTheConfig shows that the careless settings lose a record, and that the report then ends with the config.
func (a advised) isToldTheConfig(t *testing.T) {
	c := startSafeCluster(t)
	staged := c.Accident(accident.CrashBeforeReplication, topic, 0)
	p := a.start(t, c, "produce", a.carelessSettings())
	p.send("0")
	p.wait("the accident", staged.Happened)
	staged.Wait()
	if report := c.Audit(); len(report.Lost()) == 0 || !strings.HasSuffix(report.String(), advice.SafeConfigs(a.name)+"\n") {
		t.Errorf("want a lost record and the config for %s, got:\n%v", a.name, report)
	}
}

// survives lets an accident happen to the first record, and sends the others without waiting for its result.
func (a advised) survives(t *testing.T, mode string, kind accident.Kind) {
	c := startSafeCluster(t)
	var outage []minikafka.AccidentOption
	if kind == accident.SilentConnection {
		outage = append(outage, minikafka.Outage(time.Hour))
	}
	staged := c.Accident(kind, topic, 0, outage...)
	values := []string{"0", "1", "2", "3", "4"}
	p := a.start(t, c, mode, a.safeSettings())
	p.send(values[0])
	p.wait("the accident", staged.Happened)
	p.send(values[1:]...)
	failed := values
	if !a.hangsIn(kind) {
		failed = p.failures(values)
	}
	p.Kill()
	if kind != accident.SilentConnection {
		staged.Wait()
	}
	if len(failed) > 0 {
		if !a.mayGiveUp(kind) {
			t.Fatalf("record %s %s\n%v\n%s", failed[0], p.Outcome(failed[0]), c.Audit(), &p.log)
		}
		t.Logf("%s: a new producer sends %v again", t.Name(), failed)
		p = a.start(t, c, mode, a.safeSettings())
		p.send(failed...)
		if again := p.failures(failed); len(again) > 0 {
			t.Fatalf("with a new producer, record %s %s", again[0], p.Outcome(again[0]))
		}
	}
	a.checkLog(t, c, values, len(failed) == 0)
	staged.End()
}

// checkLog checks that each value is stored once, apart from the duplicates that the advice leaves to consumers.
func (a advised) checkLog(t *testing.T, c *minikafka.Cluster, want []string, ordered bool) {
	var stored []string
	for _, r := range c.Records(topic) {
		if value := string(r.Value); a.hasIdempotence() || !slices.Contains(stored, value) {
			stored = append(stored, value)
		} else {
			t.Logf("%s: consumers must drop a duplicate of %s", t.Name(), value)
		}
	}
	if !ordered {
		slices.Sort(stored)
	}
	if report := c.Audit(); !slices.Equal(stored, want) || report.Count(audit.Lost, audit.BrokenPromise) > 0 {
		t.Errorf("the log has %v, want %v, with %q:\n%v", stored, want, a.safeSettings(), report)
	}
}

func startSafeCluster(t *testing.T) *minikafka.Cluster {
	return minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(topic, 1, minikafka.TopicConfig("min.insync.replicas", "2")),
		minikafka.WaitTimeout(starting), minikafka.LogLevel(slog.LevelError))
}

// advisedProducer is a running adapter that has only the given settings, and its library's defaults.
type advisedProducer struct {
	*reportcard.Adapter
	t   *testing.T
	log process.Tail
}

func (a advised) start(t *testing.T, c *minikafka.Cluster, mode string, settings []string) *advisedProducer {
	p := &advisedProducer{t: t}
	env := append(slices.Clone(a.program.env), "SETTINGS="+strings.Join(settings, "\n"))
	var err error
	p.Adapter, err = reportcard.StartAdapter(t.Context(), slices.Concat(a.program.command, []string{mode, c.Bootstrap()}), env, &p.log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func (p *advisedProducer) send(values ...string) {
	for _, value := range values {
		fmt.Fprintln(p.In, 0, value)
	}
}

func (p *advisedProducer) wait(what string, cond func() bool) {
	const patience = 3 * time.Minute // librdkafka leaves a silent connection after one minute.
	await(patience, func() bool { return cond() || p.Ended() })
	if !cond() {
		p.t.Fatalf("the producer ended or timed out before %s; its first record: %q\n%s", what, p.Outcome("0"), &p.log)
	}
}

// failures waits for the outcomes of records, and returns those that were not delivered.
func (p *advisedProducer) failures(values []string) (failed []string) {
	for _, value := range values {
		p.wait("the outcome of "+value, func() bool { return p.Outcome(value) != "" })
		if p.Outcome(value) != "delivered" {
			failed = append(failed, value)
		}
	}
	return failed
}
