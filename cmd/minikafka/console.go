package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/console"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// consoleFlag is --console. Without the flag, its methods do nothing.
type consoleFlag struct {
	address string
	server  *console.Server
}

// register adds the flag to a command without arguments.
func (f *consoleFlag) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.address, "console", "", "serve a web page that shows and breaks the cluster, on a free port or with --console=`host:port`")
	cmd.Flags().Lookup("console").NoOptDefVal = "127.0.0.1:0"
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 && f.address != "" {
			return fmt.Errorf("unknown argument %q: for the console's address, write --console=ADDRESS", args[0])
		}
		if advice := adviseOnLeftover(args); advice != "" {
			return fmt.Errorf("unknown argument %q: %s", args[0], advice)
		}
		return cobra.NoArgs(cmd, args)
	}
}

// listen reserves the address before the cluster starts.
func (f *consoleFlag) listen() (stop func(), err error) {
	if f.address == "" {
		return func() {}, nil
	}
	if f.server, err = console.Listen(f.address); err != nil {
		return nil, fmt.Errorf("--console=%s: %w: choose another host:port, or write --console for a free port", f.address, err)
	}
	return f.server.Close, nil
}

// keepURL lets the next start over a data directory have the same URL, if the port is the same.
func (f *consoleFlag) keepURL(dataDir string) error {
	if f.server == nil || dataDir == "" || f.address == "0" || strings.HasSuffix(f.address, ":0") {
		return nil
	}
	if err := f.server.KeepToken(dataDir); err != nil {
		return fmt.Errorf("--console: %w", err)
	}
	return nil
}

// serve starts the console, and prints and returns its URL.
func (f *consoleFlag) serve(c cluster.Cluster, e *control.Executor, o cluster.Options, stderr io.Writer) (url string) {
	if f.server == nil {
		return ""
	}
	f.server.Serve(c, e, o)
	_, _ = fmt.Fprintln(stderr, "minikafka: the console is at", f.server.URL)
	if f.server.Exposed {
		_, _ = fmt.Fprintln(stderr, "minikafka: other machines can reach the console, without encryption: anyone with its URL can read and delete all records")
	}
	return f.server.URL
}
