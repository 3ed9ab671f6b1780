//go:build !linux

package boltfile

// AddressSpaceIsLimited reports false, because only the limit of Linux is known.
func AddressSpaceIsLimited() bool { return false }
