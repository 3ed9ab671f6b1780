// Package nodechange lists the changes of a broker's state that the engines report to the audit.
package nodechange

// Change is something that has happened to a broker.
type Change struct {
	// Text completes a sentence that begins with "broker 1".
	Text string
	// Fault is the name of the fault that causes the change, or "".
	Fault string
	// Down is set if the broker serves nobody from now on.
	Down bool
}

// The changes that an engine causes.
var (
	Crashed    = Change{Text: "crashed", Fault: "crash", Down: true}
	PoweredOff = Change{Text: "lost power", Fault: "power-off", Down: true}
	ShutDown   = Change{Text: "shut down", Fault: "shutdown", Down: true}
	Paused     = Change{Text: "hung", Fault: "pause", Down: true}
	Halted     = Change{Text: "halted, because its disk failed", Down: true}
	Running    = Change{Text: "runs again"}
)

// The changes that a proxy observes.
var (
	Unreachable = Change{Text: "stopped responding", Down: true}
	Reachable   = Change{Text: "responds again"}
)

// FromText returns the change that a text describes. It is only for exported methods that take a text.
func FromText(text string, down bool) Change {
	c := Change{Text: text, Down: down}
	for _, known := range []Change{Crashed, PoweredOff, ShutDown, Paused} {
		if known.Text == text {
			c.Fault = known.Fault
		}
	}
	return c
}
