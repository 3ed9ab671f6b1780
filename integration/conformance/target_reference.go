package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
)

// referenceTarget is a real Apache Kafka: a controller and three brokers, with Kafka's own timings but for
// replica.lag.time.max.ms, which is 30 s by default.
func referenceTarget() Target {
	const lag = 10 * time.Second
	return Target{
		Name:        "reference",
		File:        "reference-" + reference.Version + ".json",
		Software:    "Apache Kafka " + reference.Version,
		Timing:      Timing{Session: 9 * time.Second, Lag: lag, Patience: 60 * time.Second, Poll: 50 * time.Millisecond},
		Verbs:       []Verb{Kill, Stop, Start, Pause, Resume, Isolate, CutController, HoldReplication, Rejoin, FailDisk, MendDisk},
		Configs:     true,
		Controllers: true,
		Forwards:    true,
		Lags:        true,
		Start: func(ctx context.Context, cfg Config) (Cluster, error) {
			properties, err := cfg.properties()
			if err != nil {
				return nil, err
			}
			if !cfg.Defaults {
				properties["replica.lag.time.max.ms"] = fmt.Sprint(lag.Milliseconds())
			}
			var format []string
			if cfg.WithoutELR {
				format = []string{"--feature", "eligible.leader.replicas.version=0"}
			}
			var listeners map[string]string
			if cfg.Secure {
				listeners = Listeners()
				format = append(format, referenceUsers(properties)...)
			}
			c, err := reference.Start(ctx, reference.Config{Format: format, Links: !cfg.Defaults, Listeners: listeners, Properties: properties})
			if err != nil {
				return nil, err
			}
			return referenceCluster{c}, nil
		},
	}
}

// referenceUsers adds the users' passwords to the properties, and returns the arguments of the storage tool that give them
// credentials for SCRAM.
func referenceUsers(properties map[string]string) (format []string) {
	plain := "org.apache.kafka.common.security.plain.PlainLoginModule required"
	for name, password := range Users() {
		plain += fmt.Sprintf(" user_%s=%q", name, password)
		for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
			format = append(format, "--add-scram", fmt.Sprintf("%s=[name=%s,password=%s]", mechanism, name, password))
		}
	}
	for name := range Listeners() {
		prefix := "listener.name." + strings.ToLower(name) + "."
		properties[prefix+"plain.sasl.jaas.config"] = plain + ";"
		properties[prefix+"oauthbearer.sasl.jaas.config"] = `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`
		for _, mechanism := range []string{"scram-sha-256", "scram-sha-512"} {
			properties[prefix+mechanism+".sasl.jaas.config"] = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
		}
	}
	return format
}

// stopWithin bounds an orderly end, which Kafka draws out while a partition cannot be moved.
const stopWithin = 2 * time.Minute

type referenceCluster struct{ *reference.Cluster }

func (referenceCluster) Controllers() []int32 { return []int32{reference.Controller} }

func (c referenceCluster) Do(verb Verb, node int32) error {
	switch verb {
	case Kill:
		return c.Kill(node)
	case Stop:
		ctx, cancel := context.WithTimeout(context.Background(), stopWithin)
		defer cancel()
		return c.Stop(ctx, node)
	case Start:
		return c.Start(node)
	case Pause:
		return c.Pause(node)
	case Resume:
		return c.Resume(node)
	case Isolate:
		return errors.Join(c.cut(node, c.others(node)), c.cut(node, c.Controllers()))
	case CutController:
		return c.cut(node, c.Controllers())
	case HoldReplication:
		return c.cut(node, c.others(node))
	case Rejoin:
		return c.rejoin()
	case FailDisk:
		return c.FailDisk(node)
	case MendDisk:
		ctx, cancel := context.WithTimeout(context.Background(), stopWithin)
		defer cancel()
		return c.MendDisk(ctx, node)
	default:
		return ErrVerb
	}
}

// others are the brokers but this one.
func (c referenceCluster) others(node int32) []int32 {
	return slices.DeleteFunc(c.Brokers(), func(id int32) bool { return id == node })
}

// rejoin restores all links.
func (c referenceCluster) rejoin() (err error) {
	for link := range c.Links() {
		err = errors.Join(err, c.Set(link, processes.Quality{}))
	}
	return err
}

// cut breaks the links between a node and others, both ways.
func (c referenceCluster) cut(node int32, others []int32) (err error) {
	cut := processes.Quality{Cut: true}
	for _, other := range others {
		err = errors.Join(err, c.Set(processes.Link{From: node, To: other}, cut), c.Set(processes.Link{From: other, To: node}, cut))
	}
	return err
}
