package control

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A suspended process is like a listener that nobody accepts from: the system takes connections and requests.
func TestCallEndsIfTheClusterIsSuspended(t *testing.T) {
	t.Parallel()
	path := filepath.Join(testEnv(t)("XDG_RUNTIME_DIR"), "c.sock")
	l, err := net.Listen("unix", path)
	must(t, err)
	t.Cleanup(func() { l.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	_, waitErr := callWatched(ctx, path, Request{Verb: "wait healthy", Timeout: time.Millisecond}, time.Millisecond)
	_, statusErr := callWatched(ctx, path, Request{Verb: "status"}, time.Millisecond)
	for _, err := range []error{waitErr, statusErr} {
		if err == nil || !strings.Contains(err.Error(), "has not responded") {
			t.Errorf("the error is %v", err)
		}
	}
}

func TestStartingClusterRespondsToPingsAndTimeouts(t *testing.T) {
	t.Parallel()
	c, err := Listen(testEnv(t), "", "")
	must(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	_, err = exchange(ctx, c.Path, Request{Verb: ping})
	must(t, err)
	if resp, err := exchange(ctx, c.Path, Request{Verb: "wait healthy", Timeout: time.Millisecond}); resp.Code != "timeout" {
		t.Errorf("a wait gets %+v, %v", resp, err)
	}
}
