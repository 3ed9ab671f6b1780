// Package junit writes JUnit's XML. Its types follow Maven Surefire's schema, surefire-test-report.xsd. Some CI
// servers skip a file that does not fit it.
package junit

import (
	"cmp"
	"encoding/xml"
	"io"
	"strconv"
	"time"
)

// Suite is a file. Write sets its counts.
type Suite struct {
	XMLName    xml.Name   `xml:"testsuite"`
	Name       string     `xml:"name,attr"`
	Tests      int        `xml:"tests,attr"`
	Failures   int        `xml:"failures,attr"`
	Errors     int        `xml:"errors,attr"`
	Skipped    int        `xml:"skipped,attr"`
	Seconds    string     `xml:"time,attr"`
	Properties []Property `xml:"properties>property"`
	Cases      []Case     `xml:"testcase"`
}

// Property is a fact about a suite.
type Property struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

// Case is a test, which has passed unless it has a message.
type Case struct {
	Class   string   `xml:"classname,attr"`
	Name    string   `xml:"name,attr"`
	Seconds string   `xml:"time,attr"`
	Failure *Message `xml:"failure"`
	Error   *Message `xml:"error"`
	Skipped *Message `xml:"skipped"`
	Output  string   `xml:"system-out,omitempty"`
}

// Message says why a test has not passed.
type Message struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr,omitempty"` // failures and errors must have one, and skipped tests must not
	Text    string `xml:",chardata"`
}

// Seconds formats a duration for a suite or a case.
func Seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// Write counts the cases, and writes the suite. It replaces each of their texts with the result of redact.
func (s Suite) Write(w io.Writer, redact func(string) string) error {
	s.Tests = len(s.Cases)
	for i, p := range s.Properties {
		s.Properties[i].Value = redact(p.Value)
	}
	for i, c := range s.Cases {
		s.Cases[i].Name = redact(c.Name)
		s.Cases[i].Output = redact(c.Output)
		if m := cmp.Or(c.Failure, c.Error, c.Skipped); m != nil {
			m.Message = redact(m.Message)
			m.Text = redact(m.Text)
		}
		switch {
		case c.Failure != nil:
			s.Failures++
		case c.Error != nil:
			s.Errors++
		case c.Skipped != nil:
			s.Skipped++
		}
	}
	text, err := xml.MarshalIndent(s, "", "  ")
	if err == nil {
		_, err = io.WriteString(w, xml.Header+string(text)+"\n")
	}
	return err
}
