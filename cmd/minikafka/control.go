package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/command/control"
)

// environment is os.Getenv, except in tests.
type environment = control.Environment

// controlEnv names the socket when --control does not.
const controlEnv = control.SocketEnv

// call sends a request and returns the response, or the error that ends the command. It decodes the result, unless
// result is nil. Later calls go to the cluster that has answered.
func (o *clientOptions) call(ctx context.Context, req control.Request, result any) (resp control.Response, err error) {
	path, err := control.Find(o.env, o.control)
	if errors.Is(err, control.ErrNoCluster) {
		return resp, failure(err)
	} else if err != nil {
		return resp, err
	}
	req.Test = o.test
	req.Site = o.env(siteEnv)
	req.Framework = o.env(frameworkEnv)
	switch resp, err = control.Call(ctx, path, req); {
	case ctx.Err() != nil || err != nil:
		return resp, failure(cmp.Or(context.Cause(ctx), err))
	case resp.Usage:
		return resp, errors.New(resp.Error)
	case resp.Error != "":
		return resp, failure(errors.New(resp.Error))
	case result != nil:
		err = json.Unmarshal(resp.Result, result)
	}
	if o.control != path { // Only the first call changes it, so that later ones may overlap.
		o.control = path
	}
	return resp, failure(err)
}

// print prints the result for people or for programs.
func (o *clientOptions) print(cmd *cobra.Command, r control.Response) error {
	out, text := cmd.OutOrStdout(), r.Text
	if o.json {
		out, text = jsonWriter(out), string(r.Result)
	}
	_, err := fmt.Fprintln(out, text)
	return failure(err)
}

// jsonWriter keeps JSON from controlling a terminal. Scripts get the characters as they are, since they may search for them.
func jsonWriter(out io.Writer) io.Writer {
	if isTerminal(out) {
		return escape.JSON{Out: out}
	}
	return out
}

// printVerdict prints a result that also decides the exit code. So it ignores a reader that has closed the pipe, for
// which the command would exit with 0.
func printVerdict(out io.Writer, result any) error {
	err := json.NewEncoder(jsonWriter(out)).Encode(result)
	if err == nil || socket.Is(err, syscall.EPIPE) {
		return nil
	}
	return fmt.Errorf("--json: %w", err)
}
