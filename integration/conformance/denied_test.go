package conformance_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/integration/conformance"
	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

// denied is what Apache Kafka answers to a call of TestAnswers when the client has few rights or none: one line of a file.
type denied struct {
	Call   string `json:"call"`
	Answer any    `json:"answer"`
}

// TestDenied makes the calls of TestAnswers on a cluster with ACLs, each of them first as a client without rights. That
// client gets Apache Kafka's errors, and leaves no trace: the same call is then answered as it always is.
func TestDenied(t *testing.T) {
	target, calls := deniedCalls(t)
	var answers []any
	got := askAll(t, target, calls, conformance.Config{Defaults: true, Secure: true}, func(s *script, c call) {
		s.denied, c.Learn = true, nil
		answers = append(answers, s.answerTo(c))
		s.denied = false
	})
	compare(t, target, calls, got, []exception{
		{target.Software, "DescribeConfigs v* of the broker", []string{"*/*/*/*", "*/*/*/*/*", "*/*/*/*/*/*"}, "it has an authorizer and more listeners"},
		{target.Software, "*ACLs v*", anywhere(), "it has an authorizer"},
		{"Apache Kafka " + reference.Version, "ShareFetch v* of an unknown topic", anywhere(), "with an authorizer it fails"},
	})
	compareDenied(t, target, "denied", calls, answers, append(
		deniedExceptions(),
		exception{"minikafka", "Metadata v10 by an id before v12", anywhere(), late},
		exception{"minikafka", "DeleteTopics v6 by name and id", anywhere(), late},
		exception{"minikafka", "DescribeUserSCRAMCredentials v0 of an unknown user", []string{"Results"}, "clients do not need it beside the error code"},
	))
}

// TestPartlyDenied makes the calls of TestAnswers as a client that may use two topics, all groups and all transactional ids.
func TestPartlyDenied(t *testing.T) {
	target, calls := deniedCalls(t)
	calls = calls[:slices.IndexFunc(calls, func(c call) bool { return c.First == "prepare shares" })] // its sessions would be in the way
	answers := askAll(t, target, calls, conformance.Config{Defaults: true, Secure: true}, func(s *script, _ call) {
		if s.denied {
			return
		}
		s.e.give(
			allowing(kmsg.ACLOperationAll, kmsg.ACLResourceTypeGroup, "*"), allowing(kmsg.ACLOperationAll, kmsg.ACLResourceTypeTransactionalId, "*"),
			ofTopic(kmsg.ACLOperationAll, topic{name: "one"}), ofTopic(kmsg.ACLOperationAll, topic{name: "three"}),
		)
		s.denied = true
	})
	compareDenied(t, target, "partly-denied", calls, answers, deniedExceptions())
}

// deniedCalls returns the calls that need rights.
func deniedCalls(t *testing.T) (conformance.Target, []call) {
	t.Helper()
	target := chosenTarget(t)
	if !target.Configs || *rowsFlag != "" {
		t.Skip("the calls need a cluster of their own, as it is when it is new")
	}
	if target.Name == "reference" && !golden.Updating() {
		t.Skip("its answers are known; -update asks again")
	}
	if target.Fresh {
		t.Parallel()
	}
	return target, slices.DeleteFunc(readLines[call](t, answersFile), func(c call) bool {
		return strings.HasPrefix(c.Call, "ApiVersions") || strings.Contains(c.Call, "SASL") || strings.Contains(c.Call, "DelegationToken") ||
			c.Call == "DescribeUserSCRAMCredentials v0" // Apache Kafka never answers if it refuses it.
	})
}

// compareDenied holds the answers to those of Apache Kafka, which are in a file.
func compareDenied(t *testing.T, target conformance.Target, name string, calls []call, answers []any, exceptions []exception) {
	t.Helper()
	file := filepath.Join("testdata", name+"-"+reference.Version+".jsonl")
	if golden.Updating() && target.Name == "reference" {
		lines := make([]denied, len(calls))
		for i := range calls {
			lines[i] = denied{calls[i].Call, answers[i]}
		}
		writeLines(t, file, lines)
		return
	}
	for i, l := range readLines[denied](t, file) {
		if calls[i].Call != l.Call {
			t.Fatalf("%s has an answer to %s, and none to %s", file, l.Call, calls[i].Call)
		}
		calls[i].Answer = l.Answer
	}
	compare(t, target, calls, answers, exceptions)
}

func anywhere() []string { return []string{"*", "*/*", "*/*/*"} }

// late says why a request that is wrong in itself has another error.
const late = "the lack of rights is found first"

func deniedExceptions() []exception {
	const software = "minikafka"
	return []exception{
		{software, "*Configs v* to null", anywhere(), late},
		{software, "CreateTopics v* that are wrong", anywhere(), late},
		{software, "* twice", anywhere(), late},
		{software, "ListPartitionReassignments v0", []string{"Topics"}, "clients do not need it beside the error code"},
		{
			software, "*", []string{
				"ErrorMessage", "*/*/ErrorMessage", "*/*/*/*/ErrorMessage", "*/*/*/*/Metadata", "*/*/*/*/*/*/Metadata", "*/*/ProducerEpoch", "*/*/ProducerID",
				"*/*/*/*/StartOffset", "Entries/*/Entity",
			}, "clients do not need it beside the error code",
		},
	}
}
