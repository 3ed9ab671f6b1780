package adminapi

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/broker"
)

// apiError returns the code of an error and its message, if it has one for clients
// (ApiError.fromThrowable). Unknown errors have none, so that nothing internal leaks.
func apiError(err error) (code int16, message *string) {
	if code = broker.ErrorCode(err); code != kerr.UnknownServerError.Code {
		message = broker.ErrorMessage(err)
	}
	return code, message
}

// describedError is apiError, with Kafka's description of the code where there is no message
// (ApiError(Errors)).
func describedError(err error) (code int16, message *string) {
	code, message = apiError(err)
	if k, ok := errors.AsType[*kerr.Error](kerr.ErrorForCode(code)); ok && message == nil {
		message = &k.Description
	}
	return code, message
}

// invalid is the error INVALID_REQUEST with a message.
func invalid(format string, args ...any) error {
	return broker.Refuse(election.ErrInvalidRequest, fmt.Sprintf(format, args...))
}

// do sends a command to the controller, and returns its result, which is a T.
func do[T any](ctx context.Context, b *broker.Broker, c election.Command) (T, error) {
	answer, err := b.Controller.Do(ctx, c)
	result, ok := answer.(T)
	if err == nil && !ok {
		err = fmt.Errorf("server: the controller answered %T with %T", c, answer)
	}
	return result, err
}

// change sends a command to the controller, and returns when the brokers know its effect.
func change(r *broker.Request, c election.Command) error {
	_, err := r.Broker.Controller.Do(r.Ctx, c)
	r.Broker.Settle(r.Ctx, nil)
	return err
}

// withTimeout bounds the work of a request by the timeout in it.
func withTimeout(r *broker.Request, timeoutMs int32) (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.Ctx, durations.Millis(max(timeoutMs, 0)))
}

// split separates the items whose name occurs once from the names that occur more often.
func split[T any](items []T, name func(T) string) (once []T, repeated []string) {
	count := make(map[string]int, len(items))
	for _, it := range items {
		count[name(it)]++
	}
	for _, it := range items {
		n := name(it)
		switch count[n] {
		case 0: // already among the repeated
		case 1:
			once = append(once, it)
		default:
			repeated = append(repeated, n)
			count[n] = 0
		}
	}
	return once, repeated
}

// notNil returns an empty list for nil, which kmsg would write as null.
func notNil(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}
