package conformance_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/integration/conformance"
	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

// answersFile has the calls that TestAnswers makes, one a line, and what Apache Kafka answers to them.
var answersFile = filepath.Join("testdata", "answers-"+reference.Version+".jsonl")

// call is one line of the file.
type call struct {
	// Call is the API, its version, and what is asked: "Metadata v13 of none".
	Call string `json:"call"`
	// First names what is done before the request; see script.before.
	First string `json:"first,omitempty"`
	// Until is a regular expression. The request is repeated until its answer matches: brokers hear of changes a little later.
	Until string `json:"until,omitempty"`
	// Learn gives names to fields of the answer.
	Learn map[string]string `json:"learn,omitempty"`
	// Ask has the fields of the request that differ from kmsg's defaults. "$name" stands for one of script.values, and
	// "$name+1000" for that number and 1000.
	Ask json.RawMessage `json:"ask"`
	// Answer is the decoded answer without what differs from run to run.
	Answer any `json:"answer"`
}

// TestAnswers sends every API in its lowest and highest version, with good and bad arguments, to a new cluster, and compares
// each answer with Apache Kafka's, field by field. With -target=reference -update it writes down what that answers.
func TestAnswers(t *testing.T) {
	target := chosenTarget(t)
	if !target.Configs || *rowsFlag != "" {
		t.Skip("the calls need a cluster of their own, as it is when it is new")
	}
	calls := readLines[call](t, answersFile)
	got := askAll(t, target, calls, conformance.Config{Defaults: true}, func(*script, call) {})
	var known []exception
	if target.Name == "serve" {
		const config = "*/*/*/default.replication.factor"
		paths := []string{config + "/Source", config + "/ConfigSynonyms/*"}
		known = []exception{{target.Software, "DescribeConfigs v* of the broker", paths, "the command needs a flag for Kafka's default"}}
	}
	if !golden.Updating() {
		compare(t, target, calls, got, known)
	} else if target.Name == "reference" {
		for i := range calls {
			calls[i].Answer = got[i]
		}
		writeLines(t, answersFile, calls)
	}
}

// compare holds the answers to those of Apache Kafka, and the exceptions to the differences that there are.
func compare(t *testing.T, target conformance.Target, calls []call, got []any, exceptions []exception) {
	t.Helper()
	used := map[int]bool{}
	for i, c := range calls {
		t.Run(c.Call, func(t *testing.T) {
			var known []string
			for _, d := range differences("", c.Answer, got[i]) {
				if i := tolerated(exceptions, target, c.Call, d.path); i >= 0 {
					used[i] = true
					known = append(known, fmt.Sprintf("%s (%s)", d, exceptions[i].why))
					continue
				}
				t.Error(d)
			}
			if len(known) > 0 {
				t.Skipf("differs, as is known:\n%s", strings.Join(known, "\n"))
			}
		})
	}
	for i, e := range exceptions {
		if e.software == target.Software && !used[i] {
			t.Errorf("no answer to %q differs in %q any more: the exception can go", e.call, e.paths)
		}
	}
}

// askAll starts a cluster, prepares it, and sends the calls to its first broker. Before each one it calls before.
func askAll(t *testing.T, target conformance.Target, calls []call, config conformance.Config, before func(*script, call)) (answers []any) {
	t.Helper()
	r := &run{target: target}
	r.start(t, config)
	defer r.close(t)
	failure := runRow(r.env(t, "answers", nil), func(e *env) {
		s := e.script()
		for _, c := range calls {
			if c.First != "" {
				s.before[c.First]()
			}
			before(s, c)
			answers = append(answers, s.answerTo(c))
		}
	})
	if failure != "" {
		t.Fatal(failure)
	}
	return answers
}

// answerTo makes a call and returns the answer as plain JSON.
func (s *script) answerTo(c call) any {
	if s.denied && !strings.Contains(c.Until, "ErrorCode") {
		c.Until = "" // it may never see what it waits for
	}
	req, until := s.request(c), regexp.MustCompile(c.Until)
	var text []byte
	s.e.wait("the answer to "+c.Call, func() error {
		var resp kmsg.Response
		var err error
		key := kmsg.Key(req.Key())
		switch {
		case s.denied:
			s.e.asAlice(func() { resp, err = s.e.try(s.e.A, req) })
		case key == kmsg.ShareFetch || key == kmsg.ShareAcknowledge:
			resp, err = s.conn.Request(req) // Share sessions end with their connection.
		default:
			resp, err = s.e.try(s.e.A, req)
		}
		if err != nil {
			s.e.fatalf("%s: %v", c.Call, err)
		}
		text, err = json.Marshal(resp)
		return errors.Join(err, is("does it match "+c.Until, until.Match(text), true))
	})
	answer := decode(text)
	for name, field := range c.Learn {
		s.values[name] = answer.(map[string]any)[field]
	}
	return plain("", answer)
}

