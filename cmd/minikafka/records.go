package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// askRecords prints records page by page.
func askRecords(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	if err := checkFilter(req); err != nil {
		return err
	}
	ctx := cmd.Context()
	if req.Reading.Follow {
		ctx = whileRead(ctx, cmd.OutOrStdout())
	}
	p := newRecordPrinter(cmd.OutOrStdout(), o.json, req.Reading.Follow)
	search := progress{out: io.Discard}
	isSearch := req.Contains != "" || req.Key != nil
	if isSearch && !req.Reading.Follow && isTerminal(cmd.ErrOrStderr()) {
		search = progress{out: cmd.ErrOrStderr(), total: countOffsets(ctx, o, req.Args[0])}
	}
	var troubles []string
	for {
		var now control.Page
		resp, err := o.call(ctx, req, &now)
		search.erase()
		if err != nil {
			return err
		}
		req.Reading = now.Reading
		if err := control.Unpack(resp.Packed, p.print); err != nil {
			return failure(err)
		}
		if now.Searched == 0 {
			warnOfNew(cmd.ErrOrStderr(), troubles, now.Troubles)
			troubles = now.Troubles
		}
		if now.Searched == 0 && !now.Reading.Follow {
			err := p.finish(cmd.ErrOrStderr())
			if !o.json {
				warnOfBlocked(cmd.ErrOrStderr(), now)
			}
			return err
		}
		if err := p.flush(); err != nil {
			return err
		}
		search.show(now.Searched, p.printed)
	}
}

// checkFilter refuses texts that are not UTF-8. JSON would change them, and the search would find nothing.
func checkFilter(req control.Request) error {
	if !utf8.ValidString(req.Contains) {
		return fmt.Errorf("--contains %q: write the text in UTF-8", req.Contains)
	}
	if req.Key != nil && !utf8.ValidString(*req.Key) {
		return fmt.Errorf("--key %q: write the key in UTF-8", *req.Key)
	}
	return nil
}

// warnOfNew gives the warnings that were not among those before.
func warnOfNew(stderr io.Writer, before, now []string) {
	for _, warning := range now {
		if !slices.Contains(before, warning) {
			warn(stderr, "%s", warning)
		}
	}
}

// warnOfBlocked warns if open transactions have hidden records, which may include committed ones.
func warnOfBlocked(stderr io.Writer, last control.Page) {
	var places []string
	for _, partition := range slices.Sorted(maps.Keys(last.Blocked)) {
		places = append(places, fmt.Sprintf("%s/%d from offset %d", last.Reading.Topic, partition, last.Blocked[partition]))
	}
	if len(places) > 0 {
		warn(stderr, "an open transaction hides all records of %s: see minikafka transactions, or set --uncommitted", strings.Join(places, ", "))
	}
}

// countOffsets returns how many offsets a topic or a partition has. Some may have no record.
func countOffsets(ctx context.Context, o *clientOptions, where string) (total int64) {
	topic, partition, _ := strings.Cut(where, "/")
	var all []cluster.PartitionState
	_, _ = o.call(ctx, control.Request{Verb: "topics describe", Args: []string{topic}}, &all) // the search reports errors
	for _, p := range all {
		if partition == "" || partition == fmt.Sprint(p.Partition) {
			total += p.HighWatermark - p.LogStart
		}
	}
	return total
}

// progress is a line of a terminal that shows how far a search has come.
type progress struct {
	out             io.Writer
	total, searched int64
	width           int // of the line on the screen
}

func (p *progress) show(searched int, found int64) {
	p.searched += int64(searched)
	p.width, _ = fmt.Fprintf(p.out, "searched %d of about %d records, found %d; Ctrl-C stops", p.searched, max(p.total, p.searched), found)
}

func (p *progress) erase() {
	if p.width > 0 {
		_, _ = fmt.Fprintf(p.out, "\r%*s\r", p.width, "")
	}
}

// recordPrinter prints the values of records, or the records as JSON.
type recordPrinter struct {
	out      *bufio.Writer // its Flush returns all errors
	json     *json.Encoder // nil for values
	err      error         // the first one of json
	terminal bool
	// before and end are what an array needs before the next record, and at its end.
	before, end string
	unmarked    map[string]int // values that look committed and are not, by their state
	printed     int64
}

