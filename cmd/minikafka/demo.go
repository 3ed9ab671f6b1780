package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/demo"
)

func newDemo(o *clientOptions) *cobra.Command {
	return &cobra.Command{
		Use:   "demo [NAME]",
		Short: "Watch Kafka lose a record, and keep it with another setting; without a NAME, list the demos",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			out := cmd.OutOrStdout()
			if o.json {
				return errors.New("demo has no --json: it tells a story")
			}
			if len(args) == 0 {
				return listDemos(out)
			}
			var names []string
			for _, d := range demo.All() {
				if d.Name == args[0] {
					return failure(d.Play(cmd.Context(), out, readingTime(out)))
				}
				names = append(names, d.Name)
			}
			return fmt.Errorf("unknown demo %q: choose %s", args[0], strings.Join(names, ", "))
		},
	}
}

func listDemos(out io.Writer) error {
	var b strings.Builder
	b.WriteString("Each demo shows what goes wrong with one setting, and what another one does:\n\n")
	for _, d := range demo.All() {
		fmt.Fprintf(&b, "    %-18s%s\n", d.Name, d.About)
	}
	fmt.Fprintf(&b, "\nSee this one first: minikafka demo %s\n", demo.All()[0].Name)
	_, err := io.WriteString(out, b.String())
	return err
}

// readingTime is the pause before each line: none, unless the lines appear in a terminal.
func readingTime(out io.Writer) time.Duration {
	if isTerminal(out) {
		return 80 * time.Millisecond
	}
	return 0
}
