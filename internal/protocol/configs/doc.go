// Package configs is the part of minikafka's implementation that holds the catalogue of Apache Kafka 4.4.0's
// configs: names, types, defaults, valid values, and which of them may change at run time. From it come the
// effective value of a config, where that value was set, and the answer to DescribeConfigs. older.tsv has the
// few configs that older releases define differently.
//
// All configs of Kafka are accepted and described. [Config.Effect] reports which of
// them do anything in minikafka.
package configs
