package clients_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/child"
)

// patience is how long one answer of a client may take: clients back off, and the machine may be busy.
const patience = 60 * time.Second

// client is a program that uses a client library: programs says what its arguments are.
type client struct {
	command []string
	env     []string
	// consumes tells whether it can read a partition without a consumer group.
	consumes bool
	// member, when set, is a member of the group readers in this process, which reads the topic until the context ends.
	member func(ctx context.Context, c *minikafka.Cluster, read func(value string)) error
}

// process is a running program of a client.
type process struct {
	*child.Program
	t    *testing.T
	name string
}

// start runs the program of a client, and ends it with the test.
func (c client) start(t *testing.T, args ...string) *process {
	t.Helper()
	var log bytes.Buffer
	t.Cleanup(func() { // after the program has ended
		if t.Failed() {
			t.Logf("%s wrote to its log:\n%s", args[0], last(log.String(), 40))
		}
	})
	return &process{Program: child.Start(t, slices.Concat(c.command, args), c.env, &log), t: t, name: args[0]}
}

// next waits for the next line and decodes it; what says what is waited for. It tells whether there was one.
func (p *process) next(what string, into any) bool {
	p.t.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	select {
	case line, ok := <-p.Lines:
		if !ok {
			return false
		}
		if err := json.Unmarshal([]byte(line), into); err != nil {
			p.t.Fatalf("%s printed %q: %v", p.name, line, err)
		}
		return true
	case <-deadline.C:
		p.t.Fatalf("%s: after %s still waiting for %s", p.name, patience, what)
		return false
	}
}

func (p *process) write(line string) {
	p.t.Helper()
	if _, err := fmt.Fprintln(p.In, line); err != nil {
		p.t.Fatalf("%s does not read its input: %v", p.name, err)
	}
}

// finish says that there is no more input, and waits until the program has ended well.
func (p *process) finish() {
	p.t.Helper()
	_ = p.In.Close() // What is wrong with the program its end tells.
	var extra json.RawMessage
	for p.next("its end", &extra) {
		p.t.Errorf("%s printed more than was asked for: %s", p.name, extra)
	}
	if code := p.Wait(); code != 0 {
		p.t.Fatalf("%s exited with %d", p.name, code)
	}
}

// last returns the last lines of a text.
func last(text string, count int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}
