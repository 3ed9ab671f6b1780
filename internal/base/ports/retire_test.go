package ports

import (
	"io"
	"testing"
)

// closer counts how often it is closed.
type closer struct{ closed int }

func (c *closer) Close() error {
	c.closed++
	return nil
}

func TestRetireFreesTheOldestPortBeyondItsBound(t *testing.T) {
	if OpenFileLimit() < 6000 {
		t.Skip("the limit on open files lowers the bound")
	}
	checkBound(t, 750)
}

func checkBound(t *testing.T, most int) {
	t.Helper()
	oldest, others := &closer{}, &closer{}
	retired.guards = []io.Closer{oldest}
	for len(retired.guards) < most {
		retired.guards = append(retired.guards, others)
	}
	Retire(nil)
	if oldest.closed > 0 {
		t.Error("a port is free although there is room for it")
	}
	retired.guards = append(retired.guards, others)
	Retire(nil)
	if oldest.closed != 1 || others.closed > 0 {
		t.Errorf("the oldest port was freed %d times and others %d times, want only the oldest once", oldest.closed, others.closed)
	}
}
