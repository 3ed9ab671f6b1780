//go:build unix

package kafka

import (
	"context"
	"errors"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/cluster"
)

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// withoutJava starts a cluster whose processes only sleep, and whose requests go to minikafka's brokers.
// With -race it also checks that controllers and brokers can start side by side.
func withoutJava(t *testing.T) *Cluster {
	t.Helper()
	home := t.TempDir()
	for _, name := range []string{"JAVA_HOME", "HOME", "XDG_CACHE_HOME"} {
		t.Setenv(name, home)
	}
	const java = "#!/bin/sh\ncase \"$*\" in *kafka.Kafka*) exec sleep 600;; esac\n"
	succeed(t, os.Mkdir(filepath.Join(home, "bin"), 0o755), os.WriteFile(filepath.Join(home, "bin", "java"), []byte(java), 0o755))

	o := cluster.NewOptions()
	o.Brokers, o.Topics = 2, []cluster.Topic{{Name: "orders", Partitions: 1}}
	own, err := mini.New(o)
	succeed(t, err)
	t.Cleanup(func() { succeed(t, own.Close()) })
	c, err := Connect(Config{ProxyConfig: cluster.ProxyConfig{To: own.Addrs()}, Wait: time.Minute})
	succeed(t, err)
	t.Cleanup(func() { succeed(t, c.Close()) })
	c.controllers = []int32{0}
	c.processes, err = processes.Start(t.Context(), processes.Config{
		Jars: home, Dir: home, Controllers: []int32{firstController}, Brokers: []int32{0, 1}, Links: true,
	})
	succeed(t, err)
	return c
}

func TestVerbsOfProcesses(t *testing.T) {
	c := withoutJava(t)
	if got := c.all(); !slices.Equal(got, []int32{0, 1, firstController}) {
		t.Errorf("the processes are %v", got)
	}
	b := c.broker(1)
	for i, step := range []struct {
		verb func() error
		want cluster.State
		runs bool
	}{
		{b.Pause, cluster.Paused, true},
		{b.Resume, cluster.Running, true},
		{b.Shutdown, cluster.ShutDown, false},
		{b.Restart, cluster.Running, true},
		{b.Crash, cluster.Crashed, false},
	} {
		succeed(t, step.verb())
		if ended := c.processes.Err(1); b.State() != step.want || (ended == nil) != step.runs {
			t.Errorf("step %d: the broker is %s (%v), want %s", i, b.State(), ended, step.want)
		}
	}
}

func TestLinksOfProcesses(t *testing.T) {
	c := withoutJava(t)
	type links = map[processes.Link]processes.Quality
	expect := func(after string, want links) {
		t.Helper()
		if got := c.processes.Links(); !maps.Equal(got, want) {
			t.Errorf("after %s the links are %v, want %v", after, got, want)
		}
	}
	a, b := c.broker(0), c.broker(1)
	ab, ba := processes.Link{From: 0, To: 1}, processes.Link{From: 1, To: 0}
	cut := processes.Quality{Cut: true}

	succeed(t, c.Split(b))
	expect("Split", links{ab: cut, ba: cut, {From: 1, To: firstController}: cut, {From: firstController, To: 1}: cut})
	succeed(t, c.Heal(), c.Cut(a, b), c.Delay(a, b, 2, 1), c.Lose(b, a, 0.5))
	expect("Cut, Delay and Lose", links{ab: {Cut: true, Delay: 2, Jitter: 1}, ba: {Cut: true, Loss: 0.5}})
	release, err := c.HoldReplication("orders", 0)
	succeed(t, err, c.Heal())
	expect("a hold and Heal", links{ab: {Held: true}, ba: {Held: true}})
	release()
	expect("the release", nil)
}

func TestErrorsAreThoseOfMinikafka(t *testing.T) {
	c := withoutJava(t)
	a, b := c.broker(0), c.broker(1)
	for i, err := range []error{c.Lose(a, b, math.NaN()), c.Delay(a, b, -1, 0), c.Delay(a, b, 1, -1), c.Cut(a, a)} {
		if !errors.Is(err, cluster.ErrArgument) {
			t.Errorf("bad link %d: %v", i, err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	_, noLeader := c.WaitLeaderContext(ctx, "orders", 7)
	for i, err := range []error{noLeader, c.WaitISRContext(ctx, "orders", 0, 7)} {
		if !errors.Is(err, cluster.ErrTimeout) {
			t.Errorf("wait %d: %v", i, err)
		}
	}
}
