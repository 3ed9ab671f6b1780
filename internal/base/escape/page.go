package escape

import (
	"fmt"
	"html"
	"strings"
)

// Markup is HTML that this project has written. A constant is Markup without a conversion, and a
// string variable is not, so the compiler keeps users' text out of it.
type Markup string

// Page collects an HTML page, and escapes every value that is put into it.
//
// It replaces html/template in code that every test links. A template can call any method by its
// name, so one call of a template makes the linker keep all unused methods, also those of the user.
type Page struct {
	text strings.Builder
}

// Add appends a line of markup.
func (p *Page) Add(markup Markup) {
	p.text.WriteString(string(markup))
	p.text.WriteByte('\n')
}

// Addf appends a line of markup in which each %v is replaced by an escaped value. The escaping is right
// for the text of an element and for an attribute in quotes, but not for a script, a style or a whole URL.
func (p *Page) Addf(format Markup, values ...any) {
	escaped := make([]any, len(values))
	for i, value := range values {
		escaped[i] = html.EscapeString(fmt.Sprint(value))
	}
	p.Add(Markup(fmt.Sprintf(string(format), escaped...)))
}

// String returns the page.
func (p *Page) String() string { return p.text.String() }
