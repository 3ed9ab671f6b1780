//go:build !oldfranz

package main

import "github.com/twmb/franz-go/pkg/kgo"

func alwaysRetryEOF() kgo.Opt { return kgo.AlwaysRetryEOF() }
