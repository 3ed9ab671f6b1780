package sent

import (
	"bytes"
	"runtime"
	"strconv"
)

// Goroutine returns the number of the calling goroutine, for [Call.Caller]. Go reveals it only in a stack trace.
func Goroutine() int64 {
	var stack [32]byte // "goroutine 12 [running]:"
	text := bytes.TrimPrefix(stack[:runtime.Stack(stack[:], false)], []byte("goroutine "))
	digits, _, _ := bytes.Cut(text, []byte(" "))
	number, _ := strconv.ParseInt(string(digits), 10, 64) // 0 if a later Go changes the text, which a test notices
	return number
}
