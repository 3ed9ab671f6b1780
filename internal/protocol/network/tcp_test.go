package network

import (
	"io"
	"net"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"testing"

	"github.com/minikafka/minikafka/internal/base/ports"
	"github.com/minikafka/minikafka/internal/base/socket"
)

func TestPortIsKeptWhileNobodyListens(t *testing.T) {
	t.Parallel()
	t.Run("on this system", func(t *testing.T) { testPortIsKept(t, NewTCP()) })
	t.Run("outside Linux", func(t *testing.T) { testPortIsKept(t, claiming()) })
}

// claiming returns the network as it is outside Linux.
func claiming() *TCP {
	n := NewTCP()
	n.guard = ports.Claim
	return n
}

func testPortIsKept(t *testing.T, n *TCP) {
	defer n.Close()
	first, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := first.Addr().String()
	served, err := n.Dial(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	served.Close()
	first.Close()

	if _, err := n.Dial(t.Context(), address); !socket.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dialing while nobody listens: %v", err)
	}
	if n.guards[address] == nil {
		t.Errorf("%s has no guard", address)
	}
	again, err := n.Listen(address)
	if err != nil {
		t.Fatalf("listening again: %v", err)
	}
	defer again.Close()
	if _, err := net.Listen("tcp", address); !socket.Is(err, syscall.EADDRINUSE) {
		t.Errorf("listening on a taken port: %v", err)
	}
	if _, err := NewTCP().Listen(address); !socket.Is(err, syscall.EADDRINUSE) {
		t.Errorf("another cluster listening on a taken port: %v", err)
	}
}

func TestClaimedPortsAreNotTaken(t *testing.T) {
	t.Parallel()
	// By chance alone, 200 of 3,000 ports would have a pair in all but one of 800 runs.
	seen := map[string]bool{}
	for range 200 {
		n := claiming()
		defer n.Close()
		l, err := n.Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		l.Close() // its broker crashes
		address := l.Addr().(*net.TCPAddr)
		if seen[address.String()] || address.Port < ports.FirstClaimed || address.Port >= ports.FirstClaimed+ports.Claimable {
			t.Fatalf("%v was taken before, or the system may hand it out", address)
		}
		seen[address.String()] = true
	}
}

func TestPortInUseIsPassedOver(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	n := claiming()
	defer n.Close()
	n.guard = func(string) (io.Closer, string) {
		n.guard = ports.Claim
		return ports.Claim(taken.Addr().String())
	}
	l, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if len(n.guards) != 1 || n.guards[l.Addr().String()] == nil {
		t.Errorf("it listens on %v, and guards %v", l.Addr(), n.guards)
	}
}

// Programs that are started meanwhile have copies of all sockets for a moment, those of other
// tests too. So this test does not run beside them.
func TestListenWhileProgramsStart(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows gives programs no copies of sockets")
	}
	n := NewTCP()
	defer n.Close()
	l, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	var starting sync.WaitGroup
	for range 2 {
		starting.Go(func() {
			for range 100 {
				_ = exec.Command("true").Run() // it may be missing: starting it is enough
			}
		})
	}
	for range 2000 {
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		if l, err = n.Listen(address); err != nil {
			t.Fatal(err)
		}
	}
	_ = l.Close()
	starting.Wait()
}

func TestAnotherServerOnThePortIsNoticed(t *testing.T) {
	t.Parallel()
	// Linux would bind 127.0.0.1 only beside the last one, but macOS also beside the first.
	for _, host := range []string{"", "127.0.0.1", "::1"} {
		other, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err != nil {
			t.Skip(err) // IPv6 may be turned off
		}
		defer other.Close()
		address := "127.0.0.1:" + portOf(other.Addr().String())
		if socket.Vacant(address) == nil {
			t.Errorf("dialing has not found %v", other.Addr())
		}
		n := claiming()
		defer n.Close()
		_, err = n.Listen(address)
		if !socket.Is(err, syscall.EADDRINUSE) {
			t.Errorf("listening beside %v: %v", other.Addr(), err)
		}
	}
}

func TestOwnListenersMayShareAPort(t *testing.T) {
	t.Parallel()
	n := claiming()
	defer n.Close()
	first, err := n.Listen("[::1]:0")
	if err != nil {
		t.Skip(err) // IPv6 may be turned off
	}
	defer first.Close()
	second, err := n.Listen("127.0.0.1:" + portOf(first.Addr().String()))
	if err != nil {
		t.Fatal(err)
	}
	second.Close()
}
