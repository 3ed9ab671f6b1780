package explore

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/run"
)

// save writes a run with an accident to the directory of the options. It replaces an earlier run of the same name.
func (e *explorer) save(result *run.Result, controls []judge.Control) error {
	r := result.Report
	name := strings.NewReplacer("/", "_", "#", "_").Replace(r.Name) + ".json"
	file, err := os.Create(filepath.Join(e.Save, name))
	if err != nil {
		return err
	}
	saved := judge.Saved{
		Name: r.Name, Story: r.Story, Ending: r.How, Rules: e.rules, WithoutFaults: e.withoutFaults, Run: result.History, Controls: controls,
	}
	return errors.Join(saved.Write(file), file.Close())
}

// JudgeSaved judges a saved run again, without a cluster.
func JudgeSaved(path string) (*report.Report, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	in := &io.LimitedReader{R: file, N: limits.RecordsBytes}
	saved, err := judge.ReadSaved(in)
	if in.N == 0 {
		err = limits.TooLarge("the file", limits.RecordsBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot judge %s: %w", path, err)
	}
	normal := judge.Learn(saved.WithoutFaults...)
	judged := &report.Run{Name: saved.Name, Story: saved.Story, Findings: []report.Finding{}}
	judged.SetAudit(&saved.Run.Audit)
	judged.Ending = report.Ending{How: saved.Ending, End: saved.Run.End, Objection: saved.Run.Objection}
	judged.SetVerdict(judge.WithControls(&saved.Run, normal, saved.Rules, saved.Control), &saved.Run, saved.Rules, "")

	r := report.New()
	r.Runs = []*report.Run{judged}
	r.Describe(normal, saved.Rules)
	r.Confirm(normal, saved.Control)
	r.Conclude()
	if judged.Doubt != nil && !r.Fails() {
		r.SetUndecided(judged.Doubt)
	}
	return r, nil
}
