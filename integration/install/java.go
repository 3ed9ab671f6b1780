package install

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	oldestJava = 25
	slf4j      = "2.0.20"
	copyJars   = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
)

// Java installs artifacts of Maven, such as org.apache.kafka:kafka-clients:4.4.0, compiles a program that uses them, and
// returns the command that runs it.
func Java(t TB, source string, artifacts ...string) []string {
	t.Helper()
	Need(t, "java", "javac", "mvn")
	out := Output(t, "javac", "-version")
	var found int
	if _, err := fmt.Sscanf(out, "javac %d", &found); err != nil || found < oldestJava {
		Unavailable(t, fmt.Sprintf("javac says it is %q; version %d or later is needed", out, oldestJava))
	}
	var names []string
	for _, a := range artifacts {
		names = append(names, strings.ReplaceAll(a[strings.Index(a, ":")+1:], ":", "-"))
	}
	jars := Folder(t, strings.Join(names, "+"), func(dir string) {
		pom := filepath.Join(t.TempDir(), "pom.xml")
		write(t, pom, project(artifacts))
		Output(t, "mvn", "-q", "-B", "-f", pom, copyJars, "-DoutputDirectory="+dir, "-DincludeScope=runtime")
	})
	classes, path := t.TempDir(), filepath.Join(jars, "*")
	Output(t, "javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-d", classes, "-cp", path, "-sourcepath", filepath.Dir(source), source)
	// Short programs: starting fast is worth more than running fast.
	return []string{
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m",
		"-cp", classes + string(os.PathListSeparator) + path, strings.TrimSuffix(filepath.Base(source), ".java"),
	}
}

// project is a Maven project whose dependencies are the artifacts and a logger to standard error.
func project(artifacts []string) string {
	dependencies := ""
	for _, a := range append(slices.Clone(artifacts), "org.slf4j:slf4j-api:"+slf4j, "org.slf4j:slf4j-simple:"+slf4j) {
		part := strings.Split(a, ":")
		dependencies += fmt.Sprintf("<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>",
			part[0], part[1], part[2])
	}
	return `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>` +
		"<groupId>minikafka</groupId><artifactId>clients</artifactId><version>1</version><dependencies>" +
		dependencies + "</dependencies></project>\n"
}
