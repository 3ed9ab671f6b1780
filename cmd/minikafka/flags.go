package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/control"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/security"
)

// serveFlags are the flags of serve and run.
type serveFlags struct {
	brokers     int
	listen      []string
	advertise   []string
	brokerIDs   []int32
	racks       []string
	controllers int
	dataDir     string
	tls         bool
	users       []string
	listeners   []string
	topics      []string
	set         []string
	features    []string
	timings     string
	engine      string
	readyFile   string
	withParent  bool
	logLevel    string
}

// register adds the flags to a command. listen is the default of --listen.
func (f *serveFlags) register(cmd *cobra.Command, listen string) {
	flags := cmd.Flags()
	flags.IntVar(&f.brokers, "brokers", 3, "number of brokers; their ids are 0, 1, 2 and so on")
	flags.StringSliceVar(&f.listen, "listen", []string{listen},
		"`host:port,...` of each broker, or of the first one: the others take the next ports, or free ones with port 0")
	flags.StringSliceVar(&f.advertise, "advertise", nil, "`host:port,...` that clients are told, of each broker or of the first one")
	flags.Int32SliceVar(&f.brokerIDs, "broker-ids", nil, "`ids` of the brokers, instead of --brokers")
	flags.StringSliceVar(&f.racks, "racks", nil, "`racks` of the brokers, in the order of their ids")
	flags.IntVar(&f.controllers, "controllers", 1, "number of controllers; their ids are 0, 1, 2 and so on")
	flags.StringVar(&f.dataDir, "data-dir", "", "`directory` that keeps topics and records (default: they are lost when the cluster ends)")
	flags.BoolVar(&f.tls, "tls", false, "encrypt connections; clients find certificates and their configuration in the folder clients of --data-dir")
	flags.StringArrayVar(&f.users, "user", nil, "a user: `name:password`; clients must then authenticate with SASL; may be repeated")
	flags.StringArrayVar(&f.listeners, "listener", nil,
		"a listener, instead of --listen: `NAME:PROTOCOL:host:port,...[=host:port,...]`, with the addresses that clients are told; may be repeated")
	flags.StringArrayVar(&f.topics, "topic", nil, "a topic to create: `name:partitions`, name:partitions:replicas or name=0:1,1:2 (see topics create --help); may be repeated")
	flags.StringArrayVar(&f.set, "set", nil, "a config of Kafka: `key=value`, BROKER:key=value or controller:key=value; may be repeated")
	flags.StringArrayVar(&f.features, "feature", nil, "a feature's level in a new cluster: `name=level`; may be repeated")
	flags.StringVar(&f.timings, "timings", "fast", "fast or kafka: how long the cluster takes to notice failures")
	flags.StringVar(&f.engine, "engine", "", "minikafka, or `kafka` for processes of the Apache Kafka in the directory KAFKA_HOME (default: as MINIKAFKA_ENGINE says)")
	flags.StringVar(&f.readyFile, "ready-file", "", "`file` to write when clients can connect, with the value for bootstrap.servers")
	parentFlag(flags, &f.withParent)
	flags.StringVar(&f.logLevel, "log-level", "warn", "debug, info, warn or error")
	noDefaults(flags, "broker-ids")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if len(f.listeners) > 0 && !flags.Changed("listen") {
			f.listen = nil
		}
		if flags.Changed("broker-ids") && flags.Changed("brokers") && len(f.brokerIDs) != f.brokers {
			return fmt.Errorf("--brokers %d, but %d --broker-ids: leave one of them out", f.brokers, len(f.brokerIDs))
		}
		return nil
	}
}

func parentFlag(flags *pflag.FlagSet, withParent *bool) {
	flags.BoolVar(withParent, "with-parent", false, "end when the process that started this one has ended, even if it was killed")
}

// lifetime returns a context that with --with-parent also ends with the process that started
// this one.
func lifetime(ctx context.Context, withParent bool) context.Context {
	if !withParent {
		return ctx
	}
	ctx, cancel := context.WithCancel(ctx)
	parent := os.Getppid()
	go func() {
		defer cancel()
		awaitParent(ctx, parent)
	}()
	return ctx
}

