package errorcode

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrIncomplete is the error of a response that has no entry for something that the request names, as from a broker that throttles.
var ErrIncomplete = errors.New("the response leaves out what was asked for")

// Check returns the first error of a response at any level, with the broker's message. Without one, it
// returns [ErrIncomplete] if the response is not complete.
func Check(q kmsg.Request, resp kmsg.Response) error {
	if err := first(reflect.ValueOf(resp).Elem()); err != nil {
		return err
	}
	if !IsComplete(q, resp) {
		return fmt.Errorf("%s: %w", kmsg.NameForKey(q.Key()), ErrIncomplete)
	}
	return nil
}

// first returns the error of a response or of one of its entries, or else the first one in its lists.
func first(entry reflect.Value) error {
	if code := entry.FieldByName("ErrorCode"); code.IsValid() && isFailure(entry.Type(), int16(code.Int())) {
		err := Err(int16(code.Int()))
		if message := reflect.Indirect(entry.FieldByName("ErrorMessage")); message.IsValid() && message.String() != "" {
			return fmt.Errorf("%w (%s)", err, message)
		}
		return err
	}
	for _, list := range entry.Fields() {
		if list.Kind() != reflect.Slice || list.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for i := range list.Len() {
			if err := first(list.Index(i)); err != nil {
				return err
			}
		}
	}
	return nil
}

// isFailure reports whether an entry's code is an error. Some codes of a partition in Metadata only describe its replicas.
func isFailure(entry reflect.Type, code int16) bool {
	switch code {
	case kerr.LeaderNotAvailable.Code, kerr.ReplicaNotAvailable.Code, kerr.ListenerNotFound.Code:
		return entry != reflect.TypeFor[kmsg.MetadataResponseTopicPartition]()
	default:
		return code != 0
	}
}

// answers has the lists of requests, and those of their responses that have an entry for each element.
var answers = map[string]string{
	"Topics": "Topics", "Partitions": "Partitions", "Groups": "Groups", "GroupIDs": "Groups", "Resources": "Resources",
	"CoordinatorKeys": "Coordinators", "TransactionalIDs": "TransactionStates",
}

// IsComplete reports whether a response has a first entry in each list for which the request has one, also
// within that entry. A caller that has asked for one thing may then index the lists.
func IsComplete(q kmsg.Request, resp kmsg.Response) bool {
	return isComplete(reflect.ValueOf(q).Elem(), reflect.ValueOf(resp).Elem())
}

func isComplete(q, resp reflect.Value) bool {
	if q.Kind() != reflect.Struct {
		return true
	}
	for in, out := range answers {
		asked, answered := q.FieldByName(in), resp.FieldByName(out)
		if asked.Kind() != reflect.Slice || answered.Kind() != reflect.Slice || asked.Len() == 0 {
			continue
		}
		if answered.Len() == 0 || !isComplete(asked.Index(0), answered.Index(0)) {
			return false
		}
	}
	return true
}

// IsFinal reports whether an error has a code of Kafka after which the same request would fail again.
func IsFinal(err error) bool {
	code, is := errors.AsType[*kerr.Error](err)
	if !is {
		return false
	}
	switch code {
	case kerr.ConcurrentTransactions, kerr.RebootstrapRequired: // Kafka's clients retry these too.
		return false
	case kerr.ElectionNotNeeded, kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable: // These are the results of elections.
		return true
	default:
		return !code.Retriable
	}
}
