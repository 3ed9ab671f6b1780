// Package goroutines reads the traces of [runtime.Stack], which are all that Go reveals about a synctest bubble.
package goroutines

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
)

// Trace describes one goroutine.
type Trace struct {
	State  string // such as "chan receive (durable)"
	Bubble int64  // 0 outside of bubbles
	Stack  string // two lines for each call, the innermost first
}

// Parse reads a trace that begins as in "goroutine 7 [select, 2 minutes, synctest bubble 3]:". The goroutine's pprof
// labels may follow the brackets.
func Parse(trace string) (g Trace) {
	header, stack, _ := strings.Cut(trace, "\n")
	g.Stack = stack
	_, header, _ = strings.Cut(header, "[")
	header, _, _ = strings.Cut(header, "]")
	g.State, _, _ = strings.Cut(header, ",")
	_, id, _ := strings.Cut(header, "synctest bubble ")
	_, _ = fmt.Sscanf(id, "%d", &g.Bubble) // It fails outside of bubbles.
	return g
}

// OwnBubble returns the number of the caller's bubble, or 0.
func OwnBubble() int64 { return Parse(string(debug.Stack())).Bubble }

// A look is one call of runtime.Stack. It stops the whole process, for longer if there are many goroutines. So the
// callers that arrive during one look share the next.
var (
	looking  sync.Mutex // is held during a look
	nextLook atomic.Pointer[look]
)

type look struct {
	once     sync.Once
	byBubble map[int64][]Trace
}

// OfBubble returns the goroutines of a bubble, as they were at some moment of the call. Callers must not change them.
func OfBubble(bubble int64) []Trace {
	if bubble == 0 {
		return nil
	}
	l := nextLook.Load()
	for ; l == nil; l = nextLook.Load() {
		nextLook.CompareAndSwap(nil, new(look))
	}
	l.once.Do(l.take)
	return l.byBubble[bubble]
}

func (l *look) take() {
	looking.Lock()
	defer looking.Unlock()
	nextLook.Store(nil)
	l.byBubble = map[int64][]Trace{}
	for trace := range strings.SplitSeq(allStacks(), "\n\n") {
		g := Parse(trace)
		l.byBubble[g.Bubble] = append(l.byBubble[g.Bubble], g)
	}
}

// Calling returns the numbers of the goroutines in whose stacks a name occurs.
func Calling(name string) (numbers []int64) {
	for trace := range strings.SplitSeq(allStacks(), "\n\n") {
		var number int64
		if _, err := fmt.Sscanf(trace, "goroutine %d", &number); err == nil && Parse(trace).Has(name) {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func allStacks() string {
	const usualTraceBytes = 2 << 10
	for size := runtime.NumGoroutine() * usualTraceBytes; ; size *= 4 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size {
			return string(buf[:n])
		}
	}
}

// Has reports whether a name occurs in the stack.
func (g Trace) Has(name string) bool { return strings.Contains(g.Stack, name) }

// IsDurable reports whether only another goroutine of the bubble, or its clock, can wake g.
func (g Trace) IsDurable() bool { return strings.Contains(g.State, "(durable)") }
