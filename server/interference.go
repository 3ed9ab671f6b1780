package server

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/log"
)

// interfere records that the audit cannot rely on what it knows of a request: of the partitions, the group or the
// transaction that the request writes to. Other requests leave nothing behind that the audit relies on.
func (s *Server) interfere(kind interference.Kind, request kmsg.Request) {
	record := s.Config.Audit.Interference()
	switch q := request.(type) {
	case *kmsg.ProduceRequest:
		for _, t := range q.Topics {
			_, id, _ := s.nameTopic(t.Topic, t.TopicID)
			for _, p := range t.Partitions {
				record.Add(kind, interference.Partition(log.PartitionID{Topic: id, Partition: p.Partition}))
			}
		}
	case *kmsg.OffsetCommitRequest:
		record.Add(kind, interference.Group(q.Group))
	case *kmsg.TxnOffsetCommitRequest:
		record.Add(kind, interference.Group(q.Group))
	case *kmsg.AddPartitionsToTxnRequest:
		record.Add(kind, interference.TransactionalID(q.TransactionalID))
	case *kmsg.EndTxnRequest:
		record.Add(kind, interference.TransactionalID(q.TransactionalID))
	}
}
