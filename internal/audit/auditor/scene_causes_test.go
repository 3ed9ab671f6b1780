package auditor

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

func TestCausesOfLosses(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{
			"the leader crashes",
			"send a acks=1, crash 0, elect keep=0",
			"lost a", "Broker 0 crashed before broker 1, the next leader, had a copy. Fix: Set acks=all. Set min.insync.replicas=2 on the topic. Give the topic three replicas, which needs three brokers.!not remembered",
		},
		{
			"the leader has crashed before its term",
			"crash 1, restart 1, elect, send a acks=1, elect keep=0",
			"lost a", "Broker 0 became leader instead of broker 1",
		},
		{
			"the election is unclean",
			"send a, crash 0, elect keep=0 unclean=yes",
			"lost a", "Broker 0 crashed, and broker 1 was elected leader though it was not in sync",
		},
		{"an unclean election follows a power cut", "send a, power-off 0, elect keep=0 unclean=yes", "lost a", "Broker 0 lost power, and broker 1 was elected"},
		{"another replica has lost power", "send a, power-off 1, crash 0, elect keep=0 unclean=yes", "lost a", "crashed, and after a power cut, broker 1"},
		{
			"the topic syncs each record",
			"configure synced=yes, send a, power-off 0, elect keep=0 unclean=yes",
			"lost a", "Fix: Set unclean.leader.election.enable=false.",
		},
		{"a power cut was in an earlier term", "power-off 0, elect, send a, elect keep=0 unclean=yes", "lost a", "!power"},
		{"the only replica loses power", "configure replicas=1, send a acks=1, power-off 0, elect keep=0 broker=0", "lost a", "set flush.messages=1"},
		{
			"one of three replicas loses power",
			"configure, send a acks=1, power-off 0, elect keep=0 broker=0",
			"lost a", "lost the records that were not synced to its disk. Fix: Set acks=all",
		},
		{"the next leader has not lost power", "send a acks=1, power-off 0, elect keep=0", "lost a", "lost power before broker 1"},
		{"the leader returns without a power cut", "send a acks=1, crash 0, elect keep=0 broker=0", "lost a", "restarted without the records"},
		{"a proxy sees the leader return", "proxy, send a acks=1, elect keep=0 broker=0", "lost a", "not synced"},
		{"a clean election loses a committed record", "send a, elect keep=0", "broken-promise a", "in-sync replica lacked"},
		{"a proxy cannot know whether an election was clean", "proxy, send a, elect keep=0", "lost a", "an unclean election, or a power cut"},
		{"a deposed leader acknowledges", "elect, send a acks=1 leader-epoch=0", "lost a", ""},
		{
			"a deposed leader acknowledges twice",
			"elect unclean=yes, send a id=7 ms=1 leader-epoch=0, send a id=7 ms=1 leader-epoch=0",
			"lost a", "1 acknowledged",
		},
		{"the acknowledgement of a lost record does not arrive", "send a acks=1, elect keep=0, unsent 0", "abandoned a", "0 acknowledged"},
		{"a broker acknowledges while its power fails", "power-off 0, send a, elect keep=0 broker=0", "lost a", "The power failed"},
		{"a lost record is resent and lost again", "send a ms=1 acks=1, elect keep=0, send a ms=1 acks=1, elect keep=0", "lost a", "1 acknowledged"},
		{
			"a proxy has doubts about the epoch of deleted records",
			"proxy, send a acks=1, send b acks=1, doubt from=0 to=1, elect keep=0, delete-records before=2",
			"lost b", "",
		},
		{"a record in doubt is lost later", "proxy, send a acks=1, doubt from=0 to=1, elect keep=0, doubt, elect keep=0", "lost a", "!not remembered"},
		{"a fault acknowledges behind a proxy", "proxy, send a response=forged stored=no", "", ""},
		{"a proxy does not know the epoch of an acknowledged record", "proxy, send a stored=no", "lost a", "while leaders changed"},
		{"a request times out but is stored", "send a error=REQUEST_TIMED_OUT stored=unseen", "unknown-stored a", ""},
		{"a fault reports a timeout behind a proxy", "proxy, send a error=REQUEST_TIMED_OUT stored=unseen response=forged", "unknown-stored a", ""},
		{
			"the log has an equal record of another time",
			"proxy, send a ms=1 response=none stored=no, send a client=other response=none stored=unseen",
			"abandoned a; unknown-stored a", `offset 0 sent by "other"`,
		},
		{"the log has an equal record that was acknowledged", "proxy, send a ms=1 response=none stored=no, send a ms=1 client=other", "abandoned a", ""},
		{"the log has another record with the sequence number", "proxy, send a id=7 ms=1 response=none stored=no, send b id=7 ms=1", "abandoned a", ""},
		{"the log has a shorter batch with the sequence number", "proxy, send a b id=7 ms=1 response=none stored=no, send a id=7 ms=1", "abandoned b", ""},
		{
			"a proxy has doubts about another partition",
			"proxy, send a acks=1 p=1, send b acks=1, doubt from=0 to=1, elect, elect p=1 keep=0",
			"lost a", "before it had a copy",
		},
		{"retention passes a loss", "send a acks=1, elect keep=0, send b, delete-records, elect", "lost a", ""},
		{"a crash is no power cut", "send a, crash 0, elect keep=0 broker=0", "broken-promise a", ""},
		{"a record with a reused sequence number is lost with the first", "send a id=7, send b id=7, elect keep=0 unclean=yes", "lost b; lost a", ""},
		{"a proxy cannot find deleted copies", "proxy, send a response=none stored=unseen, send a conn=2, delete-records", "?failed requests", ""},
		{"an idempotent retry needs no log", "proxy, send a id=7 response=none stored=unseen, send a id=7 conn=2, delete-records", "", ""},
		{
			"a proxy finds a copy after retention",
			"proxy, send x response=none stored=unseen, send a response=none stored=unseen, delete-records before=1",
			"unknown-stored a; ?failed requests", "",
		},
		{"a proxy finds a batch that a broker has rewritten", "proxy, send a, overwrite a, elect", "", ""},
	})
}

