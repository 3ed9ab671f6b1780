// Package groupapi is the part of minikafka's implementation that serves the requests about classic groups and
// consumer groups: one file for each. Package groups decides; the handlers here find the group's shard, run the
// operation there, and encode the answer.
package groupapi
