package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/explore"
)

// tell prints and saves the report. Its error has the exit code.
func (f *exploreFlags) tell(r *explore.Report, asJSON bool, stdout io.Writer) error {
	switch {
	case f.page == stdoutPage || f.junit == stdoutPage:
	case asJSON:
		_ = json.NewEncoder(stdout).Encode(r) // the exit code counts even if nobody reads
	case len(f.plan.Only) == 1 && len(r.Runs) == 1:
		_, _ = fmt.Fprintf(stdout, "%v\n\n%s\n", r, r.Runs[0].Details())
	default:
		_, _ = fmt.Fprintln(stdout, r)
	}
	switch err := f.save(r, stdout); {
	case r.Fails():
		return &exitError{exitFound, err}
	case r.Interrupted:
		return &exitError{exitBySignal + int(syscall.SIGINT), err}
	default:
		return failure(errors.Join(err, r.Err()))
	}
}

// save writes the files that were asked for.
func (f *exploreFlags) save(r *explore.Report, stdout io.Writer) error {
	return errors.Join(writeReport("--html", f.page, r.WriteHTML, stdout), writeReport("--junit", f.junit, r.WriteJUnit, stdout))
}

// showProgress keeps a line of a terminal up to date.
func (f *exploreFlags) showProgress(out io.Writer) (erase func()) {
	if !isTerminal(out) {
		return func() {}
	}
	show := func(line string) { _, _ = fmt.Fprintf(out, "\r\x1b[K%.79s", line) }
	show("Running without faults")
	f.plan.Progress = func(r *explore.Report, planned int) {
		line := fmt.Sprintf("%d of %d runs. ", len(r.Runs), planned)
		if i := slices.IndexFunc(r.Runs, (*explore.Run).Fails); i >= 0 {
			line += strings.Split(r.Runs[i].Verdict(), "\n")[0]
		}
		show(line)
	}
	return func() { show("") }
}

var (
	// notReplayed are the flags that a replay goes without.
	notReplayed = []string{"only", "runs", "budget", "parallel", "json", "html", "junit"}
	plainWord   = regexp.MustCompile(`^[\w./:@,+-][\w./:@,+=#-]*$`)
)

// replayCommand returns a function that makes the command line for one run out of this one, which ends with program.
func replayCommand(line, program []string, flags *pflag.FlagSet) func(name string) string {
	kept := []string{"minikafka", "explore"}
	own := line[slices.Index(line, "explore")+1:]
	_ = flags.ParseAll(own, func(flag *pflag.Flag, value string) error { // it has been parsed before
		switch {
		case slices.Contains(notReplayed, flag.Name):
		case flag.NoOptDefVal != "":
			kept = append(kept, "--"+flag.Name+strings.TrimSuffix("="+value, "=true"))
		default:
			kept = append(kept, "--"+flag.Name, value)
		}
		return nil
	})
	return func(name string) string {
		words := slices.Clone(kept)
		if name != "" {
			words = append(words, "--only", name)
		}
		words = append(append(words, "--"), program...)
		for i, word := range words {
			if !plainWord.MatchString(word) {
				words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
			}
		}
		return strings.Join(words, " ")
	}
}