func TestCausesOfFailedRequests(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"the ISR is too small", "configure, shrink-isr, send a error=NOT_ENOUGH_REPLICAS", "abandoned a", "NOT_ENOUGH_REPLICAS (a small ISR)!more replicas"},
		{"the ISR needs all replicas", "configure min-isr=3, send a error=NOT_ENOUGH_REPLICAS", "abandoned a", "more replicas than its min.insync.replicas!()"},
		{"the replicas are unknown", "send a error=NOT_ENOUGH_REPLICAS", "abandoned a", "!more replicas"},
		{"a fault pretends that the ISR is too small", "configure min-isr=3, send a error=NOT_ENOUGH_REPLICAS response=forged", "abandoned a", "!more replicas"},
		{"the ISR is not why a fault refuses", "configure, shrink-isr, send a error=NOT_ENOUGH_REPLICAS response=forged", "abandoned a", "!a small ISR"},
		{"another error has nothing to do with the ISR", "shrink-isr, send a error=NOT_LEADER_OR_FOLLOWER", "abandoned a", "!ISR"},
		{"another error has nothing to do with the replicas", "configure min-isr=3, send a error=NOT_LEADER_OR_FOLLOWER", "abandoned a", "!more replicas"},
		{
			"the last retry gets no response",
			"send a error=MESSAGE_TOO_LARGE, send a response=none stored=no",
			"abandoned a", "no retry has succeeded. Fix: Send smaller records",
		},
		{"the topic is deleted after another error", "send a error=MESSAGE_TOO_LARGE, delete-topic", "abandoned a", "Fix: Send smaller records"},
		{"a fault pretends that the topic is unknown", "send a error=UNKNOWN_TOPIC_OR_PARTITION response=forged, delete-topic", "abandoned a", "!that exist"},
		{"the topic is gone without acks", "delete-topic, send a acks=0 stored=no", "lost a", "did not exist"},
		{"the topic is gone with acks", "delete-topic, send a error=UNKNOWN_TOPIC_OR_PARTITION", "abandoned a", "refused with UNKNOWN_TOPIC"},
		{
			"a retriable error closes a connection without acks",
			"setback failed error=NOT_LEADER_OR_FOLLOWER, send a acks=0 stored=no",
			"lost a", "min.insync.replicas=2",
		},
		{"a paused broker resumes too late", "pause 0, wait ms=300, restart 0, send a ms=1 response=none stored=no", "abandoned a", "because broker 0 hung"},
		{"a restarted broker has no old requests", "crash 0, wait ms=300, restart 0, send a ms=1 response=none stored=no", "abandoned a", "!crashed"},
		{"the only replica is down", "configure replicas=1, crash 0, send a response=none stored=no", "abandoned a", "Fix: Give the topic three replicas"},
		{"the acks are invalid", "send a error=INVALID_REQUIRED_ACKS", "abandoned a", "Fix: Set acks=all"},
		{"a request after the pause is cut off", "pause 0, restart 0, send a response=none stored=no", "abandoned a", "!hung"},
		{"a pause was long ago", "pause 0, restart 0, wait ms=2000, send a ms=1 response=none stored=no", "abandoned a", "!hung"},
		{"a producer may have no retries", "send a id=7 error=NOT_ENOUGH_REPLICAS", "abandoned a", "Fix: If the client ran out of retries"},
		{"a producer may end before its retry", "send a id=7 response=none stored=no", "abandoned a", "If the producer ended before"},
		{
			"the refusal of another topic cuts off no request",
			"send x, setback refused only=topic-1, send a response=none stored=no",
			"abandoned a", "!refused it",
		},
		{"a closed connection explains a late request", "send x, setback closed, wait ms=60000, send a response=none stored=no", "abandoned a", "closed it"},
		{
			"a batch behind a failed one is resent in a new epoch",
			"send a id=7 error=NOT_ENOUGH_REPLICAS, send b id=7 seq=1, send a id=7 epoch=1 ms=1 conn=2, send b id=7 epoch=1 seq=1 ms=2 conn=2",
			"duplicated b; reordered a", "sequence number. Fix: Allow only one request in flight",
		},
		{"a transaction is abandoned with its offsets", "send a txn=7, commit error=PRODUCER_FENCED marker=abort", "abandoned a", "offset 0 "},
	})
}

