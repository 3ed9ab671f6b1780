package main

import (
	"bytes"
	"cmp"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/control"
	"github.com/minikafka/minikafka/server/audit"
)

// askEvents is ask, but with --follow it asks again for the events after the last one.
func askEvents(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	if !req.Follow {
		return ask(cmd, o, req)
	}
	path, err := findControl(o.env, o.control)
	for ctx := whileRead(cmd.Context(), cmd.OutOrStdout()); err == nil; {
		var resp control.Response
		if resp, err = call(ctx, path, req); err != nil {
			break
		}
		var events []audit.Event
		err = json.Unmarshal(resp.Result, &events)
		var lines bytes.Buffer
		for _, e := range events {
			req.Since, err = e.Seq, cmp.Or(err, json.NewEncoder(&lines).Encode(e))
		}
		resp.Result = bytes.TrimSpace(lines.Bytes())
		err = cmp.Or(err, o.print(cmd, resp))
	}
	return err
}
