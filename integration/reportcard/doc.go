// Package reportcard lets client libraries produce and consume through failovers, and says what came of it. Each failover
// is a function in failovers_test.go, and each client a program in the folder programs.
//
//	go test ./reportcard                                          franz-go through all failovers
//	go test ./reportcard -client=kafkajs -run //leader_crash -v   one cell of the table
//	go test ./reportcard -client=all -update                      the whole table: writes docs/evidence/REPORT-CARD.md
//	go test ./reportcard -client=all -run TestDurability          no loss with compaction and retention on slow links
package reportcard
