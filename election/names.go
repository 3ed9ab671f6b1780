package election

import (
	"fmt"
	"strings"
)

const (
	maxTopicName = 249
	// metadataTopic is the name of Kafka's metadata log. It cannot be created.
	metadataTopic = "__cluster_metadata"
)

// ValidateTopicName returns ErrInvalidTopic if a topic cannot have the name
// (org.apache.kafka.common.internals.Topic.validate).
func ValidateTopicName(name string) error {
	why := ""
	switch {
	case name == "":
		why = "the empty string is not allowed"
	case name == "." || name == "..":
		why = fmt.Sprintf("'%s' is not allowed", name)
	case len(name) > maxTopicName:
		why = fmt.Sprintf("the length of '%s' is longer than the max allowed length %d", name, maxTopicName)
	case strings.ContainsFunc(name, notInTopicName):
		why = fmt.Sprintf("'%s' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'", name)
	default:
		return nil
	}
	return fail(ErrInvalidTopic, "Topic name is invalid: %s", why)
}

func notInTopicName(c rune) bool {
	alphanumeric := (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
	return !alphanumeric && c != '.' && c != '_' && c != '-'
}

// colliding returns an existing topic whose metrics would have the same name, or "".
func (m *Image) colliding(name string) string {
	for other := range m.Topics.inMetrics.Values(nameInMetrics(name)) {
		if other != name {
			return other.(string)
		}
	}
	return ""
}

// nameInMetrics counts a period as an underscore. It ends with a space, so that it is no prefix of another name's.
func nameInMetrics(name string) string { return strings.ReplaceAll(name, ".", "_") + " " }

// internalName reports whether the topic belongs to the brokers, not to a user.
func internalName(name string) bool { return strings.HasPrefix(name, "__") }
