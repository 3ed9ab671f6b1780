package main

import "regexp"

// These match the first word of the command that a compose file has for another image.
var (
	redpandaCommand = regexp.MustCompile(`^(\S*/)?(redpanda|rpk|start)(\s|$)`)
	scriptCommand   = regexp.MustCompile(`^(\S*/)?((ba|da|a)?sh|\S+\.sh|kafka-server-start|docker/run)(\s|$)`)
)

// adviseOnLeftover says what to do if the arguments of serve are the command of another image. Otherwise it returns "".
func adviseOnLeftover(args []string) string {
	switch {
	case len(args) == 0:
		return ""
	case redpandaCommand.MatchString(args[0]):
		return "this is Redpanda's command, so remove it from the compose file; " +
			"instead of --kafka-addr and --advertise-kafka-addr, set KAFKA_LISTENERS and KAFKA_ADVERTISED_LISTENERS"
	case scriptCommand.MatchString(args[0]):
		return "minikafka has no shell and needs no start script, so remove this command from the compose file; " +
			"to create topics, set KAFKA_CREATE_TOPICS"
	}
	return ""
}
