package docs_test

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/golden"
)

// TestRecoveryShowsTheCodeThatRuns compares docs/RECOVERY.md with the tests in integration/recovery.
func TestRecoveryShowsTheCodeThatRuns(t *testing.T) {
	t.Chdir(repository)
	// The Go tests fail for some shops, so their source has names that go test does not run.
	asUsersWriteIt := strings.NewReplacer("package recovery", "package shop", "func test", "func Test")
	for language, file := range map[string]string{
		"go":     "recovery_test.go",
		"python": "programs/test_recovery.py",
		"js":     "programs/recovery.test.js",
		"java":   "programs/RecoveryTest.java",
	} {
		block := golden.File{Path: "docs/RECOVERY.md", Part: golden.Between("```"+language+"\n", "```\n")}
		block.Check(t, asUsersWriteIt.Replace(read(t, "integration/recovery/"+file)))
	}
}
