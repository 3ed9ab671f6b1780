package fabric_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
)

// pair returns two nodes that answer with the message.
func pair(t *testing.T) (f *fabric.Fabric, a, b *fabric.Port) {
	t.Helper()
	f = fabric.New()
	join := func(id int32) *fabric.Port {
		p, err := f.Join(fabric.Broker(id), func(_ context.Context, _ fabric.Node, msg any) (any, error) { return msg, nil })
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	return f, join(1), join(2)
}

// call starts a call. Its error is sent to the channel.
func call(p *fabric.Port, to fabric.Node) <-chan error {
	done := make(chan error, 1)
	go func() {
		answer, err := p.Call(context.Background(), to, "hello")
		if err == nil && answer != "hello" {
			err = errors.New("wrong answer")
		}
		done <- err
	}()
	return done
}

func waits(t *testing.T, done <-chan error, why string) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-done:
		t.Fatalf("a call returned (%v) although %s", err, why)
	default:
	}
}

func passes(t *testing.T, done <-chan error) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-done:
		if err != nil {
			t.Fatal(err)
		}
	default:
		t.Fatal("a call is still waiting")
	}
}

func TestCutStopsOneWay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		f.Cut(a.Node(), b.Node())
		there := call(a, b.Node())
		waits(t, there, "its link is cut")
		back := call(b, a.Node())
		waits(t, back, "its answer's link is cut")
		f.Heal()
		passes(t, there)
		passes(t, back)
	})
}

func TestPauseAndSplit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		f.Pause(b.Node())
		there, back := call(a, b.Node()), call(b, a.Node())
		waits(t, there, "the receiver is paused")
		waits(t, back, "the sender is paused")
		f.Split([]fabric.Node{a.Node()}, []fabric.Node{b.Node()})
		f.Resume(b.Node())
		waits(t, there, "the nodes are split")
		if f.Reachable(a.Node(), b.Node()) {
			t.Error("a node is reachable across a split")
		}
		f.Heal()
		passes(t, there)
		passes(t, back)
	})
}

func TestDelay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		f.Delay(a.Node(), b.Node(), time.Second, 0)
		f.Delay(b.Node(), a.Node(), time.Minute, time.Second)
		start := time.Now()
		if err := <-call(a, b.Node()); err != nil {
			t.Fatal(err)
		}
		if d := time.Since(start); d < time.Second+time.Minute || d > 2*time.Second+time.Minute {
			t.Errorf("a round trip took %v", d)
		}
	})
}

func TestLongestDelayLastsUntilItIsHealed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		f.Delay(a.Node(), b.Node(), math.MaxInt64, math.MaxInt64)
		done := call(a, b.Node())
		select {
		case err := <-done:
			t.Fatalf("the call has returned: %v", err)
		case <-time.After(24 * time.Hour):
		}
		f.Heal()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	})
}

func TestCallWaitsForTheNextIncarnation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		b.Leave()
		done := call(a, b.Node())
		waits(t, done, "the receiver is down")
		if _, err := f.Join(b.Node(), func(_ context.Context, _ fabric.Node, msg any) (any, error) { return msg, nil }); err != nil {
			t.Fatal(err)
		}
		passes(t, done)
		if _, err := f.Join(b.Node(), nil); !errors.Is(err, fabric.ErrTaken) {
			t.Errorf("joining twice: %v", err)
		}
	})
}

func TestLeavingEndsCalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := fabric.New()
		hang := func(ctx context.Context, _ fabric.Node, _ any) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		a, err := f.Join(fabric.Broker(1), hang)
		if err != nil {
			t.Fatal(err)
		}
		b, err := f.Join(fabric.Controller(1), hang)
		if err != nil {
			t.Fatal(err)
		}
		toB, toA := call(a, b.Node()), call(b, a.Node())
		waits(t, toB, "its handler hangs")
		b.Leave() // returns when no handler of b runs
		if err := <-toB; !errors.Is(err, fabric.ErrReset) {
			t.Errorf("the receiver left: %v", err)
		}
		if err := <-toA; !errors.Is(err, fabric.ErrLeft) {
			t.Errorf("the sender left: %v", err)
		}
		if err := <-call(b, a.Node()); !errors.Is(err, fabric.ErrLeft) {
			t.Errorf("a call after leaving: %v", err)
		}
	})
}

// A lost packet is a delay. If everything is lost, the connection breaks.
func TestLossIsDelayAndReset(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		f.Seed(1)
		f.Lose(a.Node(), b.Node(), 0.3)
		var late, reset int
		for range 1000 {
			start := time.Now()
			switch err := <-call(a, b.Node()); {
			case errors.Is(err, fabric.ErrReset):
				reset++
			case err != nil:
				t.Fatal(err)
			case time.Since(start) > 0:
				if time.Since(start)%fabric.RetransmitAfter != 0 {
					t.Fatalf("a message took %v", time.Since(start))
				}
				late++
			}
		}
		if late < 200 || late > 400 || reset > 5 {
			t.Errorf("with a loss of 0.3, %d of 1000 messages were late and %d broke the connection", late, reset)
		}
		f.Lose(a.Node(), b.Node(), 1)
		if err := <-call(a, b.Node()); !errors.Is(err, fabric.ErrReset) {
			t.Errorf("a call whose packets are all lost: %v", err)
		}
	})
}

// Heal delivers delayed messages at once.
func TestHealEndsDelays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := pair(t)
		f.Delay(a.Node(), b.Node(), time.Hour, 0)
		f.Lose(b.Node(), a.Node(), 0.1)
		if slow := f.Slow(); len(slow) != 2 {
			t.Errorf("slow links: %v", slow)
		}
		start := time.Now()
		there := call(a, b.Node())
		waits(t, there, "its delay is an hour")
		f.Heal()
		passes(t, there)
		if time.Since(start) != 0 || len(f.Slow()) != 0 {
			t.Errorf("after %v, slow links: %v", time.Since(start), f.Slow())
		}
	})
}

// The same seed delays the same messages.
func TestLinksAreSeeded(t *testing.T) {
	t.Parallel()
	trips := func(seed uint64) (took [20]time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			f, a, b := pair(t)
			f.Seed(seed)
			f.Delay(a.Node(), b.Node(), 0, time.Second)
			f.Lose(a.Node(), b.Node(), 0.3)
			for i := range took {
				start := time.Now()
				if err := <-call(a, b.Node()); err != nil && !errors.Is(err, fabric.ErrReset) {
					t.Error(err)
				}
				took[i] = time.Since(start)
			}
		})
		return took
	}
	once, again, other := trips(1), trips(1), trips(2)
	if once != again || once == other {
		t.Error("the seed does not determine the delays")
	}
}

func TestErrorOfAHandlerWaitsAtACut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := pair(t)
		refusing := fabric.Broker(3)
		refuse := func(context.Context, fabric.Node, any) (any, error) { return nil, errors.ErrUnsupported }
		if _, err := f.Join(refusing, refuse); err != nil {
			t.Fatal(err)
		}
		f.Cut(refusing, a.Node())
		refused := call(a, refusing)
		waits(t, refused, "the link of its error is cut")
		f.Heal()
		if err := <-refused; !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("the call returned %v", err)
		}
	})
}

func TestAwaitReachableEndsWhenThePortLeaves(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, a, _ := pair(t)
		time.AfterFunc(time.Second, a.Leave)
		if err := a.AwaitReachable(t.Context(), fabric.Broker(3)); !errors.Is(err, fabric.ErrLeft) {
			t.Errorf("the wait returned %v", err)
		}
	})
}
