package coordinator

import "context"

// Write is [Runtime.Write] for an operation with an answer. It returns the answer once
// the records are committed.
func Write[S Shard, T any](
	ctx context.Context, rt *Runtime[S], partition int32, op func(S) (T, Outcome, error),
) (answer T, err error) {
	var given T
	err = rt.Write(ctx, partition, func(s S) (o Outcome, err error) {
		given, o, err = op(s)
		return o, err
	})
	if err == nil { // Otherwise op may still run, and change what it has given.
		answer = given
	}
	return answer, err
}
