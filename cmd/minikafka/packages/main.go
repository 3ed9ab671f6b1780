// Command packages is the part of minikafka's implementation that builds what users install:
// archives, the files of the image, and packages for Python, Node and Java,
// each with the command minikafka and its licenses inside. The sources of those three are in sdk.
// The results go into the folder dist, and their paths are printed.
//
//	go run ./cmd/minikafka/packages                 # all packages
//	go run ./cmd/minikafka/packages -host python    # one for Python, on this system only
package main

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/paths"
)

const (
	wrappers = "sdk"
	// unreleased is the version in the sources, and that of packages without a tag.
	unreleased = "0.0.0"
)

// platform is a system that minikafka is built for.
type platform struct {
	os, arch string
	wheel    string // the tags of Python
	node     string // process.platform and process.arch
}

// platforms are all platforms. Go 1.27 needs macOS 13.
func platforms() []platform {
	return []platform{
		{"linux", "amd64", "manylinux_2_17_x86_64.musllinux_1_1_x86_64", "linux-x64"},
		{"linux", "arm64", "manylinux_2_17_aarch64.musllinux_1_1_aarch64", "linux-arm64"},
		{"darwin", "amd64", "macosx_13_0_x86_64", "darwin-x64"},
		{"darwin", "arm64", "macosx_13_0_arm64", "darwin-arm64"},
		{"windows", "amd64", "win_amd64", "win32-x64"},
		{"windows", "arm64", "win_arm64", "win32-arm64"},
	}
}

// builder builds packages of one version.
type builder struct {
	version   string
	platforms []platform
	dist      string // the folder for them
	licenses  []file
	quick     bool // the commands for other systems are not optimized
}

func main() {
	host := flag.Bool("host", false, "build for this system only")
	parent := flag.String("in", ".", "the `folder` in which dist is created")
	quick := flag.Bool("quick", false, "do not optimize the commands for other systems; such packages are only for tests")
	flag.Parse()
	b := builder{version: version(), platforms: platforms(), dist: filepath.Join(*parent, "dist"), quick: *quick}
	if *host {
		b.platforms = slices.DeleteFunc(b.platforms, platform.isForeign)
	}
	var err error
	b.licenses, err = licenses(b.platforms)
	if err == nil {
		err = b.build(flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// version is the version of the git tag of this commit.
func version() string {
	tag, err := exec.Command("git", "describe", "--tags", "--exact-match", "--match=v[0-9]*").Output()
	if err != nil {
		return unreleased
	}
	return strings.TrimPrefix(strings.TrimSpace(string(tag)), "v")
}

// build builds packages of these kinds and keeps the others, or builds all anew.
func (b builder) build(kinds []string) error {
	packers := map[string]func() error{"archives": b.archives, "image": b.image, "python": b.python, "node": b.node, "java": b.java}
	all := slices.Sorted(maps.Keys(packers))
	if i := slices.IndexFunc(kinds, func(kind string) bool { return packers[kind] == nil }); i >= 0 {
		return fmt.Errorf("unknown package %q: choose from %s", kinds[i], strings.Join(all, ", "))
	}
	stale := filepath.Join(b.dist, "bin") // the package for Java takes all commands that are there
	if len(kinds) == 0 {
		kinds = all
		stale = b.dist
	}
	if err := os.RemoveAll(stale); err != nil {
		return err
	}
	for _, p := range b.platforms {
		build := exec.Command("go", "build", "-trimpath", "-buildvcs=auto", "-ldflags=-s -w", "-o", b.binary(p))
		// Without optimization, Go's package syscall does not link for Windows on arm64.
		if b.quick && p.isForeign() && (p.os != "windows" || p.arch != "arm64") {
			build.Args = append(build.Args, "-gcflags=all=-N -l -dwarf=false") // as in make cross-compile
		}
		build.Args = append(build.Args, "./cmd/minikafka")
		build.Env = p.environ()
		if err := execute(build); err != nil {
			return err
		}
	}
	for _, kind := range kinds {
		if err := packers[kind](); err != nil {
			return err
		}
	}
	return b.checksums()
}

// execute runs a command, and shows what it prints.
func execute(cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", cmd, err)
	}
	return nil
}

// binary is the path of minikafka for a platform.
func (b builder) binary(p platform) string {
	return filepath.Join(b.dist, "bin", p.os+"-"+p.arch, p.command())
}

// environ is the environment in which Go builds for a platform.
func (p platform) environ() []string {
	return append(os.Environ(), "CGO_ENABLED=0", "GOOS="+p.os, "GOARCH="+p.arch)
}

func (p platform) isForeign() bool { return p.os != runtime.GOOS || p.arch != runtime.GOARCH }

func (p platform) command() string {
	if p.os == "windows" {
		return "minikafka.exe"
	}
	return "minikafka"
}

// checksums writes the checksums of all packages, for sha256sum --check.
func (b builder) checksums() error {
	var sums bytes.Buffer
	for _, path := range paths.Matching(b.dist, "minikafka-*") {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(content), filepath.Base(path))
	}
	return os.WriteFile(filepath.Join(b.dist, "SHA256SUMS"), sums.Bytes(), 0o644)
}
