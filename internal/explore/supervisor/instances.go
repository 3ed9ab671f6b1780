package supervisor

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// instances starts the instances of a command in one run, one after the other. It implements [inject.Instances].
type instances struct {
	ctx     context.Context
	command *Command
	env     []string
	watch   *watch.Watch
	// output has what all instances have printed.
	output *process.Tail
	// forget ends the sessions of a dead instance, and forgets what only it has known.
	forget func()
	blind  func(error) // see [process.Command]

	mu      sync.Mutex // guards the following
	current *process.Instance
	started int
	// replaced are the instances that an accident has ended.
	replaced []*process.Instance
}

// start starts an instance, and makes it the current one.
func (in *instances) start() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	instance, err := process.Start(in.ctx, in.commandLine())
	if err == nil {
		in.current = instance
		in.started++
	}
	return err
}

// restart starts the successor of the current instance, which has ended. why begins a line in the output.
func (in *instances) restart(why string) error {
	_, _ = fmt.Fprintf(in.output, "[%s starts it again]\n", why)
	in.forget()
	return in.start()
}

// commandLine returns what starts an instance. env replaces variables.
func (in *instances) commandLine(env ...string) process.Command {
	c := process.Command{Args: in.command.Args, Env: slices.Concat(in.env, env), Stdout: in.output, Blind: in.blind}
	if in.command.Stdin != nil {
		c.Stdin = io.NewSectionReader(in.command.Stdin, 0, math.MaxInt64)
	}
	return c
}

func (in *instances) latest() *process.Instance {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.current
}

// restarts returns the number of instances that have ended before the current one.
func (in *instances) restarts() int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.started - 1
}

// wasReplaced reports whether an accident has ended an instance.
func (in *instances) wasReplaced(instance *process.Instance) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Contains(in.replaced, instance)
}

func (in *instances) Current() inject.Instance { return in.latest() }

func (in *instances) Replace() (inject.Instance, bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.current.Exited() {
		return nil, false
	}
	in.replaced = append(in.replaced, in.current)
	return in.current, true
}

func (in *instances) StartNext() error {
	in.watch.Settle(watch.Together) // the last requests of the dead instance may still be on their way
	return in.restart("minikafka ends the program, and")
}

// StartBeside gives the second instance the port 0, which servers take for any free one.
func (in *instances) StartBeside() (inject.Instance, error) {
	second, err := process.Start(context.Background(), in.commandLine("MINIKAFKA_PORT=0"))
	if err != nil {
		return nil, err
	}
	return second, nil
}
