//go:build unix

package process

import (
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// psEvery limits how often ps is started for the processor time of an instance.
const psEvery = 250 * time.Millisecond

// family is the session of an instance. Its id is that of the command.
type family struct {
	mu      sync.Mutex // guards the following
	cpu     time.Duration
	sampled time.Time
}

// member is a living process of an instance's session. Commands such as timeout leave the process group, but not the session.
type member struct {
	pid, parent, group int
	cpu                time.Duration
}

func (p *Instance) members() []member {
	inSession := func(pid int) bool {
		session, err := unix.Getsid(pid)
		return err == nil && session == p.cmd.Process.Pid
	}
	if hasProc {
		return procMembers(inSession)
	}
	all, err := psMembers(systemPS, inSession)
	p.noteBlind(err)
	if group := p.cmd.Process.Pid; err != nil && syscall.Kill(-group, 0) == nil {
		return []member{{pid: -group, group: group}} // the process group still gets signals
	}
	return all
}

func (p *Instance) sockets() []tcpSocket {
	all := p.members()
	if len(all) == 0 {
		return nil
	}
	if hasProc {
		return procSockets(all)
	}
	sockets, err := lsofSockets(systemLsof, all)
	p.noteBlind(err)
	return sockets
}

func (p *Instance) alive() bool { return len(p.members()) > 0 }

// signal signals each process once. Any of them may have ended.
func (p *Instance) signal(s syscall.Signal) {
	_ = syscall.Kill(-p.cmd.Process.Pid, s)
	for _, m := range p.members() {
		if m.group != p.cmd.Process.Pid {
			_ = syscall.Kill(m.pid, s)
		}
	}
}

// terminate sends SIGTERM to each process that has no parent in the session, unless it is among the signaled ones.
func (p *Instance) terminate(signaled map[int]bool) {
	all := p.members()
	if len(all) == 0 && len(signaled) == 0 { // the system may not show its processes
		all = []member{{pid: -p.cmd.Process.Pid}}
	}
	for _, m := range all {
		hasParent := slices.ContainsFunc(all, func(other member) bool { return other.pid == m.parent })
		if !hasParent && !signaled[m.pid] {
			signaled[m.pid] = true
			_ = syscall.Kill(m.pid, syscall.SIGTERM) // it may have ended
		}
	}
}

// CPU returns the processor time that the living processes have used.
func (p *Instance) CPU() time.Duration {
	f := &p.family
	f.mu.Lock()
	defer f.mu.Unlock()
	if hasProc || time.Since(f.sampled) >= psEvery {
		f.cpu = 0
		for _, m := range p.members() {
			f.cpu += m.cpu
		}
		f.sampled = time.Now()
	}
	return f.cpu
}
