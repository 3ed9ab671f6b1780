package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/server/cluster"
)

// readInputs reads what --input names.
func (f *exploreFlags) readInputs(warnings io.Writer) error {
	lines, err := fixtures.NewLines(f.properties)
	if err != nil {
		return fmt.Errorf("--property %w", err)
	}
	for _, text := range f.inputs {
		in, err := readInput(text, lines, warnings)
		if err != nil {
			return fmt.Errorf("--input %q: %w", text, err)
		}
		f.program.Inputs = append(f.program.Inputs, in)
	}
	return nil
}

// source passes on records. With an error it returns the number of the line.
type source func(sink fixtures.Sink) (line int, err error)

// readInput checks TOPIC=a,b,c or TOPIC=@FILE.
func readInput(text string, lines fixtures.Lines, warnings io.Writer) (in supervisor.Input, err error) {
	topic, what, _ := strings.Cut(text, "=")
	in.Topic = strings.TrimSpace(topic)
	if in.Topic == "" || what == "" {
		return in, errors.New("write TOPIC=a,b,c or TOPIC=@FILE")
	}
	if info, err := os.Stat(what); err == nil && info.Mode().IsRegular() {
		_, _ = fmt.Fprintf(warnings, "minikafka: --input sends the text %q, which is the name of a file: to send its lines, write %s\n",
			what, shellWord(in.Topic+"=@"+what))
	}
	var ignored ignoredFields
	checked := false
	read := func(sink fixtures.Sink) (int, error) { return lines.ReadList(splitValues(what), sink) }
	if path, is := strings.CutPrefix(what, "@"); is {
		objects := fixtures.JSON{Ignored: func(line int, fields []string) {
			if !checked {
				ignored.add(line, fields)
			}
		}}
		file, err := loadFile(path, lines, warnings)
		if err != nil {
			return in, err
		}
		read = func(sink fixtures.Sink) (int, error) { return file.Read(lines, objects, fixtures.MaxLineBytes, sink) }
	}
	if err := checkSource(read); err != nil {
		return in, err
	}
	checked = true
	ignored.warn(warnings, wholeObjects)
	in.Records = func(yield func(cluster.Record) bool) {
		_, _ = read(func(_ int, r cluster.Record) error { // it has been checked
			if !yield(r) {
				return io.ErrClosedPipe
			}
			return nil
		})
	}
	return in, nil
}

func checkSource(read source) error {
	records := 0
	line, err := read(func(_ int, r cluster.Record) error {
		records++
		return fixtures.CheckTimestamp(r)
	})
	if err == nil && records == 0 {
		return errors.New("the file has no records")
	}
	return fileError(line, err)
}

// splitValues splits a list at its commas, but keeps the objects of JSON whole.
func splitValues(list string) (values []string) {
	var objects []json.RawMessage
	if strings.HasPrefix(list, "{") && json.Unmarshal([]byte("["+list+"]"), &objects) == nil {
		for _, o := range objects {
			values = append(values, string(o))
		}
		return values
	}
	return strings.Split(list, ",")
}

// repeatable returns the input for all runs: a file, or what comes through a pipe that ends within a second. Test runners
// leave a pipe open for ever.
func repeatable(in *os.File) io.ReaderAt {
	info, err := in.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice != 0 {
		return nil
	}
	if info.Mode().IsRegular() {
		return in
	}
	const most = 64 << 20
	read := make(chan io.ReaderAt, 1)
	go func() {
		if all, err := io.ReadAll(io.LimitReader(in, most+1)); err == nil && len(all) <= most {
			read <- bytes.NewReader(all)
		}
	}()
	select {
	case all := <-read:
		return all
	case <-time.After(time.Second):
		return nil
	}
}
