package main

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"regexp"
)

const repository = "https://github.com/minikafka/minikafka"

var (
	// commonVersion matches the versions that Go, PyPI, npm and Maven Central all accept, and put before their release.
	commonVersion = regexp.MustCompile(`^(\d+\.\d+\.\d+)(?:-(alpha|beta|rc)(?:\.?(0|[1-9]\d*))?)?$`)
	// relativeLink matches the target of a link in Markdown that has no scheme.
	relativeLink = regexp.MustCompile(`\]\(([\w./-]*)(#[\w-]+)?\)`)
)

// pythonVersion returns a version in the normal form of PEP 440, which the name of a wheel must have.
func pythonVersion(version string) (string, error) {
	parts := commonVersion.FindStringSubmatch(version)
	if parts == nil {
		return "", fmt.Errorf("not every registry accepts the tag v%s: use one like v1.2.3, v1.2.3-alpha.1, v1.2.3-beta.1 or v1.2.3-rc.1", version)
	}
	release, phase, number := parts[1], parts[2], parts[3]
	if phase == "" {
		return release, nil
	}
	return release + map[string]string{"alpha": "a", "beta": "b", "rc": "rc"}[phase] + cmp.Or(number, "0"), nil
}

// description returns a guide as a registry shows it: its links lead to the pages of this version in the repository.
func (b builder) description(guide string) ([]byte, error) {
	text, err := os.ReadFile("docs/" + guide)
	revision := "v" + b.version
	if b.version == unreleased {
		revision = "main"
	}
	return relativeLink.ReplaceAllFunc(text, func(link []byte) []byte {
		parts := relativeLink.FindStringSubmatch(string(link))
		page, anchor := parts[1], parts[2]
		if page == "" && anchor == "" { // a call in an example
			return link
		}
		return fmt.Appendf(nil, "](%s/blob/%s/%s%s)", repository, revision, path.Join("docs", cmp.Or(page, guide)), anchor)
	}), err
}
