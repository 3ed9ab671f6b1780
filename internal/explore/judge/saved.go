package judge

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/minikafka/minikafka/server/audit"
)

// savedFormat numbers the layout of a saved run. A release reads only its own format, so raise it when a verdict needs a new field.
const savedFormat = 2

// Saved is a run with all that is needed to judge it again.
type Saved struct {
	Format int `json:"format"`
	// Name, Story and Ending are those of the report.
	Name   string `json:"name"`
	Story  string `json:"story"`
	Ending string `json:"ending"`

	Rules         Rules     `json:"rules"`
	WithoutFaults []History `json:"without_faults"`
	Run           History   `json:"run"`
	// Controls are those that the verdict and the summary have asked for.
	Controls []Control `json:"controls,omitempty"`
}

// Control implements [Controls].
func (s Saved) Control(c Change) *Control {
	i := slices.IndexFunc(s.Controls, func(saved Control) bool { return saved.Change.String() == c.String() })
	if i < 0 {
		return nil
	}
	return &s.Controls[i]
}

// Write writes the run as JSON, without the parts that no verdict needs.
func (s Saved) Write(w io.Writer) error {
	brief := func(h History) History {
		h.Audit = audit.Report{Findings: h.Audit.Brief().Findings, Unjudged: h.Audit.Unjudged}
		return h
	}
	s.Format = savedFormat
	s.Run = brief(s.Run)
	normal := make([]History, len(s.WithoutFaults))
	for i, h := range s.WithoutFaults {
		normal[i] = brief(h)
		if i > 0 {
			normal[i].Events = nil
		}
	}
	s.WithoutFaults = normal
	out := json.NewEncoder(w)
	out.SetEscapeHTML(false)
	return out.Encode(s)
}

// ReadSaved reads what [Saved.Write] has written.
func ReadSaved(r io.Reader) (s Saved, err error) {
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return s, fmt.Errorf("it is not a saved run: %w", err)
	}
	if s.Format > 0 && s.Format != savedFormat {
		return s, fmt.Errorf("it has format %d, and this release reads format %d: save the run again, or judge it with the release that has saved it",
			s.Format, savedFormat)
	}
	if s.Format <= 0 || len(s.WithoutFaults) == 0 {
		return s, errors.New("it is not a saved run: it has no format, or no run without faults")
	}
	return s, nil
}
