package advice

import (
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// SpringBoot returns the safe config for Java as Spring Boot spells it, which has fields for only two of its settings.
func SpringBoot() Config {
	spell := func(setting string) string {
		if name, _, _ := strings.Cut(setting, "="); name == "acks" || name == "retries" {
			return "spring.kafka.producer." + setting
		}
		return "spring.kafka.producer.properties." + setting
	}
	config := safeJava
	config.Lines = lists.Map(config.Lines, func(line Line) Line { return Line{Code: spell(line.Code)} })
	config.Remove = lists.Map(config.Remove, spell)
	config.duties = "" // Spring makes the calls that they are about.
	return config
}

// SafeConfigsIn is like [SafeConfigs], for a test that has named its framework. Brokers only see the library below it.
// The only framework with its own spelling is "spring-boot".
func SafeConfigsIn(framework string, libraries []string) string {
	if framework != "spring-boot" || !slices.Contains(libraries, "Java") {
		return SafeConfigs(libraries...)
	}
	config := SpringBoot()
	config.duties = "If your own code configures the producer, set these there, without Spring's prefixes."
	others := slices.DeleteFunc(slices.Clone(libraries), func(name string) bool { return name == "Java" })
	return strings.TrimSpace(config.paragraph("Spring Boot, in application.properties") + "\n\n" + SafeConfigs(others...))
}
