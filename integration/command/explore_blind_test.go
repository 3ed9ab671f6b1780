//go:build unix && (!linux || otherunix)

package command_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestExploreCannotTellWithoutItsTools(t *testing.T) {
	t.Parallel()
	x := newShell(t)
	if err := os.WriteFile(filepath.Join(x.dir, "lsof"), []byte("#!/bin/sh\nexit 126"), 0o700); err != nil {
		t.Fatal(err)
	}
	x.expect(exploreRows+"--drive 'program enqueue' -- program in-order", 1, "could not tell: .*lsof has failed.*install it")
}
