//go:build !linux && !darwin

package recordapi

// volume returns -1: the size of a volume is unknown here.
func volume(string) (total, usable int64) { return -1, -1 }
