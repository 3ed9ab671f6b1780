package auditor

import (
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// asksForNoAcks reports whether the producer is known to have acks=0.
func asksForNoAcks(p *audit.Producer) bool { return p != nil && p.Acks == 0 }

// waitsForAll reports whether the producer is known to have acks=all.
func waitsForAll(p *audit.Producer) bool { return p != nil && p.Acks == -1 }

// seeds reports whether the producer is the cluster's own Produce, with which tests write their input.
func seeds(p *audit.Producer) bool { return p.Address == "minikafka" }

// IsInput reports whether a producer, which may be nil, stands for what the test has provided: the cluster's own Produce,
// or the records from before the start of a cluster or a proxy.
func IsInput(p *audit.Producer) bool { return p != nil && (seeds(p) || p.Inherited()) }

// sourceOf returns the key under which a report counts the records of a producer in a topic.
func sourceOf(topic string, p *audit.Producer) basis.Source {
	return basis.Source{Topic: topic, Producer: basis.Producer(p.Identity())}
}
