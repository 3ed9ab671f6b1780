package explore

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// The files were written by --save, mostly for programs on confluent-kafka.
func TestSavedRuns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		outcome judge.Outcome
		want    string
	}{
		// An agent that sends forever, with --expect, does not look at the result of a send.
		"agent-drops-one": {"lost", `Lost: "reading-3".*Check the error of each send`},
		// A consumer commits a reading that is in no batch yet.
		"batch-loses-one": {"lost", `Lost: …"bern"….*work    readings/0, offset 3: "bern".*offset 4 of readings/0 was committed.*was sent.*Commit an offset only`},
		// A correct service sends all calls that came during an outage as one record.
		"batches-merge": {judge.Fine, `missing and repeated records in batches \(by markers`},
		// A service responds before its record for a compacted topic is acknowledged.
		"compacted-topic": {"lost", `Lost: .*user-2.*user-3.*user-4.*work    call 2.*call 2 was accepted.*killed.*a call only when`},
		// A correct service sends compressed values with random keys, and refuses one call.
		"compressed": {judge.GaveUp, `only the number of records in signups`},
		// A sink commits first, and so loses the deletion of a user; then an update; and another adds an amount twice.
		"lost-delete":    {judge.Unclear, `--results has "usr-.*which no run without faults had`},
		"lost-update":    {judge.Unclear, `"usr-101\|0\|ann@.* instead of "usr-101\|1\|ann@.*Leave column 2 out`},
		"doubled-amount": {judge.Unclear, `"sku-b2\|214\|berlin" instead of "sku-b2\|107\|berlin"`},
		// These files have control runs. A sink counts an amount again at each restart of a crash loop.
		"counted-again": {"duplicated", `Duplicated: --results has "1\|bob\|.*work    tx/0, offset 0: .*A control run had the same result.*the final state in --results \(which`},
		// A processor has a metric that each process counts anew.
		"process-metric": {judge.Unclear, `bills shows that it was handled\n.*add --ignore-topic metrics`},
		// A service that is slow to start sends random values, and sends one again after a timeout.
		"slow-start": {"duplicated", `Duplicated: 1 record of`},
		// A correct service refuses its first call after a timeout, and that record is stored all the same.
		"first-call-times-out": {judge.GaveUp, `1 reported a failure`},
		// A job's records differ only in their keys, and it sends the wrong one again.
		"identity-in-key": {"lost", `Lost: the key "ann", the key "bob", the key "cy" and 1 more`},
		// The lines of a log begin with a time, a level and a name.
		"log-lines": {"lost", `Lost: …"order-3"…`},
		// A consumer drops what it reads from its retry topic.
		"retry-topic": {"lost", `Lost: .*desk.*refused with INVALID_RECORD.*sent to orders-retry/0.*offset 1 of orders-retry/0 was committed.*its own retry topic`},
		// A sink whose rows begin with a serial id commits the offset of its last record.
		"serial-id": {"redelivered-after-stop", `"3\|sofa".*fetched it from orders/0 again.*its offset plus one`},
		// A correct processor keeps a status with a growing number in a compacted topic.
		"status-topic": {judge.Fine, `Not compared: status, which holds the program's own state`},
		// A processor with its own offsets stops at a failed send, and its process lives on.
		"stopped-task": {judge.Unclear, `could not tell: .*bills lacks "bill for c", and nothing shows whether the next start would add it`},
		// A consumer commits before it writes to price-changelog, which it never reads.
		"named-changelog": {"lost", `Lost: "changed sku-2"`},
		// A service ignores a failed send. Its events have one key and serial ids, like the steps of a total.
		"serial-events": {"lost", `Lost: .{"order_id": 5003.*a restart did not bring`},
		// Its correct version fails that call, and gives the repeat the next id.
		"id-is-used-up": {judge.Fine, `1 was fine`},
		// The same, where the serial ids equal the numbers of the calls, which the events have too.
		"id-beside-marker": {judge.Fine, `1 was fine`},
		// A sink adds a payment four times more to a total of eight digits.
		"large-total": {"duplicated", `"shop\|50016133" instead of "shop\|50015681"`},
		// A logger drops a line, and writes a warning to the same topic.
		"warning-in-log": {"lost", `Lost: "INFO sold order-2"`},
		// A poller exits after a failed send, and its next start skips the row.
		"exits-and-skips": {"lost", `exited with 1.*started again.*why     Possible cause: The next instance did not send`},
		// A correct consumer on aiokafka never reads one of its two partitions.
		"one-partition-stalls": {"hung", `aiokafka asks a former leader`},
		// A service is killed between its row and its event, and then takes the repeated call for done.
		"dual-write": {"lost", `call 2 failed.*call 2 was accepted.*why     Possible cause: A call failed half-way`},
		// After a failed send, one service refuses the repeat because its row exists, and another adds a second row for its first call.
		"repeat-is-refused": {"lost", `"o-2"}., though --results has the row of the call.*why     Possible cause: A call failed half-way`},
		"repeat-adds-a-row": {judge.Unclear, `6 lines instead of 5, but orders has no further event`},
		// The calls put tasks into a topic, and the worker commits before it works.
		"task-queue": {"lost", `work    tasks/0, offset 1.*offset 2 of tasks/0 was committed.*killed.*Commit an offset only`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := JudgeSaved(filepath.Join("testdata", name+".json"))
			if err != nil {
				t.Fatal(err)
			}
			text := r.String() + "\n" + r.Undecided
			if r.Runs[0].Outcome != c.outcome || !regexp.MustCompile("(?s)"+c.want).MatchString(text) {
				t.Errorf("got %s, want %s and %s in:\n%s", r.Runs[0].Outcome, c.outcome, c.want, text)
			}
		})
	}
}

func TestFileThatIsNoSavedRun(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":             "not a saved run",
		`{"runs": []}`: "not a saved run",
		`{"format":1}`: "it has format 1, and this release reads format 2: save the run again",
		`{"format":3}`: "it has format 3",
	} {
		path := filepath.Join(t.TempDir(), "run.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := JudgeSaved(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q", text, err, want)
		}
	}
}

// FuzzSavedRun checks that no file crashes the judge, and that a run keeps its verdict when it is saved again.
func FuzzSavedRun(f *testing.F) {
	files, _ := filepath.Glob(filepath.Join("testdata", "*.json")) // the pattern is valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add([]byte(`{"format":2,"without_faults":[{"outputs":{"a":{"records":[{"value":"/w==","base64":true}]}}}],"run":{"accident":{"happened":true}}}`))
	outcome := func(s judge.Saved) judge.Outcome {
		return judge.Judge(&s.Run, judge.Learn(s.WithoutFaults...), s.Rules).Outcome
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		saved, err := judge.ReadSaved(bytes.NewReader(text))
		if err != nil {
			return
		}
		var file bytes.Buffer
		if err := saved.Write(&file); err != nil {
			return // a time that JSON cannot hold
		}
		again, err := judge.ReadSaved(&file)
		if err != nil || outcome(again) != outcome(saved) {
			t.Errorf("saved again, the run is %s instead of %s: %v", outcome(again), outcome(saved), err)
		}
	})
}
