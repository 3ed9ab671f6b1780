package advice

import (
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// SpringBoot returns the safe config for Java as Spring Boot spells it. Spring has fields of its own for acks and retries,
// but what a user has set in the producer's properties would override those.
func SpringBoot() Config {
	config := safeJava
	config.Lines = lists.Map(config.Lines, func(line Line) Line {
		line.Code = "spring.kafka.producer.properties." + line.Code
		return line
	})
	// Java's duty for commits is left out, because Spring makes those calls.
	config.duties = "The settings to remove may be under spring.kafka.producer.properties or spring.kafka.properties. " + javaTimeouts
	return config
}

// SafeConfigsIn is like [SafeConfigs], for a test that has named its framework. Brokers only see the library below it.
// The only framework with its own spelling is "spring-boot".
func SafeConfigsIn(framework string, libraries []string) string {
	if framework != "spring-boot" || !slices.Contains(libraries, "Java") {
		return SafeConfigs(libraries...)
	}
	config := SpringBoot()
	config.duties += " If your own code configures the producer, set these there, without Spring's prefixes."
	others := slices.DeleteFunc(slices.Clone(libraries), func(name string) bool { return name == "Java" })
	return strings.TrimSpace(config.paragraph("Spring Boot, in application.properties") + "\n\n" + SafeConfigs(others...))
}
