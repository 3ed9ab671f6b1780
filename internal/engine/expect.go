package engine

import (
	"bytes"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// Expectation returns the expectation that a topic gets these records. It copies them.
func Expectation(topic string, records ...cluster.Record) auditor.Expectation {
	x := auditor.Expectation{Topic: topic}
	for _, r := range records {
		expected := log.Record{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)}
		for _, h := range r.Headers {
			expected.Headers = append(expected.Headers, log.Header{Key: h.Key, Value: bytes.Clone(h.Value)})
		}
		x.Records = append(x.Records, expected)
	}
	return x
}

// Audit is the Audit of a cluster, with expectations that replace those of their topics for this report.
func (s *Stage) Audit(expected ...auditor.Expectation) *audit.Report {
	s.NoteAudit()
	return s.Owner().Report(expected...)
}
