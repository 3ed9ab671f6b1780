// Package producertest is the producer test: minikafka.TestProducer in Go, and the command test-producer.
//
// [Test.Run] takes these steps.
//
//  1. plan.go lists the runs of [workload.Table] that the user has chosen. topic.go completes the options of their clusters.
//  2. The run of [workload.First] shows whether the code can be tested (diagnose.go). The runs of [workload.Growing] size the bursts.
//  3. All other runs overlap (test.go). Each gets a fresh cluster from the [Host], and is judged as a run of a strict test
//     (run.go, contents.go). None is repeated alone, because a real deadlock may need the load.
//     Only FailFast does that, to decide whether a finding ends the test (fail_fast.go).
//  4. conclude.go merges the findings. gaps.go says what was not tested, and notes.go what else the user should know.
//     report.go puts all that into words.
package producertest
