package escape_test

import (
	"errors"
	"testing"

	"github.com/minikafka/minikafka/internal/base/escape"
)

func TestPageEscapesValuesOfEveryType(t *testing.T) {
	t.Parallel()
	type topic string
	var p escape.Page
	p.Add(`<p style="width: 100%">`)
	p.Addf(`<a title="%v">%v %v %v</a>`, `" onclick='x'`, topic("<b>%s"), errors.New("a & b"), 7)
	const want = `<p style="width: 100%">` + "\n" +
		`<a title="&#34; onclick=&#39;x&#39;">&lt;b&gt;%s a &amp; b 7</a>` + "\n"
	if got := p.String(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
