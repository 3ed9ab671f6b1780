package control

import (
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/server/cluster"
)

const recordsHelp = `Print the values of a topic's records, one in each line: partition after partition, or as they arrive with --follow.

With --json, the result is an array of records; with --follow, each line is a record.`

func recordsFlags(flags *pflag.FlagSet, req *Request) {
	req.Reading = &cluster.Reading{}
	flags.BoolVar(&req.Reading.Follow, "follow", false, "wait for new records, until Ctrl-C or until nobody reads standard output")
	flags.BoolVar(&req.Reading.Uncommitted, "uncommitted", false, "also print records of open and aborted transactions")
}

// Page is a part of the result of records.
type Page struct {
	Records []cluster.Record
	Reading *cluster.Reading // for the next request
}

// records reads the next page.
func (e *Executor) records(req Request) (string, any, error) {
	if req.Reading == nil {
		return "", nil, badRequest("records: the reading is missing")
	}
	var err error
	if req.Reading.Topic, req.Reading.Partitions, err = parseTopicOrPartition(req.Args[0]); err != nil {
		return "", nil, err
	}
	records, err := e.cluster.Read(req.Reading)
	return "", Page{records, req.Reading}, err
}
