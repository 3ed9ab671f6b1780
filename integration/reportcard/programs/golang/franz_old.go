//go:build oldfranz

package main

import "github.com/twmb/franz-go/pkg/kgo"

// alwaysRetryEOF lets TestAdvice build the program with a release that lacks the option.
func alwaysRetryEOF() kgo.Opt { panic("kgo.AlwaysRetryEOF needs franz-go 1.21") }
