//go:build unix

package process

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// replaceTool lets a script stand in for a tool of the system.
func replaceTool(t *testing.T, tool, script string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, tool), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
}

func TestToolsThatShowNothingHaveFailed(t *testing.T) {
	for _, script := range []string{"exit 0", "exit 1", "echo unknown format"} {
		replaceTool(t, "ps", script)
		if _, err := psMembers(func(int) bool { return true }); err == nil {
			t.Errorf("ps is trusted after %q", script)
		}
		replaceTool(t, "lsof", script)
		if _, err := lsofSockets([]member{{pid: 7}}); err == nil {
			t.Errorf("lsof is trusted after %q", script)
		}
	}
}

func TestProcessMayHaveNoSocket(t *testing.T) {
	replaceTool(t, "lsof", `case "$*" in *-iTCP*) exit 1 ;; esac; echo $PPID`)
	if sockets, err := lsofSockets([]member{{pid: 7}}); sockets != nil || err != nil {
		t.Errorf("got %v and %v", sockets, err)
	}
}

func TestOutputOfMacOS(t *testing.T) {
	replaceTool(t, "ps", `printf '%5d %5d %5d %-4s %9s\n' $PPID 1 $PPID S+ 0:00.10  5000001 5 5000001 Ss 0:01.25  5000002 5000001 5000001 Z 0:00.00`)
	members, err := psMembers(func(pid int) bool { return pid != os.Getpid() })
	if err != nil || !slices.Equal(members, []member{{5000001, 5, 5000001, 1250 * time.Millisecond}}) {
		t.Errorf("ps gives %v and %v", members, err)
	}
	replaceTool(t, "lsof", `printf '%s\n' p5000001 f3 'n*:8080' TST=LISTEN f4 'n[::1]:50000->[::1]:9092' TST=ESTABLISHED; exit 1`)
	sockets, err := lsofSockets(members)
	if err != nil || !slices.Equal(sockets, []tcpSocket{{port: 8080, listens: true}, {port: 50000}}) {
		t.Errorf("lsof gives %v and %v", sockets, err)
	}
}

func TestLsofShowsThisProcess(t *testing.T) {
	t.Parallel()
	if hasProc {
		t.Skip("lsof is not needed on Linux")
	}
	if err := checkLsof(); err != nil {
		t.Error(err)
	}
}
