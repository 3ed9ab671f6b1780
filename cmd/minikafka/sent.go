package main

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/command/control"
)

// askSent is ask. Without an id, it first reads the calls that a package for another language has collected.
func askSent(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	if len(req.Args) == 1 {
		calls := io.LimitReader(cmd.InOrStdin(), limits.RequestBytes)
		if err := json.NewDecoder(calls).Decode(&req.Sent); err != nil {
			return fmt.Errorf("sent: name an id after the topic, or write a JSON array of calls to standard input: %w", err)
		}
	}
	return ask(cmd, o, req)
}
