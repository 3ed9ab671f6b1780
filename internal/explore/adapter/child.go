package adapter

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/explore/places"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// These are taken at the start of the process, because a TestMain may replace its streams or clear its environment.
var (
	fromParent = os.Stdin
	toParent   = os.Stdout
	assigned   = os.Getenv(assignmentEnv)
)

// Child is a Go test in the process that a [TestProcess] has started. It is the [workload.Listener] of the code.
type Child struct {
	assignment
	// turn is full while a request waits for its response.
	turn      chan struct{}
	responses chan message

	// queued guards calls, and says that they have grown. They have no limit, so that no message waits behind a call that
	// blocks. A nil call is the close.
	queued *sync.Cond
	calls  [][]workload.Record
}

// AsChild returns nil unless a [TestProcess] has started this process.
func AsChild() *Child {
	c := &Child{turn: make(chan struct{}, 1), responses: make(chan message, 1), queued: sync.NewCond(&sync.Mutex{})}
	if json.Unmarshal([]byte(assigned), &c.assignment) != nil {
		return nil
	}
	return c
}

// Serve makes the calls of the run, and returns when the parent has finished it.
func (c *Child) Serve(topic string, code workload.Code) {
	message{Verb: verbArrived}.writeTo(toParent)
	if topic != c.Topic {
		refuse(fmt.Sprintf("the test's topic is %q, but %q in the process of a run: with Processes, give it a fixed name", c.Topic, topic))
		return
	}
	labelled := make(chan func() []string)
	go func() {
		labelled <- places.Follow()
		c.work(code)
	}()
	look := <-labelled
	for input := bufio.NewReader(fromParent); ; {
		line, err := input.ReadString('\n')
		if err != nil {
			return
		}
		switch m, isMessage := parseMessage(line); {
		case line == "\n":
		case !isMessage:
			c.enqueue(parseCall(line))
		case m.Verb == verbClose:
			c.enqueue(nil)
		case m.Verb == verbPlaces:
			message{Verb: verbPlaces, Places: look()}.writeTo(toParent)
		default:
			c.responses <- m
		}
	}
}

func refuse(reason string) { message{Verb: verbRefused, Text: reason}.writeTo(toParent) }

// parseCall reads a line of [Producer.Send].
func parseCall(line string) (call []workload.Record) {
	for word := range strings.FieldsSeq(line) {
		key, id, _ := strings.Cut(word, ":")
		call = append(call, workload.Record{Key: key, ID: id})
	}
	return call
}

func (c *Child) enqueue(call []workload.Record) {
	c.queued.L.Lock()
	defer c.queued.L.Unlock()
	c.calls = append(c.calls, call)
	c.queued.Signal()
}

func (c *Child) nextCall() []workload.Record {
	c.queued.L.Lock()
	defer c.queued.L.Unlock()
	for len(c.calls) == 0 {
		c.queued.Wait()
	}
	call := c.calls[0]
	c.calls = c.calls[1:]
	return call
}

// work makes all calls of the code. Package places knows its name.
func (c *Child) work(code workload.Code) {
	err := error(&workload.Crash{Message: "its goroutine was ended, as by t.Fatal"})
	defer func() {
		if value := recover(); value != nil {
			err = &workload.Crash{Message: fmt.Sprintf("panic: %.1000s", fmt.Sprint(value)), Stack: callsite.OfPanic()}
		}
		c.Ended(err)
	}()
	if failure := code.Open(context.Background(), c); failure != nil {
		err = failure
		return
	}
	for call := c.nextCall(); call != nil; call = c.nextCall() {
		code.Send(call)
	}
	err = code.Close()
}

// ask sends a request to the parent, and returns its response.
func (c *Child) ask(request message) (message, error) {
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	request.writeTo(toParent)
	response := <-c.responses
	return response, errorOf(response)
}

// Started implements [workload.Listener].
func (c *Child) Started() { message{Verb: verbStarted}.writeTo(toParent) }

// Result implements [workload.Listener].
func (c *Child) Result(id string, err error) bool {
	m := message{Verb: verbResult, Text: id}
	if err != nil {
		m.Error = reasonOf(err)
	}
	m.writeTo(toParent)
	return true
}

// Ended implements [workload.Listener].
func (c *Child) Ended(err error) {
	m := message{Verb: verbEnded}
	if err != nil {
		m.Error = reasonOf(err)
		m.Crash, _ = errors.AsType[*workload.Crash](err)
	}
	m.writeTo(toParent)
}

// Log passes on a line of the test's log.
func (c *Child) Log(line string) {
	message{Verb: verbLogged, Text: fmt.Sprintf("%.*s", MaxLineBytes, line)}.writeTo(toParent)
}

// Fail passes on that the test has failed, because the process may end before the test does.
func (c *Child) Fail() { message{Verb: verbFailed}.writeTo(toParent) }

// Leave follows [Child.Serve], and precedes the test's cleanups.
func (c *Child) Leave() { message{Verb: verbLeaving}.writeTo(toParent) }

// reasonOf returns the text of an error, which is neither empty nor too long for a line.
func reasonOf(err error) string { return fmt.Sprintf("%.1000s", cmp.Or(fmt.Sprint(err), "no reason")) }
