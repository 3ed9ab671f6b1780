package properties

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

// variable is ${provider:key} or ${provider:path:key}. As in Kafka, the path ends at its first colon, so the key may
// have more. Unlike there, the path may begin with a drive of Windows.
var variable = regexp.MustCompile(`\$\{([^}:]*):(?:((?:[A-Za-z]:[\\/])?[^}:]*):)?([^}]*)\}`)

// Resolve trims values as Kafka does, and replaces the variables of its config providers (ConfigTransformer). The
// provider env works without a declaration too.
func Resolve(all map[string]string, getenv func(string) string) (err error) {
	for name, value := range all {
		all[name] = strings.TrimSpace(variable.ReplaceAllStringFunc(value, func(text string) string {
			m := variable.FindStringSubmatch(text)
			class := strings.TrimSpace(all["config.providers."+m[1]+".class"])
			if class == "" && (m[1] != "env" || getenv(m[3]) == "") {
				return text
			}
			provided, failure := provide(class, m[2], m[3], getenv)
			if failure == nil && provided == "" {
				failure = errors.New("it is not set")
			}
			if failure != nil {
				err = fmt.Errorf("%s: %s: %w", name, text, failure)
			}
			return provided
		}))
	}
	return err
}

func provide(class, path, key string, getenv func(string) string) (string, error) {
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "EnvVarConfigProvider", "":
		return getenv(key), nil
	case "FileConfigProvider":
		all, err := Read(path)
		return all[key], err
	case "DirectoryConfigProvider":
		return ReadText(filepath.Join(path, key))
	}
	return "", fmt.Errorf("unknown config provider %s: use EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider", class)
}
