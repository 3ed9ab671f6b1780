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
	if !strings.ContainsAny(name, "._") {
		return ""
	}
	for other := range m.Topics {
		if other != name && sameInMetrics(other, name) {
			return other
		}
	}
	return ""
}

// sameInMetrics reports whether two names are equal if a period counts as an underscore.
func sameInMetrics(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	isSeparator := func(c byte) bool { return c == '.' || c == '_' }
	for i := range len(a) {
		bothSeparators := isSeparator(a[i]) && isSeparator(b[i])
		if a[i] != b[i] && !bothSeparators {
			return false
		}
	}
	return true
}

// internalName reports whether the topic belongs to the brokers, not to a user.
func internalName(name string) bool { return strings.HasPrefix(name, "__") }
