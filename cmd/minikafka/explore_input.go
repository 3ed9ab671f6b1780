package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/fixtures"
	"github.com/minikafka/minikafka/server/cluster"
)

// addInput adds TOPIC=a,b,c or TOPIC=@FILE.
func (f *exploreFlags) addInput(text string) (err error) {
	topic, what, _ := strings.Cut(text, "=")
	in := explore.Input{Topic: strings.TrimSpace(topic)}
	if in.Topic == "" || what == "" {
		return errors.New("write TOPIC=a,b,c or TOPIC=@FILE")
	}
	if path, is := strings.CutPrefix(what, "@"); is {
		if in.Records, err = readInput(path); err != nil {
			return err
		}
	} else {
		for _, value := range splitValues(what) {
			in.Records = append(in.Records, cluster.Record{Partition: fixtures.AnyPartition, Value: []byte(value)})
		}
	}
	f.program.Inputs = append(f.program.Inputs, in)
	return nil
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

// readInput reads a value from each line. A file *.json or *.jsonl may instead have what records --json or kcat -J print.
// Its warnings go to the process's standard error, as a flag has no other.
func readInput(path string) (records []cluster.Record, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	keep := func(_ int, r cluster.Record) error {
		records = append(records, r)
		return nil
	}
	var ignored ignoredFields
	read := fixtures.Lines{}.Read
	if extension := strings.ToLower(filepath.Ext(path)); extension == ".json" || extension == ".jsonl" && hasRecords(text) {
		read = fixtures.JSON{Ignored: ignored.add}.Read
	}
	const wholeObjects = `to send whole objects, put each into "value", or one in each line of a file *.txt`
	switch line, err := read(bytes.NewReader(text), maxRecordBytes, keep); {
	case errors.Is(err, fixtures.ErrNoValue):
		return nil, fmt.Errorf("line %d: %w: %s", line, fixtures.ErrNoValue, wholeObjects)
	case err != nil:
		return nil, fmt.Errorf("line %d: %w", line, err)
	case len(records) == 0:
		return nil, errors.New("the file has no records")
	}
	ignored.warn(os.Stderr, wholeObjects)
	return records, nil
}

// recordFields are the fields in which minikafka and kcat print a record.
var recordFields = strings.Fields("topic partition offset time key key_base64 value value_base64 headers payload ts tstype broker")

// hasRecords reports whether the first object of a text describes a record. Otherwise it is the value of one.
func hasRecords(text []byte) bool {
	var fields map[string]json.RawMessage
	if json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff")))).Decode(&fields) != nil {
		return false
	}
	for name := range fields {
		if !slices.Contains(recordFields, name) {
			return false
		}
	}
	return fields["value"] != nil || fields["value_base64"] != nil || fields["payload"] != nil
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
		if all, err := io.ReadAll(io.LimitReader(in, most)); err == nil && len(all) < most {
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
