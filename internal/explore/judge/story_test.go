package judge

import (
	"slices"
	"strings"
	"testing"
)

func TestStoryOfALoss(t *testing.T) {
	t.Parallel()
	const fetched, sent = "instance 0 fetched it from in/0", "its record was sent to out/0"
	alike := all(reads("x", "y", "z"), out("b", "b", "b"))
	note := then(Event{Kind: Noted, Text: "pause"})
	for name, c := range map[string]struct {
		program, run change
		want         []string
	}{
		"only fetches of the record": {
			consumer, then(step(Fetched, "in", 0, 0), step(Fetched, "in", 0, 2), step(Fetched, "in", 1, 1)), nil,
		},
		"only the first commit past it": {
			consumer, then(step(Committed, "in", 0, 1), step(Committed, "in", 0, 2), step(Committed, "in", 0, 3)),
			[]string{"offset 2 of in/0 was committed"},
		},
		"each start":               {consumer, then(step(Began, "in", 0, 0)), []string{"instance 0 began at offset 0 of in/0"}},
		"an abort after a send":    {consumer, saw(Aborted, Sent, Joined, Aborted), []string{sent, "the transaction was aborted"}},
		"a send and its result":    {consumer, all(saw(Sent), then(produce(Stored, "out", 0, "b", 0))), []string{sent + ", and was stored"}},
		"a send that is retried":   {consumer, saw(Sent, Sent, Interrupted), []string{sent, sent + ", and got no response"}},
		"a result that is late":    {consumer, all(saw(Sent), note, saw(Interrupted)), []string{sent, "pause", "its record for out/0 got no response"}},
		"the story ends at a send": {consumer, saw(Sent), []string{sent}},
		"a second fetch":           {consumer, saw(Fetched, Fetched, Committed), []string{fetched, fetched + " again", "offset 2 of in/0 was committed"}},
		"a fetch of its retry": {
			consumer, all(retried("retry", "b"), saw(Fetched), then(step(Fetched, "retry", 0, 0))),
			[]string{fetched, "instance 0 fetched it from retry/0"},
		},
		"untraced/the latest commit of each partition": {
			alike, all(saw(Fetched), then(step(Committed, "in", 0, 1), step(Committed, "in", 1, 1), step(Committed, "more", 0, 1), step(Committed, "in", 0, 2))),
			[]string{"offset 1 of in/1 was committed", "offset 1 of more/0 was committed", "offset 2 of in/0 was committed"},
		},
		"untraced/a start and a commit": {
			alike, saw(Began, Committed), []string{"instance 0 began at offset 1 of in/0", "offset 2 of in/0 was committed"},
		},
		"untraced/any refusal": {
			alike, then(Event{Kind: Refused, Topic: "out", Text: "INVALID_RECORD"}), []string{"a record for out/0 was refused with INVALID_RECORD"},
		},
	} {
		usual := history(c.program).Outputs["out"].Records
		withoutSecond := marked("out", func(o *Output) { o.Records = usual.Replace(1) })
		var got []string
		for _, line := range (trial{program: c.program, run: all(withoutSecond, c.run)}).verdict().Findings[0].Story {
			_, text, _ := strings.Cut(line, "s  ")
			got = append(got, text)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\ngot  %q\nwant %q", name, got, c.want)
		}
	}
}

func TestLongStoryKeepsItsEnds(t *testing.T) {
	t.Parallel()
	lines := story{events: history(saw(slices.Repeat([]EventKind{Fetched, Aborted}, storyLines)...)).Events}.lines()
	if len(lines) != storyLines+1 || lines[storyLines/2] != "..." {
		t.Errorf("got %q", lines)
	}
}

func TestWhichEventsPassARecord(t *testing.T) {
	t.Parallel()
	s := story{places: []Place{{"in", 0, 1}}}
	for e, want := range map[Event]bool{
		step(Committed, "in", 0, 2):    true,
		step(Committed, "in", 1, 2):    false,
		step(Committed, "other", 0, 2): false,
		step(Fetched, "in", 0, 2):      false,
	} {
		if got := s.passes(e); got != want {
			t.Errorf("%+v: got %v", e, got)
		}
	}
}
