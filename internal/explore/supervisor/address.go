package supervisor

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// errElsewhere ends a run whose program looks for its cluster at another address.
var errElsewhere = errors.New("the program has an address built in")

// findAddress carries out the first run on free ports. If the program ignores them, it makes another run at the built-in
// address, as all later ones will be. It returns the run that counts.
func (c *Command) findAddress(ctx context.Context, first *Run) (*Run, error) {
	probing, cancel := context.WithCancelCause(ctx)
	dialed := make(chan bool)
	go func() {
		is := dials(probing, first.watch, c.BuiltInAddress)
		if is {
			cancel(errElsewhere)
		}
		dialed <- is
	}()
	err := c.WithCluster(probing, first)
	cancel(nil)
	endedUnconnected := err == nil && !first.result.Trace.Connected && first.result.End != judge.TimedOut
	if !<-dialed && !endedUnconnected {
		return first, err
	}

	c.listen = c.BuiltInAddress
	second := c.newRun(first.Spec)
	err = c.WithCluster(ctx, second)
	if socket.Is(err, syscall.EADDRINUSE) && first.result.Report != nil {
		first.result.Report.How += " (another process has the ports from " + c.listen + ")"
		second, err = first, nil
	}
	second.result.Exclusive = "the program has the address " + c.listen + " built in"
	return second, err
}

// dials reports whether somebody connects to an address while the program has not found its cluster. Most programs
// have found it before the address is taken.
func dials(ctx context.Context, w *watch.Watch, address string) bool {
	notify.Sleep(ctx, 2*time.Second)
	searching := func() bool { return ctx.Err() == nil && !w.Trace().Connected }
	if !searching() {
		return false
	}
	l, err := socket.Listen(address)
	if err != nil {
		return false
	}
	defer l.Close()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		conn, err := l.Accept()
		if err != nil {
			return false
		}
		if !isProbe(conn) {
			return searching()
		}
	}
}

// isProbe closes a connection, and reports whether it has ended without a request, as one of [socket.Vacant] does.
func isProbe(conn net.Conn) bool {
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(2 * time.Second)) // the connection is open
	_, err := conn.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}
