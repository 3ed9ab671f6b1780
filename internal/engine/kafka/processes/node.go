package processes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// Errors of this package.
var (
	ErrUnknownNode = errors.New("processes: unknown node")
	ErrRunning     = errors.New("processes: the node is running")
	ErrNotRunning  = errors.New("processes: the node is not running")
	ErrNoLinks     = errors.New("processes: links cannot be cut without Config.Links")

	errJava = errors.New("processes: Apache Kafka needs Java 17 or later: install it, or set JAVA_HOME")
)

// node is a controller or a broker: its directory and addresses, which stay, and its process, which comes and goes.
type node struct {
	id         int32
	controller bool
	addr       string            // where clients reach a broker, or all other nodes a controller
	peer       string            // where other nodes reach a broker if links can be cut
	inner      string            // where the node listens for them
	more       map[string]string // the addresses of Config.Listeners
	dir        string

	mu   sync.Mutex // guards proc
	proc *process   // nil before the first start
}

// process is one life of a node.
type process struct {
	cmd  *exec.Cmd
	done chan struct{} // closed when it has ended
}

func (n *node) file(name string) string { return filepath.Join(n.dir, name) }

// FindJava finds the program java where Kafka's own scripts do.
func FindJava() (string, error) {
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	java, err := exec.LookPath(java)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errJava, err)
	}
	return java, nil
}

// command runs a class with the node's configuration of its log.
func (n *node) command(ctx context.Context, c *Cluster, flags []string, class string, args ...string) *exec.Cmd {
	all := append([]string{}, flags...)
	all = append(all, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dlog4j2.configurationFile=file:"+n.file("log4j2.properties"),
		"-cp", filepath.Join(c.config.Jars, "*"), class)
	return exec.CommandContext(ctx, c.java, append(all, args...)...)
}

// format runs Kafka's storage tool.
func (n *node) format(ctx context.Context, c *Cluster, args []string) error {
	args = append([]string{"format", "-t", c.id, "-c", n.file("server.properties")}, args...)
	cmd := n.command(ctx, c, c.archive.flags(n.id), "kafka.tools.StorageTool", args...)
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	err := c.start.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if strings.Contains(out.String(), "UnsupportedClassVersionError") {
		return fmt.Errorf("%w: %s is older", errJava, c.java)
	}
	if err != nil {
		return fmt.Errorf("processes: format node %d: %w\n%s", n.id, err, out.String())
	}
	return nil
}

// start runs the node's server.
func (n *node) start(c *Cluster) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running() {
		return fmt.Errorf("%w: node %d", ErrRunning, n.id)
	}
	out, err := os.OpenFile(n.file("out.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("processes: node %d: %w", n.id, err)
	}
	defer out.Close()
	flags := append(c.archive.flags(n.id), "-Xmx400m", "-Xms64m", "-Dkafka.logs.dir="+n.dir) // a request of 100 MiB needs that much
	cmd := n.command(context.Background(), c, flags, "kafka.Kafka", n.file("server.properties"))
	cmd.Stdout, cmd.Stderr = out, out
	if err := c.start.Start(cmd); err != nil {
		return fmt.Errorf("processes: node %d: %w", n.id, err)
	}
	p := &process{cmd: cmd, done: make(chan struct{})}
	n.proc = p
	go func() {
		_ = cmd.Wait() // the log says more
		close(p.done)
	}()
	return nil
}

// running reports whether the node has a process. mu is held.
func (n *node) running() bool {
	if n.proc == nil {
		return false
	}
	select {
	case <-n.proc.done:
		return false
	default:
		return true
	}
}

// signal sends a signal to the running process, and returns it.
func (n *node) signal(s os.Signal) (*process, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.running() {
		return nil, fmt.Errorf("%w: node %d", ErrNotRunning, n.id)
	}
	if err := n.proc.cmd.Process.Signal(s); err != nil {
		return nil, fmt.Errorf("processes: node %d: %w", n.id, err)
	}
	return n.proc, nil
}

// ended is closed while no process is running.
func (n *node) ended() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.proc == nil {
		closed := make(chan struct{})
		close(closed)
		return closed
	}
	return n.proc.done
}

// tail returns the last lines of the node's log.
func (n *node) tail() string {
	b, err := os.ReadFile(n.file("out.log"))
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(lines[max(0, len(lines)-20):], "\n")
}
