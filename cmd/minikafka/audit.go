package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/audit"
)

// stdoutPage is the value of --html for standard output.
const stdoutPage = "-"

func pageFlag(flags *pflag.FlagSet, page *string) {
	flags.StringVar(page, "html", "", "write the report to this `file` as a web page; - means standard output")
}

// auditFlags are the flags of audit and run.
type auditFlags struct {
	page       string    // where to write the result as HTML; "" for nowhere
	failOn     kindsFlag // findings that are an error
	expected   expectations
	allRecords bool
}

func (f *auditFlags) add(flags *pflag.FlagSet) {
	pageFlag(flags, &f.page)
	all := kindsFlag(audit.Kinds())
	flags.Var(&f.failOn, "fail-on", "exit with 3 if the report has one of these `kinds` of findings: any, or a comma-separated choice of "+strings.ReplaceAll(all.String(), ",", ", "))
	expectFlag(flags, &f.expected)
	flags.BoolVar(&f.allRecords, "all-records", false, "with --json, list every record of each finding")
}

// send is ask, but also writes the page that was asked for, and fails if there is a
// finding that --fail-on names.
func (f *auditFlags) send(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	req.Expected, req.AllRecords = f.expected, f.allRecords
	var r audit.Report
	resp, err := o.call(cmd.Context(), req, &r)
	if err != nil {
		return err
	}
	err = failure(writeReport("--html", f.page, r.WriteHTML, cmd.OutOrStdout()))
	if err == nil && f.page != stdoutPage {
		err = ignoreClosedPipe(o.print(cmd, resp))
	}
	if err == nil && f.fails(&r) {
		err = &exitError{code: exitFound}
	}
	return err
}

// fails reports whether a report has a finding that --fail-on names. Expected records that are missing count as lost.
func (f *auditFlags) fails(r *audit.Report) bool {
	missing := slices.Contains(f.failOn, audit.Lost) && len(r.Find(audit.Missing)) > 0
	isMistake := func(found audit.Finding) bool { return !basis.NoCommit.IsIn(found.Cause) }
	return missing || slices.ContainsFunc(r.Find(f.failOn...), isMistake)
}

// writeReport writes a report to the file that a flag names, if it names one.
func writeReport(flag, path string, write func(io.Writer) error, stdout io.Writer) error {
	switch path {
	case "":
		return nil
	case stdoutPage:
		return ignoreClosedPipe(write(stdout))
	}
	file, err := os.Create(path)
	if err == nil {
		err = errors.Join(write(file), file.Close())
	}
	if err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	return nil
}

// ignoreClosedPipe drops EPIPE, which would end the command with 0 instead of its verdict.
func ignoreClosedPipe(err error) error {
	if socket.Is(err, syscall.EPIPE) {
		return nil
	}
	return err
}

// kindsFlag are the kinds of findings of --fail-on.
type kindsFlag []audit.Kind

func (k *kindsFlag) String() string {
	names := lists.Map(*k, func(kind audit.Kind) string { return string(kind) })
	return strings.Join(names, ",")
}

func (*kindsFlag) Type() string { return "kinds" }

// Set adds kinds, separated by commas. The name any stands for all of them but unavailable and
// redelivered, which are normal, and lost includes what was read before.
func (k *kindsFlag) Set(s string) error {
	all := kindsFlag(audit.Kinds())
	for name := range strings.SplitSeq(s, ",") {
		switch {
		case name == "any":
			normal := func(kind audit.Kind) bool { return kind == audit.Unavailable || kind == audit.Redelivered }
			*k = append(*k, slices.DeleteFunc(audit.Kinds(), normal)...)
		case name == string(audit.Lost):
			*k = append(*k, audit.Lost, audit.ReadThenLost)
		case slices.Contains(all, audit.Kind(name)):
			*k = append(*k, audit.Kind(name))
		default:
			return fmt.Errorf("choose any, or some of %s", &all)
		}
	}
	return nil
}
