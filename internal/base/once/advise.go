package once

import "time"

// Patience is how long a client may be held up before the broker explains why. Elections are shorter.
const Patience = 5 * time.Second

// Advise warns of something that holds a client up, once for each message and subject. A correct program can meet these
// things, so unlike refusals they stay out of the reports of explore and the report card.
// A subject begins with a client id, a group or a kind of warning, and a zero byte. Each of those gets a limited
// number of warnings with each message.
type Advise func(subject, message string, args ...any)

// Warn calls the function, unless it is nil because the broker belongs to no cluster.
func (a Advise) Warn(subject, message string, args ...any) {
	if a != nil {
		a(subject, message, args...)
	}
}

// WarnOfDeletedOffset warns that a consumer's position is below the start of its log. Both a fetch and a group can show that.
func (a Advise) WarnOfDeletedOffset(clientID, topic string, partition int32, offset, logStart int64) {
	a.Warn(clientID+"\x00"+topic, "a consumer's offset has been deleted, so it may stop, or jump to the end and skip new records, "+
		"unless it has auto.offset.reset=earliest: let it read and commit all records before the topic is emptied or its retention ends; "+
		"after a transaction, that commit is still before the transaction's marker, so also reset the stopped group to the end",
		"clientID", clientID, "topic", topic, "partition", partition, "offset", offset, "logStart", logStart)
}