// newRecordPrinter returns a printer. With lines, records are not in an array.
func newRecordPrinter(out io.Writer, asJSON, lines bool) *recordPrinter {
	p := &recordPrinter{out: bufio.NewWriterSize(out, 64<<10), terminal: isTerminal(out), unmarked: map[string]int{}}
	if asJSON {
		p.json = json.NewEncoder(p.out)
		if p.terminal {
			p.json = json.NewEncoder(escape.JSON{Out: p.out})
		}
		p.json.SetEscapeHTML(false)
	}
	if asJSON && !lines {
		p.before, p.end = "[", "[]\n"
	}
	return p
}

func (p *recordPrinter) print(r control.Found) {
	p.printed++
	if p.json != nil {
		_, _ = p.out.WriteString(p.before)
		p.err = cmp.Or(p.err, p.json.Encode(newRecordResult(r)))
		if p.before != "" {
			p.before, p.end = ",", "]\n"
		}
		return
	}
	if r.Value == nil {
		r.Value = []byte("null")
	}
	if p.terminal {
		_, _ = p.out.WriteString(forPeople(r))
		return
	}
	_, _ = p.out.Write(r.Value)
	_ = p.out.WriteByte('\n')
	if r.Transaction != "" {
		p.unmarked[r.Transaction]++
	}
}

// returnAlone lets a value overwrite its own beginning, and its mark.
var returnAlone = regexp.MustCompile(`\r[^\r\n]`)

// forPeople returns a record's lines for a terminal. Programs get the bare values.
func forPeople(r control.Found) string {
	mark := ""
	if r.Transaction != "" {
		mark = "[" + r.Transaction + "] "
	}
	if id, rest, ok := cutSchemaHeader(r.Value); ok {
		mark += fmt.Sprintf("[schema id %d] ", id)
		r.Value = rest
	}
	unprintable := func(c rune) bool { return unicode.IsControl(c) && !strings.ContainsRune("\t\r\n", c) }
	if !utf8.Valid(r.Value) || bytes.ContainsFunc(r.Value, unprintable) || returnAlone.Match(r.Value) {
		return fmt.Sprintf("%s[%d bytes]\n%s", mark, len(r.Value), hex.Dump(r.Value))
	}
	return mark + string(r.Value) + "\n"
}

// cutSchemaHeader splits off the header of a Schema Registry: a zero, and an id in four bytes. A value of eight bytes is
// more likely a number, and ids are not in the millions.
func cutSchemaHeader(value []byte) (id uint32, rest []byte, ok bool) {
	const headerBytes, numberBytes = 5, 8
	if len(value) <= headerBytes || len(value) == numberBytes || !bytes.HasPrefix(value, []byte{0, 0}) {
		return 0, nil, false
	}
	id = binary.BigEndian.Uint32(value[1:])
	return id, value[headerBytes:], id > 0
}

func (p *recordPrinter) flush() error { return failure(cmp.Or(p.out.Flush(), p.err)) }

// finish ends the output.
func (p *recordPrinter) finish(stderr io.Writer) error {
	_, _ = p.out.WriteString(p.end)
	err := p.flush()
	if aborted, open := p.unmarked[control.Aborted], p.unmarked[control.Open]; aborted+open > 0 {
		warn(stderr, "not all of these records are committed (aborted: %d, open: %d): --json marks them", aborted, open)
	}
	return err
}

// recordResult is a record in the result of records.
type recordResult struct {
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Time      time.Time `json:"time"`
	// TimeMs is the timestamp if Time cannot hold it.
	TimeMs int64 `json:"ts,omitempty"`
	// Key and Value are nil if the record has none. If they are not text, the other fields
	// have their bytes.
	Key         *string        `json:"key"`
	KeyBase64   []byte         `json:"key_base64,omitempty"`
	Value       *string        `json:"value"`
	ValueBase64 []byte         `json:"value_base64,omitempty"`
	Headers     []headerResult `json:"headers,omitempty"`
	// Transaction is aborted or open. A committed record has none.
	Transaction string `json:"transaction,omitempty"`
}

type headerResult struct {
	Key         string  `json:"key"`
	Value       *string `json:"value"`
	ValueBase64 []byte  `json:"value_base64,omitempty"`
}

func newRecordResult(r control.Found) recordResult {
	out := recordResult{Partition: r.Partition, Offset: r.Offset, Transaction: r.Transaction}
	out.Time, out.TimeMs = escape.Timestamp(r.Timestamp)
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
