package control

import "io/fs"

// isOwn is always true, because each user has a temporary directory of their own.
func isOwn(fs.FileInfo) bool { return true }
