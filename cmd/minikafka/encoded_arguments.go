package main

import (
	"fmt"
	"net/url"
)

// encodedArguments is a first argument which says that the others are URL-encoded. The package for Java needs that,
// because a JVM replaces each character of an argument that its locale lacks with a question mark.
const encodedArguments = "--url-encoded"

// decodeArguments returns the arguments that a command line stands for.
func decodeArguments(args []string) ([]string, error) {
	if len(args) == 0 || args[0] != encodedArguments {
		return args, nil
	}
	decoded := []string{}
	for _, arg := range args[1:] {
		text, err := url.QueryUnescape(arg)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", encodedArguments, err)
		}
		decoded = append(decoded, text)
	}
	return decoded, nil
}
