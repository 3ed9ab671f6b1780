package auditor

import (
	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/server/audit"
)

// The remedies that ask for a well-known setting.
var (
	acksAll     = advice.AcksAll.Remedy()
	idempotence = advice.Idempotence.Remedy()
	oneInFlight = advice.OneInFlight.Remedy()
	earliest    = advice.Earliest.Remedy()
)

// Other remedies that several findings have.
var (
	sendAgain     = advice.Do("When a transaction is aborted, send its records again in a new one.")
	threeReplicas = advice.Do("Give the topic three replicas, which needs three brokers.")
	existingTopic = advice.Do("Write to a topic and a partition that exist.")
)

// Brokers see neither the code of an application nor the limits of its client, so these remedies have a condition.
var (
	longRetries  = advice.Retries.Remedy()
	longTimeouts = advice.Do("If the error is a timeout, allow " + advice.TimeToOutlast(0) + ", also in your code's own wait for the result.")
	keepTrying   = advice.Join(longRetries, advice.AwaitRetry, advice.SuspectLibrary)
	leaveRetries = advice.Do("If your code sends a record again after an error, leave retries to the client.")
	noResends    = advice.Join(leaveRetries, longRetries)
	oneAtATime   = advice.Do("If your sends overlap, wait for the result of each one before you start the next.")
)

// These are like [advice.Unsent], for copies and for an order that no failed request explains.
var (
	unexplainedCopies = advice.Join(
		advice.Do("No broker can see why: your code or the client may have repeated a send or a whole batch, or other records may contain the id."),
		advice.UniqueIDs,
	)
	unexplainedOrder = advice.Do("No broker can see why: your code may have used several threads or producers, or a send may have been retried.")
)

// setRemedy sets the remedy for the library of the finding's producer.
func setRemedy(f *audit.Finding, r advice.Remedy) {
	library := ""
	if f.Producer != nil {
		library = f.Producer.Library
	}
	setRemedyIn(f, library, r)
}

// setRemedyIn sets Remedy and SafeConfigFor. The library is "" if it is unknown.
func setRemedyIn(f *audit.Finding, library string, r advice.Remedy) {
	if f.Producer != nil && seeds(f.Producer) {
		r = r.Without(advice.SuspectLibrary)
	}
	f.Basis.Steps = r
	f.Basis.Library = library
	f.Remedy = r.In(library)
	f.SafeConfigFor = r.SafeConfigFor(library)
}
