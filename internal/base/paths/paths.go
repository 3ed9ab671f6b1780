// Package paths finds files by their names.
package paths

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Matching returns the sorted paths of the entries of a directory whose names match a pattern. Unlike [filepath.Glob], it
// does not take brackets in the path of the directory for a pattern. A directory that cannot be read has no entries.
func Matching(dir, pattern string) (found []string) {
	names, _ := fs.Glob(os.DirFS(dir), pattern)
	for _, name := range names {
		found = append(found, filepath.Join(dir, name))
	}
	return found
}
