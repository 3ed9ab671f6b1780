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

	traffic traffic
	// inFlight is the number of requests in flight to a broker, without idempotence. Zero means the library's default.
	inFlight int
	// checksFirst takes the first result of a batch for all of them. resendsAll also sends its successful records again.
	checksFirst, resendsAll bool
}

// traffic is the way in which a producer sends.
type traffic int

const (
	single  traffic = iota // one record at a time
	async                  // without waiting for results
	batches                // several records in each call
)

func (p producer) partitions() int {
	if p.traffic == single {
		return 1
	}
	return 3
}

// acceptsDuplicates reports whether the producer's author has chosen to live with them.
func (p producer) acceptsDuplicates() bool {
	return p.library.lacksIdempotence || (p.noIdempotence && p.traffic != single)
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

	{library: sarama, name: "async with default retries", traffic: async},
	{library: sarama, name: "async with the safe config", traffic: async, safe: true, retries: 3000},
	{library: sarama, name: "async with 5 in flight", traffic: async, safe: true, retries: 3000, noIdempotence: true},
	{library: sarama, name: "async with 1 in flight", traffic: async, safe: true, retries: 3000, noIdempotence: true, inFlight: 1},
	{library: franzGo, name: "async with defaults", traffic: async},
	{library: franzGo, name: "async with acks=1", traffic: async, acksOne: true, noIdempotence: true},
	{library: franzGo, name: "async with 5 in flight", traffic: async, noIdempotence: true, inFlight: 5},
	{library: franzGo, name: "async with 1 in flight", traffic: async, noIdempotence: true},
	{library: franzGo, name: "async with a timeout of 30 s", traffic: async, timeout: 30 * time.Second},
	{library: kafkaGo, name: "async with default retries", traffic: async},
	{library: kafkaGo, name: "async with 300 retries", traffic: async, retries: 300},

	{library: sarama, name: "batches with the safe config", traffic: batches, safe: true, retries: 3000},
	{library: sarama, name: "batches with 5 in flight", traffic: batches, safe: true, retries: 3000, noIdempotence: true},
	{library: sarama, name: "batches with 30 whole resends", traffic: batches, resends: 30, resendsAll: true},
	{library: sarama, name: "batches with the first result", traffic: batches, checksFirst: true},
	{library: franzGo, name: "batches with defaults", traffic: batches},
	{library: franzGo, name: "batches with the first result", traffic: batches, timeout: 30 * time.Second, checksFirst: true},
	{library: franzGo, name: "batches with 10 whole resends", traffic: batches, timeout: 5 * time.Second, resends: 10, resendsAll: true},
	{library: franzGo, name: "batches with 10 resends", traffic: batches, timeout: 5 * time.Second, resends: 10},
	{library: kafkaGo, name: "batches with 30 resends", traffic: batches, resends: 30},
	{library: kafkaGo, name: "batches with 30 whole resends", traffic: batches, resends: 30, resendsAll: true},
	{library: kafkaGo, name: "batches with the first result", traffic: batches, resends: 30, checksFirst: true},
}
