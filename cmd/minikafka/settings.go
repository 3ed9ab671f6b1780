package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/minikafka/minikafka/internal/command/serverconfig"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/security"
)

// listenEnv is the variable with the default of serve's --listen. The image sets it.
const listenEnv = "MINIKAFKA_LISTEN"

// addSettings adds what --config and --from-env say to the options of the other flags.
func (f *serveFlags) addSettings(o *cluster.Options) error {
	source := serverconfig.Source{File: f.config, Image: f.fromEnv, Env: map[string]string{}}
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		source.Env[name] = value
	}
	if unread := source.Variables(); !f.fromEnv && len(unread) > 0 {
		f.notes = append(f.notes, "ignored without --from-env: "+strings.Join(unread, ", "))
	}
	settings, err := source.Read()
	if errors.Is(err, os.ErrNotExist) && strings.Contains(f.config, "=") {
		return fmt.Errorf("%w: --config takes a file; for one config, write --set=%s", err, f.config)
	}
	if err != nil || settings == nil {
		return err
	}
	if !f.changed("brokers") && !f.changed("broker-ids") {
		o.Brokers = 1
	}
	listen := o.Listen
	if !f.changed("listen") {
		o.Listen = nil
	}
	f.notes = append(f.notes, source.Notes(settings, o.DataDir)...)
	notes, err := settings.Apply(o)
	if o.Listeners == nil {
		o.Listen = listen
	}
	f.notes = append(f.notes, notes...)
	return err
}

// checkSchemes refuses addresses that ask for another protocol than clients will get.
func checkSchemes(protocol security.Protocol, addresses ...string) error {
	for _, address := range addresses {
		scheme, _, _ := strings.Cut(strings.ToUpper(strings.TrimSpace(address)), "://")
		if asked := security.Protocol(scheme); asked.Known() && asked != protocol {
			return fmt.Errorf("%q, but the protocol is %s: --tls adds SSL, and --user adds SASL", address, protocol)
		}
	}
	return nil
}
