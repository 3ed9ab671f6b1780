package replication

import (
	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/log"
)

// The messages that replicas of different brokers send each other. Sender and receiver
// share them in memory, so a message is not changed after it has been sent.

// appendMsg carries raft's AppendEntries from the leader, with its watermarks.
type appendMsg struct {
	watermarks
	Request *raft.AppendEntriesRequest
	// Terms describes the leader's log. The last term is the leader's own, and has no end.
	Terms []log.TermStart
	// Start, if set, is where the follower begins if it cannot continue its own log.
	Start *log.ResetState
	// Compare asks only whether the aligned log ends at Request.PrevLogEntry. raft does not see such a message.
	Compare bool
}

// probeMsg is what a dormant leader sends instead of an empty entry.
type probeMsg struct {
	ID    log.PartitionID
	Epoch int32
}

// appendReply is a follower's answer to an appendMsg or a probeMsg.
type appendReply struct {
	Response    raft.AppendEntriesResponse
	BrokerEpoch int64
	LogStart    int64
	LogEnd      int64
	// NeedStart asks for the message again, with Start.
	NeedStart bool
	Dormant   bool
}

// helloMsg tells the leader where the log of a follower ends that has just started:
// raft asks only when it has something to send.
type helloMsg struct {
	ID          log.PartitionID
	Epoch       int32
	LastIndex   uint64
	LastTerm    uint64
	LogStart    int64
	LogEnd      int64
	BrokerEpoch int64
	Dormant     bool
}

// watermarksMsg carries the watermarks of many partitions from their leader. The
// follower answers with its own, in the same order.
type watermarksMsg []watermarks

// watermarks are those of one replica. LogStart is -1 in the answer of a replica that
// does not follow in the epoch.
type watermarks struct {
	ID            log.PartitionID
	Epoch         int32
	HighWatermark int64
	LogStart      int64
}
