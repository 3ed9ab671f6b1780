package control

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
)

const targetHelp = `A target is one of these:

    orders/0            the leader of this partition
    group:readers       the coordinator of this group
    transaction:copy    the coordinator of this transactional id`

const accidentHelp = `Arm an accident, and return at once. The accident waits for a client's request, breaks the cluster at the worst
moment for that request, and then repairs it.

  minikafka accident crash-before-replication orders/0
  minikafka accident no-leader orders --nth 5 --outage 10s
  minikafka accident crash-before-answer group:readers --request JoinGroup
  minikafka accident wait

` + targetHelp + `
    orders              the leader of whichever partition gets the record`

// withAccidents adds an entry for each accident to the table.
func withAccidents(table map[string]Verb) map[string]Verb {
	for _, s := range accident.Definitions {
		story := s.Tell("The leader", "the record", "the outage")
		table["accident "+string(s.Kind)] = Verb{
			Kind: Accident, Undo: "accident end", needs: engine.ControlNodes, Use: string(s.Kind) + " TARGET", Short: story, Long: story + ".\n\n" + accidentHelp,
			do: (*Executor).arm,
			Flags: func(flags *pflag.FlagSet, req *Request) {
				flags.IntVar(&req.Nth, "nth", 1, "`number` of the record or request at which the accident happens, counted from now")
				flags.StringVar(&req.At, "request", "", "`name` of the requests to count (default: records; OffsetCommit for a group; EndTxn for a transaction)")
				flags.DurationVar(&req.Outage, "outage", s.Outage, "how long the cluster stays broken, such as 10s")
			},
		}
	}
	return table
}

func (e *Executor) arm(req Request) (string, any, error) {
	target, err := ParseTarget(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	target.Request = req.At
	kind := accident.Kind(strings.TrimPrefix(req.Verb, "accident "))
	h, err := accident.Arm(e.cluster, accident.Accident{Kind: kind, Target: target, Nth: req.Nth, Outage: req.Outage})
	if err != nil {
		return "", nil, err
	}
	s := h.Status()
	return s.String(), s, nil
}

// onAccidents does something to the accidents with some numbers, by default to all, and shows them.
func onAccidents(do func(Request, *accident.Handle) error) action {
	return func(e *Executor, req Request) (string, any, error) {
		all := accident.All(e.cluster)
		var chosen []*accident.Handle
		for _, arg := range req.Args {
			n, err := strconv.Atoi(arg)
			if err != nil || n < 1 || n > len(all) {
				return "", nil, badRequest("unknown accident %q: see minikafka accident list", arg)
			}
			chosen = append(chosen, all[n-1])
		}
		if chosen == nil {
			chosen = all
		}
		states := []accident.Status{}
		var err error
		for _, h := range chosen {
			err = errors.Join(err, do(req, h))
			states = append(states, h.Status())
		}
		return shown(states, "there are no accidents"), states, err
	}
}

func showAccident(Request, *accident.Handle) error { return nil }

// lingerWithin is how long the end of a test waits for a record that the test has not waited for.
const lingerWithin = 3 * time.Second

func (e *Executor) checkAccidents(req Request) (string, any, error) {
	ctx, cancel := context.WithTimeout(req.Context(), lingerWithin)
	defer cancel()
	return onAccidents(func(_ Request, h *accident.Handle) error {
		if !h.Happened() && e.stage.Test(req.Test).WillRepeat() {
			_ = h.Wait(ctx) // It is no error if the outage lasts longer.
		}
		return h.Err()
	})(e, req)
}

func (e *Executor) waitAccidents(req Request) (string, any, error) {
	ctx, cancel := context.WithTimeout(req.Context(), req.Timeout)
	defer cancel()
	return onAccidents(func(_ Request, h *accident.Handle) error { return h.Wait(ctx) })(e, req)
}

func endAccident(req Request, h *accident.Handle) error {
	h.End()
	return h.Wait(req.Context())
}
