package subtest

import (
	"io"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing" //nolint:depguard // This file follows the log of a test.
)

// DivertLog passes the lines that the tests of this process log to a function, instead of printing them. It calls fail for a
// line that fails its test. Both calls end before t.Log or t.Error returns, so that an os.Exit cannot overtake them.
//
// Package testing has no hook for that, and prints errors like other lines. So DivertLog replaces the private writer of
// -test.v. Without that flag, or with a release of Go that has other fields, it does nothing.
func DivertLog(t *testing.T, log func(line string), fail func()) {
	printer := field(reflect.ValueOf(t), "chatty")
	mu := pointerTo[sync.Mutex](field(printer, "lastNameMu"))
	writer := pointerTo[io.Writer](field(printer, "w"))
	if mu == nil || writer == nil {
		return
	}
	mu.Lock()
	defer mu.Unlock()
	*writer = &divertedLog{log: log, fail: fail}
}

// field takes a pointer to a struct. It returns the zero Value for anything else, or for an unknown name.
func field(pointer reflect.Value, name string) reflect.Value {
	if pointer.Kind() != reflect.Pointer || pointer.Elem().Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return pointer.Elem().FieldByName(name)
}

// pointerTo returns nil unless a field has the type T.
func pointerTo[T any](v reflect.Value) *T {
	if !v.IsValid() || v.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(v.Addr().UnsafePointer())
}

type divertedLog struct {
	log  func(line string)
	fail func()
}

// Write gets one line. Only those of a test's log are indented.
func (d *divertedLog) Write(line []byte) (int, error) {
	if text, isLogged := strings.CutPrefix(string(line), "    "); isLogged {
		d.log(strings.TrimSuffix(text, "\n"))
	}
	if isInFailingMethod() {
		d.fail()
	}
	return len(line), nil
}

var failingMethods = []string{"testing.(*common).Error", "testing.(*common).Errorf", "testing.(*common).Fatal", "testing.(*common).Fatalf"}

func isInFailingMethod() bool {
	counters := make([]uintptr, 16)
	frames := runtime.CallersFrames(counters[:runtime.Callers(1, counters)])
	for {
		frame, hasMore := frames.Next()
		if slices.Contains(failingMethods, frame.Function) {
			return true
		}
		if !hasMore {
			return false
		}
	}
}
