//go:build unix

package process

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// fakeTool returns a script that stands in for a tool of the system. Its tests are not parallel, because a script cannot
// be started while another test's new process still has it open for writing.
func fakeTool(t *testing.T, name, script string) tool {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o700); err != nil {
		t.Fatal(err)
	}
	return tool{first: path}
}

func TestSystemsPSComesBeforeThePath(t *testing.T) {
	t.Setenv("PATH", filepath.Dir(fakeTool(t, "ps", "echo Nix").first))
	if out, err := (tool{"/missing/ps", systemPS.fallback}).ask(); out != "Nix\n" {
		t.Errorf("without the system's ps, the output is %q: %v", out, err)
	}
	if _, err := os.Stat("/bin/ps"); err != nil {
		t.Skip("this system has no /bin/ps")
	}
	if out, _ := systemPS.ask(); out == "Nix\n" {
		t.Error("ps was taken from the PATH")
	}
}

func TestToolsThatShowNothingHaveFailed(t *testing.T) {
	for _, script := range []string{"exit 0", "exit 1", "echo unknown format"} {
		ps := fakeTool(t, "ps", script)
		if _, err := psMembers(ps, func(int) bool { return true }); err == nil {
			t.Errorf("ps is trusted after %q", script)
		}
		lsof := fakeTool(t, "lsof", script)
		if _, err := lsofSockets(lsof, []member{{pid: 7}}); err == nil {
			t.Errorf("lsof is trusted after %q", script)
		}
	}
}

func TestProcessMayHaveNoSocket(t *testing.T) {
	lsof := fakeTool(t, "lsof", `case "$*" in *-iTCP*) exit 1 ;; esac; echo $PPID`)
	if sockets, err := lsofSockets(lsof, []member{{pid: 7}}); sockets != nil || err != nil {
		t.Errorf("got %v and %v", sockets, err)
	}
}

func TestOutputOfMacOS(t *testing.T) {
	ps := fakeTool(t, "ps", `printf '%5d %5d %5d %-4s %9s\n' $PPID 1 $PPID S+ 0:00.10  5000001 5 5000001 Ss 0:01.25  5000002 5000001 5000001 Z 0:00.00`)
	members, err := psMembers(ps, func(pid int) bool { return pid != os.Getpid() })
	if err != nil || !slices.Equal(members, []member{{5000001, 5, 5000001, 1250 * time.Millisecond}}) {
		t.Errorf("ps gives %v and %v", members, err)
	}
	lsof := fakeTool(t, "lsof", `printf '%s\n' p5000001 f3 'n*:8080' TST=LISTEN f4 'n[::1]:50000->[::1]:9092' TST=ESTABLISHED; exit 1`)
	sockets, err := lsofSockets(lsof, members)
	if err != nil || !slices.Equal(sockets, []tcpSocket{{port: 8080, listens: true}, {port: 50000}}) {
		t.Errorf("lsof gives %v and %v", sockets, err)
	}
}

func TestLsofShowsThisProcess(t *testing.T) {
	t.Parallel()
	if hasProc {
		t.Skip("lsof is not needed on Linux")
	}
	if err := checkLsof(systemLsof); err != nil {
		t.Error(err)
	}
}
