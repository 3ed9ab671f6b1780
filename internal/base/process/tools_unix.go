//go:build unix

package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// toolLimit is how long ps and lsof may take.
const toolLimit = 30 * time.Second

// errHidden is the failure of a tool that leaves out, without an error, the processes that it may not look at.
var errHidden = errors.New("it does not show even this process")

func toolFailure(name string, cause error) error {
	return fmt.Errorf("%s has failed (%w): install it, or allow it in your sandbox", name, cause)
}

// tool is a program of the system: the path or name to try first, and the one to use if that is missing.
type tool struct{ first, fallback string }

var (
	// On macOS only Apple's own ps may read the processor time, and Nix puts another one into the PATH.
	systemPS   = tool{"/bin/ps", "ps"}
	systemLsof = tool{"lsof", "/usr/sbin/lsof"}
)

// ask returns the output of the tool.
func (t tool) ask(args ...string) (string, error) {
	path, err := exec.LookPath(t.first)
	if err != nil {
		path = t.fallback
	}
	ctx, cancel := context.WithTimeout(context.Background(), toolLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // out of reach of Ctrl-C
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if err != nil {
		err = toolFailure(filepath.Base(path), err)
	}
	return string(out), err
}

// psMembers asks ps for the wanted processes.
func psMembers(ps tool, wanted func(pid int) bool) (all []member, err error) {
	// Each column has its own -o, because BSD takes all that follows "=" for a heading.
	out, err := ps.ask("-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "stat=", "-o", "time=")
	self := os.Getpid()
	showsSelf := false
	for line := range strings.Lines(out) {
		var m member
		var state, cpu string
		if _, err := fmt.Sscan(line, &m.pid, &m.parent, &m.group, &state, &cpu); err != nil {
			continue
		}
		showsSelf = showsSelf || m.pid == self
		hasEnded := state[0] == 'Z' && !strings.Contains(state, "l") // l stands for further threads
		if !hasEnded && wanted(m.pid) {
			m.cpu = parseCPU(cpu)
			all = append(all, m)
		}
	}
	if err == nil && !showsSelf {
		return nil, toolFailure("ps", errHidden)
	}
	return all, err
}

// parseCPU reads a time of ps. macOS prints minutes:seconds with a fraction, and POSIX [days-]hours:minutes:seconds.
func parseCPU(text string) (sum time.Duration) {
	parts := strings.Split(strings.Replace(text, "-", ":", 1), ":")
	for i, unit := range []time.Duration{time.Second, time.Minute, time.Hour, 24 * time.Hour} {
		if i < len(parts) {
			n, _ := strconv.ParseFloat(parts[len(parts)-1-i], 64) // a process that is ending may have no time
			sum += time.Duration(n * float64(unit))
		}
	}
	return sum
}

// lsofSockets asks lsof for the TCP sockets of processes.
func lsofSockets(lsof tool, members []member) (sockets []tcpSocket, err error) {
	pids := lists.Map(members, func(m member) string { return strconv.Itoa(m.pid) })
	out, err := lsof.ask("-n", "-P", "-w", "-a", "-p", strings.Join(pids, ","), "-iTCP", "-Ts", "-FnT")
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == 1 && len(exit.Stderr) == 0 {
		err = nil // a process has no socket, or has ended
	}
	// Each socket has a line such as n127.0.0.1:50000->127.0.0.1:9092, and then one with its state.
	for line := range strings.SplitSeq(out, "\n") {
		switch {
		case strings.HasPrefix(line, "n"):
			local, _, _ := strings.Cut(line, "->")
			port, _ := strconv.Atoi(local[strings.LastIndexByte(local, ':')+1:]) // it is * until the socket is bound
			sockets = append(sockets, tcpSocket{port: port})
		case line == "TST=LISTEN" && len(sockets) > 0:
			sockets[len(sockets)-1].listens = true
		}
	}
	if err == nil && len(sockets) == 0 {
		return nil, checkLsof(lsof)
	}
	return sockets, err
}

// checkLsof fails if lsof does not show this process. An empty list of sockets then says nothing.
func checkLsof(lsof tool) error {
	self := strconv.Itoa(os.Getpid())
	out, err := lsof.ask("-n", "-P", "-t", "-p", self)
	if err == nil && strings.TrimSpace(out) != self {
		return toolFailure("lsof", errHidden)
	}
	return err
}
