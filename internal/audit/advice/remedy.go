package advice

import (
	"cmp"
	"slices"
	"strings"
)

// Remedy says what prevents a finding. Each step is a sentence that is printed on a line of its own, so it must
// make sense without its neighbours. An alternative begins with its condition: "If your consumers drop duplicates, ...".
// A step is an order only if it follows from what a broker has seen. Otherwise it has a condition, or names possibilities.
// An empty Remedy means that nothing has to be done.
type Remedy []step

type step struct {
	sentence string
	setting  Setting // 0 if the sentence asks for no well-known setting
	reason   string  // a clause that follows "because", or ""
}

// Unsent names the usual reasons why no broker has received a record. They all look the same to a broker.
// [Remedy.In] adds how the library flushes.
var Unsent = Do("No broker can see why: your code may have dropped the record, ignored an error such as a timeout, or ended without a flush.")

// SuspectLibrary ends the remedy for a send that has given up, or has succeeded without a record. No broker can tell a
// library's defect from a mistake of its caller. [Remedy.In] names the version that a known library needs.
var SuspectLibrary = Do(libraryMayBeCause + "try its latest version.")

const libraryMayBeCause = "The client library can also be the cause: "

// ShowConfig has no sentence. It only makes the report end with the safe config.
var ShowConfig = Remedy{{setting: Retries}}

// Do returns a remedy with one step for each sentence that is not empty.
func Do(sentences ...string) (r Remedy) {
	for _, sentence := range sentences {
		if sentence != "" {
			r = append(r, step{sentence: sentence})
		}
	}
	return r
}

// Join returns the steps of all remedies in their order, without repetitions.
func Join(remedies ...Remedy) (all Remedy) {
	for _, s := range slices.Concat(remedies...) {
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all
}

// Without returns the steps that the other remedy does not have.
func (r Remedy) Without(other Remedy) Remedy {
	return slices.DeleteFunc(slices.Clone(r), func(s step) bool { return slices.Contains(other, s) })
}

// WithoutSetting returns the steps that do not ask for a setting.
func (r Remedy) WithoutSetting(setting Setting) Remedy {
	return slices.DeleteFunc(slices.Clone(r), func(s step) bool { return s.setting == setting })
}

// Has reports whether the remedy has all steps of another one.
func (r Remedy) Has(other Remedy) bool { return len(other.Without(r)) == 0 }

// HasSetting reports whether a step asks for a setting.
func (r Remedy) HasSetting(setting Setting) bool {
	return slices.ContainsFunc(r, func(s step) bool { return s.setting == setting })
}

// If returns the remedy if it is needed, and otherwise an empty one.
func (r Remedy) If(needed bool) Remedy {
	if !needed {
		return nil
	}
	return r
}

// Else returns the remedy, or the other one if it is empty.
func (r Remedy) Else(other Remedy) Remedy {
	if len(r) == 0 {
		return other
	}
	return r
}

// In returns the lines of the remedy with the names that a library has for the settings. The library may be unknown.
func (r Remedy) In(library string) string {
	l, known := Libraries[library]
	if !known {
		l.spellings = inUnknownLibrary
	}
	var lines []string
	for _, s := range r.Without(ShowConfig) {
		sentence := cmp.Or(l.instead[s.setting], l.spellings[s.setting], s.sentence)
		if s.reason != "" {
			sentence = strings.TrimSuffix(sentence, ".") + ", because " + s.reason + "."
		}
		if (s == Unsent[0] || s == EndWithFlush[0]) && l.flush != "" {
			sentence = strings.TrimSuffix(sentence, ".") + " (" + l.flush + ")."
		}
		if s == SuspectLibrary[0] && known {
			sentence = libraryMayBeCause + "upgrade it if it is older than " + r.oldestSafe(library) + "."
		}
		lines = append(lines, sentence)
		if s.setting == Retries && l.retries != "" {
			lines = append(lines, l.retries)
		}
	}
	return strings.Join(lines, "\n")
}

// oldestSafe names the oldest safe version of a known library, unless the report ends with the config, which does so.
func (r Remedy) oldestSafe(library string) string {
	if r.SafeConfigFor(library) != "" {
		return "the version in its safe config"
	}
	safe := Libraries[library].Safe
	return safe.Library + " " + safe.Since + safe.moveNote()
}

// SafeConfigFor returns the library if its safe config has one of the remedy's settings, and otherwise "".
func (r Remedy) SafeConfigFor(library string) string {
	l, known := Libraries[library]
	for _, s := range r {
		inConfig := s.setting == AcksAll || s.setting == Idempotence || s.setting == Retries
		if known && inConfig && l.Has(s.setting) {
			return library
		}
	}
	return ""
}
