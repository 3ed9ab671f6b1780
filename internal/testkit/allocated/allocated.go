// Package allocated measures work by the memory that it allocates, which does not depend on how busy the machine is.
package allocated

import "runtime"

// Bytes returns how much the whole process allocates while f runs. The calling test must not be parallel.
func Bytes(f func()) int64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int64(after.TotalAlloc - before.TotalAlloc)
}
