// Package inject lets an accident happen in a run.
//
// An [Injection] is armed before the program starts, and sees each of its requests. Package accident stages the accidents
// of a cluster. Every other accident is a function that takes [Steps] from top to bottom, on a goroutine of its own:
//
//  1. The function begins at the run's point. If that is a request, the request is held: it gets no response for now. If
//     it is a moment that precedes the input, the input is held.
//  2. The function takes its steps: it writes input, waits, kills the program, starts the next instance, and so on.
//     Meanwhile nobody else starts an instance, and the program does not count as finished.
//  3. [Steps.Resume] lets go of what is held, and [Steps.Drop] ends a held request without a response.
//  4. When the function returns, everything resumes. If it has left the program dead, the next instance starts.
//
// A function cannot claim that its accident has happened. Only a step that has caused a fault records that, and a step
// that cannot be taken records [ErrMissed]. A run without a fault has not reached its point. A run with a fault and a
// missed step could not be staged. Neither counts as a run that the program has survived.
//
// When the run ends, all waits return at once, so the function can undo what it has done.
package inject
