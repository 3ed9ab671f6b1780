package main

import (
	"bytes"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestTableIsCurrent fails if kmsg has changed and go generate was not run.
func TestTableIsCurrent(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the command go is not installed")
	}
	want, err := source()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile("../../schema_gen.go"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("schema_gen.go is out of date (%v): run go generate ./internal/protocol/wire", err)
	}
}

func TestUnknownCodeIsAnError(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		"defer b.Span(1)":                    "statement",
		"b.Span(1)":                          "read",
		"v := b.Varint()":                    "read",
		"if version > 1 {}":                  "condition",
		"if v := b.Bool(); v {}":             "if",
		"for { f() }":                        "loop",
		"for i := b.Uvarint(); ; { f() }":    "loop body",
		"l = b.ArrayLen()":                   "array without a loop",
		"l = b.ArrayLen(); v := b.Bool()":    "statement in an array",
		"l = b.ArrayLen(); if l > 1 {}":      "condition in an array",
		"l = b.ArrayLen(); if l > 0 { f() }": "type",
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package kmsg; func (v *ProduceRequest) readFrom() {"+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := generate(file); err == nil || !strings.Contains(err.Error(), "unknown "+want+":") {
			t.Errorf("%s: got %v, want an unknown %s", code, err, want)
		}
	}
}
