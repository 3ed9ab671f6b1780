package advice

import (
	"strings"

	"github.com/minikafka/minikafka/internal/lists"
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
	return config
}

// ForFramework rewrites the safe config in a report for the framework that the test has named, because brokers only
// see the library below it. The only one with its own spelling is "spring-boot".
func ForFramework(framework, report string) string {
	if framework != "spring-boot" {
		return report
	}
	config := SpringBoot()
	config.duties = "If your own code configures the producer, set these there, without Spring's prefixes."
	return strings.ReplaceAll(report, SafeConfigs("Java"), config.paragraph("Spring Boot, in application.properties"))
}
