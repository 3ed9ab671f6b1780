package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"

	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/supervisor"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// The variables that differ from run to run.
const (
	runDirEnv = "MINIKAFKA_RUN_DIR"
	portEnv   = "MINIKAFKA_PORT"
)

// placeClusters decides where the clusters listen, and so how many can run at a time.
func (f *exploreFlags) placeClusters(c *clusters) {
	ports := newPorts()
	f.program.WithCluster = func(ctx context.Context, r *supervisor.Run) error {
		port, lock, err := ports.reserve()
		if err != nil {
			return err
		}
		defer lock.Close()
		return c.with(r.Listen, &r.Refusals, func(c cluster.Cluster, s started, dir string) error {
			self, _ := os.Executable() // without it, scripts need minikafka on their PATH
			path := "PATH=" + os.Getenv("PATH") + string(os.PathListSeparator) + filepath.Dir(self)
			env := append(programEnviron(s), runDirEnv+"="+dir, fmt.Sprint(portEnv, "=", port), path)
			return r.Execute(ctx, c, append(env, bypassProxy(os.Getenv)...))
		})
	}
	shares := f.program.Check != "" || isShared(f.program.Drive) || isShared(f.program.Results) || isShared(f.program.Break)
	if shares || cmp.Or(f.engine, c.env("MINIKAFKA_ENGINE")) == "kafka" {
		f.plan.Parallel = cmp.Or(f.plan.Parallel, 1)
	}
	f.plan.ParallelIsDefault = f.plan.Parallel == 0
	f.plan.Parallel = cmp.Or(f.plan.Parallel, 4*runtime.GOMAXPROCS(0))
	if engine.HasFixedPorts(c.options) {
		f.plan.Serial = "all clusters have the same ports"
	} else {
		f.program.BuiltInAddress = cmp.Or(c.env(listenEnv), "127.0.0.1:9092")
	}
}

// isShared reports whether a line for the shell is the same in all runs, so that it would reach the port or data of another.
func isShared(line string) bool {
	return line != "" && !strings.Contains(line, portEnv) && !strings.Contains(line, runDirEnv)
}

// bypassProxy returns the variables that keep calls to localhost away from an HTTP proxy, if the user has one.
func bypassProxy(env environment) []string {
	either := func(name string) string { return cmp.Or(env(name), env(strings.ToUpper(name))) }
	if cmp.Or(either("http_proxy"), either("https_proxy"), either("all_proxy")) == "" {
		return nil
	}
	var variables []string
	for _, name := range []string{"no_proxy", "NO_PROXY"} {
		hosts := cmp.Or(env(name), either("no_proxy"))
		if hosts != "*" { // which means all hosts only if it stands alone
			variables = append(variables, name+"="+strings.TrimPrefix(hosts+",localhost,127.0.0.1", ","))
		}
	}
	return variables
}

// These ports are below those that systems hand out, so no cluster or connection takes one while a program starts.
// As many further ports follow them, as their locks.
const firstPort, portCount = 20000, 6000

// ports gives each run another port.
type ports struct{ next atomic.Uint32 }

func newPorts() *ports {
	p := &ports{}
	p.next.Store(rand.Uint32N(portCount))
	return p
}

// reserve returns a free port. The port is also free while its program starts or restarts, so a lock keeps other
// explorations on the machine from taking it.
func (p *ports) reserve() (port uint32, lock io.Closer, err error) {
	for range 100 {
		port = firstPort + p.next.Add(1)%portCount
		lock, err = lockPort(port)
		if err == nil {
			return port, lock, nil
		}
	}
	return 0, nil, fmt.Errorf("no free port for $%s: %w", portEnv, err)
}

// lockPort fails if a port is locked or in use.
func lockPort(port uint32) (io.Closer, error) {
	lock, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port+portCount))
	if err != nil {
		return nil, err
	}
	probe, err := socket.Listen(fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	_ = probe.Close() // it has had no connection
	return lock, nil
}

// clusters starts a fresh cluster for each run.
type clusters struct {
	options cluster.Options
	env     environment
}

// with runs a cluster until use returns, which also gets an empty folder. listen may replace the address.
// refusals gets the warnings about refused requests, unless the user sees them in the log.
func (c *clusters) with(listen string, refusals io.Writer, use func(c cluster.Cluster, s started, dir string) error) error {
	temp, remove, err := datadir.Temporary()
	if err != nil {
		return err
	}
	defer func() { _ = remove() }() // or a later start does it
	socket, err := control.Listen(c.env, filepath.Join(temp, "control.sock"), "")
	if err != nil {
		return err
	}
	defer socket.Close()
	options := c.options
	if listen != "" {
		options.Listen = []string{listen}
	}
	if !options.Logger.Enabled(context.Background(), slog.LevelWarn) {
		options.Refusals = slog.New(slog.NewTextHandler(refusals, nil))
	}
	fresh, err := startCluster(options)
	if err != nil {
		return err
	}
	defer socket.Serve(control.NewExecutor(fresh).Do)()
	defer fresh.Close() // the audit has reported broken promises
	s := started{BootstrapServers: fresh.Bootstrap(), Control: socket.Path, ClientFiles: filepath.Join(temp, "clients")}
	dir := filepath.Join(temp, "run")
	if err := errors.Join(fresh.ClientFiles(s.ClientFiles), os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	return use(fresh, s, dir)
}
