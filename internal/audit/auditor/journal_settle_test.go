package auditor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/audit"
)

// withSmallJournal runs a test in virtual time, with room for about a hundred batches of each kind.
func withSmallJournal(t *testing.T, software string, test func(*testing.T, *fakeCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := newFakeCluster()
		m.bounds.recentBytes = 1 << 16
		m.bounds.watchedBytes = 1 << 16
		m.bounds.keptBytes = 1 << 17
		m.Greeted("", &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: software})
		test(t, m)
	})
}

// repeat sends a batch n times, with new timestamps. Each # in its values becomes the number of the batch.
func (m *fakeCluster) repeat(n int, s sentBatch) {
	values := s.values
	for i := range n {
		time.Sleep(time.Millisecond)
		s.ms = time.Since(m.from).Milliseconds()
		s.values = strings.ReplaceAll(values, "#", fmt.Sprint(i))
		m.produce(s)
	}
}

func TestBusyNeighbourHidesNoDuplicate(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "kafkajs", func(t *testing.T, m *fakeCluster) {
		m.repeat(1, sentBatch{values: "a"})
		for range 2000 {
			m.produce(sentBatch{values: "x", client: "other", conn: 7})
		}
		m.repeat(1, sentBatch{values: "b", partition: 1, fate: "refused"})
		m.repeat(1, sentBatch{values: "a"})
		m.repeat(1, sentBatch{values: "b", partition: 1})
		if r := m.Report(m); named(r) != "duplicated a" || len(r.Limits) > 0 {
			t.Error(r)
		}
	})
}

func TestReorderingStays(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "sarama", func(t *testing.T, m *fakeCluster) {
		m.repeat(1, sentBatch{values: "a", fate: "refused"})
		m.repeat(1, sentBatch{values: "b"})
		for _, then := range []string{"a", "c"} {
			time.Sleep(2 * watchedFor)
			m.repeat(500, sentBatch{values: then + "#", partition: 1})
			m.repeat(1, sentBatch{values: then})
			if r := m.Report(m); named(r) != "reordered a" || len(r.Limits) > 0 {
				t.Error(r)
			}
		}
	})
}

func TestLongOutageLeavesNothing(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "sarama", func(t *testing.T, m *fakeCluster) {
		m.repeat(1000, sentBatch{values: "a b", fate: "refused"})
		m.repeat(1, sentBatch{values: "a b"})
		time.Sleep(2 * watchedFor)
		m.repeat(1000, sentBatch{values: "#"})
		if r := m.Report(m); len(r.Findings)+len(r.Limits) > 0 || m.journal.keptBytes > 2*attemptBytes {
			t.Errorf("%d bytes are kept:\n%v", m.journal.keptBytes, r)
		}
	})
}

// A client that fills the room keeps its findings, and others are still judged.
func TestFullStream(t *testing.T) {
	t.Parallel()
	for refusals, whole := range map[int]bool{200: true, 1000: false} {
		withSmallJournal(t, "sarama", func(t *testing.T, m *fakeCluster) {
			m.repeat(refusals, sentBatch{values: "#", fate: "refused", client: "other", conn: 7})
			m.repeat(1, sentBatch{values: "a", fate: "unanswered", conn: 9})
			m.repeat(1, sentBatch{values: "a"})
			m.repeat(500, sentBatch{values: "#"})
			r := m.Report(m)
			admitted := strings.HasPrefix(r.String(), "Not judged: later failed requests to orders.")
			if r.Count(audit.Duplicated) != 1 || r.Count(audit.Abandoned) < 200 || admitted == whole || m.journal.keptBytes > 2*m.bounds.keptBytes {
				t.Errorf("%d refusals: %d bytes are kept:\n%v", refusals, m.journal.keptBytes, r)
			}
		})
	}
}

func TestFullStreamOfEqualValuesKeepsItsFindings(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "kgo", func(t *testing.T, m *fakeCluster) {
		m.repeat(1000, sentBatch{values: "a a", fate: "refused"})
		if r := m.Report(m); r.Count(audit.Abandoned) < 400 || len(r.Unjudged) == 0 {
			t.Error(r)
		}
	})
}

func TestNewClientsShareTheRoom(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "kgo", func(t *testing.T, m *fakeCluster) {
		for i := range 1000 {
			m.repeat(1, sentBatch{values: "a", fate: "refused", client: fmt.Sprint(i)})
		}
		if r := m.Report(m); m.journal.keptBytes > 2*m.bounds.keptBytes || len(r.Unjudged) == 0 {
			t.Errorf("%d bytes are kept:\n%v", m.journal.keptBytes, r)
		}
	})
}

func TestSmallStreamOutlastsAFullOne(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "kgo", func(t *testing.T, m *fakeCluster) {
		m.repeat(1, sentBatch{values: "a", fate: "refused"})
		time.Sleep(2 * watchedFor)
		m.repeat(1000, sentBatch{values: "#", fate: "refused", client: "other", conn: 7})
		m.repeat(1, sentBatch{values: "b", fate: "unanswered"})
		if r := m.Report(m); r.Count(audit.UnknownStored) != 1 {
			t.Error(r)
		}
	})
}

// Small streams are judged until together they fill the room.
func TestManySmallStreams(t *testing.T) {
	t.Parallel()
	for clients, want := range map[int]int64{200: 1, 400: 0} {
		withSmallJournal(t, "kgo", func(t *testing.T, m *fakeCluster) {
			for i := range clients {
				m.repeat(1, sentBatch{values: "a", fate: "refused", client: fmt.Sprint(i)})
			}
			m.repeat(1, sentBatch{values: "b", fate: "unanswered", client: "0"})
			if got := m.Report(m).Count(audit.UnknownStored); got != want {
				t.Errorf("with %d clients, %d later failures of the first are judged, want %d", clients, got, want)
			}
		})
	}
}

func TestShortLivedProducersLeave(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "kafkajs", func(t *testing.T, m *fakeCluster) {
		m.bounds.producers = 10
		m.repeat(1, sentBatch{values: "x"})
		for i := range int32(1000) {
			time.Sleep(time.Second)
			m.Greeted(fmt.Sprint(i), &kmsg.ApiVersionsRequest{ClientSoftwareName: "kgo"})
			m.repeat(1, sentBatch{values: "x", client: fmt.Sprint(i), id: int64(i) + 1, conn: i + 1, then: "close"})
		}
		// Only kafkajs resends on the same connection.
		m.repeat(1, sentBatch{values: "a", fate: "unanswered"})
		m.repeat(1, sentBatch{values: "a"})
		remembered := max(len(m.clients), len(m.libraries), len(m.streams["orders"]), len(m.find("orders", [16]byte{}, 0).numberings))
		if r := m.Report(m); named(r) != "duplicated a" || remembered > 200 {
			t.Errorf("%d producers are remembered:\n%v", remembered, r)
		}
	})
}

// The copy of a failed request does not excuse the loss of an equal record that may be another message.
func TestEqualValueExcusesNoLoss(t *testing.T) {
	t.Parallel()
	withSmallJournal(t, "sarama", func(t *testing.T, m *fakeCluster) {
		m.repeat(300, sentBatch{values: "a"})
		m.repeat(1, sentBatch{values: "a", fate: "unanswered", conn: 9})
		m.repeat(10, sentBatch{values: "a"})
		(&fakePartition{Ledger: m.Ledger}).lead(1, 301)
		if r := m.Report(m); r.Count(audit.Lost) != 10 {
			t.Error(r)
		}
	})
}
