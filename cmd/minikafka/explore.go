package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/control"
	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/internal/datadir"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

const exploreHelp = `Find out whether a program can lose or duplicate records.

The program runs without faults, and then on a fresh cluster for each accident at each record and request. One that
consumes in a group is also killed and started again. One that never exits gets SIGTERM when it is done.
It finds its cluster in $KAFKA_BOOTSTRAP_SERVERS or at localhost:9092, and an empty folder in $MINIKAFKA_RUN_DIR.

Exit codes:

    0      no finding
    1      the program fails without faults or never connects, or no accident took place
    2      the options are wrong, or the cluster cannot start
    3      a finding
    126    the command cannot be started
    127    the command is not found
    130    interrupted before any finding`

// exploreFlags are the flags of explore.
type exploreFlags struct {
	serveFlags
	plan        explore.Options
	program     explore.Program
	page, junit string
	forWrapper  bool
}

func newExplore(o *clientOptions) *cobra.Command {
	var f exploreFlags
	cmd := &cobra.Command{
		Use:   "explore [flags] -- COMMAND [ARGUMENT...]",
		Short: "Try all accidents on a program, and find out whether it can lose records",
		Long:  exploreHelp,
		Example: `  minikafka explore --topic orders:2 -- python shop.py
  minikafka explore --topic orders:1 --setup 'minikafka produce orders a b c' --fail-on lost -- ./billing
  minikafka explore --topic orders:2 --only no-leader@orders/1#3 -- python shop.py`,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, o, args) },
	}
	f.register(cmd, "127.0.0.1:0")
	flags := cmd.Flags()
	flags.StringVar(&f.program.Setup, "setup", "", "shell `command` before each run, such as one that fills input topics")
	flags.StringVar(&f.program.Check, "check", "", "shell `command` after each run in which the program succeeds; it is a finding if it fails")
	flags.DurationVar(&f.program.Quiet, "quiet-for", explore.DefaultQuiet, "how long a program that never exits does nothing when it is done")
	flags.IntVar(&f.plan.Runs, "runs", explore.DefaultRuns, "most runs with an accident")
	flags.DurationVar(&f.plan.Budget, "budget", explore.DefaultBudget, "time after which no run begins")
	flags.StringSliceVar(&f.plan.Only, "only", nil, "replay this run: `ACCIDENT@POINT`; may be repeated")
	flags.DurationVar(&f.plan.Outage, "outage", accident.DefaultOutage, "how long a partition is without a leader or followers, or a broker is down or frozen")
	flags.DurationVar(&f.plan.Timeout, "timeout", 0, "time after which a run hangs (default: 1m for the first run; that of the others follows from it)")
	flags.IntVar(&f.plan.Parallel, "parallel", 0, "runs at a time (default: four for each processor; one with --check or Apache Kafka)")
	flags.Func("fail-on", "exit with 3 for these `kinds` of findings: hung, or those of run (default lost,duplicated,skipped,hung)", f.addKinds)
	flags.StringVar(&f.junit, "junit", "", "`file` to write the runs to, as JUnit's XML")
	pageFlag(flags, &f.page)
	expectFlag(flags, (*expectations)(&f.plan.Expect))
	flags.BoolVar(&f.forWrapper, "for-wrapper", false, "let the test on standard input and output be the program")
	for _, name := range []string{"for-wrapper", "data-dir", "ready-file"} {
		flags.Lookup(name).Hidden = true
	}
	flags.SetInterspersed(false)
	return cmd
}

func (f *exploreFlags) addKinds(list string) error {
	for name := range strings.SplitSeq(strings.ReplaceAll(list, "any", "any,hung"), ",") {
		if name == string(explore.Hung) {
			f.plan.FailOn = append(f.plan.FailOn, explore.Hung)
		} else if err := (*kindsFlag)(&f.plan.FailOn).Set(name); err != nil {
			return fmt.Errorf("%w,%s", err, explore.Hung)
		}
	}
	return nil
}

