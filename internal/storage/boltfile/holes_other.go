//go:build !linux

package boltfile

// PunchHoles does nothing on this system.
func PunchHoles(string) error { return nil }
