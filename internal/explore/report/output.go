package report

import (
	"regexp"
	"slices"
	"strings"
)

const (
	// linesShown is how many of the last lines of a program's output a message has, and bytesKept how much a report keeps.
	linesShown = 15
	bytesKept  = 16 << 10
	// crashesShown is enough for an exception and its causes.
	crashesShown = 3
	// messageLines is the longest message of an exception that is traced back to its first line.
	messageLines = 8
	gap          = "..."
)

var (
	goPanic = regexp.MustCompile(`^(panic|fatal error): |http: panic serving `)
	// goFrame matches both lines of a frame, and the first line of a goroutine.
	goFrame = regexp.MustCompile(`^\t.*\.(go|s):\d+|^[\w./*()\[\]%-]+\(.*\)$|^created by |^goroutine \d+ `)
	// atFrame matches a frame of Java or Node, and exceptionName the first line of their exceptions.
	atFrame       = regexp.MustCompile(`^\s+(at [^\[]|\.\.\. \d+ )`)
	exceptionName = regexp.MustCompile(`^\s*(Exception in thread |Caused by: |[\w.$]*(Error|Exception)\b)`)
)

// Quote returns the last lines of a program's output, for the end of a message. If they have only the stack of a crash, or
// what has followed it, the panic or the exception comes first.
func Quote(output string) string {
	output = strings.TrimSpace(output)
	if output == "" {
		return ""
	}
	lines := strings.Split(output, "\n")
	cut := max(0, len(lines)-linesShown)
	shown := lines[cut:]
	if causes := crashesBefore(lines, cut); len(causes) > 0 {
		shown = append(causes, slices.DeleteFunc(shown, isFrame)...)
	}
	text := strings.TrimRight(strings.Join(shown, "\n"), "\n")
	return "\n  | " + strings.ReplaceAll(Printable(text), "\n", "\n  | ")
}

// Shorten returns the end of a program's output, for a report. It keeps the message of a crash whose stack is longer.
func Shorten(output string) string {
	if len(output) <= bytesKept {
		return output
	}
	start := len(output) - bytesKept
	if strings.Contains(strings.TrimSpace(output[start:]), "\n") { // half a frame would look like a message
		start += strings.IndexByte(output[start:], '\n') + 1
	}
	causes := crashesBefore(strings.Split(output, "\n"), strings.Count(output[:start], "\n"))
	return strings.Join(append(causes, output[start:]), "\n")
}

// LastCrash returns the first line of the last panic or exception in a program's output, or "".
func LastCrash(output string) string {
	lines := strings.Split(output, "\n")
	crashes := findCrashes(lines)
	if len(crashes) == 0 {
		return ""
	}
	return strings.TrimSpace(lines[crashes[len(crashes)-1].message])
}

// crash is where a panic or an exception is in some lines. The lines from start to end show its message and where it arose.
type crash struct{ start, message, end int }

// crashesBefore returns the lines before a cut that show the last crashes, with a gap after each crash.
func crashesBefore(lines []string, cut int) (shown []string) {
	crashes := findCrashes(lines)
	next := 0
	for _, c := range crashes[max(0, len(crashes)-crashesShown):] {
		start, end := max(next, c.start), min(cut, c.end)
		if c.message >= cut || start >= end {
			continue
		}
		for _, line := range lines[start:end] {
			shown = append(shown, line[:min(len(line), bytesKept/linesShown)])
		}
		shown = append(shown, gap)
		next = end
	}
	return slices.Compact(shown)
}

// findCrashes finds the panics of Go, and the exceptions of Python, Java and Node.
func findCrashes(lines []string) (crashes []crash) {
	const goLines, pythonLines = 6, 3 // up to the first frame, and from the last one
	traceback := -1
	for i, line := range lines {
		switch {
		case strings.HasPrefix(line, "Traceback (most recent call last):"):
			traceback = i
		case traceback >= 0 && !strings.HasPrefix(line, " "):
			crashes = append(crashes, crash{max(traceback, i-pythonLines), i, i + 1})
			traceback = -1
		case goPanic.MatchString(line):
			crashes = append(crashes, crash{i, i, i + goLines})
		case i > 0 && atFrame.MatchString(line) && !atFrame.MatchString(lines[i-1]) && lines[i-1] != gap:
			message := messageBefore(lines, i)
			crashes = append(crashes, crash{message, message, i + 1})
		}
	}
	return crashes
}

// messageBefore returns the line with which the message of an exception begins. frame is the first line of its stack.
func messageBefore(lines []string, frame int) int {
	for i := frame - 1; i >= max(0, frame-messageLines) && !atFrame.MatchString(lines[i]); i-- {
		if exceptionName.MatchString(lines[i]) {
			return i
		}
	}
	return frame - 1
}

func isFrame(line string) bool { return atFrame.MatchString(line) || goFrame.MatchString(line) }
