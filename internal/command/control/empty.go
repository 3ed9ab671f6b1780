package control

import (
	"fmt"
	"strings"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/broker"
)

const emptyHelp = `Delete all records of topics. The topics keep their configs and partitions, and offsets continue from where they were.
Let consumers read and commit all records first: one that is behind loses its offset, and may stop or skip new records.

Records above the high watermark cannot be deleted, so the command waits for their replication, and fails if that times out.`

// emptyTopics deletes all records of topics. If one of them is unknown or internal, it deletes none.
func (e *Executor) emptyTopics(req Request) (string, any, error) {
	if err := e.know(req.Args); err != nil {
		return "", nil, err
	}
	for _, topic := range req.Args {
		if broker.InternalTopic(topic) {
			return "", nil, badRequest("%s is an internal topic: to remove a group's offsets, use minikafka groups delete", topic)
		}
	}
	for _, topic := range req.Args {
		if err := engine.EmptyTopic(req.Context(), e.cluster, topic); err != nil {
			return "", nil, fmt.Errorf("empty %s: %w", topic, err)
		}
	}
	return "emptied " + strings.Join(req.Args, ", "), topicsResult{req.Verb, req.Args}, nil
}
