// Package inside has the types that the parts of a broker and its cluster share through hidden fields (see package hidden).
package inside

import (
	"context"
	"time"
)

// Patience is how long a client may be held up before the broker explains why. Elections and rebalances of correct
// clients are shorter.
const Patience = 5 * time.Second

// Advise warns of something that holds a client up, once for each message and subject. A correct program can meet these
// things, so unlike refusals they stay out of the reports of explore and the report card.
// A subject begins with a client id or a group, and a zero byte. Each of those gets a limited number of warnings.
type Advise func(subject, message string, args ...any)

// Warn calls the function, unless it is nil because the broker belongs to no cluster.
func (a Advise) Warn(subject, message string, args ...any) {
	if a != nil {
		a(subject, message, args...)
	}
}

// Awaited returns the members for which a group waits, by their ids, with the time until it stops waiting for each.
type Awaited func(group string) map[string]time.Duration

// Broker is what a cluster may ask of a running broker beyond its public methods.
type Broker interface {
	// Awaited is [Awaited] for the groups that the broker coordinates.
	Awaited(ctx context.Context, group string) map[string]time.Duration
	// FinishProducing waits until the broker has stored what clients have written to their connections with acks=0.
	// It does not wait for a connection that a fault, a pause or another request holds up.
	FinishProducing(ctx context.Context)
}
