package sent

import (
	"bytes"
	"runtime"
	"strconv"
	"unsafe"
)

// ThisGoroutine as [Call.Caller] stands for the goroutine that calls [Calls.Add].
const ThisGoroutine = -1

// goroutines finds the number of the calling goroutine. Go reveals it only in a stack trace, which costs fifty times as much
// as the rest of a call. But goroutines that run at the same time have their stacks at different addresses. So a goroutine
// that has made many calls from one address is recognized by it, and only looked up now and then, because another one may
// get its stack after it has ended.
type goroutines map[uintptr]*goroutine

type goroutine struct {
	number int64
	calls  int
}

// A goroutine is looked up for each of its first exactCalls, and then at an interval. So only after that many calls can the
// first calls of its successor count as its own.
const (
	exactCalls  = 10_000
	lookUpEvery = 100
)

func (all goroutines) current() int64 {
	var onStack byte
	address := uintptr(unsafe.Pointer(&onStack)) //nolint:gosec // The address is only compared.
	g := all[address]
	if g == nil || g.calls < exactCalls || g.calls%lookUpEvery == 0 {
		if number := goroutineNumber(); g == nil || g.number != number {
			g = &goroutine{number: number}
			all[address] = g
		}
	}
	g.calls++
	return g.number
}

func goroutineNumber() int64 {
	var stack [32]byte // "goroutine 12 [running]:"
	text := bytes.TrimPrefix(stack[:runtime.Stack(stack[:], false)], []byte("goroutine "))
	digits, _, _ := bytes.Cut(text, []byte(" "))
	number, _ := strconv.ParseInt(string(digits), 10, 64) // 0 if a later Go changes the text, which a test notices
	return number
}
