//go:build !linux

package boltfile

// PunchHoles does nothing on this system.
func PunchHoles(string, int64) error { return nil }

// HasRoom only matters where [PunchHoles] has an effect.
func HasRoom(string) bool { return true }
