package advice_test

import (
	"regexp"
	"slices"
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

func TestSettingsAreSpelledAsInTheSafeConfig(t *testing.T) {
	t.Parallel()
	for name, l := range advice.Libraries {
		isPasted := func(sentence string) bool {
			hasLine := slices.ContainsFunc(l.Safe.Lines, func(line advice.Line) bool {
				return strings.Contains(sentence, strings.TrimSuffix(line.Code, ","))
			})
			return hasLine || slices.ContainsFunc(l.Safe.Remove, func(setting string) bool { return strings.HasPrefix(sentence, "Remove "+setting) })
		}
		for _, s := range []advice.Setting{advice.AcksAll, advice.Idempotence} {
			if sentence := s.Remedy().In(name); l.Has(s) && !isPasted(sentence) {
				t.Errorf("%s is told %q, but its safe config has no such line", name, sentence)
			}
		}
	}
}

func TestOnlyLibrariesWithPropertiesGetKafkasNames(t *testing.T) {
	t.Parallel()
	property := regexp.MustCompile(`acks=all|enable\.idempotence|max\.in\.flight|auto\.offset|isolation\.level|max\.poll`)
	for name, l := range advice.Libraries {
		for s := advice.AcksAll; s <= advice.SlowPolls; s++ {
			if sentence := s.Remedy().In(name); l.Safe.Language != "properties" && property.MatchString(sentence) {
				t.Errorf("%s is told %q, but it has no such setting", name, sentence)
			}
		}
	}
}

func TestReasonFollowsEachSpelling(t *testing.T) {
	t.Parallel()
	for library, want := range map[string]string{
		"own-client": "Set acks=all, because idempotence requires it.",
		"kafkajs":    "Pass acks: -1 to send(), because idempotence requires it.",
	} {
		if got := advice.AcksAll.Because("idempotence requires it").In(library); got != want {
			t.Errorf("%s is told %q, want %q", library, got, want)
		}
	}
}
