package reads

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

// scene is a partition whose consumers all have one client id.
type scene struct {
	Partition
	reader *Reader // of the latest connection
	epoch  int32
	end    int64 // of epoch 0, once it is over
}

func (s *scene) epochEnd(epoch int32) int64 {
	if epoch < s.epoch {
		return s.end
	}
	return math.MaxInt64
}

// play carries out steps such as "join -1, fetch 0 5, commit 5", and describes the findings of the group.
func play(t *testing.T, steps string) string {
	t.Helper()
	const group = "billing"
	client := "shop"
	s := &scene{}
	logEnd := int64(100)
	for step := range strings.SplitSeq(steps, ", ") {
		var verb string
		var offset, to int64
		_, _ = fmt.Sscan(step, &verb, &offset, &to) // Not every step has numbers.
		switch verb {
		case "join":
			s.reader = nil
			s.NoteOffsetFetch(client, group, offset, logEnd, time.Now())
		case "ask": // for the committed offset, on the same connection
			s.NoteOffsetFetch(client, group, offset, logEnd, time.Now())
		case "no-client-id":
			client = ""
		case "connect":
			s.reader = nil
		case "high-watermark":
			s.NoteEnd(offset)
		case "fetch":
			s.NoteEnd(to)
			s.reader = s.Ask(s.reader, client, offset)
			s.reader.Read(offset, slices.Values([]Span{{s.epoch, offset, to}}))
		case "session-fetch": // It does not repeat the offset.
			s.reader = s.Ask(s.reader, client, -1)
			s.reader.Read(-1, slices.Values([]Span{{s.epoch, offset, to}}))
		case "commit":
			s.Commit(client, group, offset, time.Now(), s.epochEnd)
		case "producer-commits":
			s.Commit("producer", group, offset, time.Now(), s.epochEnd)
		case "other-group-commits":
			s.Commit(client, "other", offset, time.Now(), s.epochEnd)
		case "other-group-asks":
			s.NoteOffsetFetch(client, "other", offset, logEnd, time.Now())
		case "client-deletes-other-group":
			s.Delete("other", false)
		case "tool-commits-for-other-group":
			s.Commit("tool", "other", offset, time.Now(), s.epochEnd)
		case "tool-fetches":
			s.Ask(nil, "tool", offset).Read(offset, slices.Values([]Span{{s.epoch, offset, to}}))
		case "tool-commits":
			s.Commit("tool", group, offset, time.Now(), s.epochEnd)
		case "log-starts":
			s.NoteStart(offset)
		case "log-ends":
			logEnd = offset
		case "truncate":
			s.epoch++
			s.end = offset
			s.Truncate(offset)
		case "reset":
			s.Reset(group, offset, s.epoch, s.epochEnd)
		case "delete":
			s.Delete(group, true)
		default:
			t.Fatalf("unknown step %q", step)
		}
	}
	names := map[Reason]string{Redelivered: "redelivered", NeverSent: "never sent", Replaced: "replaced", Deleted: "deleted", BeganAtEnd: "began at end"}
	var found []string
	for _, f := range s.Findings(group, logEnd, s.epochEnd) {
		for _, span := range f.Spans {
			found = append(found, fmt.Sprintf("%s %d %d", names[f.Reason], span.From, span.To))
		}
	}
	return strings.Join(found, ", ")
}

