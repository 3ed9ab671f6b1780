// Command sarama is an adapter for minikafka test-producer. It passes each call to SendMessages, in a transaction.
package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

func main() {
	if err := run(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(bootstrap string) error {
	if bootstrap == "" {
		return errors.New("set KAFKA_BOOTSTRAP_SERVERS")
	}
	config := sarama.NewConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Idempotent = true
	config.Producer.Retry.Max = 3000
	config.Producer.Return.Successes = true
	config.Producer.Transaction.ID = "shop"
	config.Producer.Transaction.Retry.Max = 3000
	producer, err := sarama.NewSyncProducer(strings.Split(bootstrap, ","), config)
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, "started")
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var messages []*sarama.ProducerMessage
		for record := range strings.FieldsSeq(lines.Text()) {
			key, id, _ := strings.Cut(record, ":")
			messages = append(messages, &sarama.ProducerMessage{Topic: "orders", Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(id)})
		}
		outcome := "delivered"
		if err := transact(producer, messages); err != nil {
			outcome = "failed: " + err.Error()
		}
		for _, m := range messages {
			fmt.Fprintln(os.Stdout, m.Value, outcome)
		}
	}
	return cmp.Or(lines.Err(), producer.Close())
}

func transact(producer sarama.SyncProducer, messages []*sarama.ProducerMessage) error {
	if err := producer.BeginTxn(); err != nil {
		return err
	}
	if err := producer.SendMessages(messages); err != nil {
		return errors.Join(err, producer.AbortTxn())
	}
	return producer.CommitTxn()
}
