package auditor

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/golden"
	"github.com/minikafka/minikafka/server/audit"
)

func TestRemedyForWrongOrder(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		producer       audit.Producer
		remedy, config string
	}{
		{audit.Producer{Library: "sarama", Acks: -1}, "Set config.Producer.Idempotent = true and config.Net.MaxOpenRequests = 1.", "sarama"},
		{audit.Producer{Library: "kafka-go", Acks: 0}, "Set writer.RequiredAcks = kafka.RequireAll.", "kafka-go"},
		{audit.Producer{Library: "kafka-go", Acks: -1}, oneAtATime.In(""), ""},
		{audit.Producer{Library: "kafkajs", Acks: -1}, oneAtATime.In(""), ""},
		{audit.Producer{Library: "kafkajs", Acks: -1, Idempotent: true}, oneAtATime.In(""), ""},
		{audit.Producer{Acks: 1}, "If your client library has idempotence, turn it on (in Java, enable.idempotence=true).\n" +
			"Set acks=all, because idempotence requires it.", ""},
	} {
		f := audit.Finding{Producer: &test.producer}
		setRemedy(&f, adviceForOrder(&test.producer))
		if f.Remedy != test.remedy || f.SafeConfigFor != test.config {
			t.Errorf("%+v gets %q and the config of %q, want %q and %q", test.producer, f.Remedy, f.SafeConfigFor, test.remedy, test.config)
		}
	}
}

func TestAConnectedClientMayStillRetry(t *testing.T) {
	t.Parallel()
	const retries = "send a id=7 ms=1 error=NOT_ENOUGH_REPLICAS, send a id=7 ms=1 error=NOT_ENOUGH_REPLICAS"
	for steps, isSuspect := range map[string]bool{retries: false, retries + ", close": true} {
		afterSteps(t, steps, func(t *testing.T, s *scene) {
			f := s.report().Find(audit.Abandoned)[0]
			if !strings.HasSuffix(f.Cause, "no retry has succeeded") || strings.Contains(f.Remedy, "version") != isSuspect {
				t.Errorf("%s: %s: %s", steps, f.Cause, f.Remedy)
			}
		})
	}
}

func TestTextsOfRemedies(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	for _, steps := range []string{
		"send a acks=1, crash 0, elect keep=0",
		"configure replicas=1, send a acks=1, power-off 0, elect keep=0 broker=0",
		"configure clean=yes, send a txn=7, commit, elect keep=1 unclean=yes, abort",
		"send a acks=1 response=none, send a acks=1 conn=2",
		"library kafka-go, send a response=none, send a conn=2",
		"library kafkajs, send a id=7 response=none, send a id=7 seq=1",
		"send a id=7 response=none, send a id=7 epoch=1 conn=2",
		"send a id=7, send b id=7 seq=0",
		"library kafka-go, send a error=NOT_LEADER_OR_FOLLOWER",
		"library sarama, send a id=7 error=NOT_ENOUGH_REPLICAS",
		"library kafkajs, send a error=NOT_LEADER_OR_FOLLOWER, sent a",
		"library aiokafka, send a error=KAFKA_STORAGE_ERROR",
		"configure min-isr=3, send a error=NOT_ENOUGH_REPLICAS",
		"send a error=MESSAGE_TOO_LARGE",
		"send a error=INVALID_RECORD, sent a",
		"send a error=INVALID_RECORD, send a topic=1, sent a",
		"library kgo, send a, sent a b",
		"send a acks=0, expect a b",
		"send a, crash 0, expect a b",
		"send x client=other conn=9, next-test, setback advertised, expect a",
		"send a txn=7, timeout, commit error=PRODUCER_FENCED marker=abort",
	} {
		afterSteps(t, steps, func(_ *testing.T, s *scene) {
			r := s.report()
			text.WriteString("# " + steps + "\n")
			for _, f := range r.Findings {
				text.WriteString(paragraphOf(*r, f))
			}
			text.WriteString("\n")
		})
	}
	golden.File{Path: "testdata/remedies.txt"}.Check(t, text.String())
}

// paragraphOf returns the text that a report has for one of its findings.
func paragraphOf(r audit.Report, f audit.Finding) string {
	r.Findings = []audit.Finding{f}
	r.Basis.FailedSends = nil
	if f.Site != "" {
		return r.Paragraphs()[0]
	}
	return r.Paragraphs()[1] // The verdict comes first.
}

func TestReusedSequencesInNodeNeedOneSendAtATime(t *testing.T) {
	t.Parallel()
	for _, library := range []string{"kafkajs", "platformatic"} {
		if fix := againstReusedSequences(&audit.Producer{Library: library}); !strings.Contains(fix.In(library), oneAtATime.In("")) {
			t.Errorf("%s gets %q, want %q in it", library, fix.In(library), oneAtATime.In(""))
		}
	}
}
