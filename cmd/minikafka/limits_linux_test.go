//go:build !race

package main

import (
	"bytes"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// capped is a command that has 2 GB of memory. The race detector would need more.
func (p *place) capped(args ...string) *exec.Cmd {
	cmd := p.command(args...)
	cmd.Path = "/bin/sh"
	cmd.Args = append([]string{"sh", "-c", `ulimit -d 2000000 && exec "$@"`, "sh"}, cmd.Args...)
	cmd.Env = append(cmd.Env, "GOMAXPROCS=2") // The stacks of threads count too.
	return cmd
}

func sparseFile(t *testing.T, name string, size int64) string {
	t.Helper()
	path := namedFile(t, name, "")
	if err := os.Truncate(path, size); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestHugeInputsAreRefused(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.env = []string{"KAFKA_BROKER_RACK=a", "KAFKA_NODE_ID=1"}
	huge := sparseFile(t, "cluster.json", 4<<30)
	const listen = "--listen=127.0.0.1:0"
	for _, row := range []struct {
		says string
		args []string
	}{
		{"1024 MiB", []string{"produce", "a", "--format=auto", "--file", sparseFile(t, "a.txt", limits.RecordsBytes+1)}},
		{"1024 MiB", []string{"audit", "--expect=a=@" + huge}},
		{"1024 MiB", []string{"explore", "--input=a=@" + huge}},
		{"16 MiB", []string{"serve", listen, "--tls", "--set=ssl.keystore.location=" + huge}},
		{"16 MiB", []string{"serve", listen, "--tls", "--set=ssl.keystore.location=/dev/zero"}},
		{"16 MiB", []string{"serve", listen, "--data-dir", filepath.Dir(huge)}},
		{"4 MiB", []string{"serve", listen, "--config", huge}},
		{"at most 500", []string{"serve", listen, "--from-env", "--fresh", "--brokers=2000000000"}},
		{"brokers", []string{"serve", listen, "--from-env", "--fresh", "--brokers=-2147483649"}},
	} {
		cmd := p.capped(row.args...)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		stop := bounded(cmd)
		err := cmd.Wait()
		stop()
		if said := stderr.String(); err == nil || !strings.Contains(said, row.says) || strings.Contains(said, "goroutine") {
			t.Errorf("%s: %v: %.500s", row.args, err, said)
		}
	}
}

func TestClusterSurvivesEndlessRequests(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	socket := filepath.Join(p.dir, "control")
	s := p.start(p.capped("serve", "--listen=127.0.0.1:0", "--brokers=1", "--control", socket))
	part := bytes.Repeat([]byte("a"), 1<<20)
	begin := func() (conn net.Conn, sent int) {
		conn, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		_ = conn.SetDeadline(time.Now().Add(10 * patience))
		sent, _ = io.WriteString(conn, `{"verb":"status","args":["`) // The next write reports an error.
		return conn, sent
	}
	stalled, _ := begin() // It must hold up no other request.
	if _, err := stalled.Write(bytes.Repeat(part, 8)); err != nil {
		t.Fatal(err)
	}
	var sending sync.WaitGroup
	for range 4 {
		conn, sent := begin()
		sending.Go(func() {
			for err := error(nil); err == nil; sent += len(part) {
				_, err = conn.Write(part)
			}
			if response, _ := io.ReadAll(conn); sent < limits.RequestBytes || !bytes.Contains(response, []byte("256 MiB")) {
				t.Errorf("the response after %d bytes is %q: %.500s", sent, response, s.stderr)
			}
		})
	}
	sending.Wait()
	p.must("topics", "create", "orders", "--control", socket)
}

func TestAFixtureOf200MBLoads(t *testing.T) {
	t.Parallel()
	seed.SkipUnlessGiven(t)
	const lineBytes, lines = 1000, 200_000
	path := namedFile(t, "large.txt", strings.Repeat(strings.Repeat("a", lineBytes-1)+"\n", lines))
	p := newPlace(t)
	control := "--control=" + filepath.Join(p.dir, "control")
	p.start(p.capped("serve", "--listen=127.0.0.1:0", "--brokers=1", "--topic=large:1", control))
	cmd := p.capped("produce", "large", "--format=auto", "--file", path, control)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer bounded(cmd)()
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v: %.500s", err, &stderr)
	}
	if next := p.must("produce", "large", "last", control); !strings.Contains(next, strconv.Itoa(lines)) {
		t.Errorf("want the offset %d for the next record: %s", lines, next)
	}
}
