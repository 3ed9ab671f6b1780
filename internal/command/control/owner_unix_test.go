//go:build unix

package control

import (
	"os"
	"strings"
	"testing"
)

func TestDirectoryOfAnotherUserIsRefused(t *testing.T) {
	t.Parallel()
	parent := testEnv(t)("XDG_RUNTIME_DIR")
	for variable, isRefused := range map[string]bool{"TMPDIR": true, "XDG_RUNTIME_DIR": false} {
		env := func(name string) string { return map[string]string{variable: parent}[name] }
		dir, err := userDir(env)
		must(t, err)
		if os.Chown(dir, os.Geteuid()+1, -1) != nil {
			t.Skip("only root can give a directory away")
		}
		c, err := Listen(env, "", "")
		if err == nil {
			c.Close()
		}
		if (err != nil) != isRefused || (isRefused && !strings.Contains(err.Error(), dir+" belongs to another user")) {
			t.Errorf("in %s: got %v, want a refusal: %v", variable, err, isRefused)
		}
	}
}