func (f *exploreFlags) run(cmd *cobra.Command, o *clientOptions, args []string) error {
	if err := f.check(o, args); err != nil {
		return err
	}
	options, err := f.optionsWithLog(cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	if !f.changed("log-level") {
		options.Logger = nil // nodes warn of each accident
	}
	explore.Tune(&options)
	clusters := &clusters{options, o.env}
	ctx := lifetime(cmd.Context(), f.withParent)
	if f.forWrapper {
		return f.serveWrapper(ctx, cmd, clusters)
	}
	if _, err := exec.LookPath(args[0]); err != nil {
		return cannotStart(err)
	}
	f.program.Args, f.program.Input, f.plan.Replay = args, repeatable(os.Stdin), replayCommand(os.Args, args, cmd.Flags())
	runner, erase := f.runner(clusters), f.showProgress(cmd.ErrOrStderr())
	report, err := explore.Explore(ctx, f.plan, runner)
	erase()
	if errors.Is(err, explore.ErrProgram) {
		return failure(err)
	}
	if err != nil {
		return err
	}
	return f.tell(report, o.json, cmd.OutOrStdout())
}

// repeatable returns the input for all runs: a file, or what comes through a pipe that ends within a second. Test runners
// leave a pipe open for ever.
func repeatable(in *os.File) io.ReaderAt {
	info, err := in.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice != 0 {
		return nil
	}
	if info.Mode().IsRegular() {
		return in
	}
	const most = 64 << 20
	read := make(chan io.ReaderAt, 1)
	go func() {
		if all, err := io.ReadAll(io.LimitReader(in, most)); err == nil && len(all) < most {
			read <- bytes.NewReader(all)
		}
	}()
	select {
	case all := <-read:
		return all
	case <-time.After(time.Second):
		return nil
	}
}

// check refuses a wrong command line before the first run.
func (f *exploreFlags) check(o *clientOptions, args []string) error {
	switch {
	case len(args) == 0 && !f.forWrapper:
		return errors.New("the command is missing: use minikafka explore [flags] -- COMMAND [ARGUMENT...]")
	case f.dataDir+f.readyFile+o.control != "":
		return errors.New("each run has a fresh cluster: leave out --data-dir, --ready-file and --control, and fill topics with --setup")
	case f.plan.Runs < 1 || min(f.plan.Budget, f.plan.Outage, f.program.Quiet) <= 0:
		return errors.New("--runs, --budget, --outage and --quiet-for must be positive")
	}
	for _, path := range []string{f.page, f.junit} {
		if _, err := os.Stat(filepath.Dir(path)); err != nil {
			return fmt.Errorf("cannot write %s: %w", path, err)
		}
	}
	return nil
}

// runner decides where the clusters listen, and so how many can run at a time.
func (f *exploreFlags) runner(c *clusters) explore.Runner {
	run := func(ctx context.Context, t *explore.Trial, listen string) error {
		return c.with(listen, func(c engine.Cluster, s started, dir string) error {
			self, _ := os.Executable() // without it, scripts need minikafka on their PATH
			return f.program.Run(ctx, t, c, append(s.environ(),
				"MINIKAFKA_RUN_DIR="+dir, "PATH="+os.Getenv("PATH")+string(os.PathListSeparator)+filepath.Dir(self)))
		})
	}
	if f.program.Check != "" || cmp.Or(f.engine, c.env("MINIKAFKA_ENGINE")) == "kafka" {
		f.plan.Parallel = cmp.Or(f.plan.Parallel, 1)
	}
	f.plan.Parallel = cmp.Or(f.plan.Parallel, 4*runtime.GOMAXPROCS(0))
	if !c.fixed() {
		return explore.OrAt(cmp.Or(c.env(listenEnv), "127.0.0.1:9092"), run)
	}
	f.plan.Parallel = 1
	return func(ctx context.Context, t *explore.Trial) error { return run(ctx, t, "") }
}

// clusters starts a fresh cluster for each run.
type clusters struct {
	options cluster.Options
	env     environment
}

// fixed reports whether the user has chosen ports.
func (c *clusters) fixed() bool {
	all := slices.Clone(c.options.Listen)
	for _, l := range c.options.Listeners {
		all = append(all, l.Listen...)
	}
	return slices.ContainsFunc(all, func(address string) bool { return !strings.HasSuffix(address, ":0") })
}

// with runs a cluster until use returns, which also gets an empty folder. listen may replace the address.
func (c *clusters) with(listen string, use func(c engine.Cluster, s started, dir string) error) error {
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
	fresh, err := minikafka.New(func(o *cluster.Options) {
		if *o = c.options; listen != "" {
			o.Listen = []string{listen}
		}
	})
	if err != nil {
		return err
	}
	defer socket.Serve(control.NewExecutor(fresh).Do)()
	defer fresh.Close() // the audit has reported broken promises
	s, dir := started{BootstrapServers: fresh.Bootstrap(), Control: socket.Path, ClientFiles: filepath.Join(temp, "clients")}, filepath.Join(temp, "run")
	if err := errors.Join(fresh.ClientFiles(s.ClientFiles), os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	return use(fresh, s, dir)
}
