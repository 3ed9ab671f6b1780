package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/engine/kafka"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// proxyFlags are the flags of proxy.
type proxyFlags struct {
	to            []string
	commandConfig string
	listen        string
	tls           bool
	users         []string
	set           []string
	dataDir       string
	withParent    bool
	console       consoleFlag
}

func newProxy(o *clientOptions) *cobra.Command {
	var f proxyFlags
	cmd := &cobra.Command{
		Use:   "proxy --to HOST:PORT,...",
		Short: "Run a proxy in front of any Kafka cluster, to make requests fail and audit the records",
		Long: `Run a proxy in front of any Kafka from 2.8 on until SIGINT or SIGTERM. You can then make requests fail with
minikafka fault, and see what was lost with minikafka audit.

As soon as clients can connect, the proxy prints one line to standard output: the value for bootstrap.servers. The proxy
has one address for each broker, and clients never learn the brokers' real addresses.`,
		Example: `  minikafka proxy --to kafka-1:9092,kafka-2:9092
  minikafka proxy --to kafka.example.com:9092 --command-config client.properties    # TLS and SASL
  minikafka fault add --api Produce --effect lose-answer`,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd, o) },
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.to, "to", nil, "`host:port,...` of the cluster's brokers, as in bootstrap.servers")
	flags.StringVar(&f.commandConfig, "command-config", "", "client properties `file` with which the proxy connects to the cluster, for configs such as security.protocol and sasl.jaas.config")
	flags.StringVar(&f.listen, "listen", "127.0.0.1:19092", "`host:port` for the broker with the lowest id; the others take the next ports, or free ports if the port is 0")
	flags.BoolVar(&f.tls, "tls", false, "require TLS from clients; certificates and client configs are written to clients/ in --data-dir")
	flags.StringArrayVar(&f.users, "user", nil, "add a user as `name:password`; clients then authenticate with the proxy instead of the cluster; may be repeated")
	flags.StringArrayVar(&f.set, "set", nil, "set an ssl config for --tls: `key=value`, such as ssl.keystore.location=proxy.pem; may be repeated")
	flags.StringVar(&f.dataDir, "data-dir", "", "`directory` for the client configs and the certificate authority (default: a temporary directory)")
	parentFlag(flags, &f.withParent)
	f.console.register(cmd)
	return cmd
}

func (f *proxyFlags) run(cmd *cobra.Command, o *clientOptions) (err error) {
	if err := cmp.Or(checkDataDir(cmd.Flags()), checkSchemes(security.NewProtocol(f.tls, len(f.users) > 0), f.listen)); err != nil {
		return err
	}
	f.listen = strings.Join(addresses(f.listen), ",")
	config, err := f.config()
	if err != nil {
		return err
	}
	if len(f.set) > 0 && !f.tls {
		return errors.New("--set is for --tls: add it")
	}
	if f.tls {
		if err := f.clientTLS(&config, cmd.ErrOrStderr()); err != nil {
			return err
		}
	}
	ctx := lifetime(cmd.Context(), f.withParent)
	socket, err := control.Listen(o.env, o.control, f.dataDir)
	if err != nil {
		return err
	}
	defer socket.Close()
	stopConsole, err := f.console.listen()
	if err != nil {
		return err
	}
	defer stopConsole()
	dir := f.dataDir
	if dir == "" {
		var remove func() error
		if dir, remove, err = datadir.Temporary(); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, remove()) }()
	}
	config.Logger = slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
	p, err := kafka.Connect(config)
	if err != nil {
		return failure(err)
	}
	defer p.Close()
	dir = filepath.Join(dir, "clients")
	if err := p.ClientFiles(dir); err != nil {
		return err
	}
	executor := control.NewExecutor(p)
	s := started{p.Bootstrap(), socket.Path, dir, f.console.serve(p, executor, cluster.Options{}, cmd.ErrOrStderr())}
	if err := s.print(cmd.OutOrStdout(), o.json); err != nil {
		return failure(err)
	}
	stop := socket.Serve(executor.Do)
	defer func() {
		p.Close() // ends the requests that wait
		stop()
	}()
	<-ctx.Done()
	return nil
}

// config converts the flags, except those for TLS with clients.
func (f *proxyFlags) config() (kafka.Config, error) {
	c := kafka.Config{ProxyConfig: cluster.ProxyConfig{To: addresses(f.to...), Listen: f.listen}, Wait: proxy.Patience}
	configs, err := readClientConfigs(f.commandConfig)
	if err != nil {
		return c, err
	}
	if len(c.To) == 0 {
		c.To = addresses(configs["bootstrap.servers"], configs["metadata.broker.list"])
	}
	if len(c.To) == 0 {
		return c, errors.New("the cluster is missing: use minikafka proxy --to HOST:PORT")
	}
	if c.TLS, err = configs.TLS(); err != nil {
		return c, err
	}
	if c.SASL, err = configs.SASL(); err != nil {
		return c, err
	}
	var users cluster.Options
	for _, user := range f.users {
		if err := addUser(&users, user); err != nil {
			return c, err
		}
	}
	c.Users = users.Users
	return c, nil
}

// clientTLS reads the configs of --set, and configures the connections with clients.
func (f *proxyFlags) clientTLS(c *kafka.Config, stderr io.Writer) (err error) {
	set := map[string]string{}
	for _, text := range f.set {
		key, value, ok := strings.Cut(text, "=")
		key = strings.TrimSpace(key)
		config := configs.Lookup(configs.Broker, key)
		if !ok || !strings.HasPrefix(key, "ssl.") {
			return errors.New("--set: write ssl.KEY=value, with a config of docs/reference/CONFIGS.md")
		}
		if config == nil {
			_, _ = fmt.Fprintf(stderr, "minikafka: --set %q is ignored: docs/reference/CONFIGS.md lists no such config\n", key)
			continue
		}
		if set[key], err = config.Parse(value); err == nil {
			err = configs.CheckSecurity(key, value)
		}
		if err != nil {
			return fmt.Errorf("--set: %w", err)
		}
	}
	return c.EncryptClients(set, f.dataDir)
}
