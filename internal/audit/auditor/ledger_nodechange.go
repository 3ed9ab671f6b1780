package auditor

// NodeChange is something that has happened to a broker.
type NodeChange struct {
	// Text completes a sentence that begins with "broker 1".
	Text string
	// Fault is the name of the fault that causes the change, or "".
	Fault string
	// Down is set if the broker serves nobody from now on.
	Down bool
}

// The changes that an engine causes.
var (
	Crashed    = NodeChange{Text: "crashed", Fault: "crash", Down: true}
	PoweredOff = NodeChange{Text: "lost power", Fault: "power-off", Down: true}
	ShutDown   = NodeChange{Text: "shut down", Fault: "shutdown", Down: true}
	Paused     = NodeChange{Text: "hung", Fault: "pause", Down: true}
	Halted     = NodeChange{Text: "halted, because its disk failed", Down: true}
	Running    = NodeChange{Text: "runs again"}
)

// The changes that a proxy observes.
var (
	Unreachable = NodeChange{Text: "stopped responding", Down: true}
	Reachable   = NodeChange{Text: "responds again"}
)
