package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/command/control"
)

// flagError says what is wrong with a flag.
func flagError(cmd *cobra.Command, err error) error {
	if unknown, is := errors.AsType[*pflag.NotExistError](err); is {
		// A negative number looks like a flag too.
		if s := unknown.GetSpecifiedShortnames(); s != "" && (s[0] == '.' || '0' <= s[0] && s[0] <= '9') {
			return fmt.Errorf("-%s: %s takes no negative numbers", s, cmd.Name())
		}
		// The flag may be one of the subcommand that was meant.
		if cmd.HasSubCommands() && cmd.Args != nil {
			if err := cmd.Args(cmd, cmd.Flags().Args()); err != nil {
				return err
			}
		}
		return fmt.Errorf("%w: %s", err, adviseOnFlag(cmd, unknown.GetSpecifiedName()))
	}
	if invalid, is := errors.AsType[*pflag.InvalidValueError](err); is {
		return control.InvalidFlag(invalid)
	}
	return fmt.Errorf("%w: see %s --help", err, cmd.CommandPath())
}

// warnOfTildes warns of directories as in --data-dir=~/kafka, where most shells do not expand the tilde.
func warnOfTildes(cmd *cobra.Command, _ []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		kind, _ := pflag.UnquoteUsage(f)
		first, _, _ := strings.Cut(filepath.ToSlash(f.Value.String()), "/")
		if kind == "directory" && first == "~" {
			warn(cmd.ErrOrStderr(), "--%s %q uses a directory named ~ in the current directory: for your home directory, write $HOME instead of ~",
				f.Name, f.Value)
		}
	})
}

// commandWords replaces the names of Go's options and methods in messages.
var commandWords = strings.NewReplacer(
	"the option BrokerIDs", "--broker-ids", "the option Racks", "--racks", "the option Listeners", "--listener",
	"the option Listen", "--listen", "the option Advertise", "--advertise", "the option DataDir", "--data-dir",
	"the option Controllers", "--controllers", "the option TLS", "--tls", "the option Users", "--user",
	"the option KafkaVersion", "--kafka-version", "the option DropProtection", "--drop-protection", "the option ClusterID", "CLUSTER_ID or cluster.id",
	"Restart it", "restart it", "Resume it", "resume it", "Crash it", "crash it", "with Crash", "with crash",
	" PowerOff", " power-off", "or Shutdown", "or shutdown", "with AddBroker", "with add", "Disk(Disk{})", "disk",
)

// warn prints a line about something that the command goes on with.
func warn(stderr io.Writer, format string, args ...any) {
	_, _ = fmt.Fprintln(stderr, "minikafka:", escape.Name(fmt.Sprintf(format, args...))) // there is nowhere else to report it
}
