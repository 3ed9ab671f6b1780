package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// change is a part of a history.
type change func(*History)

// list makes records, each written as "value" or "k:value". A header follows after " #".
func list(texts ...string) match.Records {
	var all match.Recorder
	for i, text := range texts {
		r := match.Record{Offset: int64(i)}
		r.Value, r.Headers, _ = strings.Cut(text, " #")
		if key, value, has := strings.Cut(r.Value, ":"); has && len(key) == 1 {
			r.Key, r.Value = key, value
		}
		all.Add(r)
	}
	return all.Records()
}

func wrote(name string, records ...string) change {
	return marked(name, func(o *Output) { o.Records = list(records...) })
}

func out(records ...string) change { return wrote("out", records...) }

func marked(name string, mark func(*Output)) change {
	return func(h *History) {
		o := h.Outputs[name]
		mark(&o)
		h.Outputs[name] = o
	}
}

func compacted(name string) change { return marked(name, func(o *Output) { o.Compacted = true }) }

func ended(end End) change { return func(h *History) { h.End = end } }

// committed sets the offset of the input.
func committed(offset int) change {
	return func(h *History) {
		h.Sources["in"].Passed[0] = int64(offset)
		h.Input.Uncommitted = h.Input.Records - offset
	}
}

func readOn(offset int64) change { return func(h *History) { h.Sources["in"].LeftBehind[0] = offset } }

func asked(request string) change { return func(h *History) { h.Requests[request]++ } }

func audited(f audit.Finding) change {
	return func(h *History) { h.Audit.Findings = append(h.Audit.Findings, f) }
}

func secondRefused(h *History) { h.Calls[1].Accepted = false }

func secondRepeated(h *History) { h.Calls[1].Attempts = 2 }

func restarted(h *History) { h.Restarts++ }

func killed(h *History) {
	h.Restarts++
	h.Accident.Effect = Kills
}

func had(effect Effect) change { return func(h *History) { h.Accident.Effect = effect } }

func deployed(h *History) {
	h.Restarts++
	h.Accident.Effect = Stops
}

func shared(values ...string) change {
	return func(h *History) { h.Shared = map[string]match.Records{"out": list(values...)} }
}

// reads makes a service that has committed its input.
func reads(records ...string) change {
	return func(h *History) {
		n := len(records)
		h.End = Stopped
		h.Input = Input{Records: n, Foreign: n, Delivered: true}
		h.Sources = map[string]Source{"in": {Records: list(records...), Foreign: true, Passed: map[int32]int64{0: int64(n)}, LeftBehind: map[int32]int64{}}}
	}
}

// retried gives the program a topic that it writes to and has committed.
func retried(topic string, records ...string) change {
	return func(h *History) {
		h.Outputs[topic] = Output{Records: list(records...), Read: true}
		h.Sources[topic] = Source{Records: list(records...), Passed: map[int32]int64{0: int64(len(records))}}
	}
}

// saw sets the events. They are about the second record, "b".
func saw(kinds ...EventKind) change {
	return func(h *History) {
		for _, kind := range kinds {
			e := Event{Kind: kind, Topic: "in", Offset: 1, End: 2}
			switch kind {
			case Committed:
				e.Offset = 2
			case Sent, Refused, Interrupted:
				e = Event{Kind: kind, Topic: "out", Records: list("b")}
			case CallAccepted:
				e = Event{Kind: kind, Call: 2}
			default:
			}
			h.Events = append(h.Events, e)
		}
	}
}

// id returns a UUID.
func id(n int) string { return fmt.Sprintf("%08d-aaaa-4bbb-8ccc-dddddddddddd", n) }

func missed(h *History) { h.Accident.Happened = false }

// job writes three records, and exits.
var job = out("a", "b", "c")

// consumer is a service that has copied and committed three records.
var consumer = all(reads("a", "b", "c"), job)

// serves makes a service that writes one record for each call.
func serves(records ...string) change {
	return func(h *History) {
		out(records...)(h)
		h.End = Stopped
		written := h.Outputs["out"].Records
		for i := range records {
			caused := written.Filter(func(k int, _ match.Record) bool { return k == i })
			h.Calls = append(h.Calls, Call{Text: fmt.Sprint("curl /orders/", i+1), Attempts: 1, Accepted: true, Caused: map[string]match.Records{"out": caused}})
		}
	}
}

var endpoint = serves("a", "b", "c")

func all(changes ...change) change {
	return func(h *History) {
		for _, c := range changes {
			if c != nil {
				c(h)
			}
		}
	}
}

func history(changes ...change) History {
	h := History{Outputs: map[string]Output{}, Requests: map[string]int{}}
	all(changes...)(&h)
	return h
}

func summary(v Verdict) string {
	text := string(v.Outcome)
	for _, f := range v.Findings {
		text += fmt.Sprintf("; %s %d %v%s", strings.Trim(fmt.Sprint(f.Causes), "[]"), f.Count, f.Values, f.Row)
	}
	if v.Deviates {
		text += "; deviates"
	}
	if len(v.Doubts) > 0 && !v.Fails() {
		text += ": " + v.Doubts[0].Difference
	}
	return text
}

// trial is a program and what it does in a run with an accident.
type trial struct {
	// program makes each history. second changes the second run without faults, and run the one with an accident.
	program, second, run change
	rules                Rules
	// want is the summary, or its beginning if that ends with "...".
	want string
	// omits is a part of what the verdict must name as not judged.
	omits string
	// acceptsLosses keeps losses from failing the run.
	acceptsLosses bool
}

func (c trial) normal() *Normal { return Learn(history(c.program), history(c.program, c.second)) }

func (c trial) verdict() Verdict {
	run := history(c.program, func(h *History) { h.Accident = Accident{Name: "pause", Happened: true} }, c.run)
	c.rules.FailOn = append(slices.Clone(c.rules.FailOn), audit.Duplicated)
	if !c.acceptsLosses {
		c.rules.FailOn = append(c.rules.FailOn, audit.Lost)
	}
	return Judge(&run, c.normal(), c.rules)
}

func tryAll(t *testing.T, trials map[string]trial) {
	t.Helper()
	for name, c := range trials {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := c.verdict()
			got := summary(v)
			if start, open := strings.CutSuffix(c.want, "..."); got != c.want && (!open || !strings.HasPrefix(got, start)) {
				t.Errorf("got  %s\nwant %s\nsorts: %v", got, c.want, c.normal().Sorts)
			}
			if !strings.Contains(strings.Join(v.Unjudged, "\n"), c.omits) {
				t.Errorf("%q are not judged, want %q", v.Unjudged, c.omits)
			}
		})
	}
}

func TestRepeatsAfterAStopFailOnRequest(t *testing.T) {
	t.Parallel()
	run := history(consumer, out("a", "a", "b", "c"), deployed)
	run.Accident.Happened = true
	for kind, want := range map[audit.Kind]bool{audit.Duplicated: false, audit.Redelivered: true, RedeliveredAfterStop: true} {
		if v := Judge(&run, Learn(history(consumer)), Rules{FailOn: []audit.Kind{kind}}); v.Fails() != want {
			t.Errorf("with %s: %+v", kind, v)
		}
	}
}

func TestWhichKindsFail(t *testing.T) {
	t.Parallel()
	rules := Rules{FailOn: []audit.Kind{audit.Redelivered, audit.ReadThenLost}}
	for kind, want := range map[audit.Kind]bool{audit.BrokenPromise: true, FailedCheck: true, audit.ReadThenLost: true, audit.Lost: false} {
		if got := rules.fails(kind); got != want {
			t.Errorf("%s: got %v", kind, got)
		}
	}
}
