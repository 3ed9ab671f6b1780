package main

import (
	"bufio"
	"encoding/json"
	"io"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// askRecords prints records page by page.
func askRecords(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	ctx := cmd.Context()
	if req.Reading.Follow {
		ctx = whileRead(ctx, cmd.OutOrStdout())
	}
	p := newRecordPrinter(cmd.OutOrStdout(), o.json, req.Reading.Follow)
	for {
		var now control.Page
		if _, err := o.call(ctx, req, &now); err != nil {
			return err
		}
		req.Reading = now.Reading
		for _, r := range now.Records {
			p.print(r)
		}
		ended := len(now.Records) == 0 && !now.Reading.Follow
		if ended {
			_, _ = p.out.WriteString(p.end)
		}
		if err := p.out.Flush(); err != nil || ended {
			return err
		}
	}
}

// recordPrinter prints the values of records, or the records as JSON.
type recordPrinter struct {
	out  *bufio.Writer // its Flush returns all errors
	json *json.Encoder // nil for values
	// before and end are what an array needs before the next record, and at its end.
	before, end string
}

// newRecordPrinter returns a printer. With lines, records are not in an array.
func newRecordPrinter(out io.Writer, asJSON, lines bool) *recordPrinter {
	p := &recordPrinter{out: bufio.NewWriter(out)}
	if asJSON {
		p.json = json.NewEncoder(p.out)
		p.json.SetEscapeHTML(false)
	}
	if asJSON && !lines {
		p.before, p.end = "[", "[]\n"
	}
	return p
}

func (p *recordPrinter) print(r cluster.Record) {
	switch {
	case p.json != nil:
		_, _ = p.out.WriteString(p.before)
		_ = p.json.Encode(newRecordResult(r))
		if p.before != "" {
			p.before, p.end = ",", "]\n"
		}
	case r.Value == nil:
		_, _ = p.out.WriteString("null\n")
	default:
		_, _ = p.out.Write(append(r.Value, '\n'))
	}
}

// recordResult is a record in the result of records.
type recordResult struct {
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Time      time.Time `json:"time"`
	// Key and Value are nil if the record has none. If they are not text, the other fields
	// have their bytes.
	Key         *string        `json:"key"`
	KeyBase64   []byte         `json:"key_base64,omitempty"`
	Value       *string        `json:"value"`
	ValueBase64 []byte         `json:"value_base64,omitempty"`
	Headers     []headerResult `json:"headers,omitempty"`
}

type headerResult struct {
	Key         string  `json:"key"`
	Value       *string `json:"value"`
	ValueBase64 []byte  `json:"value_base64,omitempty"`
}

func newRecordResult(r cluster.Record) recordResult {
	out := recordResult{Partition: r.Partition, Offset: r.Offset, Time: r.Timestamp.UTC()}
	out.Key, out.KeyBase64 = text(r.Key)
	out.Value, out.ValueBase64 = text(r.Value)
	for _, h := range r.Headers {
		value, bytes := text(h.Value)
		out.Headers = append(out.Headers, headerResult{h.Key, value, bytes})
	}
	return out
}

// text returns bytes as text, and again if that is not exact.
func text(b []byte) (*string, []byte) {
	if b == nil {
		return nil, nil
	}
	s := string(b)
	if utf8.ValidString(s) {
		b = nil
	}
	return &s, b
}
