package datadir

// inheritAccess does nothing: a new file gets the permissions of its directory.
func inheritAccess(_, _ string) {}
