package shapes

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// reader starts a consumer of the shop's topic.
func (s *shop) reader(opts ...kgo.Opt) *kgo.Client {
	client := newClient(s.t, s.c, append(opts, kgo.ConsumeTopics(s.topic))...)
	s.t.Cleanup(client.Close)
	return client
}

// readBack fails the test unless a reader gets each record whose send has succeeded. It outwaits a record that lingers.
func (s *shop) readBack(reader *kgo.Client) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*Linger)
	defer cancel()
	want := s.ids
	if s.cancelsLast {
		want = want[:len(want)-1]
	}
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("the reader has got %q, want %q", got, want)
	}
}

// readsBack is a test that starts its reader after its sends.
func readsBack(s *shop) {
	plain(s)
	if s.c.FirstRun() {
		s.readBack(s.reader())
	}
}

// readsBackInGroup also commits what it has read.
func readsBackInGroup(s *shop) {
	plain(s)
	if !s.c.FirstRun() {
		return
	}
	reader := s.reader(kgo.ConsumerGroup("check"))
	s.readBack(reader)
	if err := reader.CommitUncommittedOffsets(s.t.Context()); err != nil {
		s.t.Error(err)
	}
}

// startsReaderFirst has a reader in each run, but waits for it only in the first.
func startsReaderFirst(s *shop) {
	s.createTopic(1)
	reader := s.reader()
	s.place()
	if s.c.FirstRun() {
		s.readBack(reader)
	}
}
