package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/english"
)

const (
	helpWidth = 100 // columns
	// maxTermWidth is the widest flag or command that has its description on the same line.
	maxTermWidth = 26
)

// printHelp replaces cobra's help, which lists flags alphabetically and does not wrap its lines.
func printHelp(cmd *cobra.Command, _ []string) {
	var b strings.Builder
	b.WriteString(reflow(cmp.Or(cmd.Long, cmd.Short+".")))

	b.WriteString("\nUsage:\n")
	if cmd.Runnable() && cmd.HasParent() {
		fmt.Fprintf(&b, "  %s\n", cmd.UseLine())
	}
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "  %s COMMAND\n", cmd.CommandPath())
	}
	if cmd.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", cmd.Example)
	}

	writeSections(&b, commandEntries(cmd))
	writeSections(&b, flagEntries(cmd))
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nRun \"%s COMMAND --help\" to learn more about a command.\n", cmd.CommandPath())
	}
	_, _ = io.WriteString(cmd.OutOrStdout(), b.String()) // there is nowhere else to report it
}

// helpEntry is a command or a flag in the help, with the heading under which it appears.
type helpEntry struct{ heading, term, description string }

// commandEntries lists the subcommands of a command, group after group.
func commandEntries(cmd *cobra.Command) []helpEntry {
	rest := &cobra.Group{Title: "Commands:"}
	if len(cmd.Groups()) > 0 {
		rest.Title = "Other commands:"
	}
	var entries []helpEntry
	for _, group := range slices.Concat(cmd.Groups(), []*cobra.Group{rest}) {
		for _, sub := range cmd.Commands() {
			if sub.GroupID == group.ID && sub.IsAvailableCommand() {
				entries = append(entries, helpEntry{group.Title, sub.Name(), sub.Short})
			}
		}
	}
	return entries
}

// flagEntries lists the flags of a command, group after group.
func flagEntries(cmd *cobra.Command) []helpEntry {
	var entries []helpEntry
	for _, section := range flagSections(cmd) {
		for _, f := range section.flags {
			term, description := describeFlag(f)
			entries = append(entries, helpEntry{section.title + ":", term, description})
		}
	}
	return entries
}

// describeFlag returns how a flag is written, and its description with the default value.
func describeFlag(f *pflag.Flag) (term, description string) {
	value, description := pflag.UnquoteUsage(f)
	term = "--" + f.Name
	switch {
	case value == "":
	case f.NoOptDefVal != "":
		term += "[=" + value + "]"
	default:
		term += " " + value
	}
	defaultValue := strings.Trim(f.DefValue, "[]") // the default of a list is in brackets
	isZero := slices.Contains([]string{"", "0", "0s", "false"}, defaultValue)
	if !isZero && !strings.Contains(description, "(default") {
		description += " (default: " + defaultValue + ")"
	}
	return term, description
}

// writeSections writes entries in two columns, with a heading wherever it changes.
func writeSections(b *strings.Builder, entries []helpEntry) {
	termWidth := 0
	for _, e := range entries {
		if len(e.term) <= maxTermWidth {
			termWidth = max(termWidth, len(e.term))
		}
	}
	heading := ""
	for _, e := range entries {
		if e.heading != heading {
			heading = e.heading
			fmt.Fprintf(b, "\n%s\n", heading)
		}
		term := e.term
		if len(term) > termWidth {
			fmt.Fprintf(b, "  %s\n", term)
			term = ""
		}
		b.WriteString(wrap(fmt.Sprintf("  %-*s  ", termWidth, term), e.description))
	}
}

// reflow wraps the paragraphs of a text. Indented lines are examples or tables, and stay as they are.
func reflow(text string) string {
	var b strings.Builder
	paragraph := ""
	for line := range strings.Lines(strings.TrimSpace(text) + "\n") {
		if !strings.ContainsAny(line[:1], " \t\n") {
			paragraph += line
			continue
		}
		b.WriteString(wrap("", paragraph) + line)
		paragraph = ""
	}
	return b.String() + wrap("", paragraph)
}

// wrap breaks a text into lines that fit the help. The first line begins with prefix, and the others are indented as far.
func wrap(prefix, text string) string {
	return english.Wrap(strings.Fields(text), prefix, strings.Repeat(" ", len(prefix)), helpWidth)
}
