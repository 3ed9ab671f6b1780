package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/paths"
)

// Environment is os.Getenv, except in tests.
type Environment func(name string) string

// SocketEnv is the variable that names the socket when --control does not.
const SocketEnv = "MINIKAFKA_CONTROL"

// ErrNoCluster means that nobody listens on the socket.
var ErrNoCluster = errors.New("no cluster is running")

// Find finds the socket of the cluster to talk to.
func Find(env Environment, path string) (string, error) {
	path = cmp.Or(path, env(SocketEnv))
	if path != "" {
		return followFile(path), nil
	}
	dir, err := userDir(env)
	if err != nil {
		return "", fmt.Errorf("cannot look for running clusters: %w: name the socket with --control", err)
	}
	var found []string
	for _, s := range paths.Matching(dir, "*.sock") {
		if target := followLink(s); alive(target) {
			found = append(found, target)
		} else if info, err := os.Lstat(s); err == nil && time.Since(info.ModTime()) > time.Minute {
			_ = os.Remove(s) // of a process that was killed, not of one that is starting
		}
	}
	slices.Sort(found)
	found = slices.Compact(found) // the link of a killed process may lead to the socket of its successor
	switch len(found) {
	case 0:
		return "", fmt.Errorf("%w: start one with minikafka serve, or name its socket with --control", ErrNoCluster)
	case 1:
		return found[0], nil
	default:
		return "", fmt.Errorf("%d clusters are running: choose one with --control: %s", len(found), strings.Join(found, ", "))
	}
}

// alive reports whether a process is listening on the socket.
func alive(path string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	conn, err := dial(ctx, path)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}

// userDir is the user's private directory with the sockets of running clusters.
func userDir(env Environment) (string, error) {
	dir := filepath.Join(env("XDG_RUNTIME_DIR"), "minikafka")
	inSharedDir := env("XDG_RUNTIME_DIR") == "" || os.MkdirAll(dir, 0o700) != nil
	if inSharedDir {
		dir = filepath.Join(cmp.Or(env("TMPDIR"), os.TempDir()), "minikafka-"+strconv.Itoa(os.Getuid()))
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return "", err
	}
	if runtime.GOOS != "windows" && (!info.IsDir() || info.Mode().Perm()&0o077 != 0) {
		return "", fmt.Errorf("%s must be a directory that only you can read", dir)
	}
	// Anyone can create that name first. The runtime directory may be another user's on purpose, as after sudo -E.
	if inSharedDir && !isOwn(info) {
		return "", fmt.Errorf("%s belongs to another user: remove it, or set TMPDIR to another directory", dir)
	}
	return dir, nil
}