func TestCausesOfMissingRecords(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"the producer is refused", "send a, setback refused, expect a b", "missing b", "broker 0 refused it"},
		{"a client is refused before it names a topic", "send a, library kgo client=other, setback refused client=other, expect a b", "missing b", "refused it"},
		{
			"the producer of another topic is refused",
			"send x client=other topic=1, library kgo client=other, send a, setback refused client=other, expect a b",
			"missing b", "!refused it",
		},
		{"a refusal outweighs a later setback", "send a, setback refused, setback throttled, expect a b", "missing b", "refused it"},
		{"the latest setback counts", "send a, setback closed, setback throttled, expect a b", "missing b", "throttled it"},
		{"another topic is refused later", "send a, setback refused only=topic-0, setback refused only=topic-1, expect a b", "missing b", "refused it"},
		{"another client is throttled later", "send a, setback throttled, setback throttled client=other conn=2, expect a b", "missing b", "throttled it"},
		{
			"another client's connection is closed",
			"send x client=other conn=2 topic=1, send a, setback closed client=other conn=2, expect a b",
			"missing b", "!closed it",
		},
		{"a connection without records is closed", "send a, connect conn=2 held=100, setback closed conn=2, expect a b", "missing b", "!closed it"},
		{"an idempotent producer outlasts a closed connection", "send a id=7, setback closed, expect a b", "missing b", "!closed it"},
		{"a crash follows a setback", "send a, setback throttled, crash 0, expect a b", "missing b", "broker 0 crashed"},
		{"an earlier test had the faults", "send a acks=0, setback refused, crash 0, next-test, expect b", "missing b", "No broker can see why!Seen"},
		{"an earlier test has abandoned an equal record", "send a error=INVALID_RECORD, next-test, expect a", "abandoned a; missing a", "No broker can see why"},
		{
			"both tests abandon a record",
			"send a error=INVALID_RECORD, next-test, send b error=INVALID_RECORD, expect b",
			"abandoned a b; missing b", "!No broker can see why",
		},
		{"an abandoned record has an old timestamp", "next-test, send a ms=-5 error=INVALID_RECORD, expect a", "abandoned a; missing a", "!No broker can see why"},
		{"a test gets the offsets of an earlier one", "send a acks=1, next-test, elect keep=0, send b, expect b", "lost a", ""},
		{"a transaction has been aborted", "send a txn=7, abort, send b, expect b c", "missing c", "!still open"},
		{"a producer without acks is named", "send a acks=0, expect a b", "missing b", `sent by "shop" with acks=0`},
		{"all clients have one library", "library kgo, library kgo client=other, send x client=test topic=1, expect a", "missing a", "client.Flush"},
		{"a client has an unknown library", "library kgo, library homemade client=other, expect a", "missing a", "!client.Flush"},
		{"a proxy cannot know who has written deleted records", "proxy, send a, delete-records, expect a b", "?missing records", ""},
		{"a resend is extra", "send a response=none, send a conn=2, expect a", "duplicated a; extra a", "!more often than expected"},
		{"a resend was expected", "send a response=none, send a conn=2, send b, expect a a", "duplicated a; extra b", ""},
		{
			"an earlier test has a duplicate in another topic",
			"send x x, send y topic=1 response=none, send y topic=1 conn=2, next-test, send a response=none, send a conn=2, expect count=2",
			"missing 1; duplicated a; duplicated y; extra 1", "",
		},
		{"only a blank value takes the place of a blank line", "send a, expect blanks=1", "extra a", ""},
		{"values and a count add up", "send a b, expect a count=1", "", ""},
		{"nothing is expected", "send a, expect", "extra a", ""},
	})
}

