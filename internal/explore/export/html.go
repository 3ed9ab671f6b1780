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

// HTML writes a report as a page that needs no other file.
func HTML(w io.Writer, r *report.Report) error {
	return template.Must(template.New("").Funcs(template.FuncMap{"printable": report.Printable}).Parse(page)).Execute(w, r)
}
