package advice

import (
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// configColumns is the width at which the comments of a config are wrapped. Reports indent them further.
const configColumns = 96

// Config is all that the producer of a library needs to be safe. It is complete because brokers see few of a client's
// settings, and libraries refuse many combinations.
type Config struct {
	// Library and Since name the oldest release that is known to pass a strict exploration with the config.
	Library, Since string
	// Lines replace the user's values of these settings.
	Lines []Line
	// Remove names the settings that must keep their defaults.
	Remove []string
	// Floors are the settings that may be raised, but not lowered.
	Floors []Floor
	// Aliases are other names of the settings in Lines. The user must remove them too.
	Aliases []string
	// Language is that of the lines, by its name in Markdown.
	Language string

	// move says where the releases are, if a user's module may have stopped getting them.
	move string
	// avoid names the later releases that are not safe, and says why. It may be "".
	avoid string
	// duties say what the application must do, because no setting does it.
	duties string
}

// Line is one setting, as the user writes it.
type Line struct {
	Code string
	// Call is the function that takes the setting, if the library has several.
	Call string
	// IsMinimum is set if a higher value of the user should stay.
	IsMinimum bool
}

// Floor is a timeout or a backoff that is safe from its default on.
type Floor struct{ Name, Default string }

func (f Floor) String() string { return f.Name + " (" + f.Default + ")" }

// String returns the config as it can be pasted: all but the settings are comments.
func (c Config) String() string {
	mark := "//"
	if c.Language == "properties" || c.Language == "python" {
		mark = "#"
	}
	introduction := "Use " + c.Library + " " + c.Since + " or later" + c.moveNote() + "."
	if c.avoid != "" {
		introduction += " Avoid " + c.avoid + "."
	}
	if slices.ContainsFunc(c.Lines, func(line Line) bool { return line.IsMinimum }) {
		introduction += " If you allow more retries or time, keep your values."
	}
	lines := comment(mark, introduction)
	for _, line := range c.Lines {
		text := line.Code
		if line.Call != "" {
			text += " " + mark + " in " + line.Call + "()"
		}
		lines += text + "\n"
	}
	if len(c.Remove) > 0 {
		lines += comment(mark, "Remove, if you set them: "+strings.Join(c.Remove, ", ")+".")
	}
	if len(c.Floors) > 0 {
		floors := strings.Join(lists.Map(c.Floors, Floor.String), ", ")
		lines += comment(mark, "Remove, if yours are shorter than the default: "+floors+".")
	}
	if len(c.Aliases) > 0 {
		const why = "Remove these aliases too, because they can override the lines above: "
		lines += comment(mark, why+strings.Join(c.Aliases, ", ")+".")
	}
	return strings.TrimSuffix(lines+comment(mark, c.duties), "\n")
}

// moveNote follows a version if the library has changed its name.
func (c Config) moveNote() string {
	if c.move == "" {
		return ""
	}
	return " (" + c.move + ")"
}

// comment wraps a text into lines that begin with a mark.
func comment(mark, text string) string {
	return english.Wrap(strings.Fields(text), mark+" ", mark+" ", configColumns)
}

// SafeConfigs returns the end of a report: one paragraph for each known library among the names, without a final line end.
// It returns "" if there is none.
func SafeConfigs(libraries ...string) string {
	var paragraphs []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(libraries))) {
		if l, known := Libraries[name]; known {
			paragraphs = append(paragraphs, l.Safe.paragraph(name))
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

func (c Config) paragraph(name string) string {
	return strings.ReplaceAll("A safe config for "+name+":\n"+c.String(), "\n", "\n  ")
}
