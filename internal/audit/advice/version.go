package advice

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var release = regexp.MustCompile(`\d+\.\d+\.\d+`)

// IsNewEnough reports whether a library is known to have at least the version of its safe config. Each of clients is a client
// id, or the name and the version from an ApiVersions request, with a space between them.
func IsNewEnough(library string, clients []string) bool {
	l, isKnown := Libraries[library]
	if !isKnown {
		return false
	}
	hasVersion := false
	for _, client := range clients {
		name, version, _ := strings.Cut(client, " ")
		numbers := lastRelease(version)
		if numbers == nil || Recognise(name) != library {
			continue
		}
		if slices.Compare(numbers, lastRelease(l.Safe.Since)) < 0 {
			return false
		}
		hasVersion = true
	}
	return hasVersion
}

// lastRelease returns the numbers of the last release in a version, or nil. A wrapper names librdkafka's release after its own.
func lastRelease(version string) (numbers []int) {
	all := release.FindAllString(version, -1)
	if len(all) == 0 {
		return nil
	}
	for part := range strings.SplitSeq(all[len(all)-1], ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			return nil
		}
		numbers = append(numbers, n)
	}
	return numbers
}
