package jaas_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/base/jaas"
)

var properties = map[string]string{"p": "secret", "odd": `a"\n${p}`, "empty": ""}

func server(options string) string { return "KafkaServer {\n a.Plain required\n" + options + ";\n};" }

// files has what Java 17 reads from each file. It refuses those with an error.
var files = []struct{ text, options, err string }{
	{server(`a="${p}" b="x${p}${empty}y"`), "a:secret b:xsecrety", ""},
	{server(`a="${odd}"`), `a:a"\n${p}`, ""},
	{server(`a="${{p}}" b="${p" c="$p" "${p}"=d`), "${p}:d a:${{p}} b:${p c:$p", ""},
	{server("// c=\"${q}\"\ra=b // c=d\r\ne=f"), "a:b e:f", ""},
	{"// users\r" + server("a=b"), "a:b", ""},
	{server("a=b // it's } \"\n/* }; c=d */ e /**/ = /**/ f//g\n"), "a:b e:f", ""},
	{server(`a="//b" c="/*};" d="" e="'"`), "a://b c:/*}; d: e:'", ""},
	{server(`"user_a b@c"="\101\t\q\"\\" ä=ö`), "user_a b@c:A\tq\"\\ ä:ö", ""},
	{`"KafkaServer" /* c */ { a.Plain OPTIONAL a=b; };`, "a:b", ""},
	{`Client { a.Plain required c="KafkaServer { d=e }"; };` + server("a=b"), "a:b", ""},
	{server("a=b") + "/* " + server("c=d"), "a:b", ""},
	{"/ users\n" + server("a=b / c=d\n"), "a:b", ""},
	{server(`keyTab="${user.home}/k"`), "keyTab:${user.home}/k", ""}, // Java fills that in, but brokers do not use it.

	{server(`user_a="${q}"`), "", `line 3: "${q}" has no value`},
	{server(`password="${empty}"`), "", `"-Dempty=VALUE"`},
	{server("a=b\r# c=secret"), "", "line 4: # does not begin a comment"},
	{server("a=123"), "", `line 3: Kafka expects name="value"`},
	{server("a='secret'"), "", "line 3"},
	{server("a=my secret"), "", "line 3"},
	{server(`a="secret`), "", "line 3"},
	{server("a=b;\nc=d"), "", "line 4"},
	{server("a=b") + server("c=d"), "", "has the same name"},
	{"KafkaServer { a.Plain required a=b;", "", "has no end"},
}

func TestSection(t *testing.T) {
	t.Parallel()
	for _, f := range files {
		config, err := jaas.Section(f.text, properties, "other.KafkaServer", "KafkaServer")
		if got := fmt.Sprint(jaas.Options(config)); got != "map["+f.options+"]" {
			t.Errorf("%q has the options %q, want %q", f.text, got, f.options)
		}
		said := fmt.Sprint(err)
		if !strings.Contains(said, f.err) || (err == nil) != (f.err == "") || strings.Contains(said, "secret") {
			t.Errorf("%q has the error %q, want %q", f.text, said, f.err)
		}
	}
}

func TestOptionsOfOneModule(t *testing.T) {
	t.Parallel()
	const config = "/* a.Scram required a=b; */ a.Plain required c=d; a.Scram required // ;\r e=';'; a.Other required f=g;"
	if got := jaas.OptionsOf("Scram", config); !maps.Equal(got, map[string]string{"e": ";"}) {
		t.Errorf("got %q", got)
	}
}

func TestValuesWithoutQuotesStayWhole(t *testing.T) {
	t.Parallel()
	got := jaas.Options("a.Plain required a=b//c d=e/*f /* g=h */ i=j; // k=l")
	if !maps.Equal(got, map[string]string{"a": "b//c", "d": "e/*f", "i": "j"}) {
		t.Errorf("got %q", got)
	}
}

// FuzzSection reads any text as a file, and checks that it arrives unchanged as the value of a property.
func FuzzSection(f *testing.F) {
	for _, file := range files {
		f.Add(file.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = jaas.Section(text, properties, "KafkaServer")
		config, _ := jaas.Section(server(`a="x${p}"`), map[string]string{"p": text}, "KafkaServer")
		if got := jaas.Options(config)["a"]; got != "x"+text {
			t.Errorf("%q has become %q", text, got)
		}
	})
}
