package places

import (
	"fmt"
	"path"
	"runtime"
	"strconv"
	"strings"
)

// OfDump says where the threads of another process are. text has the stacks that Go prints at a fatal signal, Python's
// faulthandler at the same, or a JVM at SIGQUIT. Other lines are left out.
func OfDump(text string) []string { return describe(parseDump(text)) }

// OfCrash returns the calls of the goroutine that has ended a process in Go, as they are shown for a panic that was recovered.
func OfCrash(text string) (lines []string) {
	for _, s := range parseDump(text) {
		for _, call := range s.calls {
			if !isOurs(call) && !strings.HasPrefix(call.Function, "runtime.") {
				lines = append(lines, fmt.Sprintf("%s (%s:%d)", path.Base(call.Function), call.File, call.Line))
			}
		}
		if len(lines) > 0 {
			break
		}
	}
	return lines[:min(len(lines), maxLines)]
}

func parseDump(text string) (stacks []stack) {
	previous := ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if beginsThread(line) {
			stacks = append(stacks, stack{goroutines: 1, isTask: strings.HasPrefix(line, "Task ")})
		} else if call, is := parseCall(previous, line); is && len(stacks) > 0 {
			last := &stacks[len(stacks)-1]
			last.calls = append(last.calls, call)
		}
		previous = line
	}
	return stacks
}

func beginsThread(line string) bool {
	ofPython := strings.HasSuffix(line, "(most recent call first):")
	ofJava := strings.HasPrefix(line, `"`) && strings.Contains(line, " tid=")
	return ofPython || ofJava || strings.HasPrefix(line, "goroutine ")
}

// parseCall reads a line of a stack. Go names the function in the previous line.
func parseCall(previous, line string) (call runtime.Frame, is bool) {
	var number string
	switch {
	case strings.HasPrefix(line, `  File "`): //   File "shop.py", line 17 in place
		call.File, line, _ = strings.Cut(strings.TrimPrefix(line, `  File "`), `", line `)
		number, call.Function, _ = strings.Cut(line, " in ")
	case strings.HasPrefix(line, "\tat "): // at shop.Shop.place(Shop.java:17)
		call.Function, line, _ = strings.Cut(strings.TrimPrefix(line, "\tat "), "(")
		call.File, number, _ = strings.Cut(strings.TrimSuffix(line, ")"), ":")
	case strings.HasPrefix(line, "\t") && strings.HasSuffix(previous, ")"): // /shop/shop.go:17 +0x1d
		call.Function = previous[:max(0, strings.LastIndex(previous, "("))]
		colon := max(1, strings.LastIndex(line, ":"))
		call.File = line[1:colon]
		number, _, _ = strings.Cut(strings.TrimPrefix(line[colon:], ":"), " ")
	}
	var err error
	call.Line, err = strconv.Atoi(number)
	return call, err == nil
}
