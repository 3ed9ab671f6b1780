package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/scenario"
)

// allAccidents stands for the names of all accidents.
const allAccidents = "all"

// Options say which accidents a plan has.
type Options struct {
	Traits scenario.Traits
	// Strict adds the extras.
	Strict bool
	// Also are the names of accidents that the plan has only on request, or "all".
	Also []string
	// Skip are the accidents that the plan leaves out: everywhere, or only at a moment, as in "rebalance@work".
	Skip []string
}

// Check refuses unknown accidents, and those that a command cannot have.
func (o Options) Check() error {
	for _, name := range o.Also {
		a, err := scenario.Named(name)
		if err == nil {
			err = a.CheckCommand(o.Traits)
		}
		if err != nil && name != allAccidents {
			return err
		}
	}
	for _, name := range o.Skip {
		if err := checkSkip(name); err != nil {
			return err
		}
	}
	return nil
}

// checkSkip accepts the name of an accident, alone or with one of its moments.
func checkSkip(name string) error {
	accidentName, at, hasPoint := strings.Cut(name, "@")
	a, err := scenario.Named(accidentName)
	switch {
	case err != nil || !hasPoint || slices.Contains(a.Moments, scenario.Moment(at)):
		return err
	case len(a.Moments) == 0:
		return fmt.Errorf("cannot skip %q: this accident can only be skipped everywhere, so write %v", name, a)
	}
	return fmt.Errorf("cannot skip %q: write %v to skip it everywhere, or name one of its moments %v", name, a, a.Moments)
}

// wants reports whether the options have an accident in the plan.
func (o Options) wants(a *scenario.Accident) bool {
	switch {
	case o.skips(a) || a.LacksOption(o.Traits):
		return false
	case a.Planned == scenario.ForTests:
		return !o.Traits.Command
	case o.isExtra(a), slices.Contains(o.Also, a.String()) || slices.Contains(o.Also, allAccidents):
		return true
	}
	return a.Planned == scenario.Always || (a.Planned == scenario.ForCommands && o.Traits.Command)
}

// isExtra reports whether a strict test has an accident only as an extra.
func (o Options) isExtra(a *scenario.Accident) bool { return o.Strict && o.onlyCombines(a) }

// onlyCombines reports whether an accident only combines others, and the user has not asked for it by name.
func (o Options) onlyCombines(a *scenario.Accident) bool {
	return len(a.Strict.Combines) > 0 && !slices.Contains(o.Also, a.String())
}

// skips reports whether the options leave an accident out everywhere.
func (o Options) skips(a *scenario.Accident) bool {
	isNamed := func(kind accident.Kind) bool { return slices.Contains(o.Skip, string(kind)) }
	return isNamed(a.Name) || (o.onlyCombines(a) && slices.ContainsFunc(a.Strict.Combines, isNamed))
}

// skipsAt reports whether the options leave an accident out at a moment.
func (o Options) skipsAt(a *scenario.Accident, m scenario.Moment) bool {
	return slices.Contains(o.Skip, scenario.Scenario{Accident: a, Point: scenario.Point{Moment: m}}.String())
}
