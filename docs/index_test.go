package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedLinks are the pages and headings that any release has named. Users may still have such a link.
var releasedLinks = []string{
	// Messages and help texts have printed these.
	"docs/CLIENTS.md",
	"docs/CONFIGS.md",
	"docs/EXPLORE.md",
	"docs/FOUND.md",
	"docs/GO.md#virtual-time",
	"docs/PRODUCER.md",
	"docs/STRICT.md",
	"docs/evidence/FOUND.md",
	"docs/reference/CONFIGS.md",

	// Comments, which go doc prints, have named these.
	"ARCHITECTURE.md",
	"CONTRIBUTING.md",
	"docs/AUDIT.md",
	"docs/CONFORMANCE.md",
	"docs/KFAKE.md",
	"docs/LOSSES.md",
	"docs/RECOVERY.md",
	"docs/TUTORIAL.md",
	"docs/evidence/CONFORMANCE.md",
	"docs/reference/ACCIDENTS.md",
	"docs/reference/AUDIT.md",
	"docs/reference/DATA.md",
	"docs/reference/EXPLORE.md",
	"docs/reference/FIXTURES.md",
	"docs/reference/GO.md#virtual-time",
	"docs/reference/TESTS.md",

	// The descriptions of the packages for Python and Node have linked to these.
	"docs/ACCIDENTS.md",
	"docs/COMMAND.md",
	"docs/EXPLORE.md#accept-an-exception",
	"docs/EXPLORE.md#in-tests",
	"docs/EXPLORE.md#what-a-pass-means",
	"docs/LOSSES.md#a-safe-config-for-each-library",
	"docs/LOSSES.md#the-ten-rules",
	"docs/RECOVERY.md#node",
	"docs/RECOVERY.md#python",
	"docs/SECURITY.md#programs-in-other-languages",
	"docs/STRICT.md#a-consumer",
	"docs/STRICT.md#exceptions",
	"docs/STRICT.md#not-tested",
	"docs/STRICT.md#read-a-failure",
	"docs/STRICT.md#the-ten-rules",
	"docs/STRICT.md#what-a-pass-means",
	"docs/STRICT.md#what-to-send",
	"docs/STRICT.md#write-the-test",
	"docs/reference/AUDIT.md#records-that-never-reach-a-broker",
	"docs/reference/AUDIT.md#sent",
	"docs/reference/NODE.md",
	"docs/reference/PYTHON.md",
	"docs/reference/PYTHON.md#explore-under-pytest",
	"docs/reference/SECURITY.md#programs-in-other-languages",
	"docs/reference/SHARING.md",
	"docs/reference/SHARING.md#check-for-lost-records",
	"docs/reference/SHARING.md#one-broker-or-three",

	// Other pages have linked to these sections, which have moved.
	"ARCHITECTURE.md#differences-from-kafka",
	"CONTRIBUTING.md#data-directories",
	"CONTRIBUTING.md#systems",
	"CONTRIBUTING.md#tests",
	"CONTRIBUTING.md#the-audit",
	"CONTRIBUTING.md#where-to-change-what",
	"docs/EXPLORE.md#figures",
	"docs/GO.md#the-same-test-on-a-real-kafka",
	"docs/GO.md#timeouts",
	"docs/PRODUCER.md#order",
	"docs/PRODUCER.md#recovery",
	"docs/PRODUCER.md#start-and-close",
	"docs/PRODUCER.md#what-it-sends",
	"docs/RECIPES.md#docker",
}

func TestReleasedLinksLeadSomewhere(t *testing.T) {
	t.Chdir(repository)
	for _, link := range releasedLinks {
		checkLink(t, "a release", link)
	}
}

func TestIndexHasEveryPage(t *testing.T) {
	index := read(t, "README.md")
	for _, pattern := range []string{"*.md", "*/*.md"} {
		pages, err := filepath.Glob(pattern)
		if err != nil || len(pages) == 0 {
			t.Fatalf("no pages match %s: %v", pattern, err)
		}
		for _, page := range pages {
			hasMoved := !strings.HasPrefix(read(t, page), "# ") // Such a page has only a link to its new place.
			if page != "README.md" && !hasMoved && !strings.Contains(index, "]("+filepath.ToSlash(page)) {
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
