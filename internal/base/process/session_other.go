//go:build unix && (!linux || otherunix)

package process

// hasProc is not set here, so ps and lsof are asked. With the tag otherunix, tests run that code on Linux.
const hasProc = false
