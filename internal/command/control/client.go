package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/base/socket"
)

// ping is the verb of a request that only shows that the cluster's process is running.
const ping = "ping"

const (
	// pingInterval is the time between pings while a response is awaited.
	pingInterval = time.Second
	// pingTimeout is how long a ping may take. A busy machine must not look like a suspended process.
	pingTimeout = 10 * time.Second
)

// Call sends a request and reads the response. A request may take any time, but Call fails if no cluster is running, or
// if its process stops responding.
func Call(ctx context.Context, path string, req Request) (Response, error) {
	return callWatched(ctx, path, req, pingTimeout)
}

func callWatched(ctx context.Context, path string, req Request, limit time.Duration) (Response, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { cancel(watch(ctx, path, cmp.Or(req.Timeout, pingInterval), limit)) }()
	resp, err := exchange(ctx, path, req)
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
	}
	return resp, err
}

// watch pings the cluster until ctx ends, the first time after a delay. It returns an error if a ping exceeds the limit.
func watch(ctx context.Context, path string, delay, limit time.Duration) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(delay):
		}
		limited, cancel := context.WithTimeout(ctx, limit)
		_, err := exchange(limited, path, Request{Verb: ping})
		silent := err != nil && errors.Is(limited.Err(), context.DeadlineExceeded)
		cancel()
		if silent {
			return fmt.Errorf("the cluster at %s has not responded for %v: if its process is suspended, as after Ctrl-Z, "+
				"resume it with fg or kill -CONT; it may then still carry out this command", path, limit)
		}
		delay = pingInterval
	}
}

// exchange sends a request on a connection of its own, and reads the response.
func exchange(ctx context.Context, path string, req Request) (resp Response, err error) {
	conn, err := dial(ctx, path)
	if errors.Is(err, fs.ErrNotExist) || socket.Is(err, syscall.ECONNREFUSED) {
		return resp, fmt.Errorf("%w at %s", ErrNoCluster, path)
	}
	if err != nil {
		return resp, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	if err := writeRequest(conn, req); errors.Is(err, errLargeRequest) {
		return resp, err
	} else if err != nil {
		return resp, fmt.Errorf("the request did not reach the cluster: %v", err) //nolint:errorlint // EPIPE would pass for a closed standard output.
	}
	resp, err = readResponse(conn)
	if err != nil {
		return resp, fmt.Errorf("the cluster ended before it responded: %w", err)
	}
	return resp, nil
}

func writeRequest(conn io.Writer, req Request) error {
	req.Version = Version
	err := json.NewEncoder(requestWriter{conn}).Encode(compact(req))
	if err == nil && len(req.Packed) > 0 {
		_, err = conn.Write(req.Packed)
	}
	return err
}

// requestWriter takes a request in one write, and refuses one that the cluster would cut off.
type requestWriter struct{ conn io.Writer }

// Write implements [io.Writer].
func (w requestWriter) Write(request []byte) (int, error) {
	if len(request) > limits.RequestBytes {
		return 0, errLargeRequest
	}
	return w.conn.Write(request)
}

func readResponse(conn io.Reader) (resp Response, err error) {
	line := json.NewDecoder(conn)
	if err := line.Decode(&resp); err != nil || resp.PackedBytes <= 0 {
		return resp, err
	}
	resp.Packed, err = readPacked(line, conn, resp.PackedBytes)
	return resp, err
}