func TestBadNewsIsShown(t *testing.T) {
	t.Parallel()
	const exists = "send x client=other conn=9, next-test, "
	play(t, []situation{
		{"there is none", "send a, expect a b", "missing b", "flush!Seen"},
		{"the metadata lacks the topic", exists + "miss-topic, expect a", "missing a", "create the topic before the first send"},
		{"the only replica crashes", "configure replicas=1, send a, crash 0, expect a b", "missing b", "Fix: Give the topic three replicas"},
		{"one of three replicas crashes", "configure replicas=3, send a, crash 0, expect a b", "missing b", "!three replicas"},
		{"another address", exists + "setback advertised, expect a", "missing a", `Seen: At 0.0s, broker 0 advertised it (client "shop").`},
		{"another address is no cause", exists + "setback advertised, expect a", "missing a", "never reached a broker. Fix: No broker can see why"},
		{"the client has reached the address", "setback advertised, send a, expect a b", "missing b", "flush!Seen"},
		{"the client has reached it in an earlier test", "send a, next-test, setback advertised, expect b", "missing b", "flush!Seen"},
		{"each broker has another address", exists + "setback advertised, setback advertised client=b, expect a", "missing a", `(client "b").!;`},
		{"no leader", "send a, setback leaderless only=topic-0, expect a b", "missing b", "leaderless it!retry"},
		{"another topic has no leader", "send a, setback leaderless only=topic-1, expect a b", "missing b", "!Seen"},
		{"another client is told", "send a, setback leaderless client=other, expect a b", "missing b", "!Seen"},
		{"an earlier test was told", "setback leaderless, next-test, send a, expect a b", "missing b", "!Seen"},
		{
			"several brokers say the same",
			"send a, setback leaderless, wait ms=2000, setback leaderless by=1, expect a b",
			"missing b", `Seen: Between 0.0s and 2.0s, several brokers leaderless it (client "shop").`,
		},
		{"the cause is not repeated", "send a, setback refused, expect a b", "missing b", "refused it!Seen"},
		{"a crash does not hide it", "send a, setback leaderless, crash 0, expect a b", "missing b", "leaderless it"},
	})
}

