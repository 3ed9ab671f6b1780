package main

import (
	"syscall"
	"testing"
)

func TestServeRemembersItsNodes(t *testing.T) {
	t.Parallel()
	p, dir := newPlace(t), t.TempDir()
	p.serve("--data-dir", dir, "--broker-ids", "4,7", "--controllers", "2", "--no-sync").signal(syscall.SIGTERM)
	p.serve("--data-dir", dir)
	if s := p.status(); len(s.Brokers) != 2 || s.Brokers[1].ID != 7 || len(s.Controllers) != 2 {
		t.Errorf("%v", s)
	}
}
