package defects_test

import (
	"os"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

// alsoWith runs the calling test a second time, with an old release of a Go library that has the defect. This happens in a
// process of its own, where alsoWith returns true.
func alsoWith(t *testing.T, release string) (affected bool) {
	t.Helper()
	const marker = "MINIKAFKA_AFFECTED_RELEASE"
	if os.Getenv(marker) != "" {
		return true
	}
	test := t.Name()
	t.Run(release, func(t *testing.T) {
		modfile := install.GoRelease(t, t.TempDir(), release)
		t.Log(install.Output(t, "env", marker+"="+release, "go", "test", modfile, "-vet=off", "-count=1", "-v", "-run=^"+test+"$", "."))
	})
	return false
}