func TestFindings(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ name, steps, want string }{
		{"all is read", "join -1, fetch 0 5, commit 5", ""},
		{"a commit too far", "join -1, fetch 0 5, commit 6", "never sent 5 6"},
		{"a commit beyond the log's end", "join -1, fetch 0 5, commit 9, log-ends 5", ""},
		{"the log grows below that commit", "join -1, fetch 0 5, commit 9, log-ends 6", "never sent 5 6"},
		{"a commit of truncated records", "join -1, fetch 0 5, truncate 3, commit 5, log-ends 3", ""},
		{"a jump in records of unseen producers", "join -1, fetch 0 2, commit 2, fetch 4 6, commit 6, log-ends 0", "never sent 2 4"},
		{"a commit past records of unseen producers", "join -1, fetch 0 2, high-watermark 4, commit 9, log-ends 0", "never sent 2 4"},
		{"a jump", "join -1, fetch 0 2, commit 2, fetch 4 6, commit 6", "never sent 2 4"},
		{"a jump that is not committed", "join -1, fetch 0 2, commit 2, fetch 4 6", ""},
		{"the group begins at the end", "join -1, fetch 4 6, commit 6", ""},
		{"its second member begins at the end", "join -1, fetch 0 2, join -1, fetch 4 6, commit 6", "began at end 2 4"},
		{"retention is faster", "log-starts 4, join 2, fetch 4 6, commit 6", "deleted 2 4"},
		{"a member misses a truncation", "join -1, fetch 0 5, truncate 3, fetch 5 7, commit 7", "replaced 3 5"},
		{"a member follows a truncation", "join -1, fetch 0 5, truncate 3, fetch 3 7, commit 7", ""},
		{"a truncation after the last commit", "join -1, fetch 0 5, commit 5, truncate 3", ""},
		{"a rebalance", "join -1, fetch 0 5, commit 3, join 3, fetch 3 7", "redelivered 3 5"},
		{"two groups have one client id", "join -1, fetch 0 5, commit 3, join 3, fetch 3 7, other-group-commits 7", ""},
		{
			"another group has its own client id",
			"join -1, fetch 0 5, commit 3, join 3, fetch 3 7, tool-fetches 0 7, tool-commits-for-other-group 7",
			"redelivered 3 5",
		},
		{"an idle group is no client without an id", "no-client-id, join -1, fetch 0 5, commit 3, join 3, fetch 3 7, other-group-asks 0", "redelivered 3 5"},
		{"a deleted group has shared the reader", "join -1, fetch 0 5, other-group-commits 5, client-deletes-other-group, commit 6", "never sent 5 6"},
		{"a rebalance repeats several fetches", "join -1, fetch 0 2, fetch 2 5, commit 0, join 0, fetch 0 2, fetch 2 5", "redelivered 0 5"},
		{"the old member fetches where the new one begins", "join -1, fetch 0 5, commit 5, ask 5, fetch 5 7, connect, fetch 5 7, commit 7", "redelivered 5 7"},
		{"a fetch session continues before the first commit", "join -1, fetch 4 6, ask -1, session-fetch 6 8, commit 8", ""},
		{"a fetch session continues on a new connection", "session-fetch 2 4, commit 5", "never sent 4 5"},
		{"a member that never asks for its offset commits the start", "fetch 0 5, commit 0, fetch 0 5", "redelivered 0 5"},
		{"another consumer waits at the end", "fetch 0 2, connect, fetch 8 8, commit 3", "never sent 2 3"},
		{"a member reconnects", "join -1, fetch 0 5, connect, fetch 5 7, commit 7", ""},
		{"a member reconnects and goes back", "join -1, fetch 0 5, connect, fetch 4 7, commit 7", "redelivered 4 5"},
		{"a consumer outside the group", "join -1, fetch 0 5, connect, fetch 0 5, commit 5", ""},
		{"another consumer begins before the member", "join 3, fetch 0 1, connect, fetch 3 5, commit 5", ""},
		{"a member that never asks for its offset goes back", "fetch 0 5, fetch 3 5, commit 5", "redelivered 3 5"},
		{"another client id reads what is skipped", "join -1, fetch 0 2, tool-fetches 2 4, commit 4", "never sent 2 4"},
		{"a member keeps its connection through a reset", "join -1, fetch 0 2, commit 2, reset 5, fetch 5 6, commit 7", "never sent 6 7"},
		{"an unknown group is reset and deleted", "reset 5, delete", ""},
		{"a tool sets the offset", "join -1, fetch 0 5, commit 5, tool-commits 9", ""},
		{"a reset forwards", "join -1, fetch 0 2, commit 2, reset 5, join 5, fetch 5 7, commit 7", ""},
		{"a reset backwards", "join -1, fetch 0 5, commit 5, reset 0, join 0, fetch 0 5, commit 5", ""},
		{"a reset keeps what was skipped", "join -1, fetch 0 2, commit 2, commit 3, reset 5", "never sent 2 3"},
		{"a deleted group begins anew", "join -1, fetch 0 5, commit 5, delete, join -1, fetch 0 5, commit 5", ""},
	} {
		if got := play(t, row.steps); got != row.want {
			t.Errorf("%s: the findings are %q, want %q", row.name, got, row.want)
		}
	}
}

