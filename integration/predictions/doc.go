// Package predictions measures how well a strict test predicts what happens to a producer on Apache Kafka.
// Run it with "make strict-vs-kafka", on an idle machine.
package predictions
