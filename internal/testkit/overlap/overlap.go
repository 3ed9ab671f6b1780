// Package overlap is for packages whose tests often wait in real time. By default, go test runs only as many tests at once as
// there are cores, so on a small machine two waiting tests would hold up all others.
package overlap

import (
	"flag"
	"runtime"
	"strconv"
)

const atOnce = 8

// Allow raises the default of -parallel. Call it in TestMain, before the flags are parsed.
func Allow() {
	if err := flag.Set("test.parallel", strconv.Itoa(max(atOnce, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
}
