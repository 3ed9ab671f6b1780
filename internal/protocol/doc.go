// Package protocol holds no code. Its folders are what the brokers, the proxy and the command share of Kafka:
//
//   - wire reads and writes frames, and checks requests before they are decoded.
//   - network carries connections over TCP or in memory.
//   - security finds out who a client is, with TLS and SASL.
//   - configs is the catalogue of Kafka's configs.
//
// They know no broker and no engine.
package protocol
