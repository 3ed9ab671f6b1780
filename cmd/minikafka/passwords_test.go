package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/export"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestEachPasswordOfKafkaIsMasked(t *testing.T) {
	t.Parallel()
	for _, config := range configs.All(configs.Broker) {
		isMasked := len(findPasswords(nil, []string{"2:" + config.Name + "=value"})) > 0
		if isMasked != (config.Type == configs.Password) {
			t.Errorf("the config %s is masked: %v", config.Name, isMasked)
		}
	}
}

func TestReportFilesMaskPasswords(t *testing.T) {
	t.Parallel()
	const odd = "Tr0u+b'4<d\"or&\t!"
	users := []string{"alice:" + odd, "shop:secret", "bytes:b\xffd", "none:"}
	settings := []string{"ssl.key.password=Swordfish", "parse.key=true"}
	ofSettings := passwordsOf(cluster.Options{
		Users:   map[string]string{"bob": "pw1"},
		Configs: map[string]string{"listener.name.a.plain.sasl.jaas.config": `a.Plain required username="eve" user_eve="hunter";`},
	})
	replay := "--topic orders:1 --user " + shellWord(users[0]) + " --user shop:secret --set ssl.key.password=Swordfish -- app parse.key=true"
	r := report.New()
	r.Findings = []report.Finding{{Replay: replay, Fails: true}}
	r.Runs = []*report.Run{{}}
	r.Runs[0].Output = "wrote to orders/0 with " + odd + "\nsecret, pw1, eve:hunter, pw12"
	for name, write := range map[string]func(io.Writer, *report.Report) error{"HTML": export.HTML, "JUnit": export.JUnit} {
		var file strings.Builder
		if err := masking(func(w io.Writer) error { return write(w, r) }, slices.Concat(findPasswords(users, settings), ofSettings))(&file); err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"Tr0u": false, "Swordfish": false, "secret": false,
			"--topic orders:1": true, "alice:***": true, "parse.key=true": true, "orders/0 with ***": true, "***, ***, eve:***, pw12": true,
		} {
			if strings.Contains(file.String(), text) != want {
				t.Errorf("the %s file has %q: %v", name, text, !want)
			}
		}
	}
}

func TestMaskingLeavesMarkupAlone(t *testing.T) {
	t.Parallel()
	const markup = `<style>b { color: red }</style><failure time="1.5" message="&#34;red&#34; amp" type="red">1.5 &amp; type</failure>`
	const want = `<style>b { color: red }</style><failure time="1.5" message="&#34;***&#34; ***" type="red">*** &amp; ***</failure>`
	write := func(w io.Writer) error {
		_, err := io.WriteString(w, markup)
		return err
	}
	var file strings.Builder
	if err := masking(write, []string{"red", "failure", "type", "1.5", "amp", "34"})(&file); err != nil || file.String() != want {
		t.Errorf("got %s and %v", file.String(), err)
	}
}

func TestMaskingLeavesATopicAlone(t *testing.T) {
	t.Parallel()
	write := func(w io.Writer) error {
		_, err := io.WriteString(w, "Lost in orders/0: --topic orders:1 --user shop:orders --set ssl.key.password=orders")
		return err
	}
	const want = "Lost in orders/0: --topic orders:1 --user shop:*** --set ssl.key.password=***"
	var file strings.Builder
	if err := masking(write, []string{"orders"}, cluster.Topic{Name: "orders"})(&file); err != nil || file.String() != want {
		t.Errorf("got %s and %v", file.String(), err)
	}
}