// request makes the request of a call.
func (s *script) request(c call) kmsg.Request {
	named := regexp.MustCompile(`"\$([^"+]+)(\+\d+)?"`)
	return s.e.requestOf(c.Call, named.ReplaceAllFunc(c.Ask, func(found []byte) []byte {
		m := named.FindSubmatch(found)
		value, ok := s.values[string(m[1])]
		if !ok {
			s.e.fatalf("%s: nothing is called %s", c.Call, found)
		}
		if more, err := strconv.Atoi(string(m[2])); err == nil {
			n, _ := strconv.Atoi(text(value))
			value = n + more
		}
		return []byte(text(value))
	}))
}

// requestOf makes a request from the name of its API, its version, as in "Metadata v13", and its fields as JSON.
func (e *env) requestOf(call string, fields []byte) kmsg.Request {
	var api string
	var version int16
	if _, err := fmt.Sscanf(call, "%s v%d", &api, &version); err != nil {
		e.fatalf("%q does not begin with an API and its version: %v", call, err)
	}
	for key := range int16(kmsg.MaxKey + 1) {
		if kmsg.NameForKey(key) == api {
			req := request(kmsg.RequestForKey(key), version)
			if err := json.Unmarshal(fields, req); err != nil {
				e.fatalf("%s: %v", call, err)
			}
			return req
		}
	}
	e.fatalf("%s: unknown API", call)
	return nil
}

// decode reads JSON with numbers as they are written.
func decode(b []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		panic(err) // It was encoded by this program.
	}
	return v
}

// writeLines writes values as JSON, one a line.
func writeLines[T any](t *testing.T, file string, lines []T) {
	t.Helper()
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	for _, l := range lines {
		if err := enc.Encode(l); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(file, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

// readLines reads what writeLines wrote.
func readLines[T any](t *testing.T, file string) (lines []T) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for d := json.NewDecoder(bytes.NewReader(b)); d.More(); {
		d.UseNumber()
		var l T
		if err := d.Decode(&l); err != nil {
			t.Fatalf("%s: after %d lines: %v", file, len(lines), err)
		}
		lines = append(lines, l)
	}
	return lines
}

// difference is a field that is not as Apache Kafka has it.
type difference struct {
	path      string
	want, got string
}

func (d difference) String() string {
	return fmt.Sprintf("%s: got %s, want %s", d.path, d.got, d.want)
}

// differences compares two answers field by field. Elements of arrays have been sorted; those that have a name are compared
// with their namesakes.
func differences(at string, want, got any) []difference {
	switch w := want.(type) {
	case map[string]any:
		if g, ok := got.(map[string]any); ok {
			return mapDifferences(at, w, g)
		}
	case []any:
		if g, ok := got.([]any); ok {
			return mapDifferences(at, byName(w), byName(g))
		}
	default:
		if text(want) == text(got) {
			return nil
		}
	}
	return []difference{{at, text(want), text(got)}}
}

func mapDifferences(at string, want, got map[string]any) (out []difference) {
	for name := range union(want, got) {
		w, inWant := want[name]
		g, inGot := got[name]
		switch {
		case !inGot:
			out = append(out, difference{path.Join(at, name), text(w), "nothing"})
		case !inWant:
			out = append(out, difference{path.Join(at, name), "nothing", text(g)})
		default:
			out = append(out, differences(path.Join(at, name), w, g)...)
		}
	}
	return out
}

func union(a, b map[string]any) map[string]bool {
	all := map[string]bool{}
	for name := range a {
		all[name] = true
	}
	for name := range b {
		all[name] = true
	}
	return all
}

// byName turns an array into a map by what its elements are called, or by their place.
func byName(list []any) map[string]any {
	out := map[string]any{}
	for i, v := range list {
		name := fmt.Sprint(i)
		if m, ok := v.(map[string]any); ok {
			for _, key := range []string{"Name", "Topic", "ResourceName", "Partition", "NodeID", "ApiKey"} {
				if n, ok := m[key]; ok && n != nil && text(n) != `""` {
					name = strings.Trim(text(n), `"`)
					break
				}
			}
		}
		if _, taken := out[name]; taken {
			name = fmt.Sprintf("%s#%d", name, i)
		}
		out[name] = v
	}
	return out
}

func text(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // It was decoded by this program.
	}
	return string(b)
}
