// Package inforce tests that a config which a cluster has accepted is in force, and has no other code.
//
// A probe observes what one config does, and never asks a broker for its value (topics_test.go, brokers_test.go).
// A way sets that config or takes it back (ways_test.go). Each pair of the two is a cell, which has a cluster of its
// own in virtual time (cell_test.go). The bounds of the values are tested by TestTopicConfigs in internal/engine/mini.
package inforce
