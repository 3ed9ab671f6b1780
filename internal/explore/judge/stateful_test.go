package judge

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// This file has programs with state as plain functions, so that the tests of state_test.go get their control runs at once.

// restart is where a program with state loses its memory, in a list of the input that it handles.
const restart = "restart"

// stateful is a program. It returns its outputs after it has handled some input, of which each record is "key value".
type stateful func(input []string) change

// keeps returns a program that updates a row for each key, and prints them as "key|row". An empty row is deleted.
func keeps(update func(row, value string) string) stateful {
	return func(input []string) change {
		table := map[string]string{}
		for _, record := range input {
			if key, value, isRecord := strings.Cut(record, " "); isRecord {
				table[key] = update(table[key], value)
			}
		}
		var lines []string
		for _, key := range slices.Sorted(maps.Keys(table)) {
			if table[key] != "" {
				lines = append(lines, key+"|"+table[key])
			}
		}
		return wrote(Results, lines...)
	}
}

func add(row, value string) string {
	sum, _ := strconv.ParseFloat(row, 64) // a total begins empty
	amount, _ := strconv.ParseFloat(value, 64)
	return fmt.Sprint(sum + amount)
}

var (
	sums    = keeps(add)
	upserts = keeps(func(_, value string) string { return strings.TrimPrefix(value, "deleted") })
)

// each returns a program that writes a record for each input. n counts all records, and local those since a restart.
func each(output string, record func(input string, n, local int) string) stateful {
	return func(input []string) change {
		var records []string
		local := 0
		for _, in := range input {
			if local++; in == restart {
				local = 0
			} else {
				records = append(records, record(in, len(records)+1, local))
			}
		}
		return wrote(output, records...)
	}
}

// steps writes each new total to a topic.
func steps(input []string) change {
	totals := map[string]string{}
	return each("out", func(in string, _, _ int) string {
		key, value, _ := strings.Cut(in, " ")
		totals[key] = add(totals[key], value)
		return key + ":" + totals[key]
	})(input)
}

// both joins the outputs of two programs.
func both(first, second stateful) stateful {
	return func(input []string) change {
		return func(h *History) {
			first(input)(h)
			other := history(second(input))
			for name, o := range other.Outputs {
				var joined match.Recorder
				for _, records := range []match.Records{h.Outputs[name].Records, o.Records} {
					for _, r := range records.All() {
						joined.Add(r)
					}
				}
				h.Outputs[name] = Output{Records: joined.Records()}
			}
		}
	}
}

func fed(input ...string) change {
	return all(reads(input...), func(h *History) {
		s := h.Sources["in"]
		s.Fed = true
		h.Sources["in"] = s
	})
}

// called makes a call for each input.
func called(input ...string) change {
	return func(h *History) {
		h.End = Stopped
		for _, text := range input {
			h.Calls = append(h.Calls, Call{Text: text, Attempts: 1, Accepted: true})
		}
	}
}

// resumed kills an instance that has received all the input. The next one begins at an offset.
func resumed(offset int64) change {
	return func(h *History) {
		killed(h)
		end := int64(h.Input.Records)
		if h.Events == nil {
			h.Events = []Event{{Kind: Fetched, Topic: "in", End: end, Instance: 1}}
		}
		h.Events = append(h.Events, Event{Kind: Committed, Topic: "in", Offset: offset}, Event{Kind: Noted},
			Event{Kind: Began, Topic: "in", Offset: offset, Instance: h.Restarts + 1},
			Event{Kind: Fetched, Topic: "in", Offset: offset, End: end, Instance: h.Restarts + 1})
	}
}

func commitsAll(h *History) {
	h.Events = append(h.Events, Event{Kind: Committed, Topic: "in", Offset: int64(h.Input.Records)})
}

// controlsOf runs a program on changed input, and counts the runs in which it is changed.
func controlsOf(program stateful, input []string, ran map[string]bool) Controls {
	return func(c Change) *Control {
		if c.After != "" {
			return controlWith(c, program(input))
		}
		ran[c.String()] = true
		places := func(yield func(Place, string) bool) {
			for i, record := range input {
				at := Place{Topic: "in", Offset: int64(i)}
				if c.places()[0].Topic == "" {
					at = Place{Offset: int64(i + 1)}
				}
				yield(at, record)
			}
		}
		var changed []string
		for _, record := range Apply(c, places) {
			changed = append(changed, record)
		}
		return controlWith(c, program(changed))
	}
}

func controlWith(c Change, outputs change) *Control {
	control := &Control{Change: c, Outputs: map[string]match.Records{}}
	for name, o := range history(outputs).Outputs {
		control.Outputs[name] = o.Records
	}
	return control
}

// experimentRow is a program with state, and what becomes of its input in a run with an accident.
type experimentRow struct {
	program stateful
	// input is separated by commas. handled has the indexes of the records that the program applies, and "|" for a restart.
	input, handled string
	// run changes the history of that run, second that of the second run without faults, and both those of all runs.
	run, second, both change
	calls             bool
	// acceptsLosses keeps losses from failing the run.
	acceptsLosses bool
	// want is the summary. controls is the most control runs that it may take, or none, or 0 for any number.
	want     string
	controls int
	// says is a part of the text of the findings.
	says string
}

const none = -1

func tryExperiments(t *testing.T, rows map[string]experimentRow) {
	t.Helper()
	for name, c := range rows {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			input := strings.Split(c.input, ",")
			var handled []string
			for _, index := range c.handled {
				if index == '|' {
					handled = append(handled, restart)
				} else {
					handled = append(handled, input[index-'0'])
				}
			}
			work := all(fed(input...), c.both)
			if c.calls {
				work = called(input...)
			}
			normal := Learn(history(work, c.program(input)), history(work, c.program(input), c.second))
			run := history(work, c.program(handled), func(h *History) { h.Accident = Accident{Name: "pause", Happened: true} }, c.run)
			ran := map[string]bool{}
			rules := Rules{FailOn: []audit.Kind{audit.Duplicated}}
			if !c.acceptsLosses {
				rules.FailOn = append(rules.FailOn, audit.Lost)
			}
			v := WithControls(&run, normal, rules, controlsOf(c.program, input, ran))
			got := summary(v)
			if len(v.Doubts) > 0 {
				got += " (" + v.Doubts[0].Column + ")"
			}
			if start, open := strings.CutSuffix(c.want, "..."); got != c.want && (!open || !strings.HasPrefix(got, start)) {
				t.Errorf("got  %s\nwant %s\ncontrols: %v", got, c.want, ran)
			}
			if c.says != "" && !strings.Contains(fmt.Sprint(v.Findings), c.says) {
				t.Errorf("got %+v, which does not say %q", v.Findings, c.says)
			}
			if c.controls != 0 && len(ran) > max(0, c.controls) {
				t.Errorf("it took the controls %v, want %d", ran, c.controls)
			}
		})
	}
}