// options converts the flags to the cluster's options.
func (f *serveFlags) options() (cluster.Options, error) {
	o := cluster.NewOptions()
	o.Brokers, o.BrokerIDs, o.Racks, o.Controllers = f.brokers, f.brokerIDs, f.racks, f.controllers
	o.Engine, o.Listen, o.Advertise, o.DataDir, o.TLS = f.engine, f.listen, f.advertise, f.dataDir, f.tls
	if len(f.brokerIDs) > 0 {
		o.Brokers = len(f.brokerIDs)
	}
	switch f.timings {
	case "fast":
	case "kafka":
		o.Timings = cluster.KafkaTimings()
	default:
		return o, fmt.Errorf("--timings %q: choose fast or kafka", f.timings)
	}
	o.Configs, o.ControllerConfigs = map[string]string{}, map[string]string{}
	if o.Brokers > 1 {
		// Topics that clients create by writing to them survive a crash, as those of --topic do.
		o.Configs["default.replication.factor"] = strconv.Itoa(min(3, o.Brokers))
	}
	o.BrokerConfigs, o.Features = map[int32]map[string]string{}, map[string]int16{}
	for _, list := range []struct {
		values []string
		parse  func(*cluster.Options, string) error
	}{{f.topics, addTopic}, {f.set, addConfig}, {f.features, addFeature}, {f.users, addUser}, {f.listeners, addListener}} {
		for _, value := range list.values {
			if err := list.parse(&o, value); err != nil {
				return o, err
			}
		}
	}
	return o, nil
}

func addTopic(o *cluster.Options, text string) error {
	t, err := control.ParseTopic(text)
	if err != nil {
		return fmt.Errorf("--topic %w", err)
	}
	o.Topics = append(o.Topics, t)
	return nil
}

// addConfig reads key=value, ID:key=value and controller:key=value.
func addConfig(o *cluster.Options, text string) error {
	bad := fmt.Errorf("--set %q: write key=value, BROKER:key=value or controller:key=value", text)
	left, value, ok := strings.Cut(text, "=")
	scope, key, scoped := strings.Cut(left, ":")
	if !scoped {
		key = left
	}
	if !ok || key == "" {
		return bad
	}
	configs := o.Configs
	if scope == "controller" && scoped {
		configs = o.ControllerConfigs
	} else if scoped {
		id, err := control.ParseID(scope)
		if err != nil {
			return bad
		}
		if o.BrokerConfigs[id] == nil {
			o.BrokerConfigs[id] = map[string]string{}
		}
		configs = o.BrokerConfigs[id]
	}
	configs[key] = value
	return nil
}

// addFeature reads name=level.
func addFeature(o *cluster.Options, text string) error {
	name, level, ok := strings.Cut(text, "=")
	n, err := strconv.ParseInt(level, 10, 16)
	if !ok || name == "" || err != nil {
		return fmt.Errorf("--feature %q: write name=level", text)
	}
	o.Features[name] = int16(n)
	return nil
}

// addUser reads name:password.
func addUser(o *cluster.Options, text string) error {
	name, password, ok := strings.Cut(text, ":")
	if !ok || name == "" || password == "" {
		return fmt.Errorf("--user %q: write name:password", text)
	}
	if o.Users == nil {
		o.Users = map[string]string{}
	}
	o.Users[name] = password
	return nil
}

// addListener reads NAME:PROTOCOL:host:port,...[=host:port,...].
func addListener(o *cluster.Options, text string) error {
	parts := strings.SplitN(text, ":", 3)
	if len(parts) < 3 || parts[0] == "" {
		return fmt.Errorf("--listener %q: write NAME:PROTOCOL:host:port", text)
	}
	listen, advertise, advertised := strings.Cut(parts[2], "=")
	l := cluster.Listener{Name: parts[0], Protocol: security.Protocol(parts[1]), Listen: strings.Split(listen, ",")}
	if advertised {
		l.Advertise = strings.Split(advertise, ",")
	}
	o.Listeners = append(o.Listeners, l)
	return nil
}

func parseLevel(text string) (slog.Level, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(text)); err != nil {
		return 0, fmt.Errorf("--log-level %q: choose debug, info, warn or error", text)
	}
	return level, nil
}
