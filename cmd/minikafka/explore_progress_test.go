package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/explore"
)

func TestProgressInALog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		update, end := showProgress(&out)
		time.Sleep(40 * time.Second)
		update(explore.Progress{Done: 1, Planned: 9})
		update(explore.Progress{Done: 2, Planned: 9})
		time.Sleep(40 * time.Second)
		update(explore.Progress{Done: 2, Planned: 9, Controls: 3})
		time.Sleep(20 * time.Second)
		update(explore.Progress{Done: 3, Planned: 9, Open: []string{"flood/no-leader@2", "steady/pauses"}})
		time.Sleep(30 * time.Second)
		end()
		want := "After 30s: Running without faults\nAfter 1m0s: 2 of 9 runs\nAfter 1m30s: 2 of 9 runs, and 3 control runs\n" +
			"After 2m0s: 3 of 9 runs; still open: flood/no-leader@2, steady/pauses\n"
		if out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
	})
}
