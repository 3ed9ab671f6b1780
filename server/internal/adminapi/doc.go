// Package adminapi is the part of minikafka's implementation that answers the requests that read and change the
// cluster's metadata, one file for each request: topics, partitions, configs, features, elections and
// reassignments, and who coordinates what.
//
// A handler that changes something makes the checks that Kafka's brokers and controllers make of
// the request as such, sends one command to the controller, and puts the results into the
// answer (ControllerApis, ConfigAdminManager, ConfigHelper). Before it answers it waits until
// the change is in force, so that clients can rely on it; Kafka does not wait.
package adminapi
