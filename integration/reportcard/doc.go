// Package reportcard grades ten client libraries with the command minikafka report-card. Each has an adapter in
// integration/libraries.
//
//	go test ./reportcard -run ReportCard                                               franz-go through all rows
//	go test ./reportcard -run ReportCard -v -client=kafkajs -card='--only pause'       one cell of the table
//	go test ./reportcard -run ReportCard -v -client=all -card='--kafka-version 2.8'    all clients on an older Kafka
//	TIMEOUT_MS=4000 go test ./reportcard -run ReportCard -v                            the time for a card with short timeouts
//	go test ./reportcard -run ReportCard -client=all -update                           writes docs/evidence/REPORT-CARD.md
package reportcard
