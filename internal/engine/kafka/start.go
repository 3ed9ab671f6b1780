package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/paths"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// Start starts the controllers and brokers of an unpacked release as processes. home is its
// directory. It returns when clients can use every broker and topic. No client is served before that.
func Start(home string, o cluster.Options) (*Cluster, error) {
	jars, err := findJars(home)
	if err == nil {
		err = checkOptions(jars, o)
	}
	if err != nil {
		return nil, err
	}
	front := Config{
		ProxyConfig: cluster.ProxyConfig{Listen: strings.Join(o.Listen, ""), Logger: o.Logger, NoAudit: o.NoAudit},
		Wait:        cmp.Or(o.WaitTimeout, max(o.Timings.Wait, time.Minute)),
	}
	if err := front.secure(&o); err != nil {
		return nil, err
	}
	o.Timings.Configs = slower(o.Timings.Configs)
	brokers, controller, err := mini.Properties(o)
	if err != nil {
		return nil, err
	}
	c := newCluster(front)
	c.fencesLate = !o.Timings.FenceOnDisconnect
	c.dir = o.DataDir
	if c.dir == "" {
		c.dir, c.removeDir, err = datadir.Temporary()
		if err != nil {
			return nil, err
		}
	}
	config := processes.Config{Jars: jars, Dir: c.dir, Brokers: slices.Sorted(maps.Keys(brokers)), Links: true, NodeProperties: brokers}
	for i := range o.Controllers {
		c.controllers = append(c.controllers, int32(i))
		config.Controllers = append(config.Controllers, firstController+int32(i))
		brokers[firstController+int32(i)] = controller
	}
	for name, level := range o.Features {
		config.Format = append(config.Format, "--feature", fmt.Sprintf("%s=%d", name, level))
	}
	complete := make(chan struct{})
	if err := c.boot(config, o, complete); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	close(complete)
	return c, nil
}

// tooOld matches the jar of a release before 3.9, whose storage tool lacks --initial-controllers.
var tooOld = regexp.MustCompile(`kafka_[\d.]+-((?:[0-2]\.\d+|3\.[0-8])\.\d+)[\w.-]*$`)

// findJars finds the jars of a release.
func findJars(home string) (string, error) {
	for _, dir := range []string{filepath.Join(home, "libs"), home} {
		if old := paths.Matching(dir, "kafka_*.jar"); home != "" && len(old) > 0 && tooOld.MatchString(old[0]) {
			return "", fmt.Errorf("%w: Apache Kafka %s in %s is too old to be the engine: set KAFKA_HOME to release 3.9 or later",
				cluster.ErrOption, tooOld.FindStringSubmatch(old[0])[1], home)
		}
		if found := paths.Matching(dir, "kafka-server-[0-9]*.jar"); home != "" && len(found) > 0 {
			return dir, nil
		}
	}
	return "", fmt.Errorf("%w: %q is not a release of Apache Kafka: set KAFKA_HOME to the directory of an unpacked one, which has libs/kafka-server-*.jar",
		cluster.ErrOption, home)
}

// checkOptions refuses the options that processes with these jars cannot follow.
func checkOptions(jars string, o cluster.Options) error {
	switch {
	case o.Network != nil || network.InBubble():
		return unsupported("processes need TCP and real time")
	case len(o.Listeners)+len(o.Advertise) > 0:
		return unsupported("clients of the proxy have one listener and its own addresses")
	case o.ClusterID != "":
		return unsupported("the id of its cluster cannot be chosen")
	case len(o.Listen) > 1:
		return unsupported("give one address to listen on: the other brokers have the next ports")
	case o.MaxVersions != nil:
		return unsupported("the versions of its requests cannot be limited")
	case o.KafkaVersion == "":
		return nil
	}
	wanted, err := release.Find(o.KafkaVersion)
	if err != nil {
		return fmt.Errorf("%w: %w", cluster.ErrOption, err)
	}
	if found := paths.Matching(jars, "kafka-server-"+wanted.Name+".*.jar"); len(found) == 0 {
		return unsupported("it speaks only as its own version: set KAFKA_HOME to release " + wanted.Name)
	}
	return nil
}

// slower are timers for processes, which several JVMs on a few cores can keep.
func slower(fast map[string]string) map[string]string {
	out := maps.Clone(fast)
	for name, value := range map[string]string{
		"broker.session.timeout.ms":             "3000",
		"broker.heartbeat.interval.ms":          "500",
		"controller.quorum.election.timeout.ms": "1000",
		"replica.lag.time.max.ms":               "2000",
	} {
		if _, is := out[name]; is {
			out[name] = value
		}
	}
	return out
}

// startWithin is how long several JVMs may take on a busy machine.
const startWithin = 3 * time.Minute

// boot starts the processes and the proxy, and creates topics.
func (c *Cluster) boot(config processes.Config, o cluster.Options, complete <-chan struct{}) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), max(c.config.Wait, startWithin))
	defer cancel()
	c.processes, err = processes.Start(ctx, config)
	if err != nil {
		return err
	}
	p, err := c.front(ctx, complete)
	if err != nil {
		return err
	}
	c.use(p)
	if err := c.WaitHealthyContext(ctx); err != nil {
		return err
	}
	for _, t := range o.Topics {
		if err := c.CreateTopic(t); err != nil {
			return err
		}
	}
	return nil
}

// front starts the proxy once all brokers have joined the cluster. Its clients wait until complete is closed.
func (c *Cluster) front(ctx context.Context, complete <-chan struct{}) (*proxy.Proxy, error) {
	to := c.config.ProxyConfig
	to.To = slices.Collect(maps.Values(c.processes.Addrs()))
	tick := time.Tick(100 * time.Millisecond)
	for {
		p, err := proxy.StartHeld(to, complete)
		if err == nil {
			joined := len(p.IDs())
			if joined == len(to.To) {
				return p, nil
			}
			p.Close()
			err = fmt.Errorf("%d of %d brokers have joined the cluster", joined, len(to.To))
		}
		for _, id := range c.all() {
			if ended := c.processes.Err(id); ended != nil {
				return nil, fmt.Errorf("minikafka: Apache Kafka has not started: %w", ended)
			}
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w for Apache Kafka to start: %w", cluster.ErrTimeout, err)
		}
	}
}
