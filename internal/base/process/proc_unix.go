//go:build unix

package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of times in /proc.
const tick = 10 * time.Millisecond

// procMembers reads the wanted processes from /proc.
func procMembers(wanted func(pid int) bool) (all []member) {
	entries, _ := os.ReadDir("/proc") // without it, only the process group gets signals
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || !wanted(pid) {
			continue
		}
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // it may have ended
		// After the name come state, parent and group; later the times in user and system mode, and the threads: see proc_pid_stat(5).
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		if len(fields) < 18 || fields[0] == "Z" && fields[17] == "1" {
			continue
		}
		parent, _ := strconv.Atoi(fields[1])
		group, _ := strconv.Atoi(fields[2])
		user, _ := strconv.Atoi(fields[11])
		system, _ := strconv.Atoi(fields[12])
		all = append(all, member{pid, parent, group, time.Duration(user+system) * tick})
	}
	return all
}

// procSockets reads the TCP sockets of processes from /proc: see proc_net(5).
func procSockets(members []member) (sockets []tcpSocket) {
	open := map[string]bool{}
	for _, m := range members {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", m.pid)) // the pattern is valid
		for _, file := range files {
			target, _ := os.Readlink(file) // it may have been closed
			open[target] = true
		}
	}
	const address, state, inode = 1, 3, 9
	const listening = "0A"
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table) // IPv6 may be turned off
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(line)
			if len(fields) > inode && open["socket:["+fields[inode]+"]"] {
				_, hex, _ := strings.Cut(fields[address], ":")
				port, _ := strconv.ParseUint(hex, 16, 16)
				sockets = append(sockets, tcpSocket{port: int(port), listens: fields[state] == listening})
			}
		}
	}
	return sockets
}
