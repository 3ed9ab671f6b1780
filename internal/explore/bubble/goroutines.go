package bubble

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// goroutine is one part of [runtime.Stack], which is all that Go reveals about a bubble.
type goroutine struct {
	state  string // such as "chan receive (durable)"
	bubble int64  // 0 outside of bubbles
	stack  string // two lines for each call, the innermost first
}

// parse reads a trace that begins as in "goroutine 7 [select, 2 minutes, synctest bubble 3]:". The goroutine's pprof labels
// may be inside the brackets in Go 1.26, and follow them from Go 1.27 on.
func parse(trace string) (g goroutine) {
	header, stack, _ := strings.Cut(trace, "\n")
	g.stack = stack
	_, header, _ = strings.Cut(header, "[")
	header, _, _ = strings.Cut(header, "]")
	header, _, _ = strings.Cut(header, " labels:{")
	g.state, _, _ = strings.Cut(header, ",")
	_, id, _ := strings.Cut(header, "synctest bubble ")
	_, _ = fmt.Sscanf(id, "%d", &g.bubble) // It fails outside of bubbles.
	return g
}

func ownBubble() int64 { return parse(string(debug.Stack())).bubble }

func goroutinesOf(bubble int64) (all []goroutine) {
	if bubble == 0 {
		return nil
	}
	for trace := range strings.SplitSeq(allStacks(), "\n\n") {
		if g := parse(trace); g.bubble == bubble {
			all = append(all, g)
		}
	}
	return all
}

func allStacks() string {
	for size := 64 << 10; ; size *= 8 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size {
			return string(buf[:n])
		}
	}
}

// has reports whether a name occurs in the stack.
func (g goroutine) has(name string) bool { return strings.Contains(g.stack, name) }

// isDurable reports whether only another goroutine of the bubble, or its clock, can wake g.
func (g goroutine) isDurable() bool { return strings.Contains(g.state, "(durable)") }

func (g goroutine) waitsForMutex() bool { return strings.Contains(g.state, "Mutex") }

func (g goroutine) waitsIn(prefix string) bool { return strings.HasPrefix(g.place(), prefix) }

// stopsClock reports whether g waits in a way during which virtual time does not pass.
func (g goroutine) stopsClock() bool {
	if strings.HasPrefix(g.state, "syscall") {
		return !g.has("go.etcd.io/bbolt") // A node on a slow disk is at work.
	}
	return !g.isDurable() && hasAnyPrefix(g.state, "chan ", "select", "sync.", "IO wait")
}

// locksConnection matches a stack in which a connection of sarama locks its own mutex. One that Go's library locks for
// the connection may be shared with the whole process.
var locksConnection = regexp.MustCompile(`(?m)^sync\.\(\*Mutex\)\.Lock\(.*\n.*\n\S+/sarama\.\(\*Broker\)\.`)

// mayBeWokenFromOutside reports whether g stops the clock, but perhaps only for a while. Only goroutines of the bubble hold
// the mutex of a connection of sarama.
func (g goroutine) mayBeWokenFromOutside() bool {
	return g.stopsClock() && !locksConnection.MatchString(g.stack)
}

// works reports whether g needs only the machine to continue.
func (g goroutine) works() bool { return !g.isDurable() && !g.stopsClock() }

// place names the innermost call outside the packages in which Go itself waits, as in "shop.send (orders.go:12)".
func (g goroutine) place() string {
	for call := range slices.Chunk(strings.Split(g.stack, "\n"), 2) {
		arguments := strings.LastIndexByte(call[0], '(')
		isGo := hasAnyPrefix(call[0], "runtime.", "internal/", "sync.", "time.", "syscall.", "os.", "io.", "bufio.", "net.", "crypto/")
		if isGo || arguments < 0 || len(call) < 2 {
			continue
		}
		line, _, _ := strings.Cut(path.Base(strings.TrimSpace(call[1])), " +0x")
		return fmt.Sprintf("%s (%s)", path.Base(call[0][:arguments]), line)
	}
	return "Go's library"
}

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}
