// Package network is the part of minikafka's implementation that has the networks of a cluster: TCP, which keeps
// the ports of stopped brokers, and connections in memory, which also work in a testing/synctest bubble.
package network
