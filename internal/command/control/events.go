package control

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/server/cluster"
)

func eventsFlags(flags *pflag.FlagSet, req *Request) {
	flags.Int64Var(&req.Since, "since", 0, "leave out the events up to this `number`")
	flags.BoolVar(&req.Follow, "follow", false, "wait for new events, until Ctrl-C; with --json each line is an event")
}

// events shows the timeline. With Follow it waits until there is an event to show.
func (e *Executor) events(req Request) (string, any, error) {
	events, next := e.stage.Ledger.EventsSince(req.Since)
	for req.Follow && len(events) == 0 {
		select {
		case <-next:
			events, next = e.stage.Ledger.EventsSince(req.Since)
		case <-e.stage.Closed:
			return "", nil, cluster.ErrClosed
		case <-req.Context().Done():
			return "", nil, req.Context().Err()
		}
	}
	var text strings.Builder
	for _, event := range events {
		fmt.Fprintf(&text, "%-5d %s ", event.Seq, event.Time.Format("15:04:05.000"))
		if event.Topic != "" {
			fmt.Fprintf(&text, " %s/%d:", escape.Name(event.Topic), event.Partition)
		}
		if event.Broker >= 0 {
			fmt.Fprintf(&text, " broker %d:", event.Broker)
		}
		fmt.Fprintln(&text, "", escape.Name(event.Text))
	}
	return text.String(), events, nil
}
