package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// produceFlags are the flags of produce that the cluster does not see.
type produceFlags struct {
	key  string // of the records
	file string // with the value
}

func produceSender(flags *pflag.FlagSet) sender {
	var f produceFlags
	flags.StringVar(&f.key, "key", "", "key of the records (default: none)")
	flags.StringVar(&f.file, "file", "", "`file` with the value of one record, which may be binary")
	return f.send
}

// send sends values to the cluster, from a stream as many at a time as are there.
func (f *produceFlags) send(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	path, err := findControl(o.env, o.control)
	if err != nil {
		return err
	}
	values := req.Args[1:]
	req.Args = req.Args[:1]
	var total control.Produced
	send := func(values []string) error {
		if len(values) == 0 && total.Count > 0 {
			return nil
		}
		req.Records = cluster.Values(values...)
		for i := range req.Records {
			if cmd.Flags().Changed("key") {
				req.Records[i].Key = []byte(f.key)
			}
		}
		resp, err := call(cmd.Context(), path, req)
		if err != nil {
			return err
		}
		before := total
		err = json.Unmarshal(resp.Result, &total)
		if before.Count > 0 {
			total.First, total.Count = before.First, total.Count+before.Count
		}
		return err
	}
	switch {
	case f.file != "" && len(values) > 0:
		return errors.New("set either --file or values")
	case f.file != "":
		var value []byte
		if value, err = os.ReadFile(f.file); err == nil {
			err = send([]string{string(value)})
		}
	case len(values) > 0:
		err = send(values)
	default:
		err = eachLine(cmd.InOrStdin(), send)
	}
	if err != nil {
		return err
	}
	encoded, err := json.Marshal(total)
	return errors.Join(err, o.print(cmd, control.Response{Text: total.String(), Result: encoded}))
}

// eachLine passes on the lines that can be read without waiting, until the end.
func eachLine(in io.Reader, send func([]string) error) error {
	r := bufio.NewReaderSize(in, 1<<16)
	var lines []string
	for {
		line, err := r.ReadString('\n')
		if line != "" {
			lines = append(lines, strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r"))
		}
		if there, _ := r.Peek(r.Buffered()); err == nil && bytes.ContainsRune(there, '\n') {
			continue
		}
		if err := send(lines); err != nil {
			return err
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return &exitError{exitFailed, fmt.Errorf("standard input: %w", err)}
		}
		lines = lines[:0]
	}
}
