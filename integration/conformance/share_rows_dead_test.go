package conformance_test

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deadLetters are the records of a dead-letter queue with their headers.
func (e *env) deadLetters(queue topic, n int) (letters []string) {
	e.wait("dead letters", func() error {
		letters = nil
		for _, b := range e.fetch(e.partition(queue).leader, read{topic: queue}).batches {
			for _, r := range b.Records {
				letters = append(letters, fmt.Sprintf("%s=%s %v", r.Key, r.Value, r.Headers))
			}
		}
		return is("number", len(letters), n)
	})
	return letters
}

// queueOf names a group's dead-letter queue.
func queueOf(t topic) [2]string { return [2]string{"errors.deadletterqueue.topic.name", t.name} }

// deadLetterRows are about records that share groups have given up on (KIP-1191).
func deadLetterRows() []row {
	const allowed = "errors.deadletterqueue.group.enable"
	headers := func(t topic, offset, deliveries int, group, message string) string {
		return fmt.Sprintf("[__dlq.errors.topic=%s __dlq.errors.partition=0 __dlq.errors.offset=%d __dlq.errors.group=%s "+
			"__dlq.errors.delivery.count=%d __dlq.errors.message=%s]", t.name, offset, group, deliveries, message)
	}
	const rejected, tooOften = "Offset rejected by client.", "Offset delivery count exceeded the threshold."
	return []row{
		{id: "S37", title: "records that are rejected, or delivered too often, are copied to the dead-letter queue of the group", run: func(e *env) {
			queue := e.topicCalled("dlq."+e.freshName(), on(e.B), with(allowed, "true"))
			s, t := e.shared(queueOf(queue), [2]string{"errors.deadletterqueue.copy.record.enable", "true"}, [2]string{"share.delivery.count.limit", "2"})
			e.put(t, "a", "b", "c")
			s.gets(e.A, shareFetch{topic: t}, "0-2 x1")
			s.acknowledges(e.A, t, acking(ackReject, 0, 0), acking(ackRelease, 1, 1), acking(ackAccept, 2, 2))
			check(e, "after a rejection", e.deadLetters(queue, 1)[0], "=a "+headers(t, 0, 1, s.group.name, rejected))
			s.gets(e.A, shareFetch{topic: t}, "1-1 x2")
			s.acknowledges(e.A, t, acking(ackRelease, 1, 1))
			check(e, "after the last delivery", e.deadLetters(queue, 2)[1], "=b "+headers(t, 1, 2, s.group.name, tooOften))
		}},
		{id: "S39", title: "dead letters that do not fit into one batch come in several", run: func(e *env) {
			queue := e.topicCalled("dlq."+e.freshName(), on(e.B), with(allowed, "true"), with("max.message.bytes", "1000"))
			s, t := e.shared(queueOf(queue), [2]string{"errors.deadletterqueue.copy.record.enable", "true"})
			long := strings.Repeat("x", 400)
			e.put(t, long, long, long, long)
			s.gets(e.A, shareFetch{topic: t}, "0-3 x1")
			s.acknowledges(e.A, t, acking(ackReject, 0, 3))
			check(e, "the first", e.deadLetters(queue, 4)[0], "="+long+" "+headers(t, 0, 1, s.group.name, rejected))
		}},
		{id: "S66", title: "a record that was deleted before its rejection gets a dead letter without a copy", run: func(e *env) {
			queue := e.topicCalled("dlq."+e.freshName(), on(e.B), with(allowed, "true"))
			s, t := e.shared(queueOf(queue), [2]string{"errors.deadletterqueue.copy.record.enable", "true"})
			e.put(t, "a")
			s.gets(e.A, shareFetch{topic: t}, "0-0 x1")
			check(e, "DeleteRecords", e.deleteRecords(e.A, t, 1, e.target.Timing.Patience).code, none)
			s.acknowledges(e.A, t, acking(ackReject, 0, 0))
			check(e, "the letter", e.deadLetters(queue, 1)[0], "= "+headers(t, 0, 1, s.group.name, rejected))
		}},
		{id: "S38", title: "a dead-letter queue can be created when it is needed, and must allow groups; without copies it has only headers", run: func(e *env) {
			const create = "errors.deadletterqueue.auto.create.topics.enable"
			set := func(value *string, op kmsg.IncrementalAlterConfigOp) {
				check(e, "setting "+create, e.alterResource(e.A, kmsg.ConfigResourceTypeBroker, "", create, value, op), none)
			}
			set(kmsg.StringPtr("true"), kmsg.IncrementalAlterConfigOpSet)
			defer set(nil, kmsg.IncrementalAlterConfigOpDelete)
			queue := topic{name: "dlq." + e.freshName()}
			s, t := e.shared(queueOf(queue))
			e.put(t, "a", "b")
			s.gets(e.A, shareFetch{topic: t}, "0-1 x1")
			s.acknowledges(e.A, t, acking(ackReject, 0, 0))
			e.waitTopic(queue.name)
			check(e, "the letter", e.deadLetters(queue, 1)[0], "= "+headers(t, 0, 1, s.group.name, rejected))
			e.setConfig(queue, allowed, "false")
			e.waitApplied()
			s.acknowledges(e.A, t, acking(ackReject, 1, 1))
			e.put(t, "c")
			s.gets(e.A, shareFetch{topic: t}, "2-2 x1")
			check(e, "letters of a queue that is not allowed", len(e.deadLetters(queue, 1)), 1)
		}},
	}
}
