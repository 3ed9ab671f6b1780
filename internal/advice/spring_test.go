package advice_test

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/advice"
)

func TestForFramework(t *testing.T) {
	t.Parallel()
	report := advice.SafeConfigs("Java", "librdkafka")
	if got := advice.ForFramework("", report); got != report {
		t.Errorf("without a framework, the report becomes:\n%s", got)
	}
	got := advice.ForFramework("spring-boot", report)
	for _, want := range []string{"  spring.kafka.producer.acks=all\n", "  spring.kafka.producer.properties.enable.idempotence=true\n", advice.SafeConfigs("librdkafka")} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
