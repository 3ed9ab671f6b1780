package kafka

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOldReleasesAreNamed(t *testing.T) {
	t.Parallel()
	for version, old := range map[string]bool{"2.8.2": true, "3.7.2": true, "3.9.1": false, "4.1.0": false, "10.0.0": false} {
		home := t.TempDir()
		for _, jar := range []string{"kafka_2.13-", "kafka-server-"} {
			if err := os.WriteFile(filepath.Join(home, jar+version+".jar"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := findJars(home); (err != nil) != old || old && !strings.Contains(err.Error(), version+" in "+home+" is too old") {
			t.Errorf("%s: %v", version, err)
		}
	}
}
