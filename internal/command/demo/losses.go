package demo

import (
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// acks1: the leader crashes before its followers have copied the record.
func acks1(s *stage, safe bool) {
	s.start(3, "min.insync.replicas", "2")
	accident := s.Accident(minikafka.CrashBeforeReplication, topic, 0)
	outcome := s.send(unless(safe, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())...)
	accident.Wait()
	if safe {
		s.say("broker 0 stores it, and waits: brokers 1 and 2 have not copied it yet")
	} else {
		s.say("broker 0 stores it, and does not wait: brokers 1 and 2 have not copied it yet")
		outcome()
	}
	s.say("broker 0 crashes")
	s.leads()
	if safe {
		s.say("producer: got no response, and sends the record again")
		outcome()
	}
	s.show()
}

// noRetries: the leader crashes before it has stored the record.
func noRetries(s *stage, safe bool) {
	s.start(3, "min.insync.replicas", "2")
	accident := s.Accident(minikafka.CrashBeforeWrite, topic, 0)
	outcome := s.send(unless(safe, kgo.RecordRetries(0), kgo.DisableIdempotentWrite())...)
	accident.Wait()
	s.say("broker 0 crashes before it has stored the record")
	s.leads()
	if safe {
		s.say("producer: got no response, and sends the record again")
	}
	outcome()
	s.show()
}

// minISR: the ISR shrinks to the leader, which then loses what it has not written to its disk.
func minISR(s *stage, safe bool) {
	minimum := "1"
	if safe {
		minimum = "2"
	}
	s.start(3, "min.insync.replicas", minimum)
	s.Broker(1).Shutdown()
	s.Broker(2).Shutdown()
	s.WaitISR(topic, 0, 0)
	s.say("brokers 1 and 2 stop, so the in-sync replicas (the ISR) shrink to broker 0")
	requests := s.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.Observe, Count: faults.Always})
	outcome := s.send(kgo.SeedBrokers(s.Broker(0).Addr()))
	if safe {
		requests.Wait(2)
		s.say("producer: is refused with NOT_ENOUGH_REPLICAS, and tries again and again")
		s.Broker(1).Restart()
		s.say("broker 1 is back, and copies the record")
	}
	outcome()
	s.Broker(0).PowerOff()
	s.say("broker 0 loses power before the record is on its disk")
	s.Broker(0).Restart()
	s.WaitHealthy()
	s.say("broker 0 is back")
	s.leads()
	s.show()
}

// uncleanElection: the only broker that runs has missed the record.
func uncleanElection(s *stage, safe bool) {
	s.start(2, "unclean.leader.election.enable", strconv.FormatBool(!safe))
	accident := s.Accident(minikafka.UncleanElection, topic, 0, minikafka.Outage(100*time.Millisecond))
	outcome := s.send()
	accident.Wait()
	s.say("broker 1 crashes, and broker 0 stores the record alone")
	outcome()
	s.say("broker 0 crashes")
	s.say("broker 1 is back; it has missed the record")
	if safe {
		s.say("%s/0 has no leader, and waits for broker 0", topic)
		s.say("broker 0 is back")
		s.leads()
	} else {
		s.leads()
		s.say("broker 0 is back, and follows broker 1: it removes what broker 1 does not have")
	}
	s.show()
}

// gcPause: the followers hang, so the leader refuses records.
func gcPause(s *stage, safe bool) {
	s.start(3, "min.insync.replicas", "2")
	s.Broker(1).Pause()
	s.Broker(2).Pause()
	s.say("brokers 1 and 2 hang in a long garbage collection")
	s.WaitISR(topic, 0, 0)
	s.say("broker 0 is alone: it refuses records until two brokers can store them")
	requests := s.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.Observe, Count: faults.Always})
	// The producer should not wait for long for a broker that hangs.
	opts := []kgo.Opt{kgo.SeedBrokers(s.Broker(0).Addr()), kgo.RequestTimeoutOverhead(time.Second)}
	if safe {
		outcome := s.send(opts...)
		requests.Wait(4)
		s.say("producer: is refused with NOT_ENOUGH_REPLICAS, and tries again and again")
		s.resume()
		outcome()
	} else {
		s.send(append(opts, kgo.RecordRetries(3))...)()
		s.resume()
	}
	s.show()
}

// resume ends the pause.
func (s *stage) resume() {
	s.Broker(1).Resume()
	s.Broker(2).Resume()
	s.WaitISR(topic, 0)
	s.say("brokers 1 and 2 continue")
}

// noIdempotence: the answer gets lost, so the producer sends the record again.
func noIdempotence(s *stage, safe bool) {
	s.start(3, "min.insync.replicas", "2")
	accident := s.Accident(minikafka.CrashBeforeAnswer, topic, 0)
	outcome := s.send(unless(safe, kgo.DisableIdempotentWrite())...)
	accident.Wait()
	s.say("broker 0 stores it, and brokers 1 and 2 copy it; broker 0 crashes before it responds")
	s.leads()
	s.say("producer: got no response, and sends the record again")
	outcome()
	s.show()
}

// unless returns the dangerous options of a producer, or none for the safe run.
func unless(safe bool, dangerous ...kgo.Opt) []kgo.Opt {
	if safe {
		return nil
	}
	return dangerous
}
