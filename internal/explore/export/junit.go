package export

import (
	"cmp"
	"encoding/xml"
	"io"
	"strconv"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// The types follow Maven Surefire's schema, surefire-test-report.xsd. Some CI servers skip a file that does not fit it.

type junitSuite struct {
	XMLName    xml.Name        `xml:"testsuite"`
	Name       string          `xml:"name,attr"`
	Tests      int             `xml:"tests,attr"`
	Failures   int             `xml:"failures,attr"`
	Errors     int             `xml:"errors,attr"`
	Skipped    int             `xml:"skipped,attr"`
	Seconds    string          `xml:"time,attr"`
	Properties []junitProperty `xml:"properties>property"`
	Cases      []junitCase     `xml:"testcase"`
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Seconds string        `xml:"time,attr"`
	Failure *junitMessage `xml:"failure"`
	Error   *junitMessage `xml:"error"`
	Skipped *junitMessage `xml:"skipped"`
	Output  string        `xml:"system-out,omitempty"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr,omitempty"` // failures and errors must have one, and skipped tests must not
	Text    string `xml:",chardata"`
}

func junitSeconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// JUnit writes a report as JUnit's XML, with a test case for each run. An exploration that could not tell is an error.
func JUnit(w io.Writer, r *report.Report) error {
	suite := junitSuite{Name: "minikafka explore", Tests: len(r.Runs), Seconds: junitSeconds(r.Took)}
	suite.Properties = []junitProperty{{"summary", r.String()}}
	for _, run := range r.Runs {
		c := junitCase{Class: "minikafka.explore", Name: run.Name, Seconds: junitSeconds(run.Took), Output: report.Printable(run.Output)}
		message := &junitMessage{Message: string(run.Outcome), Text: run.Verdict()}
		if run.Fails() {
			message.Type = "finding"
			c.Failure = message
			suite.Failures++
		} else if !run.Happened() {
			c.Skipped = message
			suite.Skipped++
		}
		suite.Cases = append(suite.Cases, c)
	}
	if r.Undecided != "" || r.Interrupted {
		why := &junitMessage{judge.ErrUndecided.Error(), "undecided", report.Printable(cmp.Or(r.Undecided, "interrupted"))}
		suite.Cases = append(suite.Cases, junitCase{Class: "minikafka.explore", Name: "verdict", Seconds: junitSeconds(0), Error: why})
		suite.Tests++
		suite.Errors++
	}
	text, err := xml.MarshalIndent(suite, "", "  ")
	if err == nil {
		_, err = io.WriteString(w, xml.Header+string(text)+"\n")
	}
	return err
}
