package properties_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/command/properties"
)

func file(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEncodingsAndLineEnds(t *testing.T) {
	t.Parallel()
	const text = "first=ä\n# a comment \\\nd:e=f\n! another\n\n a = b \\\n   #c\\\\\ng h\nk\\=\\:\\u00e4=\\t\\x\\ä\\ud83d\\udd11\nempty=\nalone\\"
	want := map[string]string{"first": "ä", "a": `b #c\`, "d": "e=f", "g": "h", "k=:ä": "\txä🔑", "empty": "", "alone": ""}
	for _, e := range []encoding.Encoding{
		unicode.UTF8, unicode.UTF8BOM, charmap.ISO8859_1,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		for _, end := range []string{"\n", "\r\n", "\r"} {
			saved, err := e.NewEncoder().String(strings.ReplaceAll(text, "\n", end))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := properties.Read(file(t, saved)); err != nil || !maps.Equal(got, want) {
				t.Errorf("%v with %q: %q, %v", e, end, got, err)
			}
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	for says, text := range map[string]string{
		`line 2: \u needs`: "a=b\npassword=secret\\user",
		"UTF-16":           "a\x00=\x00b\x00",
		"too large":        strings.Repeat("secret", 1<<20),
	} {
		if _, err := properties.Read(file(t, text)); err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want %s", err, says)
		}
	}
}

func TestResolve(t *testing.T) {
	t.Parallel()
	path := file(t, "key=from a file")
	withColon := file(t, `db\:password=secret`)
	for _, c := range []struct{ class, value, want, says string }{
		{"", " a ${env:SET} b ", "a secret b", ""},
		{"", "${p:SET}${env:UNSET}", "${p:SET}${env:UNSET}", ""},
		{"org.apache.kafka.common.config.provider.EnvVarConfigProvider ", "${p:SET}", "secret", ""},
		{"FileConfigProvider", "${p:" + path + ":key}", "from a file", ""},
		{"FileConfigProvider", "${p:" + withColon + ":db:password}", "secret", ""},
		{"FileConfigProvider", `${p:Q:\missing:key}`, "", `open Q:\missing:`},
		{"DirectoryConfigProvider", "${p:" + filepath.Dir(path) + ":file}", "key=from a file", ""},
		{"EnvVarConfigProvider", "${p:UNSET}", "", "a: ${p:UNSET}: it is not set"},
		{"com.example.Vault", "${p:SET}", "", "unknown config provider"},
	} {
		all := map[string]string{"config.providers.p.class": c.class, "a": c.value}
		err := properties.Resolve(all, func(name string) string { return map[string]string{"SET": "secret"}[name] })
		if all["a"] != c.want || (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%+v: %q, %v", c, all["a"], err)
		}
	}
}

func FuzzEscape(f *testing.F) {
	for _, value := range []string{" a\\", "=ä🔑\r\nb=c", `\u12`, "\xff\\\xff"} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		_, _ = properties.Parse(value) // must not panic
		got, err := properties.Parse("key=" + escape.Property(value))
		if err != nil || len(got) != 1 || utf8.ValidString(value) && got["key"] != value {
			t.Errorf("%q came back as %q, %v", value, got, err)
		}
	})
}

func TestFileMayHaveExactlyItsLimit(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("#", 4<<20)
	if _, err := properties.ReadText(file(t, text)); err != nil {
		t.Error(err)
	}
	if _, err := properties.ReadText(file(t, text+"#")); err == nil || !strings.Contains(err.Error(), "4 MiB") {
		t.Errorf("one byte more: %v", err)
	}
}
