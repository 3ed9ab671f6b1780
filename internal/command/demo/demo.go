// Package demo shows the classic ways to lose a record, or to store it twice: with a real producer, and a cluster
// that fails at the wrong moment.
package demo

import (
	"context"
	"io"
	"time"
)

// Demo shows what a setting of Kafka is for.
type Demo struct {
	Name string
	// About is what goes wrong.
	About string
	play  func(*stage)
}

// All are the demos, the one to see first at the top.
func All() []Demo {
	return []Demo{
		{"acks-1", "the leader crashes before other brokers have copied a record", twice(acks1,
			"With acks=1, a broker acknowledges a record before other brokers have a copy",
			"With acks=all and min.insync.replicas=2, a broker first waits until others have a copy",
			"acks=all")},
		{"no-retries", "the leader crashes while a record is on its way", twice(noRetries,
			"With retries=0, the producer sends a record only once",
			"With retries and enable.idempotence=true, the producer sends it until it is stored once",
			"retries that outlast the fault")},
		{"min-isr", "the leader acknowledges a record alone, and then loses power", twice(minISR,
			"With min.insync.replicas=1, acks=all waits for no copy once the leader is alone in the ISR",
			"With min.insync.replicas=2, the leader refuses records until a second broker is in sync",
			"min.insync.replicas=2 on the topic")},
		{"unclean-election", "a broker that has missed a record becomes the leader", twice(uncleanElection,
			"With unclean.leader.election.enable=true, a broker may lead although it has missed records",
			"With unclean.leader.election.enable=false, the partition waits for a broker that has them",
			"unclean.leader.election.enable=false")},
		{"gc-pause", "brokers hang for longer than the producer is patient", twice(gcPause,
			"With retries=3, the producer gives up before the pause ends",
			"With unlimited retries and delivery.timeout.ms=120000, it is patient for two minutes",
			"retries that outlast the fault")},
		{"no-idempotence", "a response is lost, and the record is stored twice", twice(noIdempotence,
			"With enable.idempotence=false, a broker does not notice that it gets the same record again",
			"With enable.idempotence=true, the producer numbers its records, and the broker notices",
			"enable.idempotence=true")},
		{"no-flush", "a producer ends while a record lingers in it", twice(noFlush,
			"Without a flush, a producer drops what it has not sent when it ends",
			"With a flush, it first sends all that it has",
			"a flush before the producer ends")},
		{"linger", "what linger.ms and batch.size do to batches and throughput", linger},
	}
}

// Play shows the demo, and pauses before each line.
func (d Demo) Play(ctx context.Context, out io.Writer, pause time.Duration) error {
	return (&stage{ctx: ctx, out: out, pause: pause}).play(d)
}

// twice plays a demo with the dangerous setting, and then with the safe one.
func twice(play func(s *stage, safe bool), dangerous, safe, difference string) func(*stage) {
	return func(s *stage) {
		s.printf("1. %s\n", dangerous)
		play(s, false)
		s.audit()
		s.clean()
		s.printf("\n2. %s\n", safe)
		play(s, true)
		s.audit()
		s.printf("\nWhat made the difference: %s", difference)
	}
}
