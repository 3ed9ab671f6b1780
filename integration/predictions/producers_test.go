package predictions

import "time"

// producer is a plausible way to configure and to call a client library. It sends with acks=all unless it says otherwise.
type producer struct {
	library library
	name    string

	acksOne, noIdempotence bool
	// retries, backoff and timeout are settings of the library. Zero means its default. The timeout is sarama's
	// Net.ReadTimeout, franz-go's RecordDeliveryTimeout, and kafka-go's WriteTimeout.
	retries          int
	backoff, timeout time.Duration
	// safe adds the further lines of the library's safe config.
	safe bool

	// deadline limits the context of each call. After an error, the caller sends again up to resends times, a second apart.
	deadline time.Duration
	resends  int
}

func (p producer) String() string { return p.library.name + ", " + p.name }

// producers was written before any of its verdicts was known. To keep the result honest, do not fit it to them.
var producers = []producer{
	{library: sarama, name: "acks=1", acksOne: true, noIdempotence: true},
	{library: sarama, name: "no idempotence and 100 retries of 250 ms", noIdempotence: true, retries: 100, backoff: 250 * time.Millisecond},
	{library: sarama, name: "default retries"},
	{library: sarama, name: "default retries and 30 resends", resends: 30},
	{library: sarama, name: "10 retries and 30 resends", retries: 10, resends: 30},
	{library: sarama, name: "5 retries of 1 s and 3 resends", retries: 5, backoff: time.Second, resends: 3},
	{library: sarama, name: "10 retries of 2 s", retries: 10, backoff: 2 * time.Second},
	{library: sarama, name: "30 retries of 500 ms", retries: 30, backoff: 500 * time.Millisecond},
	{library: sarama, name: "60 retries of 1 s and 3 resends", retries: 60, backoff: time.Second, resends: 3},
	{library: sarama, name: "safe config", safe: true, retries: 3000},
	{library: sarama, name: "safe config with 120 retries", safe: true, retries: 120},
	{library: sarama, name: "safe config with a timeout of 5 s", safe: true, retries: 3000, timeout: 5 * time.Second},
	{library: sarama, name: "safe config and 5 resends", safe: true, retries: 3000, resends: 5},

	{library: franzGo, name: "acks=1", acksOne: true, noIdempotence: true},
	{library: franzGo, name: "no idempotence", noIdempotence: true},
	{library: franzGo, name: "defaults"},
	{library: franzGo, name: "safe config", safe: true},
	{library: franzGo, name: "3 retries", retries: 3},
	{library: franzGo, name: "3 retries and 30 resends", retries: 3, resends: 30},
	{library: franzGo, name: "10 retries", retries: 10},
	{library: franzGo, name: "20 retries of 1 s", retries: 20, backoff: time.Second},
	{library: franzGo, name: "timeout of 5 s", timeout: 5 * time.Second},
	{library: franzGo, name: "timeout of 5 s and 10 resends", timeout: 5 * time.Second, resends: 10},
	{library: franzGo, name: "timeout of 30 s", timeout: 30 * time.Second},
	{library: franzGo, name: "deadline of 3 s and 10 resends", deadline: 3 * time.Second, resends: 10},
	{library: franzGo, name: "deadline of 15 s", deadline: 15 * time.Second},
	{library: franzGo, name: "deadline of 60 s", deadline: time.Minute},

	{library: kafkaGo, name: "acks=1 and 30 resends", acksOne: true, resends: 30},
	{library: kafkaGo, name: "default retries"},
	{library: kafkaGo, name: "default retries and 3 resends", resends: 3},
	{library: kafkaGo, name: "default retries and 15 resends", resends: 15},
	{library: kafkaGo, name: "2 retries and 30 resends", retries: 2, resends: 30},
	{library: kafkaGo, name: "30 retries", retries: 30},
	{library: kafkaGo, name: "300 retries and 60 resends", retries: 300, resends: 60},
	{library: kafkaGo, name: "timeout of 2 s and 30 resends", timeout: 2 * time.Second, resends: 30},
	{library: kafkaGo, name: "deadline of 5 s and 20 resends", deadline: 5 * time.Second, resends: 20},
}
