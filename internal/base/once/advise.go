package once

// Advise warns of something that holds a client up, once for each message and subject. A correct program can meet these
// things, so unlike refusals they stay out of the reports of explore and the report card.
// A subject begins with a client id, a group or a kind of warning, and a zero byte. Each of those gets a limited
// number of warnings with each message.
type Advise func(subject, message string, args ...any)

// Warn calls the function, unless it is nil because the broker belongs to no cluster.
func (a Advise) Warn(subject, message string, args ...any) {
	if a != nil {
		a(subject, message, args...)
	}
}
