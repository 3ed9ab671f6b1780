package adapter

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

func TestExitErrorTellsCrashesFromErrors(t *testing.T) {
	t.Parallel()
	const traceback = "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n"
	for _, c := range []struct {
		code      int
		log, ends string
		isCrash   bool
	}{
		{1, traceback + "TypeError: no text\nclosing\n\nminikafka: uncaught TypeError: no text\nclosed\n", "1: TypeError: no text", true},
		{1, traceback + "TypeError: no text\n%4|1.2|TERMINATE|rdkafka#producer-1| Producer terminating\n", "1: TypeError: no text", true},
		{1, "TypeError: null\n    at close (a.js:1:1)\n\nNode.js v20.20.2\nnpm error code 1\n", "1: TypeError: null", true},
		{1, "Exception in thread \"main\" java.lang.NullPointerException\n\tat a.b(A.java:1)\nIOException: logged\n\tat a.c(A.java:2)\n", "NullPointerException", true},
		{1, "Node.js v20.20.2 starts\nTypeError: null\n    at close (a.js:1:1)\n\nNode.js v20.20.2\n", "1: TypeError: null", true},
		{1, "no brokers\nexit status 3\n", "1: no brokers", false},
		{1, "no brokers\nwarning: GOCOVERDIR not set, no coverage data emitted\n", "1: no brokers", false},
		{1, "signal: killed\n", "signal: killed", true},
		{1, traceback + "AttributeError: no close\n", "AttributeError: no close", true},
		{1, traceback + "NoBrokersAvailable\n", "NoBrokersAvailable", false},
		{1, traceback + "TypeError: handled\nno brokers, giving up\n", "no brokers, giving up", false},
		{1, "TypeError: null\n    at close (a.js:1:1)\n\nNode.js v20.20.2\n", "TypeError: null", true},
		{1, "KafkaJSError: refused\n    at connect (a.js:1:1)\n\nNode.js v20.20.2\n", "KafkaJSError: refused", false},
		{1, "Exception in thread \"main\" java.lang.NullPointerException\n\tat Shop.close(Shop.java:1)\n", "NullPointerException", true},
		{1, "Exception in thread \"main\" org.apache.kafka.common.KafkaException\n\tat Shop.open(Shop.java:1)\n", "KafkaException", false},
		{2, "panic: send on closed channel\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:1 +0x1\n", "closed channel", true},
		{2, "panic: no brokers\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:1 +0x1\n", "panic: no brokers", false},
	} {
		err := exit{code: c.code, log: c.log}.explain("the adapter")
		if _, isCrash := errors.AsType[*workload.Crash](err); isCrash != c.isCrash || !strings.HasSuffix(err.Error(), c.ends) {
			t.Errorf("%q gives %#v", c.log, err)
		}
	}
}

func TestDeathByASignalIsACrash(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no signals")
	}
	for e, want := range map[exit]bool{
		{code: 128}: false, {code: 130}: false, {code: 143}: false, {code: 150}: false, {code: 160}: false, {code: 255}: false,
		{code: 131}: true, {code: 137}: true, {code: 139}: true, {code: 141}: true, {code: 159}: true,
		{code: 129, isSignaled: true}: false, {code: 130, isSignaled: true}: false, {code: 143, isSignaled: true}: false,
		{code: 134, isSignaled: true}: true, {code: 162, isSignaled: true}: true,
	} {
		if _, isCrash := errors.AsType[*workload.Crash](e.explain("it")); isCrash != want {
			t.Errorf("%+v: got a crash: %v, want %v", e, isCrash, want)
		}
	}
}

func TestLineOfALogIsNoCrashOfGo(t *testing.T) {
	t.Parallel()
	var p TestProcess
	p.hasArrived.Store(true)
	const line = "12:00:00 fatal error: no brokers\n"
	for log, want := range map[string]bool{line: false, line + "\ngoroutine 1 [running]:\n": true} {
		if _, isCrash := errors.AsType[*workload.Crash](p.explain(exit{code: 2, log: log})); isCrash != want {
			t.Errorf("%q: got a crash: %v, want %v", log, isCrash, want)
		}
	}
}

func FuzzExit(f *testing.F) {
	f.Add("Exception in thread \"main\" a\n\tat b\nNode.js v1\n...panic: c\ngoroutine 1\n")
	f.Fuzz(func(t *testing.T, log string) {
		var p TestProcess
		p.hasArrived.Store(true)
		if err := p.explain(exit{code: 2, log: log}); err == nil || strings.Contains(err.Error(), "\n") {
			t.Errorf("got %q, want an error of one line", err)
		}
	})
}
