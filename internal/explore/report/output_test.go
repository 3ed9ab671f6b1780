package report

import (
	"strings"
	"testing"
)

func TestOutputShowsTheCauseOfACrash(t *testing.T) {
	t.Parallel()
	const (
		goFrames   = "main.(*app).connect(0x49e3a0?)\n\t/src/app.go:3 +0x2d\n"
		javaFrames = "\tat org.example.App.connect(App.java:1)\n"
		nodeFrames = "    at connect (/src/app.js:3:27)\n"
	)
	for name, c := range map[string]struct{ before, repeated, after, want string }{
		"Go":            {"starting\npanic: no brokers\n\ngoroutine 1 [running]:\n", goFrames, "exit status 2\n", "panic: no brokers"},
		"Go's runtime":  {"fatal error: concurrent map writes\n\n", "goroutine 7 [sleep]:\n" + goFrames + "\n", "", "fatal error: concurrent map writes"},
		"Java":          {"Exception in thread \"main\" a.Failure: no\nbrokers\n", javaFrames, "", `Exception in thread "main" a.Failure: no`},
		"Java's causes": {"a.KafkaException: failed\n" + javaFrames + "Caused by: a.Config: no brokers\n", javaFrames, "\t... 9 more\n", "Caused by: a.Config: no brokers"},
		"Node":          {"app.js:3\n  ^\n\nRetriesExceeded: no brokers\n", nodeFrames, "  code: 1\n}\n\nNode.js v20\n", "RetriesExceeded: no brokers"},
		"Python": {
			"Traceback (most recent call last):\n  File \"app.py\", line 7, in <module>\n    connect()\nNoBrokers: none\n", "closing a client\n", "", "NoBrokers: none",
		},
	} {
		for _, repeats := range []int{1, 20, 5000} {
			output := Shorten(c.before + strings.Repeat(c.repeated, repeats) + c.after)
			quote := Quote(output)
			if strings.Count(quote, "\n  | "+c.want+"\n") != 1 || strings.Count(quote, "\n") > 2*linesShown || len(output) > 2*bytesKept {
				t.Errorf("%s, %d times: want %q once in a few lines, got:%s", name, repeats, c.want, quote)
			}
			if repeats > 1 && strings.Count(quote, "connect") > 2 {
				t.Errorf("%s, %d times: the end of the stack is shown:%s", name, repeats, quote)
			}
			if got := LastCrash(output); got != c.want {
				t.Errorf("%s, %d times: the last crash is %q, want %q", name, repeats, got, c.want)
			}
		}
	}
}

func TestOutputWithoutACrashShowsItsLastLines(t *testing.T) {
	t.Parallel()
	output := Shorten(strings.Repeat("an Error that is only logged\n", 5000) + strings.Repeat("step(1)\n", linesShown))
	if got, want := Quote(output), strings.Repeat("\n  | step(1)", linesShown); got != want || len(output) > bytesKept {
		t.Errorf("of %d bytes, got:%s\nwant:%s", len(output), got, want)
	}
}

func FuzzOutput(f *testing.F) {
	f.Add("panic: a\n\tat b\nTraceback (most recent call last):\nc\n\x1b[2J", 2000)
	f.Fuzz(func(t *testing.T, text string, repeats int) {
		output := Shorten(strings.Repeat(text, min(max(repeats, 1), 2000)))
		if quote := Quote(output); strings.Contains(quote, "\x1b") || strings.Contains(LastCrash(output), "\n") {
			t.Errorf("the quote is %q, and the last crash %q", quote, LastCrash(output))
		}
	})
}
