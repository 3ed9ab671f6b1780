package places

import (
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func receive(c <-chan struct{}) { <-c }

func send(c chan<- struct{}) { c <- struct{}{} }

func TestOnlyDescendantsAreNamed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		go receive(t.Context().Done())
		ofOtherRun := After(time.Hour)
		go receive(t.Context().Done())

		result := After(time.Second)
		full := make(chan struct{})
		go receive(t.Context().Done())
		go func() { go receive(t.Context().Done()) }()
		go send(full)
		time.Sleep(time.Minute)
		<-full

		want := regexp.MustCompile(`(?s)^a goroutine was in places.send \(places_test.go:\d+\)\n.*2 goroutines were in places.receive `)
		if got := strings.Join(result(), "\n"); !want.MatchString(got) {
			t.Errorf("want %s in:\n%s", want, got)
		}
		if got := ofOtherRun(); got != nil {
			t.Errorf("got %q before the delay was over", got)
		}
	})
}

func stackOf(calls ...runtime.Frame) stack { return stack{goroutines: 1, calls: calls} }

func inShop(line int) runtime.Frame {
	return runtime.Frame{Function: "example.com/shop.place", File: "/src/shop/shop.go", Line: line}
}

func inLibrary(line int) runtime.Frame {
	return runtime.Frame{Function: "example.com/client.wait", File: "/mod/example.com/client@v1.0.0/client.go", Line: line}
}

func TestLikelyCausesComeFirst(t *testing.T) {
	t.Parallel()
	got := describe([]stack{
		stackOf(inLibrary(1)),
		stackOf(inLibrary(2), inShop(3), inShop(4)),
		stackOf(runtime.Frame{Function: "sync.(*Mutex).Lock"}, inLibrary(5)),
		stackOf(inLibrary(6), runtime.Frame{Function: "github.com/minikafka/minikafka/server.serve"}, runtime.Frame{Function: "runtime.goexit"}),
		stackOf(inLibrary(7), inLibrary(8), inShop(9), inShop(10), inShop(11), inShop(12),
			runtime.Frame{Function: "github.com/minikafka/minikafka.(*attempt).call"}),
	})
	want := []string{
		"the test was in client.wait (client.go:7)",
		"  from shop.place (shop.go:9)",
		"  from shop.place (shop.go:10)",
		"  from shop.place (shop.go:11)",
		"a goroutine was in client.wait (client.go:5)",
		"a goroutine was in client.wait (client.go:2), from shop.place (shop.go:3)",
		"a goroutine was in client.wait (client.go:1)",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAtMostTenLines(t *testing.T) {
	t.Parallel()
	for places, last := range map[int]string{
		10: "a goroutine was in shop.place (shop.go:10)",
		11: "other goroutines were in 2 more places",
	} {
		var stacks []stack
		for i := range places {
			stacks = append(stacks, stackOf(inShop(i+1)))
		}
		if got := describe(stacks); len(got) != 10 || got[9] != last {
			t.Errorf("got %q for %d places, want ten lines that end with %q", got, places, last)
		}
	}
}
