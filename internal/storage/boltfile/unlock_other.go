//go:build !unix

package boltfile

import "os"

// Unlock does nothing, because child processes do not inherit files here.
func Unlock(*os.File) {}
