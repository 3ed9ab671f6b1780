package explore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
)

// detail changes something in a saved run that must not decide its verdict.
type detail func(t *testing.T, file []byte) judge.Saved

// TestAccidentalDetailsDecideNothing changes each saved run in ways that keep its mistake, or its lack of one. A change may
// raise a doubt. But only a clean run may be clean afterwards, and it may get no finding.
func TestAccidentalDetailsDecideNothing(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob(filepath.Join("testdata", "*.json")) // the pattern is valid
	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			file, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			saved := readSaved(t, file)
			want := resultOf(saved)
			for name, change := range detailsOf(saved) {
				got := resultOf(change(t, file))
				if got != "in doubt" && (got == "clean") != (want == "clean") {
					t.Errorf("with %s, the run is %s instead of %s", name, got, want)
				}
			}
		})
	}
}

func detailsOf(s judge.Saved) map[string]detail {
	details := map[string]detail{
		"numbers times 1,000":     numbers(func(n int64) int64 { return n * 1000 }),
		"numbers times a million": numbers(func(n int64) int64 { return n * 1_000_000 }),
		"numbers plus 7,000":      numbers(func(n int64) int64 { return n + 7000 }),
		"numbers plus 50 million": numbers(func(n int64) int64 { return n + 50_000_000 }),
	}
	for output := range s.Run.Outputs {
		details["an unrelated record in "+output] = unrelatedRecord(output)
	}
	topics := slices.AppendSeq(slices.Collect(maps.Keys(s.Run.Outputs)), maps.Keys(s.Run.Sources))
	for _, topic := range slices.DeleteFunc(topics, func(name string) bool { return name == judge.Results }) {
		for _, format := range []string{"a-%s", "z-%s", "%s-changelog", "%s-repartition", "changelog__%s", "mm2-%s.internal"} {
			name := fmt.Sprintf(format, topic)
			details["the topic "+name] = func(t *testing.T, file []byte) judge.Saved {
				return readSaved(t, bytes.ReplaceAll(file, []byte(strconv.Quote(topic)), []byte(strconv.Quote(name))))
			}
		}
	}
	return details
}

func unrelatedRecord(output string) detail {
	return func(t *testing.T, file []byte) judge.Saved {
		s := readSaved(t, file)
		o := s.Run.Outputs[output]
		var all match.Recorder
		for _, r := range o.Records.All() {
			all.Add(r)
		}
		all.Add(match.Record{Value: "NOTICE something else happened"})
		o.Records = all.Records()
		s.Run.Outputs[output] = o
		return s
	}
}

// wordOrTime matches a time or a decimal as a whole, so that its digits are left alone.
var wordOrTime = regexp.MustCompile(`\d[\w.:+-]*|\w+`)

// numbers changes the amounts and ids in all records and calls.
func numbers(change func(int64) int64) detail {
	inWord := func(word string) string {
		n, err := strconv.ParseInt(word, 10, 30) // a larger number is a time
		if err != nil {
			return word
		}
		return fmt.Sprint(change(n))
	}
	return func(t *testing.T, file []byte) judge.Saved {
		var tree any
		decoder := json.NewDecoder(bytes.NewReader(file))
		decoder.UseNumber()
		if err := decoder.Decode(&tree); err != nil {
			t.Fatal(err)
		}
		editContents(tree, func(text string) string { return wordOrTime.ReplaceAllStringFunc(text, inWord) })
		changed, err := json.Marshal(tree)
		if err != nil {
			t.Fatal(err)
		}
		return readSaved(t, changed)
	}
}

// editContents edits the texts of the records and calls in some JSON.
func editContents(tree any, edit func(string) string) {
	switch node := tree.(type) {
	case []any:
		for _, child := range node {
			editContents(child, edit)
		}
	case map[string]any:
		for name, child := range node {
			text, isText := child.(string)
			if isText && node["base64"] == nil && slices.Contains(strings.Fields("key value headers text"), name) {
				node[name] = edit(text)
			}
			editContents(child, edit)
		}
	}
}

func readSaved(t *testing.T, file []byte) judge.Saved {
	t.Helper()
	s, err := judge.ReadSaved(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func resultOf(s judge.Saved) string {
	v := judge.WithControls(&s.Run, judge.Learn(s.WithoutFaults...), s.Rules, s.Control)
	switch {
	case v.Fails():
		return "a finding"
	case len(v.Doubts) > 0:
		return "in doubt"
	}
	return "clean"
}
