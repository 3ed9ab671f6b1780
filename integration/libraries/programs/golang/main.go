// Command golang runs a client library in Go with safe settings: golang CLIENT produce|transact|consume BOOTSTRAP.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	topic = "orders"
	group = "readers"
	// backoff is short because the brokers are near.
	backoff = 50 * time.Millisecond
	// tries are enough for two minutes.
	tries = 2000
)

// setting returns a number from the environment, which makes the producer less safe: see TestBooks.
func setting(name string) (value int, set bool) {
	value, err := strconv.Atoi(os.Getenv(name))
	return value, err == nil
}

var (
	acks, careless       = setting("ACKS")
	retries, _           = setting("RETRIES")
	timeoutMs, impatient = setting("TIMEOUT_MS")
	timeout              = time.Duration(timeoutMs) * time.Millisecond
)

// record is a record to send.
type record struct {
	partition int32
	value     string
	key       []byte // nil without one
}

// client is a client library.
type client struct {
	// produce sends records, and reports what happened to each of them.
	produce func(addrs []string, records <-chan record) error
	// transact sends each record in a transaction of its own, until it is committed.
	transact func(addrs []string, records <-chan record) error
	// consume reads the topic as a member of the group, and commits what it has read.
	consume func(ctx context.Context, addrs []string) error
}

var clients = map[string]client{
	"franz-go":           {franzProduce, franzTransact, franzConsume},
	"sarama":             {saramaProduce, saramaTransact, saramaConsume},
	"kafka-go":           {kafkaGoProduce, nil, kafkaGoConsume},
	"confluent-kafka-go": {confluentProduce, confluentTransact, confluentConsume},
}

func main() {
	c, addrs := clients[os.Args[1]], strings.Split(os.Args[3], ",")
	ctx, cancel := context.WithCancel(context.Background())
	records := make(chan record)
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			var r record
			if n, err := fmt.Sscan(lines.Text(), &r.partition, &r.value, &r.key); n < 2 {
				panic(err)
			}
			records <- r
		}
		close(records)
		cancel()
	}()
	var err error
	switch os.Args[2] {
	case "produce":
		err = c.produce(addrs, records)
	case "transact":
		if c.transact != nil {
			err = c.transact(addrs, records)
		}
	case "consume":
		err = c.consume(ctx, addrs)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// read reports a record that was read.
func read(value []byte) { fmt.Fprintln(os.Stdout, string(value)) }

// sent reports the outcome of a record.
func sent(value string, err error) {
	if err != nil {
		fmt.Fprintln(os.Stdout, value, "failed:", strings.ReplaceAll(err.Error(), "\n", " "))
	} else {
		fmt.Fprintln(os.Stdout, value, "delivered")
	}
}

// aborting logs why the transaction of a record must be repeated.
func aborting(value string, err error) { fmt.Fprintln(os.Stderr, "aborting", value, err) }
