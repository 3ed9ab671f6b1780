// Package swarm has one randomised test of whole clusters, in virtual time, and no other code.
//
// Each seed turns on its own subset of clients, configs and faults (features_test.go). A run has a
// few rounds (run_test.go). In each, clients work while faults happen (faults_test.go,
// sequences_test.go). Then everything is repaired, and what the cluster serves is compared with what
// it has promised (model_test.go, judge_test.go). The cluster's own checks and its audit run too.
// In the end, the run asks for reports during further faults, and closes the cluster at a random moment.
//
// In most seeds the faults stay within what Kafka tolerates with acks=all: elections are clean, and
// only one broker ends uncleanly or loses its file in a round. In the others, with the feature
// "unclean", records get lost (interference_test.go). Then the replicas must still agree, and the
// cluster must not blame itself. In all seeds the audit must name the records that the model has
// lost, and no others (losses_test.go).
//
// With the feature "tuning", configs of a topic, of brokers and of the cluster change meanwhile (tuner_test.go).
// The run judges their effects by the values that it has set (tuner_judge_test.go).
//
// A seed fixes the choices, but not the order of goroutines. Repeat a seed until it fails again:
//
//	MINIKAFKA_SEED=7 go test ./internal/testkit/swarm -count 50 -failfast -requests
//
// A range of seeds, here 1 to 300, prints how often each rare path was taken (paths_test.go):
//
//	MINIKAFKA_SEED=1 MINIKAFKA_SEEDS=30 go test -C internal/testkit/swarm
//
// With -with=unclean, or another feature, it runs only the seeds that have it.
package swarm
