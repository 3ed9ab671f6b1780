// Package callsite words a failure for the test that gets it. A site is a line of that test, such as "orders_test.go:31".
// Its file shows the test's language. The site "" stands for a command in a shell.
package callsite

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"strings"
)

// OfCaller returns the site from which the calling function was called.
func OfCaller() string {
	_, file, line, _ := runtime.Caller(2)
	return fmt.Sprintf("%s:%d", path.Base(file), line)
}

// OfPanic returns the innermost calls of a goroutine that panics, without those of Go's runtime and of Explore.
// Call it in the function that recovers.
func OfPanic() (stack []string) {
	const thisAndItsCaller = 3
	counters := make([]uintptr, 20)
	frames := runtime.CallersFrames(counters[:runtime.Callers(thisAndItsCaller, counters)])
	for frame, _ := frames.Next(); frame.PC != 0; frame, _ = frames.Next() {
		isWorker := strings.Contains(frame.Function, "/explore/workload.(*Run).") || strings.Contains(frame.Function, "/explore/adapter.(*Child).")
		isService := strings.Contains(frame.Function, "/explore/servicetest.")
		isCaller := strings.HasPrefix(frame.Function, "github.com/minikafka/minikafka.") || isWorker || isService
		isOurs := len(stack) > 0 && isCaller
		if !isOurs && !strings.HasPrefix(frame.Function, "runtime.") {
			stack = append(stack, fmt.Sprintf("%s (%s:%d)", path.Base(frame.Function), frame.File, frame.Line))
		}
	}
	return stack
}

// Prefix puts a site before a text, as compilers do.
func Prefix(site, text string) string {
	if site == "" {
		return text
	}
	return site + ": " + text
}

// methods have the names of minikafka's Go methods in Python, and in the other languages.
var methods = map[string]struct{ python, others string }{
	"Sent":          {"sent", "sent"},
	"Expect":        {"expect", "expect"},
	"Accept":        {"accept", "accept"},
	"Produce":       {"produce", "produce"},
	"FirstRun":      {"first_run", "firstRun"},
	"RequireNoLoss": {"require_no_loss", "requireNoLoss"},
}

// Method returns the name that one of minikafka's Go methods has in the language of a site.
func Method(site, name string) string {
	switch {
	case isGo(site):
		return name
	case isPython(site):
		return methods[name].python
	}
	return methods[name].others
}

// ReturnUnlessFirstRun returns the line that ends all runs of a test but the first, in the language of a site.
func ReturnUnlessFirstRun(site string) string {
	switch {
	case isGo(site):
		return "if !c.FirstRun() { return }"
	case isPython(site):
		return "if not kafka.first_run: return"
	case ofJVM.MatchString(site):
		return "if (!kafka.firstRun()) return;"
	}
	return "if (!kafka.firstRun) return"
}

var ofJVM = regexp.MustCompile(`\.(java|kt|scala|groovy):`)

// BrokerConfig returns what sets a broker config with a numeric value in the language of a site.
func BrokerConfig(site, name string, value int) string {
	switch {
	case isGo(site):
		return fmt.Sprintf(`minikafka.Config(%q, "%d")`, name, value)
	case isPython(site):
		return fmt.Sprintf("configs={%q: %d}", name, value)
	}
	return fmt.Sprintf("the option --set=%s=%d", name, value)
}

// Option returns an option of an exploration that takes a list. Go has a field for it, and the other languages have a flag.
func Option(site, field, flag string, values ...string) string {
	if isGo(site) {
		return fmt.Sprintf("%s: %#v", field, values)
	}
	return flag + "=" + strings.Join(values, ",")
}

// OptionName returns the name of an option of an exploration: its field in Go, and otherwise its flag.
func OptionName(site, field, flag string) string {
	if isGo(site) {
		return field
	}
	return flag
}

func isPython(site string) bool { return strings.Contains(site, ".py:") }

func isGo(site string) bool { return strings.Contains(site, ".go:") }

// Records names some of a number of records, and their place: `"a", "b" and 3 more in orders/0`. The place may be "".
func Records(quotes []string, count int64, place string) string {
	text := strings.Join(quotes, ", ")
	if more := count - int64(len(quotes)); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if place != "" {
		text += " in " + place
	}
	return text
}

// ThoughSent ends the first line of a loss.
const ThoughSent = ", though no error was reported"
