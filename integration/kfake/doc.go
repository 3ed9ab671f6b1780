// Package kfake runs the tests of server/kfake on franz-go's kfake, to show that both behave alike.
package kfake
