// Package security is the part of minikafka's implementation that finds out who a client is. It knows
// connections and requests, but no brokers.
package security
