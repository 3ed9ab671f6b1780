package advice_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/audit/advice"
)

// TestAdviceWinsInSpringBoot shows that a producer gets the safe config, however its user had spelled the old settings.
func TestAdviceWinsInSpringBoot(t *testing.T) {
	t.Parallel()
	if !libraries.IsChosen("Java") {
		t.Skip("this test needs -client=Java")
	}
	program := install.Java(t, filepath.Join("programs", "SpringConfig.java"),
		"org.springframework.boot:spring-boot-kafka:4.2.1", "org.springframework.boot:spring-boot-autoconfigure:4.2.1")
	c := minikafka.Start(t)
	for _, prefix := range []string{"spring.kafka.producer.", "spring.kafka.producer.properties.", "spring.kafka.properties."} {
		properties := map[string]string{"spring.kafka.bootstrap-servers": c.Bootstrap(), prefix + "acks": "1", prefix + "retries": "3"}
		for _, line := range advice.SpringBoot().Lines {
			name, value, _ := strings.Cut(line.Code, "=")
			properties[name] = value
		}
		command := slices.Clone(program)
		for name, value := range properties {
			command = append(command, "--"+name+"="+value)
		}

		effective := strings.Fields(install.Output(t, command...))
		for _, line := range advice.Libraries["Java"].Safe.Lines {
			if !slices.Contains(effective, line.Code) {
				t.Errorf("after old settings in %s*, the producer lacks %s: %q", prefix, line.Code, effective)
			}
		}
	}
}
