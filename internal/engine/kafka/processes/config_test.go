package processes

import (
	"os"
	"strings"
	"testing"
)

func TestPropertiesAreEscaped(t *testing.T) {
	t.Parallel()
	n := &node{dir: t.TempDir()}
	if err := n.write(&Cluster{config: Config{Properties: map[string]string{"log.dirs": `C:\users\tést`}}}); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(n.file("server.properties")); !strings.Contains(string(text), `log.dirs=C:\\users\\t\u00e9st`) {
		t.Errorf("%s%v", text, err)
	}
}
