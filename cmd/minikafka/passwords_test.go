package main

import (
	"io"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/export"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/protocol/configs"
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
	users := []string{"alice:" + odd, "shop:orders"}
	settings := []string{"ssl.key.password=Swordfish", "parse.key=true"}
	replay := "--topic orders:1 --user " + shellWord(users[0]) + " --user shop:orders --set ssl.key.password=Swordfish -- app parse.key=true"
	r := report.New()
	r.Findings = []report.Finding{{Replay: replay, Fails: true}}
	r.Runs = []*report.Run{{}}
	r.Runs[0].Output = "wrote to orders/0 with " + odd
	for name, write := range map[string]func(io.Writer, *report.Report) error{"HTML": export.HTML, "JUnit": export.JUnit} {
		var file strings.Builder
		if err := findPasswords(users, settings).masking(func(w io.Writer) error { return write(w, r) })(&file); err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"Tr0u": false, "Swordfish": false, "shop:orders": false,
			"--topic orders:1": true, "alice:***": true, "parse.key=true": true, "orders/0 with ***": true,
		} {
			if strings.Contains(file.String(), text) != want {
				t.Errorf("the %s file has %q: %v", name, text, !want)
			}
		}
	}
}
