package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// archives writes an archive for each platform.
func (b builder) archives() error {
	for _, p := range b.platforms {
		name := fmt.Sprintf("minikafka-%s-%s-%s", b.version, p.os, p.arch)
		binary, err := b.executable(p, name)
		if err != nil {
			return err
		}
		suffix := ".tar.gz"
		if p.os == "windows" {
			suffix = ".zip"
		}
		if err := b.write(name+suffix, append(b.licensesIn(name), binary)); err != nil {
			return err
		}
	}
	return nil
}

// image writes what the Dockerfile needs beside the command. Its image has no shell that could create folders. Every
// user may write to them, and a new volume takes its mode from /data.
func (b builder) image() error {
	folders := []file{{"tmp/", nil, 0o1777}, {"data/", nil, 0o1777}, {"licenses/", nil, 0o755}}
	return b.write("bin/image.tar.gz", append(folders, b.licensesIn("licenses")...))
}

// python writes a wheel for each platform. Their format is described at
// https://packaging.python.org/en/latest/specifications/binary-distribution-format.
func (b builder) python() error {
	version, err := pythonVersion(b.version)
	if err != nil {
		return err
	}
	info := "minikafka-" + version + ".dist-info/"
	files, err := read(
		wrappers+"/python/METADATA", info+"METADATA",
		wrappers+"/python/entry_points.txt", info+"entry_points.txt",
		wrappers+"/python/minikafka/*.py", "minikafka/",
		wrappers+"/python/minikafka/py.typed", "minikafka/py.typed")
	if err != nil {
		return err
	}
	readme, err := b.description("PYTHON.md")
	if err != nil {
		return err
	}
	files[0].setVersion(version)
	files[0].content = append(files[0].content, readme...)
	files = append(files, b.licensesIn(info)...)
	for _, p := range b.platforms {
		binary, err := b.executable(p, "minikafka")
		if err != nil {
			return err
		}
		wheel := "Wheel-Version: 1.0\nGenerator: minikafka\nRoot-Is-Purelib: false\n"
		for tag := range strings.SplitSeq(p.wheel, ".") {
			wheel += "Tag: py3-none-" + tag + "\n"
		}
		files := append(files[:len(files):len(files)], binary, file{info + "WHEEL", []byte(wheel), 0o644})
		record := ""
		for _, f := range files {
			sum := sha256.Sum256(f.content)
			record += fmt.Sprintf("%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.content))
		}
		files = append(files, file{info + "RECORD", []byte(record + info + "RECORD,,\n"), 0o644})
		if err := b.write("minikafka-"+version+"-py3-none-"+p.wheel+".whl", files); err != nil {
			return err
		}
	}
	return nil
}

// node writes one package for all platforms: npm would need a registry to choose among several, even to install a file.
func (b builder) node() error {
	files, err := read(
		wrappers+"/node/package.json", "package/package.json",
		wrappers+"/node/*.[jt]s", "package/")
	if err != nil {
		return err
	}
	readme, err := b.description("NODE.md")
	if err != nil {
		return err
	}
	files[0].setVersion(b.version)
	if strings.Contains(b.version, "-") { // npm publishes a prerelease only with a tag of its own
		files[0].content = bytes.Replace(files[0].content, []byte("{"), []byte("{\n  "+`"publishConfig": { "tag": "next" },`), 1)
	}
	files = append(files, file{"package/README.md", readme, 0o644})
	files = append(files, b.licensesIn("package")...)
	for _, p := range b.platforms {
		binary, err := b.executable(p, "package/bin/"+p.node)
		if err != nil {
			return err
		}
		files = append(files, binary)
	}
	return b.write("minikafka-"+b.version+".tgz", files)
}

// java lets Maven build one package for all platforms.
func (b builder) java() error {
	project := filepath.Join(b.dist, "java")
	if err := os.RemoveAll(project); err != nil {
		return err
	}
	if err := os.CopyFS(project, os.DirFS(filepath.Join(wrappers, "java"))); err != nil {
		return err
	}
	pom := filepath.Join(project, "pom.xml")
	files, err := read(pom, pom)
	if err != nil {
		return err
	}
	files[0].setVersion(b.version)
	if err := os.WriteFile(pom, files[0].content, 0o644); err != nil {
		return err
	}
	for _, f := range b.licenses {
		if err := os.WriteFile(filepath.Join(project, f.name), f.content, f.mode); err != nil {
			return err
		}
	}
	mvn := exec.Command("mvn", "--quiet", "--batch-mode", "--file", pom, "package")
	// One thread packs the jar. A thread that compresses blocks Java's garbage collector, so a
	// second one can run out of memory in a heap that is almost empty.
	mvn.Env = append(os.Environ(), "MAVEN_OPTS=-XX:ActiveProcessorCount=1 "+os.Getenv("MAVEN_OPTS"))
	if err := execute(mvn); err != nil {
		return err
	}
	name := "minikafka-" + b.version + ".jar"
	return os.Rename(filepath.Join(project, "target", name), b.announce(name))
}
