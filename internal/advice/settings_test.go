package advice_test

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/advice"
)

// A user who is not told these limits follows the advice, and still loses records.
func TestAdviceSaysWhenASettingDoesNotHelp(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		library string
		setting advice.Setting
		limit   string
	}{
		{"sarama", advice.Idempotence, "wait for the result of each record"},
		{"sarama", advice.Retries, "only since 1.49.0"},
		{"kafka-go", advice.Retries, "while a partition has no leader"},
	} {
		for _, named := range []advice.Setting{test.setting, advice.AcksAll} {
			got := advice.In(test.library, named.String(), named)
			if want := named == test.setting; strings.Contains(got, test.limit) != want {
				t.Errorf("%s gets %q; it should have %q: %t", test.library, got, test.limit, want)
			}
		}
	}
}
