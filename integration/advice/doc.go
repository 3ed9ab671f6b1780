// Package advice checks that the advice of minikafka is true. It applies the safe config of each client library to its program in
// integration/libraries, and gives that program strict tests and the producer test.
//
//	go test ./advice                                                   a sample
//	go test ./advice -run TestAdvice -client=sarama                    all strict tests of one library
//	go test ./advice -run SafeConfigs -v -client=kafkajs               the producer test
package advice
