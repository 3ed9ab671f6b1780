package mini

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/engine"
)

// progressInterval is how often a start looks how far the brokers have come.
const progressInterval = 250 * time.Millisecond

// reportStep says what a start is doing. The command shows it if the start is slow.
func (a *adviser) reportStep(step string) { a.Debug(engine.StartStep, "step", step) }

// awaitJoined waits until all brokers have joined the cluster. The time limit begins anew whenever more replicas have
// started or are in sync than before, because thousands of them take long on a busy machine.
func (c *Cluster) awaitJoined(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		defer cancel()
		awaitStandstill(ctx, c.stage.Patience, func() int {
			started, inSync, all := c.nodes.countReplicas()
			c.advice.reportStep(fmt.Sprintf("%d of %d replicas started, %d in sync", started, all, min(inSync, started)))
			return started + inSync
		})
	})
	return c.stage.Await(ctx, "all brokers to join the cluster", c.nodes.allJoined)
}

// awaitStandstill returns when ctx ends, or when a count has not exceeded its highest value for some time.
func awaitStandstill(ctx context.Context, patience time.Duration, count func() int) {
	highest := 0
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); {
		select {
		case <-time.After(min(progressInterval, time.Until(deadline))):
		case <-ctx.Done():
			return
		}
		if n := count(); n > highest {
			highest = n
			deadline = time.Now().Add(patience)
		}
	}
}

// countReplicas counts the replicas that know a leader, those in an ISR, and all.
func (ns *nodeSet) countReplicas() (started, inSync, all int) {
	for _, life := range ns.runningBrokers {
		for _, r := range life.Replicas.Replicas() {
			if r.State().Leader >= 0 {
				started++
			}
		}
	}
	if image := ns.image(); image != nil {
		for t := range image.Topics.All() {
			for _, p := range t.Partitions {
				inSync += len(p.ISR)
				all += len(p.Replicas)
			}
		}
	}
	return started, inSync, all
}
