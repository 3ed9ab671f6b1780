package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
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
		return fmt.Errorf("--%s %q: %w", invalid.GetFlag().Name, invalid.GetValue(), whyInvalid(invalid))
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

// whyInvalid explains the value of a flag by the flag's type, because each release of pflag has other words for it.
func whyInvalid(invalid *pflag.InvalidValueError) error {
	if hint, is := errors.AsType[control.AmountError](invalid); is {
		return hint
	}
	switch strings.TrimSuffix(invalid.GetFlag().Value.Type(), "Slice") {
	case "duration":
		return errors.New("write a time such as 500ms or 2m")
	case "bool":
		return errors.New("write true or false")
	case "int", "int16", "int32", "int64", "uint", "uint64", "float64":
		if regexp.MustCompile(`^-?\d+$`).MatchString(invalid.GetValue()) {
			return errors.New("the number is too large or too small")
		}
		return errors.New("this is not a number")
	default:
		return errors.Unwrap(invalid) // It is from one of our own types.
	}
}

// commandWords replaces the names of Go's options and methods in messages.
var commandWords = strings.NewReplacer(
	"the option BrokerIDs", "--broker-ids", "the option Racks", "--racks", "the option Listeners", "--listener",
	"the option Listen", "--listen", "the option Advertise", "--advertise", "the option DataDir", "--data-dir",
	"the option Controllers", "--controllers", "the option TLS", "--tls", "the option Users", "--user",
	"the option KafkaVersion", "--kafka-version",
	"Restart it", "restart it", "Resume it", "resume it", "Crash it", "crash it", "with Crash", "with crash",
	" PowerOff", " power-off", "or Shutdown", "or shutdown", "with AddBroker", "with add", "Disk(Disk{})", "disk",
)

// warn prints a line about something that the command goes on with.
func warn(stderr io.Writer, format string, args ...any) {
	_, _ = fmt.Fprintln(stderr, "minikafka:", escape.Name(fmt.Sprintf(format, args...))) // there is nowhere else to report it
}
