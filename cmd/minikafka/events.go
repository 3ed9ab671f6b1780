package main

import (
	"bytes"
	"cmp"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/audit"
)

// askEvents is ask, but with --follow it asks again for the events after the last one.
func askEvents(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	if !req.Follow {
		return ask(cmd, o, req)
	}
	for ctx := whileRead(cmd.Context(), cmd.OutOrStdout()); ; {
		var events []audit.Event
		resp, err := o.call(ctx, req, &events)
		if err != nil {
			return err
		}
		var lines bytes.Buffer
		for _, e := range events {
			req.Since, err = e.Seq, cmp.Or(err, json.NewEncoder(&lines).Encode(e))
		}
		resp.Result = bytes.TrimSpace(lines.Bytes())
		if err := cmp.Or(err, o.print(cmd, resp)); err != nil {
			return err
		}
	}
}
