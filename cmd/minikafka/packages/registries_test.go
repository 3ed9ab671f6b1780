package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/mail"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// builderOf returns a builder whose commands are small files.
func builderOf(t *testing.T, version string) builder {
	t.Chdir("../../..")
	b := builder{version: version, platforms: platforms(), dist: t.TempDir()}
	for _, p := range b.platforms {
		succeed(t, os.MkdirAll(filepath.Dir(b.binary(p)), 0o700))
		succeed(t, os.WriteFile(b.binary(p), []byte(p.node), 0o600))
	}
	return b
}

// checkLinks checks that the links of a description lead to files that the tag has.
func checkLinks(t *testing.T, description []byte, version string) {
	t.Helper()
	links := regexp.MustCompile(`\]\(([^)#]*)`).FindAllSubmatch(description, -1)
	if len(links) == 0 {
		t.Error("the description has no links")
	}
	for _, link := range links {
		page, isOurs := strings.CutPrefix(string(link[1]), repository+"/blob/v"+version+"/")
		if isOurs {
			_, err := os.Stat(page)
			succeed(t, err)
		} else if !strings.HasPrefix(page, "https://") {
			t.Errorf("the link to %q does not work in a registry", page)
		}
	}
}

func TestPythonVersions(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{
		"0.1.0": "0.1.0", "1.2.3-rc.10": "1.2.3rc10", "1.2.3-rc1": "1.2.3rc1", "1.2.3-alpha": "1.2.3a0", "1.2.3-beta.2": "1.2.3b2",
		"1.2": "", "1.2.3-1": "", "1.2.3-rc.01": "", "1.2.3-SNAPSHOT": "", "1.2.3+local": "",
	} {
		if got, err := pythonVersion(version); got != want || (err == nil) != (want != "") {
			t.Errorf("%s gives %q and %v, want %q", version, got, err, want)
		}
	}
}

// The rules are those of github.com/pypi/warehouse, in forklift/legacy.py and metadata.py, and utils/zipfiles.py and wheel.py.
func TestRulesOfPyPI(t *testing.T) {
	b := builderOf(t, "0.1.0-rc.1")
	succeed(t, b.python())
	const info = "minikafka-0.1.0rc1.dist-info/"
	allowedTags := regexp.MustCompile(`^(((many|musl)linux_\d+_\d+_(x86_64|aarch64)|macosx_1[1-5]_0_(x86_64|arm64)|win_(amd|arm)64)\.?)+$`)
	for _, p := range b.platforms {
		if !allowedTags.MatchString(p.wheel) {
			t.Errorf("PyPI does not know the platform %s", p.wheel)
		}
		wheel, err := zip.OpenReader(filepath.Join(b.dist, "minikafka-0.1.0rc1-py3-none-"+p.wheel+".whl"))
		succeed(t, err)
		defer wheel.Close()
		record, err := fs.ReadFile(wheel, info+"RECORD")
		succeed(t, err)
		unseen := string(record)
		for _, f := range wheel.File {
			const dataDescriptor = 1 << 3
			if f.Flags&dataDescriptor != 0 || f.Comment != "" || f.Method != zip.Deflate {
				t.Errorf("PyPI refuses the header %+v", f.FileHeader)
			}
			content, err := fs.ReadFile(wheel, f.Name)
			succeed(t, err)
			sum := sha256.Sum256(content)
			line := fmt.Sprintf("%s,sha256=%s,%d\n", f.Name, base64.RawURLEncoding.EncodeToString(sum[:]), len(content))
			unseen = strings.Replace(unseen, line, "", 1)
		}
		if unseen != info+"RECORD,,\n" || strings.Count(string(record), "\n") != len(wheel.File) {
			t.Errorf("RECORD does not list exactly the files:\n%s", record)
		}
		text, err := fs.ReadFile(wheel, info+"METADATA")
		succeed(t, err)
		metadata, err := mail.ReadMessage(strings.NewReader(string(text)))
		succeed(t, err)
		if h := metadata.Header; h.Get("Name") != "minikafka" || h.Get("Version") != "0.1.0rc1" || len(h.Get("Summary")) > 512 {
			t.Errorf("PyPI refuses the metadata %v", h)
		}
		checkLinks(t, text, b.version)
	}
}

// The rules are those of lib/commands/publish.js in npm 11.
func TestRulesOfNpm(t *testing.T) {
	for version, tag := range map[string]string{"0.1.0": "", "0.1.0-rc.1": "next"} {
		t.Run(version, func(t *testing.T) {
			b := builderOf(t, version)
			succeed(t, b.node())
			files := readTar(t, filepath.Join(b.dist, "minikafka-"+version+".tgz"))
			var manifest struct {
				Version, Main, Types, Bin string
				Private                   bool
				PublishConfig             struct{ Tag string }
			}
			succeed(t, json.Unmarshal(files["package/package.json"], &manifest))
			if manifest.Version != version || manifest.Private || manifest.PublishConfig.Tag != tag {
				t.Errorf("package.json has %+v, want the tag %q", manifest, tag)
			}
			for _, name := range []string{manifest.Main, manifest.Types, manifest.Bin} {
				if files["package/"+name] == nil {
					t.Errorf("%q is missing", name)
				}
			}
			checkLinks(t, files["package/README.md"], version)
		})
	}
}

func readTar(t *testing.T, path string) map[string][]byte {
	t.Helper()
	packed, err := os.Open(path)
	succeed(t, err)
	defer packed.Close()
	unpacked, err := gzip.NewReader(packed)
	succeed(t, err)
	files := map[string][]byte{}
	for archive := tar.NewReader(unpacked); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		succeed(t, err)
		files[header.Name], err = io.ReadAll(archive)
		succeed(t, err)
	}
}

// The rules are those of central.sonatype.org/publish/requirements. .ci/publishing checks the jars and their signatures.
func TestRulesOfMavenCentral(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(sdk + "java/pom.xml")
	succeed(t, err)
	var required struct {
		Group               string `xml:"groupId"`
		Artifact            string `xml:"artifactId"`
		Version             string `xml:"version"`
		Name                string `xml:"name"`
		Description         string `xml:"description"`
		URL                 string `xml:"url"`
		License             string `xml:"licenses>license>name"`
		LicenseURL          string `xml:"licenses>license>url"`
		Developer           string `xml:"developers>developer>name"`
		Connection          string `xml:"scm>connection"`
		DeveloperConnection string `xml:"scm>developerConnection"`
		SourceURL           string `xml:"scm>url"`
	}
	succeed(t, xml.Unmarshal(text, &required))
	for field, value := range reflect.ValueOf(required).Fields() {
		if value.IsZero() {
			t.Errorf("pom.xml lacks %s", field.Tag.Get("xml"))
		}
	}
}
