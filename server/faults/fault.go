package faults

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/escape"
)

// Fault makes requests of clients fail. It applies to requests that match every
// field that is set.
type Fault struct {
	// APIs are names of requests in Kafka's protocol, such as Produce or OffsetCommit.
	APIs []string `json:"apis,omitempty"`
	// Brokers are the ids of the brokers that the request was sent to.
	Brokers []int32 `json:"brokers,omitempty"`
	// ClientID is the client.id.
	ClientID string `json:"client_id,omitempty"`
	// Topic, TopicID, Partitions, Group and TransactionalID are what the request is
	// about. A fault with a Topic does not apply to requests without topics, such as
	// Heartbeat. The topic need not exist.
	Topic           string   `json:"topic,omitempty"`
	TopicID         [16]byte `json:"-"`
	Partitions      []int32  `json:"partitions,omitempty"`
	Group           string   `json:"group,omitempty"`
	TransactionalID string   `json:"transactional_id,omitempty"`
	// Resource is anything else that a request names: a resource of configs, a
	// feature, a member that leaves its group, a log directory.
	Resource string `json:"resource,omitempty"`
	// Match is called last. Like Handle, it sees the names of topics even if the client has sent only their ids.
	// It must not change the request, and must be safe for concurrent use.
	Match func(kmsg.Request) bool `json:"-"`

	// Skip is the number of matching requests that are left alone first. Count is the
	// number of requests that the fault then applies to: 0 means one, [Always] all.
	Skip  int `json:"skip,omitempty"`
	Count int `json:"count,omitempty"`
	// Probability is the chance that the fault applies to a matching request, from 0,
	// which means 1, to 1. The same Seed gives the same decisions.
	Probability float64 `json:"probability,omitempty"`
	Seed        uint64  `json:"seed,omitempty"`

	// Error is the error that is answered: Kafka's name for it, such as
	// NOT_LEADER_OR_FOLLOWER, or its number. It is set for the partitions, topics or
	// groups that match, and the rest of the request is carried out. If the fault
	// selects nothing that small, it is the error of the whole request. A Produce
	// request with acks=0 has no answer: its connection is closed, as by Kafka.
	Error string `json:"error,omitempty"`
	// TopLevel makes Error the error of the whole request, if the answer has one.
	TopLevel bool `json:"top_level,omitempty"`
	// Effect is what else happens. With an Error it may be [ErrorAfterWork].
	Effect Effect `json:"effect,omitempty"`
	// DelayRequest delays the work, DelayAnswer the answer; both go with any effect.
	// Later requests on the same connection wait too. [Handle.Remove] ends delays, and
	// is the only end of [UntilRemoved].
	DelayRequest time.Duration `json:"delay_request_ns,omitempty"`
	DelayAnswer  time.Duration `json:"delay_answer_ns,omitempty"`
	// Handle answers instead of the broker, and may call [Request.Work]. With a nil
	// answer the client gets none; an error closes the connection. Handle must be safe
	// for concurrent use, and return when the request's Context ends. It may crash
	// and restart any broker, its own too. In package minikafka, Request is FaultedRequest.
	Handle func(*Request) (kmsg.Response, error) `json:"-"`
}

// Effect is what happens to a request.
type Effect string

// The effects.
const (
	// ErrorBeforeWork answers the Error, and what failed is not carried out. It is the
	// default with an Error.
	ErrorBeforeWork Effect = "error-before-work"
	// ErrorAfterWork answers the Error although the request was carried out.
	ErrorAfterWork Effect = "error-after-work"
	// CloseBeforeWork closes the connection, and nothing is carried out.
	CloseBeforeWork Effect = "close-before-work"
	// LoseAnswer carries out the request, and closes the connection without an answer.
	LoseAnswer Effect = "lose-answer"
	// CutAnswer carries out the request, and closes the connection in the middle of
	// the answer.
	CutAnswer Effect = "cut-answer"
	// Observe only counts requests.
	Observe Effect = "observe"
)

const (
	// Always is a [Fault.Count] without end.
	Always = -1
	// UntilRemoved is a delay without end.
	UntilRemoved time.Duration = 1<<63 - 1
)

// installed is a fault of a [Set].
type installed struct {
	Fault          // Skip and Count are counted down; Effect is "" instead of Observe
	keys   []int16 // of APIs
	code   int16   // of Error
	handle *Handle
	random *rand.Rand
	check  *Check // selects instead of the Fault, and has no handle; nil for faults
}

// compile checks a fault, and looks up its names.
func (s *Set) compile(f Fault) (*installed, error) {
	i := &installed{Fault: f, random: rand.New(rand.NewPCG(f.Seed, 0))}
	i.Brokers, i.Partitions = slices.Clone(f.Brokers), slices.Clone(f.Partitions)
	var unknownAPI, unknownError error
	i.keys, unknownAPI = s.keysOf(f.APIs)
	if f.Error != "" {
		i.code, unknownError = codeNamed(f.Error)
	}
	if f.Count == 0 {
		i.Count = 1
	}
	switch {
	case f.Effect == Observe:
		i.Effect = ""
	case f.Effect == "" && f.Error != "":
		i.Effect = ErrorBeforeWork
	}
	return i, errors.Join(unknownAPI, unknownError, f.check())
}

