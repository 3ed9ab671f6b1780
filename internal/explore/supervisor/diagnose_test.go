package supervisor

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
)

// lateRun returns a run that was not done in time. The program reads some topics, and has written to others.
func lateRun(input int, reads []string, writes ...string) *run.Result {
	r := &run.Result{Report: &report.Run{Ending: report.Ending{How: "was not done"}}}
	r.End = judge.TimedOut
	r.Input = judge.Input{Records: input, Foreign: input, Delivered: input > 0}
	r.Trace.Connected = true
	r.Trace.Reads = map[string]bool{}
	for _, topic := range reads {
		r.Trace.Reads[topic] = true
	}
	r.Outputs = map[string]judge.Output{}
	for _, topic := range writes {
		var records match.Recorder
		records.Add(match.Record{Value: "a"})
		r.Outputs[topic] = judge.Output{Records: records.Records()}
	}
	return r
}

func TestDiagnosisNamesTheCauseAndAllOptions(t *testing.T) {
	t.Parallel()
	orders := []string{"orders"}
	fed := Command{Inputs: []Input{{Topic: "orders"}}}
	beats := remains{restless: []string{"pulse"}}
	circles := func(fails bool) *run.Result {
		r := lateRun(3, orders, "bills")
		r.Report.Findings = []report.Finding{{Cause: judge.SlowBatch, Fails: fails}}
		return r
	}
	slow := lateRun(30, orders, "bills")
	slow.Input.Uncommitted = 10
	for name, c := range map[string]struct {
		command Command
		run     *run.Result
		left    remains
		want    string
	}{
		"heartbeats": {fed, lateRun(3, orders, "bills", "pulse"), beats, "kept writing to pulse, .*--ignore-topic pulse.*work, raise --timeout.$"},
		"they hold back the last input": {
			fed, lateRun(2, orders, "bills", "pulse"), remains{restless: beats.restless, unwritten: "orders/0", holdsBack: true}, "--ignore-topic pulse",
		},
		"the input is misnamed": {fed, lateRun(0, []string{"order"}, "pulse"), remains{restless: beats.restless, unwritten: "orders/0"}, "but it reads order\n"},
		"a slow start":          {fed, lateRun(0, nil), remains{}, "has not read its input in time\n.*raise --timeout.$"},
		"an agent":              {Command{}, lateRun(0, nil, "pulse"), beats, "--expect pulse=N"},
		"a job":                 {Command{Job: true}, lateRun(0, nil, "pulse"), beats, "without faults\n.*Raise --timeout.*leave out --job.$"},
		"three options":         {Command{}, lateRun(0, orders, "pulse"), beats, "--ignore-topic pulse.*--input orders=a,b,c.*add --results"},
		"two inputs":            {Command{}, lateRun(0, []string{"orders", "payments"}), remains{}, "with --input orders=a,b,c --input payments=a,b,c.*--results.*makes one.$"},
		"a slow batch":          {fed, circles(true), remains{unwritten: "orders/0", holdsBack: true}, "^<nil>$"},
		"an accepted one":       {fed, circles(false), remains{}, "could not tell: .*same records again and again.*--fail-on"},
		"slow work":             {fed, slow, remains{restless: []string{"bills"}}, "not done without faults\n +fix +Raise --timeout, .* only 20 of 30 records.*--ignore-topic bills.$"},
	} {
		if got := fmt.Sprint(c.command.diagnose(c.run, c.left, "without faults")); !regexp.MustCompile("(?s)" + c.want).MatchString(got) {
			t.Errorf("%s: want %s in: %s", name, c.want, got)
		}
	}
}

func TestSetupMayInsertRowsWithTheCurrentTime(t *testing.T) {
	t.Parallel()
	const first = "lamp|500|2026-05-04 08:10:01.091504+00\n"
	for name, c := range map[string]struct {
		setup, second string
		alike         bool
	}{
		"another time":    {"seed", "lamp|500|2026-05-04 08:10:07.93+00\n", true},
		"another total":   {"seed", "lamp|493|2026-05-04 08:10:07.93+00\n", false},
		"without --setup": {"", "lamp|500|2026-05-04 08:10:07.93+00\n", false},
	} {
		if got := (&Command{Setup: c.setup}).beginAlike([]byte(first), []byte(c.second)); got != c.alike {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