func TestFindingsBeforeTheFirstCommit(t *testing.T) {
	t.Parallel()
	const begins, returns = "log-ends 4, join -1, fetch 0 2, ", "join -1, fetch 4 4"
	for _, row := range []struct{ name, steps, want string }{
		{"a member begins at the start again", begins + "join -1, fetch 0 4", "redelivered 0 2"},
		{"it commits in transactions", begins + "fetch 0 4, producer-commits 4", ""},
		{"a consumer outside the group reads too", begins + "connect, fetch 0 4", ""},
		{"the group begins at the end", "log-ends 4, " + returns, ""},
		{"a later member begins at the end", begins + returns, "began at end 2 4"},
		{"it keeps its connection", begins + "ask -1, fetch 4 4", "began at end 2 4"},
		{"no member gets a record", "log-ends 2, join -1, fetch 2 2, log-ends 4, " + returns + ", " + returns, "began at end 2 4"},
		{"it seeks to a record", begins + "join -1, fetch 3 4", ""},
		{"the first member seeks to the end", begins + "fetch 4 4", ""},
		{"the first member has gone on with another connection", begins + "connect, fetch 2 4, " + returns, ""},
		{"another client id has read the records", begins + "tool-fetches 0 4, " + returns, "began at end 2 4"},
		{"the member goes back", begins + returns + ", fetch 2 3", "began at end 3 4"},
		{"the topic was emptied before", begins + "log-starts 4, " + returns, ""},
		{"the topic is emptied afterwards", begins + returns + ", log-starts 4", "began at end 2 4"},
		{"some of the records are lost", begins + returns + ", truncate 3", "began at end 2 3"},
		{"a tool has set the offset", begins + "join 4, fetch 4 4", ""},
		{"the group is reset", begins + returns + ", reset 0", ""},
		{"the reader may be that of another group", begins + "other-group-asks -1, " + returns + ", connect, fetch 4 4", ""},
	} {
		if got := play(t, row.steps); got != row.want {
			t.Errorf("%s: the findings are %q, want %q", row.name, got, row.want)
		}
	}
}

// A consumer asks for the middle of a batch. In its fetch session it is sent the batch again, without asking again.
func TestMiddleOfABatch(t *testing.T) {
	t.Parallel()
	var p Partition
	r := p.Ask(nil, "shop", 2)
	for _, from := range []int64{2, -1} {
		r.Read(from, slices.Values([]Span{{From: 0, To: 4}}))
	}
	if read := p.Spans(); !slices.Equal(read, []Span{{From: 2, To: 4}}) {
		t.Errorf("the consumer has read %v, want the offsets 2 and 3", read)
	}
}

func TestTooManyJumpsCountAsRead(t *testing.T) {
	t.Parallel()
	for jumps, want := range map[int64]int{spansKept: spansKept, spansKept + 1: 1} {
		var p Partition
		r := p.Ask(nil, "shop", 0)
		for i := range jumps {
			r.Read(2*i, slices.Values([]Span{{From: 2 * i, To: 2*i + 1}}))
		}
		if got := len(p.Spans()); got != want {
			t.Errorf("%d jumps leave %d spans, want %d", jumps, got, want)
		}
	}
}

func TestPosition(t *testing.T) {
	t.Parallel()
	var p Partition
	fetch := func(client string, from, to int64) {
		p.Ask(nil, client, from).Read(from, slices.Values([]Span{{From: from, To: to}}))
	}
	p.NoteOffsetFetch("shop", "billing", -1, 0, time.Now())
	fetch("shop", 2, 3)
	fetch("shop", 3, 4) // on a new connection
	fetch("tool", 0, 8)
	p.NoteOffsetFetch("shop", "shipping", 5, 0, time.Now())
	fetch("shop", 5, 9)
	p.NoteStart(1)
	p.NoteOffsetFetch("archive", "from the log start", -1, 0, time.Now())
	fetch("archive", 1, 2)
	for _, offset := range []int64{3, 6} {
		p.NoteOffsetFetch("mail", "joins twice", -1, 0, time.Now())
		fetch("mail", offset, offset+1)
	}
	p.NoteOffsetFetch("search", "seeks", 2, 0, time.Now())
	fetch("search", 4, 5)
	for group, want := range map[string]Position{
		"billing": {BeganAt: 2, Fetched: 4}, "shipping": {Fetched: 9},
		"from the log start": {Fetched: 2}, "joins twice": {BeganAt: 3, Fetched: 7}, "seeks": {Fetched: 5},
	} {
		if got, known := p.Position(group); got != want || !known {
			t.Errorf("%s is at %+v, want %+v", group, got, want)
		}
	}
}
