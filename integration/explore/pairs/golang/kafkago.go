package main

import (
	"context"
	"os"

	"github.com/segmentio/kafka-go"
)

func kafkaGoMember() *kafka.Reader {
	return kafka.NewReader(kafka.ReaderConfig{Brokers: servers, GroupID: "billing", Topic: "in"})
}

// workerDies has the mistake that an error of Kafka ends its worker, while the process lives on.
func workerDies(running context.Context) {
	reader := kafkaGoMember()
	defer reader.Close()
	work := func() error {
		message, err := reader.FetchMessage(running)
		if err != nil {
			return err
		}
		check(store(message.Value))
		return reader.CommitMessages(running, message)
	}
	go func() {
		var err error
		for err == nil {
			err = work()
		}
		failed(err)
		if careful && running.Err() == nil {
			os.Exit(1)
		}
	}()
	<-running.Done() // stands for the rest of the service
}

// skipsFailedRow has the mistake that it takes the next record if the database fails. The next commit covers both.
func skipsFailedRow(running context.Context) {
	reader := kafkaGoMember()
	defer reader.Close()
	for running.Err() == nil {
		message, err := reader.FetchMessage(running)
		if failed(err) {
			continue
		}
		if careful {
			retry(running, func() error { return store(message.Value) })
		} else if failed(store(message.Value)) {
			continue
		}
		failed(reader.CommitMessages(running, message))
	}
}
