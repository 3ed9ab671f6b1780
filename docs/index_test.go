package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestIndexHasEveryPage(t *testing.T) {
	index := read(t, "README.md")
	for _, pattern := range []string{"*.md", "*/*.md"} {
		pages, err := filepath.Glob(pattern)
		if err != nil || len(pages) == 0 {
			t.Fatalf("no pages match %s: %v", pattern, err)
		}
		for _, page := range pages {
			if page != "README.md" && !strings.Contains(index, "]("+filepath.ToSlash(page)) {
				t.Errorf("docs/README.md does not link to %s", page)
			}
		}
	}
}

// The long targets are those in parentheses in the guide's table of folders, and all in its table of long tests.
func TestWeeklyWorkflowRunsTheLongTargets(t *testing.T) {
	t.Chdir(repository)
	folders, rest, _ := strings.Cut(read(t, "docs/maintainers/TESTING.md"), "\n## Other long tests\n")
	longTests, _, _ := strings.Cut(rest, "\n## ")
	cells := slices.Concat(captured("\\((`[^|]*`)\\) \\|\n", folders), captured("\\| (`[^|]*`) \\|\n", longTests))
	promised := captured("`(.+?)`", strings.Join(cells, " "))

	_, matrix, _ := strings.Cut(read(t, ".github/workflows/searches.yml"), " target:\n")
	matrix, _, _ = strings.Cut(matrix, "include:")
	run := captured(`- (.+)`, matrix)

	slices.Sort(promised)
	slices.Sort(run)
	if promised = slices.Compact(promised); len(run) == 0 || !slices.Equal(promised, run) {
		t.Errorf("TESTING.md promises the long targets\n%q, but searches.yml runs\n%q", promised, run)
	}
}

// captured returns the first group of each match.
func captured(pattern, text string) (groups []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

func TestGuideToTheSuitesHasEveryFolder(t *testing.T) {
	t.Chdir(repository)
	guide := read(t, "docs/maintainers/TESTING.md")
	entries, err := os.ReadDir("integration")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		name := entry.Name()
		if entry.IsDir() && !strings.HasPrefix(name, ".") && !strings.Contains(guide, "\n| ["+name+"](../../integration/"+name+")") {
			t.Errorf("docs/maintainers/TESTING.md has no row for integration/%s", name)
		}
	}
}
