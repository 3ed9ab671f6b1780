package conformance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// What rows do while a broker is silent has to be over before it is fenced, or leaves an ISR, on a loaded machine too: these are
// longer than minikafka's own fast timings.
const (
	minikafkaSession = 6 * time.Second
	minikafkaLag     = 5 * time.Second
)

// minikafkaProperties are what minikafka is started with.
func minikafkaProperties(cfg Config) (map[string]string, error) {
	properties, err := cfg.properties()
	if !cfg.Defaults && err == nil {
		properties["broker.session.timeout.ms"] = fmt.Sprint(minikafkaSession.Milliseconds())
		properties["replica.lag.time.max.ms"] = fmt.Sprint(minikafkaLag.Milliseconds())
	}
	return properties, err
}

// minikafkaTarget is minikafka in this process: a controller and three brokers, which notice a crash at once.
func minikafkaTarget() Target {
	return Target{
		Name:     "minikafka",
		File:     "minikafka.json",
		Software: "minikafka",
		Timing: Timing{
			Session: minikafkaSession, Lag: minikafkaLag, CrashSeen: true,
			Patience: 10 * time.Second, Poll: 2 * time.Millisecond,
		},
		Verbs:       []Verb{Kill, Stop, Start, Pause, Resume, Isolate, CutController, HoldReplication, Rejoin, FailDisk, MendDisk},
		Configs:     true,
		Controllers: true,
		Forwards:    true,
		Fresh:       true,
		Start:       startMinikafka,
	}
}

func startMinikafka(_ context.Context, cfg Config) (Cluster, error) {
	opts := []minikafka.Option{func(o *cluster.Options) { o.BrokerIDs = []int32{1, 2, 3} }, minikafka.Racks("r1", "r2", "r3")}
	properties, err := minikafkaProperties(cfg)
	if err != nil {
		return nil, err
	}
	for name, value := range properties {
		opts = append(opts, minikafka.Config(name, value))
	}
	if cfg.Defaults {
		opts = append(opts, minikafka.KafkaTimings())
	}
	if cfg.WithoutELR {
		opts = append(opts, func(o *cluster.Options) { o.Features = map[string]int16{"eligible.leader.replicas.version": 0} })
	}
	if cfg.Secure {
		opts = append(opts, func(o *cluster.Options) {
			o.Users, o.Listeners = Users(), []cluster.Listener{{Name: "PLAINTEXT", Protocol: cluster.Plaintext}}
			for name, protocol := range Listeners() {
				o.Listeners = append(o.Listeners, cluster.Listener{Name: name, Protocol: cluster.Protocol(protocol)})
			}
		})
	}
	c, err := minikafka.New(opts...)
	if err != nil {
		return nil, err
	}
	return inProcess{c}, nil
}

type inProcess struct{ cluster.Cluster }

func (c inProcess) Addrs() map[int32]string {
	addrs := map[int32]string{}
	for _, b := range c.Brokers() {
		addrs[b.ID()] = b.Addr()
	}
	return addrs
}

// firstController keeps the ids of controllers apart from those of brokers.
const firstController = 100

func (c inProcess) Controllers() []int32 {
	var ids []int32
	for _, controller := range c.Cluster.Controllers() {
		ids = append(ids, firstController+controller.ID())
	}
	return ids
}

func (c inProcess) Do(verb Verb, node int32) error {
	if node >= firstController {
		return doNode(c.Cluster.Controllers()[node-firstController], verb)
	}
	b, err := c.Broker(node)
	if err != nil {
		return err
	}
	switch verb {
	case Isolate:
		return c.Split(b)
	case CutController:
		for _, controller := range c.Cluster.Controllers() {
			if err := errors.Join(c.Cut(b, controller), c.Cut(controller, b)); err != nil {
				return err
			}
		}
	case HoldReplication:
		for _, other := range c.Brokers() {
			if other == b {
				continue
			}
			if err := c.Cut(b, other); err != nil {
				return err
			}
		}
	case Rejoin:
		return c.Heal()
	default:
		return doNode(b, verb)
	}
	return nil
}

func doNode(n cluster.Node, verb Verb) error {
	switch verb {
	case Kill:
		return n.Crash()
	case Stop:
		return n.Shutdown()
	case Start:
		return n.Restart()
	case Pause:
		return n.Pause()
	case Resume:
		return n.Resume()
	case FailDisk:
		return n.Disk(cluster.Disk{FailWrite: 1})
	case MendDisk:
		return n.Disk(cluster.Disk{})
	default:
		return ErrVerb
	}
}
