package security

import (
	"cmp"
	"maps"
	"regexp"
	"strconv"
	"strings"
)

var (
	// jaasOption is a comment, or an option of a login module: name=value, or with quotes that may have escapes.
	jaasOption  = regexp.MustCompile(`//.*|(?s:/\*.*?\*/)|"?([^\s=;"']+)"?\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;"']+))`)
	scramModule = regexp.MustCompile(`ScramLoginModule\s(?:"(?:[^"\\]|\\.)*"|[^;])*`)
	jaasEscape  = regexp.MustCompile(`\\.`)
)

// jaasOptions are the options of the login module in sasl.jaas.config.
func jaasOptions(config string) map[string]string {
	all := map[string]string{}
	for _, m := range jaasOption.FindAllStringSubmatch(config, -1) {
		all[m[1]] = m[4] + jaasEscape.ReplaceAllStringFunc(m[2]+m[3], func(escape string) string {
			control, _ := strconv.Unquote(`"` + escape + `"`)
			return cmp.Or(control, escape[1:])
		})
	}
	return all
}

// PlainUsers returns the passwords that a listener accepts with PLAIN: those of the options user_NAME in its JAAS
// configs, which have no listener's prefix here, and those of the cluster's users.
func PlainUsers(configs, users map[string]string) map[string]string {
	all := map[string]string{}
	for option, password := range jaasOptions(cmp.Or(configs["plain.sasl.jaas.config"], configs["sasl.jaas.config"])) {
		if name, is := strings.CutPrefix(option, "user_"); is {
			all[name] = password
		}
	}
	maps.Copy(all, users)
	return all
}

// ScramLogin returns the name and the password of a ScramLoginModule in JAAS configs, or "".
func ScramLogin(config string) (name, password string) {
	login := jaasOptions(scramModule.FindString(config))
	return login["username"], login["password"]
}