// check finds numbers out of range, and effects that exclude each other.
func (f Fault) check() error {
	var errs []error
	refuse := func(is bool, format string, args ...any) {
		if is {
			errs = append(errs, fmt.Errorf("Fault."+format, args...))
		}
	}
	refuse(slices.ContainsFunc(f.Partitions, func(p int32) bool { return p < 0 }), "Partitions are %v: use 0 or more", f.Partitions)
	refuse(f.Skip < 0, "Skip is %d: use 0 or more", f.Skip)
	refuse(f.Count < Always, "Count is %d: use 1 or more, or Always (-1)", f.Count)
	refuse(math.IsNaN(f.Probability) || f.Probability < 0 || f.Probability > 1, "Probability is %v: use 0 to 1", f.Probability)
	refuse(f.DelayRequest < 0, "DelayRequest is %v: use 0 or more", f.DelayRequest)
	refuse(f.DelayAnswer < 0, "DelayAnswer is %v: use 0 or more", f.DelayAnswer)
	refuse(f.TopLevel && f.Error == "", "TopLevel needs an Error: set one")
	switch f.Effect {
	case "":
		refuse(f.Error == "" && f.Handle == nil && f.DelayRequest == 0 && f.DelayAnswer == 0,
			"Effect is missing: set it, or Error, DelayRequest, DelayAnswer or Handle")
	case ErrorBeforeWork, ErrorAfterWork:
		refuse(f.Error == "", "Effect %s needs an Error: set one, such as NOT_LEADER_OR_FOLLOWER", f.Effect)
	case CloseBeforeWork, LoseAnswer, CutAnswer, Observe:
		refuse(f.Error != "", "Effect %s excludes an Error: use two faults", f.Effect)
	default:
		refuse(true, "Effect is %q: use one of %v", f.Effect,
			[]Effect{ErrorBeforeWork, ErrorAfterWork, CloseBeforeWork, LoseAnswer, CutAnswer, Observe})
	}
	refuse(f.Handle != nil && (f.Effect != "" || f.Error != ""), "Handle excludes Effect and Error: let the function do what they do")
	return errors.Join(errs...)
}

// keysOf finds API keys by Kafka's names, kmsg's, or their numbers.
func (s *Set) keysOf(names []string) ([]int16, error) {
	var keys []int16
	for _, name := range names {
		name = strings.ReplaceAll(strings.TrimSpace(name), "_", "") // Kafka's logs write OFFSET_COMMIT
		i := slices.IndexFunc(s.served, func(k kmsg.Key) bool {
			return strings.EqualFold(k.Name(), name) || strconv.Itoa(int(k)) == name ||
				k == kmsg.AlterPartitionAssignments && strings.EqualFold(name, "AlterPartitionReassignments")
		})
		if i < 0 {
			all := make([]string, len(s.served))
			for j, k := range s.served {
				all[j] = k.Name()
			}
			return nil, fmt.Errorf("Fault.APIs has the unknown request %q: use %s", name, strings.Join(all, ", "))
		}
		keys = append(keys, int16(s.served[i]))
	}
	return keys, nil
}

// codeNamed finds an error code by its name or number.
func codeNamed(name string) (int16, error) {
	if code, err := strconv.ParseInt(name, 10, 16); err == nil && code != 0 && code >= -1 {
		return int16(code), nil
	}
	if code, found := errorcode.Named(strings.ToUpper(name)); found {
		return code, nil
	}
	return 0, fmt.Errorf("Fault.Error is %q: use a name of Kafka's protocol, such as NOT_LEADER_OR_FOLLOWER, or a number", name)
}

// String describes the fault in a few words.
func (f Fault) String() string {
	out := "all requests"
	if len(f.APIs) > 0 {
		out = strings.Join(f.APIs, ", ")
	}
	say := func(is bool, format string, args ...any) {
		if is {
			out += fmt.Sprintf(format, args...)
		}
	}
	say(len(f.Brokers) > 0, " to brokers %v", f.Brokers)
	say(f.ClientID != "", " by client %s", f.ClientID)
	say(f.Topic != "", " of topic %s", f.Topic)
	say(f.TopicID != [16]byte{}, " of topic id %x", f.TopicID)
	say(len(f.Partitions) > 0, " of partitions %v", f.Partitions)
	say(f.Group != "", " of group %s", f.Group)
	say(f.TransactionalID != "", " of transactional id %s", f.TransactionalID)
	say(f.Resource != "", " of %s", f.Resource)
	say(f.Match != nil, " that match")
	say(f.Skip > 0, ", not the first %d", f.Skip)
	say(f.Probability > 0, ", with probability %v", f.Probability)
	out += ":"
	say(f.DelayRequest > 0, " request delayed %s", delayText(f.DelayRequest))
	if code, found := errorcode.Named(strings.ToUpper(f.Error)); found {
		f.Error = errorcode.Name(code)
	}
	say(f.Error != "", " %s", f.Error)
	say(f.Effect != "", " %s", f.Effect)
	say(f.TopLevel, " for the whole request")
	say(f.Handle != nil, " handled by a function")
	say(f.DelayAnswer > 0, " response delayed %s", delayText(f.DelayAnswer))
	return escape.Name(out)
}

func delayText(d time.Duration) string {
	if d == UntilRemoved {
		return "until removed"
	}
	return d.String()
}
