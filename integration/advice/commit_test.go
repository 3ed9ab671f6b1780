package advice_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

// longOutage is longer than any library waits for a commit by default, and than its timeout of a transaction.
const longOutage = 75 * time.Second

// survivesLongOutagesAtACommit disturbs the first commit, and all that follow during the outage.
func (a advised) survivesLongOutagesAtACommit(t *testing.T) {
	faults := map[string]minikafka.Fault{
		"lost-responses": {APIs: []string{"EndTxn"}, Effect: minikafka.LoseAnswer},
		"no-coordinator": {APIs: []string{"EndTxn"}, Error: "COORDINATOR_NOT_AVAILABLE"},
	}
	if a.Lacks == reportcard.Transactions {
		faults = map[string]minikafka.Fault{"lost-responses": {APIs: []string{"Produce"}, Effect: minikafka.LoseAnswer}}
	}
	var all sync.WaitGroup // They mostly wait, so -parallel need not limit them.
	for name, fault := range faults {
		all.Go(func() { t.Run(name, func(t *testing.T) { a.commitDuring(t, fault) }) })
	}
	all.Wait()
}

func (a advised) commitDuring(t *testing.T, fault minikafka.Fault) {
	c := minikafka.Start(t, safeCluster()...)
	outage := c.Fault(lasting(longOutage, fault))
	mode := "transact"
	if a.Lacks == reportcard.Transactions {
		mode = "produce"
	}

	triesAgain := a.must(restartTransactions) || a.must(sendAgain)
	err := a.sendInTurn(t, c, mode, orders[:2], triesAgain)

	stored := minikafka.Strings(c.Records(topic))
	if a.must(restartTransactions) || a.must(dropDuplicates) {
		stored = slices.Compact(stored)
	}
	want := orders[:2]
	if err != nil && fault.Error != "" { // The coordinator aborts the transaction at its timeout, so an error is the truth.
		t.Logf("the first transaction has failed: %v", err)
		want = nil
	} else if err != nil {
		t.Errorf("the commit has succeeded, but the application got %v", err)
	}
	if !slices.Equal(stored, want) || outage.Hits() == 0 {
		t.Errorf("after %d disturbed requests, the log has %v, want %v", outage.Hits(), stored, want)
	}
}

// lasting makes a fault apply to all its requests for some time, which begins with the first one.
func lasting(d time.Duration, fault minikafka.Fault) minikafka.Fault {
	firstHit := sync.OnceValue(time.Now)
	fault.Match = func(kmsg.Request) bool { return time.Since(firstHit()) < d }
	fault.Count = minikafka.Always
	return fault
}
