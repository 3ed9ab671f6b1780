package control

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

const faultHelp = `Make clients' requests fail. A fault applies to the requests that match all its flags, and by default only to the
next one. Faults survive broker restarts. They are for Kafka clients: minikafka produce does not trigger them.

  minikafka fault add --api Produce --topic orders --error NOT_LEADER_OR_FOLLOWER
  minikafka fault add --api Produce --effect lose-answer --count 3
  minikafka fault add --api Fetch --delay-answer 2s --count always --probability 0.1 --seed 7
  minikafka fault wait 1
  minikafka fault remove all`

const faultAddHelp = `Make requests fail, and print the number of the fault. Set an --error, an --effect or a delay.

Effects:
  error-before-work  the broker returns the error and ignores the request; the default with --error
  error-after-work   the broker handles the request, but returns the error
  close-before-work  the broker closes the connection and ignores the request
  lose-answer        the broker handles the request, and closes the connection without a response
  cut-answer         the broker handles the request, and closes the connection in mid-response
  observe            nothing fails; the requests are only counted

Errors have the names of Kafka's protocol, such as NOT_LEADER_OR_FOLLOWER, or numbers. Only the partitions, topics or
groups that match get the error.`

func faultFlags(flags *pflag.FlagSet, req *Request) {
	f := &faults.Fault{}
	req.Fault = f
	flags.StringSliceVar(&f.APIs, "api", nil, "`names` of requests, such as Produce or OffsetCommit (default: all)")
	flags.Int32SliceVar(&f.Brokers, "broker", nil, "`ids` of brokers (default: all)")
	flags.StringVar(&f.ClientID, "client-id", "", "only requests with this client.`id`")
	flags.StringVar(&f.Topic, "topic", "", "only requests for this `topic`, which need not exist")
	flags.Int32SliceVar(&f.Partitions, "partition", nil, "`numbers` of partitions (default: all)")
	flags.StringVar(&f.Group, "group", "", "only requests for this consumer `group`")
	flags.StringVar(&f.TransactionalID, "transactional-id", "", "only requests with this transactional `id`")
	flags.StringVar(&f.Resource, "resource", "", "only requests that contain this other `name`, such as a feature or a config resource")
	flags.IntVar(&f.Skip, "skip", 0, "`number` of matching requests to let through first")
	flags.Var(countFlag(&f.Count), "count", `how many requests fail, or "always" (default: 1)`)
	flags.Float64Var(&f.Probability, "probability", 0, "probability that a matching request fails, from 0 to 1 (default: 1)")
	flags.Uint64Var(&f.Seed, "seed", 0, "seed of the random numbers for --probability")
	flags.StringVar(&f.Error, "error", "", "`name` or number of the error to return")
	flags.BoolVar(&f.TopLevel, "top-level", false, "return the error for the whole request, if the response has a top-level error code")
	flags.StringVar((*string)(&f.Effect), "effect", "", "`name` of one of the effects above")
	flags.Var(delayFlag(&f.DelayRequest), "delay-request", `how long the broker waits before it handles the request, such as 500ms, or "until-removed"`)
	flags.Var(delayFlag(&f.DelayAnswer), "delay-answer", `how long the broker waits before it responds, such as 500ms, or "until-removed"`)
	for _, name := range []string{"broker", "partition", "delay-request", "delay-answer"} {
		flags.Lookup(name).DefValue = "" // keeps it out of the help
	}
}

// amountFlag is a number or a time, or a word that means no end.
type amountFlag[T int | time.Duration] struct {
	value            *T
	least, endless   T
	parse            func(string) (T, error)
	kind, hint, word string
}

// amountError says which values the count or the delay of a fault can have.
type amountError string

func (e amountError) Error() string { return string(e) }

func countFlag(n *int) pflag.Value {
	return amountFlag[int]{n, 1, faults.Always, strconv.Atoi, "number", "1 or more", "always"}
}

func delayFlag(d *time.Duration) pflag.Value {
	return amountFlag[time.Duration]{d, 0, faults.UntilRemoved, time.ParseDuration, "duration", "a time such as 500ms", "until-removed"}
}

func (f amountFlag[T]) String() string { return fmt.Sprint(*f.value) }
func (f amountFlag[T]) Type() string   { return f.kind }

// Set parses an amount, or the word.
func (f amountFlag[T]) Set(s string) error {
	if s == f.word {
		*f.value = f.endless
		return nil
	}
	amount, err := f.parse(s)
	if err != nil || amount < f.least {
		return amountError(fmt.Sprintf("set %s, or %q", f.hint, f.word))
	}
	*f.value = amount
	return nil
}

// addFault adds a fault.
func (e *Executor) addFault(req Request) (string, any, error) {
	if req.Fault == nil {
		return "", nil, badRequest("fault add: the fault is missing")
	}
	h, err := e.cluster.Fault(*req.Fault)
	if err != nil {
		return "", nil, err
	}
	s := h.Status()
	e.stage.Test(req.Test).NoteFault(s.ID)
	return fmt.Sprintf("fault %d: %s", s.ID, s.Fault), s, nil
}

// listFaults shows some faults, or all. That counts as asking for their hits.
func (e *Executor) listFaults(req Request) (string, any, error) {
	for _, arg := range req.Args {
		if _, err := strconv.Atoi(arg); err != nil {
			return "", nil, badRequest("%q is not the number of a fault", arg)
		}
	}
	all := []faults.Status{}
	for _, h := range e.cluster.Faults() {
		if len(req.Args) == 0 || slices.Contains(req.Args, strconv.Itoa(h.Status().ID)) {
			h.Hits()
			all = append(all, h.Status())
		}
	}
	return shown(all, "there are no faults"), all, nil
}

// removeFaults ends faults.
func (e *Executor) removeFaults(req Request) (string, any, error) {
	var ended []cluster.FaultHandle
	args := req.Args
	if len(args) == 1 && args[0] == "all" {
		ended = e.cluster.Faults()
		args = nil
	}
	for _, arg := range args {
		h, err := e.findFault(arg)
		if err != nil {
			return "", nil, err
		}
		ended = append(ended, h)
	}
	all := []faults.Status{}
	for _, h := range ended {
		h.Remove()
		all = append(all, h.Status())
	}
	if len(ended) == 1 {
		return "removed one fault", all, nil
	}
	return fmt.Sprintf("removed %d faults", len(ended)), all, nil
}

// waitFault waits until a fault has met some requests.
func (e *Executor) waitFault(req Request) (string, any, error) {
	h, err := e.findFault(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	times := 1
	if len(req.Args) > 1 {
		times, err = strconv.Atoi(req.Args[1])
		if err != nil || times < 1 || times > math.MaxInt32 {
			return "", nil, badRequest("%q is not a number of requests", req.Args[1])
		}
	}
	if err := within(req.Context(), func() error { return h.Wait(times) }); err != nil {
		return "", nil, err
	}
	s := h.Status()
	return "fault " + s.String(), s, nil
}

func (e *Executor) findFault(number string) (cluster.FaultHandle, error) {
	for _, h := range e.cluster.Faults() {
		if strconv.Itoa(h.Status().ID) == number {
			return h, nil
		}
	}
	return nil, badRequest("unknown fault %s: see minikafka fault list", number)
}
