package security

import (
	"cmp"
	"maps"
	"strings"

	"github.com/minikafka/minikafka/internal/base/jaas"
)

// PlainUsers returns the passwords that a listener accepts with PLAIN: those of the options user_NAME in its JAAS
// configs, which have no listener's prefix here, and those of the cluster's users.
func PlainUsers(configs, users map[string]string) map[string]string {
	all := map[string]string{}
	config := cmp.Or(configs["plain.sasl.jaas.config"], configs["sasl.jaas.config"])
	options := jaas.Options(config)
	maps.Copy(options, jaas.OptionsOf("PlainLoginModule", config)) // Another module may have the same user.
	for option, password := range options {
		if name, is := strings.CutPrefix(option, "user_"); is {
			all[name] = password
		}
	}
	maps.Copy(all, users)
	return all
}

// ScramLogin returns the name and the password of a ScramLoginModule in JAAS configs, or "".
func ScramLogin(config string) (name, password string) {
	login := jaas.OptionsOf("ScramLoginModule", config)
	return login["username"], login["password"]
}
