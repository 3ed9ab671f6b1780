package advice_test

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

func TestConfigIsAdvisedOnlyIfItHasTheSetting(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		library string
		named   advice.Setting
		want    string
	}{
		{"sarama", advice.Idempotence, "sarama"},
		{"sarama", advice.Retries, "sarama"},
		{"sarama", advice.Flush, ""},
		{"sarama", advice.Earliest, ""},
		{"kafka-go", advice.AcksAll, "kafka-go"},
		{"kafka-go", advice.Idempotence, ""},
		{"own-client", advice.AcksAll, ""},
	} {
		if got := advice.Join(advice.Flush.Remedy(), test.named.Remedy()).SafeConfigFor(test.library); got != test.want {
			t.Errorf("%s with the setting %d gets the config of %q, want %q", test.library, test.named, got, test.want)
		}
	}
}

func TestEachConfigIsPrintedOnce(t *testing.T) {
	t.Parallel()
	for name, l := range advice.Libraries {
		text := advice.SafeConfigs(name, "", "own-client", name)
		if strings.Count(text, "A safe config for") != 1 || len(l.Safe.Lines) == 0 {
			t.Errorf("want one config with settings for %s, got:\n%s", name, text)
		}
		for line := range strings.Lines(text) {
			if len(line) > 100 {
				t.Errorf("this line of %s does not fit on a screen: %s", name, line)
			}
		}
	}
}
