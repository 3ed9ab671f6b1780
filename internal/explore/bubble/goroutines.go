package bubble

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/goroutines"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// goroutine is a goroutine of a run's bubble.
type goroutine struct{ goroutines.Trace }

func goroutinesOf(bubble int64) []goroutine {
	return lists.Map(goroutines.OfBubble(bubble), func(t goroutines.Trace) goroutine { return goroutine{t} })
}

func (g goroutine) waitsForMutex() bool { return strings.Contains(g.State, "Mutex") }

func (g goroutine) waitsIn(prefix string) bool { return strings.HasPrefix(g.place(), prefix) }

// stopsClock reports whether g waits in a way during which virtual time does not pass.
func (g goroutine) stopsClock() bool {
	if strings.HasPrefix(g.State, "syscall") {
		return !g.Has("go.etcd.io/bbolt") // A node on a slow disk is at work.
	}
	return !g.IsDurable() && hasAnyPrefix(g.State, "chan ", "select", "sync.", "IO wait")
}

// locksConnection matches a stack in which a connection of sarama locks its own mutex. One that Go's library locks for
// the connection may be shared with the whole process.
var locksConnection = regexp.MustCompile(`(?m)^sync\.\(\*Mutex\)\.Lock\(.*\n.*\n\S+/sarama\.\(\*Broker\)\.`)

// mayBeWokenFromOutside reports whether g stops the clock, but perhaps only for a while. Only goroutines of the bubble hold
// the mutex of a connection of sarama.
func (g goroutine) mayBeWokenFromOutside() bool {
	return g.stopsClock() && !locksConnection.MatchString(g.Stack)
}

// works reports whether g needs only the machine to continue.
func (g goroutine) works() bool { return !g.IsDurable() && !g.stopsClock() }

// place names the innermost call outside the packages in which Go itself waits, as in "shop.send (orders.go:12)".
func (g goroutine) place() string {
	for call := range slices.Chunk(strings.Split(g.Stack, "\n"), 2) {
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
