package console

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"regexp"
	"slices"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/cluster"
)

// setup is what the cluster of a copied test has in common with this one, beside its nodes.
type setup struct {
	KafkaTimings      bool                        `json:"kafka_timings"`
	Version           string                      `json:"version"`
	Configs           map[string]string           `json:"configs"`
	BrokerConfigs     map[int32]map[string]string `json:"broker_configs"`
	ControllerConfigs map[string]string           `json:"controller_configs"`
}

// ofThisCluster matches the configs of listeners and their security, paths, and the places of nodes.
var ofThisCluster = regexp.MustCompile(`listener|^(ssl|sasl|security)\.|log\.dirs?$|\.path$|` +
	`^(node\.id|broker\.id|process\.roles|controller\.quorum\.(voters|bootstrap\.servers))$`)

func setupOf(o cluster.Options) setup {
	portable := func(all map[string]string) map[string]string {
		kept := map[string]string{}
		for name, value := range all {
			config := configs.Lookup(configs.Broker, name)
			mayBePassword := config == nil || config.Type == configs.Password
			isSetByUser := !slices.Contains(o.FitConfigs, name)
			if isSetByUser && !mayBePassword && !ofThisCluster.MatchString(name) {
				kept[name] = value
			}
		}
		return kept
	}
	s := setup{
		KafkaTimings: reflect.DeepEqual(o.Timings, cluster.KafkaTimings()), Version: o.KafkaVersion,
		Configs: portable(o.Configs), BrokerConfigs: map[int32]map[string]string{}, ControllerConfigs: portable(o.ControllerConfigs),
	}
	for id, own := range o.BrokerConfigs {
		s.BrokerConfigs[id] = portable(own)
	}
	return s
}

// replay is a copied test.
type replay struct {
	Brokers     []int32
	Controllers int
	Steps       []struct {
		control.Request
		// Optional is set if an error of the step does not end the test.
		Optional bool
	}
}

func (s setup) start(test replay) (cluster.Cluster, error) {
	return minikafka.New(minikafka.BrokerIDs(test.Brokers...), minikafka.Controllers(test.Controllers), func(o *cluster.Options) {
		o.Engine = "minikafka" // $MINIKAFKA_ENGINE could start Apache Kafka, whose processes may outlive this one.
		o.KafkaVersion = s.Version
		if s.KafkaTimings {
			o.Timings = cluster.KafkaTimings()
		}
		o.Configs = maps.Clone(s.Configs)
		o.ControllerConfigs = maps.Clone(s.ControllerConfigs)
		o.BrokerConfigs = map[int32]map[string]string{}
		for _, id := range test.Brokers {
			o.BrokerConfigs[id] = maps.Clone(s.BrokerConfigs[id])
		}
	})
}

// rehearse runs a copied test on a new cluster, and returns its findings. Only a run can show what clicks reproduce,
// because the page sees neither the user's program nor commands in a shell. An error would also fail the test.
func (v views) rehearse(ctx context.Context, test replay) ([]finding, error) {
	c, err := v.setup.start(test)
	if err != nil {
		return nil, err
	}
	end := func() { _ = c.Close() } // the audit reports broken promises
	defer end()
	defer context.AfterFunc(ctx, end)()
	executor := control.NewExecutor(c)
	for _, step := range test.Steps {
		if step.Flags == nil && step.Configs == nil {
			step.Flags = map[string]string{} // The flags then have their defaults, as in the script.
		}
		if response := executor.Do(step.WithContext(ctx)); response.Error != "" && !step.Optional {
			return nil, errors.New(step.Verb + ": " + response.Error)
		}
	}
	return append([]finding{}, lists.Map(c.Audit().Findings, findingOf)...), accident.Check(c)
}
