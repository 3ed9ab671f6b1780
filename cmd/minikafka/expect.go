package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// expectations are what --expect says is meant to arrive.
type expectations []auditor.Expectation

func expectFlag(flags *pflag.FlagSet, x *expectations) {
	flags.Func("expect", "say which records must arrive: `TOPIC=N` for a number of records, or TOPIC=@FILE for the records in a file; may be repeated", x.add)
}

// add adds TOPIC=N or TOPIC=@FILE.
func (x *expectations) add(text string) error {
	topic, what, _ := strings.Cut(text, "=")
	topic, what = strings.TrimSpace(topic), strings.TrimSpace(what)
	if path, is := strings.CutPrefix(what, "@"); is && topic != "" {
		expected, err := readExpected(topic, path)
		*x = append(*x, expected)
		return err
	}
	count, err := strconv.ParseInt(what, 10, 64)
	if err != nil || count < 0 || topic == "" {
		return errors.New("write TOPIC=N with a number of records, or TOPIC=@FILE")
	}
	*x = append(*x, auditor.Expectation{Topic: topic, Count: count})
	return nil
}

// readExpected reads a file of records. Its warnings go to the process's standard error, as a flag has no other.
func readExpected(topic, path string) (auditor.Expectation, error) {
	file, err := loadFile(path, fixtures.Lines{}, os.Stderr)
	if err != nil {
		return auditor.Expectation{}, err
	}
	if file.IsJSON && fixtures.IsJSONLines(path) {
		return expectRecordsOrLines(topic, path, file, os.Stderr)
	}
	return expectFile(topic, file, fixtures.JSON{}, os.Stderr)
}

// expectRecordsOrLines reads a file *.jsonl that begins with a record. A program may send its records, or its lines as
// they are. Those lines need not all be records.
func expectRecordsOrLines(topic, path string, file fixtures.File, stderr io.Writer) (auditor.Expectation, error) {
	aliases := map[string]log.Record{}
	objects := fixtures.JSON{Parsed: func(object []byte, r cluster.Record) {
		aliases[string(object)] = engine.Expectation(topic, r).Records[0]
	}}
	lines := file
	lines.IsJSON = false
	x, err := expectFile(topic, file, objects, stderr)
	if err != nil {
		warn(stderr, "%s: each whole line is expected as a value, because the file cannot be read as records: %v", path, err)
		return expectFile(topic, lines, fixtures.JSON{}, stderr)
	}
	maps.Copy(aliases, x.Aliases)
	x.Aliases = aliases
	// JSON skips the space around an object, and blank lines, but a program that sends lines does not.
	// A line that is too long to be read cannot have been sent whole.
	_, _ = lines.Read(fixtures.Lines{}, fixtures.JSON{}, fixtures.MaxLineBytes, func(_ int, line cluster.Record) error {
		object := bytes.TrimSpace(line.Value)
		if len(object) == 0 {
			x.Blanks++
		}
		if record, ok := aliases[string(object)]; ok {
			aliases[string(line.Value)] = record
		}
		return nil
	})
	return x, nil
}

// expectFile returns the expectation of all records in a file.
func expectFile(topic string, file fixtures.File, objects fixtures.JSON, stderr io.Writer) (auditor.Expectation, error) {
	x := auditor.Expectation{Topic: topic}
	var ignored ignoredFields
	objects.Ignored = ignored.add
	objects.Plain = func(r cluster.Record) { allowOtherSpacing(&x, r.Value) }
	end := 0 // of the lines, without blank ones that an editor has left after them
	line, err := file.Read(fixtures.Lines{}, objects, fixtures.MaxLineBytes, func(_ int, r cluster.Record) error {
		if r.Key != nil || len(r.Headers) > 0 || bytes.Contains(r.Value, []byte("\n")) {
			x.Records = append(x.Records, engine.Expectation(topic, r).Records...)
			return nil
		}
		x.Lines = append(append(x.Lines, r.Value...), '\n')
		if file.IsJSON || len(bytes.TrimSpace(r.Value)) > 0 {
			end = len(x.Lines)
		}
		return nil
	})
	if err != nil {
		return x, fileError(line, err)
	}
	ignored.warn(stderr, "they are not compared; to expect whole objects, put one in each line of a file *.txt")
	x.Blanks = int64(bytes.Count(x.Lines[end:], []byte("\n")))
	x.Lines = x.Lines[:end]
	return x, nil
}

// allowOtherSpacing lets an expected object also arrive as JSON libraries write it: without spaces, or as in Python with
// one after each comma and colon.
func allowOtherSpacing(x *auditor.Expectation, value []byte) {
	var compact, indented bytes.Buffer
	if !bytes.HasPrefix(value, []byte("{")) || json.Compact(&compact, value) != nil || json.Indent(&indented, value, "", "") != nil {
		return
	}
	if x.Aliases == nil {
		x.Aliases = map[string]log.Record{}
	}
	spaced := strings.ReplaceAll(strings.ReplaceAll(indented.String(), ",\n", ", "), "\n", "")
	for _, form := range []string{compact.String(), spaced} {
		if form != string(value) {
			x.Aliases[form] = log.Record{Value: value}
		}
	}
}

// askExpect is ask, after it has read the files that the arguments name.
func askExpect(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	for _, arg := range req.Args {
		if err := (*expectations)(&req.Expected).add(arg); err != nil {
			return fmt.Errorf("expect %q: %w", arg, err)
		}
	}
	return ask(cmd, o, req)
}
