// Package paths finds files by their names.
package paths

import (
	"os"
	"path/filepath"
)

// Matching returns the sorted paths of the entries of a directory whose names match a pattern. Unlike [filepath.Glob], it
// does not take brackets in the path of the directory for a pattern. A directory that cannot be read has no entries.
func Matching(dir, pattern string) (found []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if matches, _ := filepath.Match(pattern, e.Name()); matches {
			found = append(found, filepath.Join(dir, e.Name()))
		}
	}
	return found
}
