package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka/internal/control"
)

// environment is os.Getenv, except in tests.
type environment = control.Environment

// controlEnv names the socket when --control does not.
const controlEnv = control.SocketEnv

// findControl finds the socket of the cluster to talk to.
func findControl(env environment, path string) (string, error) {
	path, err := control.Find(env, path)
	if errors.Is(err, control.ErrNoCluster) {
		err = &exitError{exitFailed, err}
	}
	return path, err
}

// call sends a request and returns the response, or the error that ends the command.
func call(ctx context.Context, path string, req control.Request) (control.Response, error) {
	resp, err := control.Call(ctx, path, req)
	switch {
	case ctx.Err() != nil:
		return resp, &exitError{exitFailed, context.Cause(ctx)}
	case err != nil:
		return resp, &exitError{exitFailed, err}
	case resp.Usage:
		return resp, errors.New(resp.Error)
	case resp.Error != "":
		return resp, &exitError{exitFailed, errors.New(resp.Error)}
	}
	return resp, nil
}

// print prints the result for people or for programs.
func (o *clientOptions) print(cmd *cobra.Command, r control.Response) error {
	text := r.Text
	if o.json {
		text = string(r.Result)
	}
	if _, err := fmt.Fprintln(cmd.OutOrStdout(), text); err != nil {
		return &exitError{exitFailed, err}
	}
	return nil
}
