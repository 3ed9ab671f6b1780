// Package proxy runs the calls of internal/testkit/proxied in front of real releases of Apache Kafka: make proxy-on-kafka.
package proxy
