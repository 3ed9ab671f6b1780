package control

import (
	"fmt"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/server/engine"
)

const produceHelp = `Write records: one for each VALUE, or without any, one for each line of standard input.

Without a PARTITION, records with a key go where Kafka's producers send them, and others to partition 0. There are no
retries: if the leader crashes meanwhile, the command fails, although the records may have been written.`

func produceFlags(flags *pflag.FlagSet, req *Request) {
	flags.StringVar(&req.Acks, "acks", acksAll, "all, or 1 to wait for the leader only")
}

// The values of --acks.
const (
	acksAll    = "all"
	acksLeader = "1"
)

// Produced is the result of produce.
type Produced struct {
	Verb      string `json:"verb"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// First and Last are -1 if there were no records.
	First int64 `json:"first_offset"`
	Last  int64 `json:"last_offset"`
	Count int   `json:"count"`
}

func (p Produced) String() string {
	switch p.Count {
	case 0:
		return "no records"
	case 1:
		return fmt.Sprintf("one record written to %s/%d, offset %d", p.Topic, p.Partition, p.First)
	default:
		return fmt.Sprintf("%d records written to %s/%d, offsets %d to %d", p.Count, p.Topic, p.Partition, p.First, p.Last)
	}
}

// produce writes records.
func (e *Executor) produce(req Request) (string, any, error) {
	done := Produced{Verb: req.Verb, First: -1, Last: -1, Count: len(req.Records)}
	var partitions []int32
	var err error
	if done.Topic, partitions, err = parseTopicOrPartition(req.Args[0]); err != nil {
		return "", nil, err
	}
	n := e.partitions(done.Topic)
	switch {
	case len(partitions) > 0:
		done.Partition = partitions[0]
	case n > 0 && len(req.Records) > 0 && req.Records[0].Key != nil:
		p := kgo.StickyKeyPartitioner(nil).ForTopic(done.Topic)
		done.Partition = int32(p.Partition(&kgo.Record{Key: req.Records[0].Key}, n))
	}
	if _, err := e.cluster.Partition(done.Topic, done.Partition); err != nil || len(req.Records) == 0 {
		return "", done, err
	}
	switch req.Acks {
	case acksAll:
		done.First, err = e.cluster.Produce(done.Topic, done.Partition, req.Records...)
	case acksLeader:
		var leader engine.Node
		if leader, err = e.cluster.WaitLeader(done.Topic, done.Partition); err == nil {
			done.First, err = leader.Produce(done.Topic, done.Partition, req.Records...)
		}
	default:
		err = badRequest("--acks %q: choose all or 1", req.Acks)
	}
	done.Last = done.First + int64(len(req.Records)) - 1
	return done.String(), done, err
}
