package export

import (
	"encoding/xml"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// surefireElements has the attributes that the schema of Maven Surefire requires of each element, and those that it allows.
var surefireElements = map[string]struct{ required, optional string }{
	"testsuite":                     {"name tests errors skipped failures", "time"},
	"testsuite/properties":          {},
	"testsuite/properties/property": {"name value", ""},
	"testsuite/testcase":            {"name time", "classname"},
	"testsuite/testcase/failure":    {"type", "message"},
	"testsuite/testcase/error":      {"type", "message"},
	"testsuite/testcase/skipped":    {"", "message"},
	"testsuite/testcase/system-out": {},
}

type xmlElement struct {
	XMLName  xml.Name
	Attrs    []xml.Attr   `xml:",any,attr"`
	Children []xmlElement `xml:",any"`
}

func (e xmlElement) checkSchema(t *testing.T, parent string) {
	t.Helper()
	path := parent + e.XMLName.Local
	rule, known := surefireElements[path]
	if !known {
		t.Errorf("the schema has no %s", path)
	}
	missing := strings.Fields(rule.required)
	for _, a := range e.Attrs {
		name := a.Name.Local
		missing = slices.DeleteFunc(missing, func(required string) bool { return required == name })
		badTime := name == "time" && !regexp.MustCompile(`^\d+(\.\d{1,3})?$`).MatchString(a.Value)
		if badTime || !slices.Contains(strings.Fields(rule.required+" "+rule.optional), name) {
			t.Errorf("%s has %s=%q", path, name, a.Value)
		}
	}
	if len(missing) > 0 {
		t.Errorf("%s lacks %v", path, missing)
	}
	for _, child := range e.Children {
		child.checkSchema(t, path+"/")
	}
}

func TestJUnitFitsTheSurefireSchema(t *testing.T) {
	t.Parallel()
	r := report.New()
	r.Took = 1234567891 * time.Nanosecond
	r.Undecided = "no work"
	r.Runs = []*report.Run{
		{Name: "passes", Took: time.Nanosecond},
		{Name: "fails", Findings: []report.Finding{{Fails: true}}},
		{Name: "is skipped", Outcome: judge.NotReached},
	}
	r.Runs[0].Output = "a line"
	var text strings.Builder
	if err := JUnit(&text, r, strings.Clone); err != nil {
		t.Fatal(err)
	}
	var suite xmlElement
	if err := xml.Unmarshal([]byte(text.String()), &suite); err != nil {
		t.Fatal(err)
	}
	suite.checkSchema(t, "")
}
