// Package export writes the report of an exploration as a web page, or as JUnit's XML. Only the command needs it.
package export

import (
	_ "embed" // for the page
	"html/template"
	"io"

	"github.com/minikafka/minikafka/internal/explore/report"
)

//go:embed page.html
var page string

// HTML writes a report as a page that needs no other file. Each text passes through redact.
func HTML(w io.Writer, r *report.Report, redact func(string) string) error {
	functions := template.FuncMap{"printable": report.Printable, "redact": redact}
	return template.Must(template.New("").Funcs(functions).Parse(page)).Execute(w, r)
}
