package process

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/wine"
)

// roleEnv makes the test binary a program for these tests.
const roleEnv = "PROCESS_TEST_ROLE"

func TestMain(m *testing.M) {
	switch os.Getenv(roleEnv) {
	case "":
		m.Run()
	case "echo":
		_ = json.NewEncoder(os.Stdout).Encode(os.Args[1:])
	case "wrapper": // it ends at once, and leaves its child behind
		child := exec.Command(os.Args[0], os.Args[1:]...)
		child.Env, child.Stdout = append(os.Environ(), roleEnv+"=client"), os.Stdout
		_ = child.Start()
	case "computer":
		for {
			continue
		}
	case "server":
		if l, err := net.Listen("tcp", "127.0.0.1:0"); err == nil {
			_, _ = l.Accept()
		}
	case "client":
		if conn, err := net.Dial("tcp", os.Args[1]); err == nil {
			_, _ = io.Copy(io.Discard, conn)
		}
	}
}

// self starts the test binary through the shell.
func self(t *testing.T, role string, out io.Writer, args ...string) *Instance {
	t.Helper()
	line := Quote(os.Args[0])
	for _, arg := range args {
		line += " " + Quote(arg)
	}
	p, err := Start(t.Context(), Command{Line: line, Env: append(os.Environ(), roleEnv+"="+role), Stdout: out, Stderr: t.Output()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Kill() })
	return p
}

func TestQuotedWordsPassTheShell(t *testing.T) {
	t.Parallel()
	words := []string{
		"", "two words", "it's", `{"id": "a & b"}`, `a"b`, "a&b|c>d", `C:\my files\`, `\"`, "$PATH", "50%", "^(x)", "é",
	}
	if !wine.Running() { // its cmd removes ^ before it replaces variables
		words = append(words, "%PATH%")
	}
	var out strings.Builder
	code := self(t, "echo", &out, words...).Wait()
	var got []string
	if err := json.Unmarshal([]byte(out.String()), &got); err != nil || code != 0 || !slices.Equal(got, words) {
		t.Errorf("exit code %d, and the program got %s, want %q", code, &out, words)
	}
}

// connected starts a program that connects to the test.
func connected(t *testing.T, role string) (*Instance, net.Conn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	deadline := time.Now().Add(time.Minute)
	_ = l.SetDeadline(deadline)
	p := self(t, role, io.Discard, l.Addr().String())
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(deadline)
	return p, conn
}

func TestKillReachesOrphans(t *testing.T) {
	t.Parallel()
	p, conn := connected(t, "wrapper")
	p.Kill()
	if _, err := conn.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("the child of the wrapper is still connected: %v", err)
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(poll) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting until", what)
		}
	}
}

func TestSocketsBelongToTheirInstance(t *testing.T) {
	t.Parallel()
	server := self(t, "server", io.Discard)
	if !wine.Running() { // it names no owner of a socket that has not been read
		eventually(t, "the server listens", server.Listens)
	}
	client, conn := connected(t, "client")
	from := conn.RemoteAddr().(*net.TCPAddr).Port
	to := conn.LocalAddr().(*net.TCPAddr).Port
	eventually(t, "the client has its connection", func() bool { return client.ConnectsFrom(from) })
	if client.Listens() || client.ConnectsFrom(to) || server.ConnectsFrom(from) {
		t.Errorf("the client has the sockets %v, and the server %v", client.sockets(), server.sockets())
	}
}

func TestComputingUsesCPU(t *testing.T) {
	t.Parallel()
	if wine.Running() {
		t.Skip("Wine does not count the time of a job")
	}
	idle, _ := connected(t, "client")
	computer := self(t, "computer", io.Discard)
	eventually(t, "computing has taken more time than waiting", func() bool { return computer.CPU() > idle.CPU()+100*time.Millisecond })
}

func TestLeaveRunsItsCommand(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var out Tail
	code, err := Leave(ctx, Command{Line: "echo mended&& exit 7", Stdout: &out})
	if code != 7 || err != nil || strings.TrimSpace(out.String()) != "mended" {
		t.Errorf("exit code %d, output %q, %v", code, &out, err)
	}
}
