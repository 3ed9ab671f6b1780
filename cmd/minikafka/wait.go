package main

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/control"
)

// askWait is ask, but waits for a cluster that has not started yet.
func askWait(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), req.Timeout)
	defer cancel()
	end, _ := ctx.Deadline()
	for tick := time.NewTicker(20 * time.Millisecond); ; {
		err := ask(cmd, o, req)
		if !errors.Is(err, control.ErrNoCluster) {
			return err
		}
		select {
		case <-tick.C:
			req.Timeout = time.Until(end)
		case <-ctx.Done():
			return err
		}
	}
}
