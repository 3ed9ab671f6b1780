package judge

import (
	"regexp"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

func TestAdviceFitsTheProgram(t *testing.T) {
	t.Parallel()
	uses := func(libraries ...string) History { return History{Libraries: libraries} }
	withoutAcks := History{Libraries: []string{"kafka-go"}, Audit: audit.Report{Producers: []audit.Total{{Producer: audit.Producer{Acks: 0}}}}}
	for name, test := range map[string]struct {
		history History
		cause   Cause
		want    string
	}{
		"an unknown library":          {uses(), ReadAborted, `^isolation.level=read_committed$`},
		"two libraries":               {uses("kafkajs", "sarama"), ResetToEnd, `^auto.offset.reset=earliest$`},
		"the library's own names":     {uses("platformatic"), ResetToEnd, `mode: 'committed', fallbackMode: 'earliest'`},
		"a setting that it lacks":     {uses("confluent-kafka"), SlowBatch, `record, or a higher max.poll.interval.ms$`},
		"a setting that it has":       {History{ReadsCommitted: true}, ReadAborted, `library ignores the list of aborted transactions`},
		"no idempotent producer":      {uses("kafka-go"), SentAgain, `which kafka-go does not have`},
		"a producer that is not told": {withoutAcks, IgnoredError, `^acks=all.*check the error`},
	} {
		if fix := test.history.advise(explain(Finding{}, test.cause)).Fix; !regexp.MustCompile(test.want).MatchString(fix) {
			t.Errorf("%s: the fix is %q, want %q", name, fix, test.want)
		}
	}
}

func TestIgnoredErrorGetsAConfigOnlyWithoutAcks(t *testing.T) {
	t.Parallel()
	for acks, want := range map[int16]string{0: "sarama", -1: ""} {
		h := History{Libraries: []string{"sarama"}, Audit: audit.Report{Producers: []audit.Total{{Producer: audit.Producer{Acks: acks}}}}}
		if got := h.advise(explain(Finding{}, IgnoredError)).SafeConfigFor; got != want {
			t.Errorf("with acks=%d, the config is for %q, want %q", acks, got, want)
		}
	}
}
