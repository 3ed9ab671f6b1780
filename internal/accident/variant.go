package accident

// Variant makes an accident harsher than it is by hand. The zero value changes nothing.
type Variant struct {
	// StaysDown keeps the leader of [CrashBeforeWrite] or [UnnoticedCrash] down until [Handle.End], if the topics that the
	// program needs can be written to without it. That shows a client that never looks for the next leader.
	StaysDown bool
	// LeadsAgain lets the leader of [Pause] lead again before it reads the requests that have queued behind the caught one,
	// so that they overtake its retry. It applies only to records with acks=all and without idempotence.
	LeadsAgain bool
	// EachPartition limits [WriteRefused] to the partition of the record, even with [AnyPartition].
	EachPartition bool
}

// Setup is what [ArmWith] takes beyond the [Accident] that users can describe.
type Setup struct {
	Variant
	// SparesInput keeps the accident away from the records that the cluster writes itself. See [engine.Stage.SpareInput].
	SparesInput bool
	// Needs reports whether the program needs a topic. StaysDown requires it.
	Needs func(topic string) bool
	// Target is for a topic whose name is not known yet. Unless it is nil, it is asked at each request, and replaces the
	// target of the accident.
	Target func() Target
}
