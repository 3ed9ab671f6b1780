package advice_test

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

func TestSafeConfigsIn(t *testing.T) {
	t.Parallel()
	libraries := []string{"Java", "librdkafka"}
	if got := advice.SafeConfigsIn("", libraries); got != advice.SafeConfigs(libraries...) {
		t.Errorf("without a framework, the configs are:\n%s", got)
	}
	got := advice.SafeConfigsIn("spring-boot", libraries)
	for _, want := range []string{"  spring.kafka.producer.properties.acks=all\n", "producer.properties.retries=", advice.SafeConfigs("librdkafka")} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