func TestFaultBeforeAnUnsentRecordIsNoCause(t *testing.T) {
	t.Parallel()
	for _, call := range []string{"sent b", "failed b"} {
		afterSteps(t, "library sarama, send a, sent a, crash 0, restart 0, wait ms=2000, "+call, func(t *testing.T, s *scene) {
			r := s.report()
			f := slices.Concat(r.Findings, r.Basis.FailedSends)[0]
			if strings.Contains(f.Cause, "crashed") || strings.Contains(f.Remedy, "retr") || len(f.Seen) != 1 || f.SafeConfigFor != "sarama" {
				t.Errorf("%s: want only a line about the crash, and the safe config:\n%v", call, r)
			}
			if called := f.Records[0].Time; !f.Time.Equal(called) {
				t.Errorf("%s: the finding has the time %v, but the call was at %v", call, f.Time, called)
			}
		})
	}
}

// A broker may close another idle connection after the send has failed.
func TestFailedSendShowsWhatCameBeforeIt(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]int{
		"send a, sent a, setback closed, failed b, wait ms=2000, setback closed": 1,
		"send a, sent a, failed b, wait ms=2000, setback closed":                 0,
	} {
		afterSteps(t, steps, func(t *testing.T, s *scene) {
			if r := s.report(); len(r.Basis.FailedSends) != 1 || len(r.Basis.FailedSends[0].Seen) != want {
				t.Errorf("%s: want a failed send with %d lines about its client, got:\n%v", steps, want, r)
			}
		})
	}
}

func TestHintsDisplaceNoRefusal(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	l.Saw(advice.Setback{Kind: advice.Refused})
	for i := range setbacksKept {
		l.Saw(advice.Setback{Kind: advice.NoLeader, Topic: strconv.Itoa(i)})
	}
	if len(l.setbacks) != setbacksKept || l.setbacks[0].Kind != advice.Refused || l.setbacks[1].Topic != "1" {
		t.Errorf("the ledger has %d setbacks, beginning with %+v and %+v", len(l.setbacks), *l.setbacks[0], *l.setbacks[1])
	}
}

func TestProxyKnowsOfNoOpenTransaction(t *testing.T) {
	t.Parallel()
	afterSteps(t, "proxy, send a txn=7, abort, send b, expect b c", func(t *testing.T, s *scene) {
		withoutStableOffsets := struct{ Logs }{s}
		found, says := summarize(s.ledger.ReportExpecting(withoutStableOffsets, s.expected...))
		if found != "missing c" || strings.Contains(says, "still open") {
			t.Errorf("found %q with %q, want a missing record without an open transaction", found, says)
		}
	})
}

func TestOldSetbacksAreDropped(t *testing.T) {
	t.Parallel()
	l := NewLedger()
	for i := range setbacksKept + 1 {
		l.Saw(advice.Setback{Kind: advice.Refused, ClientID: strconv.Itoa(i)})
	}
	if len(l.setbacks) != setbacksKept || l.setbacks[0].ClientID != "1" {
		t.Errorf("the ledger has %d setbacks from that of client %s on, want all but the first", len(l.setbacks), l.setbacks[0].ClientID)
	}
}

func TestUnknownLibraryMayBeTheProducer(t *testing.T) {
	t.Parallel()
	afterSteps(t, "library kgo, library homemade client=other", func(t *testing.T, s *scene) {
		for range 100 { // The clients are in a map, whose order changes.
			if only := s.ledger.onlyLibrary(); only != "" {
				t.Fatalf("all clients count as %s", only)
			}
		}
	})
}
