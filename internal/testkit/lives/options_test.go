package lives

import (
	"errors"
	"net"
	"sync/atomic"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	minISR  = "min.insync.replicas"
	unclean = "unclean.leader.election.enable"
)

// changedOptions returns the options of the next start.
func (l *life) changedOptions() cluster.Options {
	o := l.options
	o.Brokers = max(1, o.Brokers+pick(l, 0, 0, 0, 0, 0, 0, 1, -1))
	o.Timings = pick(l, cluster.FastTimings, cluster.FastTimings, cluster.KafkaTimings)()
	o.AcceptLoss = l.oneIn(8)
	o.Features = map[string]int16{"eligible.leader.replicas.version": pick[int16](l, 0, 1, 1)}
	o.Topics = []cluster.Topic{{Name: pick(l, "orders", "orders", "payments"), Partitions: 2}}
	o.Racks = nil
	if l.oneIn(4) {
		for range o.Brokers {
			o.Racks = append(o.Racks, pick(l, "east", "west"))
		}
	}
	o.Configs = map[string]string{}
	for _, config := range [][2]string{
		{minISR, pick(l, "", "1", "2", "3")},
		{unclean, pick(l, "", "", "", "true")},
		{"auto.leader.rebalance.enable", pick(l, "", "true")},
		{"log.roll.ms", pick(l, "", "100")},
		{"log.cleanup.policy", pick(l, "", "compact")},
	} {
		if config[1] != "" {
			o.Configs[config[0]] = config[1]
		}
	}
	if l.flushes {
		o.Configs["log.flush.interval.messages"] = "1"
	}
	l.tell("start with %d brokers, %d controllers, fast timings %v, accept loss %v, %v, %v, racks %v",
		o.Brokers, o.Controllers, o.Timings.FenceOnDisconnect, o.AcceptLoss, o.Features, o.Configs, o.Racks)
	return o
}

var errPort = errors.New("the port is in use")

// busyPort is a network on which one broker cannot listen.
type busyPort struct {
	broker.Network
	// before is how many brokers can listen first.
	before atomic.Int32
	// reached is called before the error is returned.
	reached func()
}

func (b *busyPort) Listen(address string) (net.Listener, error) {
	if b.before.Add(-1) == -1 {
		b.reached()
		return nil, errPort
	}
	return b.Network.Listen(address)
}

// interruptStart lets a start fail, or kills it, when all brokers but one have started.
func (l *life) interruptStart() {
	o := l.changedOptions()
	o.Brokers, o.Racks = l.options.Brokers, nil
	kill, next := l.oneIn(2), o.DataDir
	port := &busyPort{Network: network.NewPipes(), reached: func() {
		if synctest.Wait(); kill {
			next = l.copyDirectory()
		}
	}}
	port.before.Store(int32(l.random.IntN(o.Brokers)))
	o.Network = port
	c, err := mini.New(o)
	switch {
	case err == nil: // Brokers have been removed, so none has got the busy port.
		l.must(c.Close())
	case !errors.Is(err, errPort):
		l.must(err)
	}
	l.tell("the start is interrupted; killed: %v", kill)
	l.options.DataDir = next
}
