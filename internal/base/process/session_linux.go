//go:build !otherunix

package process

// hasProc is set where /proc shows processes and their sockets.
const hasProc = true
