package kafka_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/testkit/proxied"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/faults"
)

var everyCode = flag.Bool("every-code", false, "let TestOwnRequests inject each error code, which takes ten minutes")

func behindProxy(t *testing.T, version string) (*minikafka.Cluster, *proxied.World) {
	t.Helper()
	opts := []minikafka.Option{minikafka.Brokers(2), minikafka.KafkaVersion(version)}
	for name, value := range proxied.Configs {
		opts = append(opts, minikafka.Config(name, value))
	}
	c := minikafka.Start(t, opts...)
	return c, proxied.New(t, c.Addrs())
}

// TestOwnRequests makes the calls of a user in front of each release, and with faults in each request that they send.
// Without -every-code, it tries only a few error codes.
func TestOwnRequests(t *testing.T) {
	t.Parallel()
	for tenths := 28; ; tenths++ {
		version := fmt.Sprint(tenths/10, ".", tenths%10)
		if version != "2.9" {
			t.Run("release/"+version, func(t *testing.T) {
				t.Parallel()
				_, w := behindProxy(t, version)
				w.Check(version)
			})
		}
		if version == release.Latest {
			break
		}
	}
	for _, step := range proxied.Steps {
		t.Run("faults/"+step.Name, func(t *testing.T) {
			t.Parallel()
			injectAll(t, release.Latest, step)
		})
	}
	for _, step := range proxied.Steps {
		if slices.Contains([]string{"Group", "DeleteTopic"}, step.Name) { // Their responses had another form.
			t.Run("faults in 2.8/"+step.Name, func(t *testing.T) {
				t.Parallel()
				injectAll(t, "2.8", step)
			})
		}
	}
}

func TestAuditWithoutConfigs(t *testing.T) {
	t.Parallel()
	_, w := behindProxy(t, release.Latest)
	w.CheckWithoutConfigs()
}

// With ZooKeeper, all brokers but one refuse these requests.
func TestOnlyTheControllerChangesTopics(t *testing.T) {
	t.Parallel()
	c, w := behindProxy(t, "3.9")
	var refusing sync.Map // by request: the broker that was asked first
	c.Fault(faults.Fault{
		APIs: []string{"CreateTopics", "DeleteTopics", "ElectLeaders", "AlterPartitionReassignments"}, Count: faults.Always,
		Handle: func(q *faults.Request) (kmsg.Response, error) {
			if first, _ := refusing.LoadOrStore(q.Body.Key(), q.Broker); first == q.Broker {
				return faults.Refuse(q.Body, kerr.NotController.Code), nil
			}
			return q.Work()
		},
	})
	w.Check("3.9")
}

// proxyID is the client id of the proxy's own requests.
const proxyID = "minikafka-proxy"

// injectAll finds out which requests a step sends, and repeats the step with each fault in each of them.
func injectAll(t *testing.T, version string, step proxied.Step) {
	t.Helper()
	c, w := behindProxy(t, version)
	random := seed.Rand(t)
	var mu sync.Mutex
	sent := map[string]int{}
	w.Arrange(step)
	observer := c.Fault(faults.Fault{ClientID: proxyID, Effect: faults.Observe, Count: faults.Always, Match: func(q kmsg.Request) bool {
		mu.Lock()
		defer mu.Unlock()
		sent[kmsg.NameForKey(q.Key())]++
		return true
	}})
	_, err := w.Act(step)
	observer.Remove()
	if err != nil {
		t.Fatal(err)
	}
	mu.Lock()
	counts := maps.Clone(sent)
	mu.Unlock()
	hits := 0
	for _, api := range slices.Sorted(maps.Keys(counts)) {
		for _, f := range faultsOf(api) {
			if !*everyCode && !f.isBasic && random.IntN(100) > 0 {
				continue
			}
			f.APIs, f.ClientID = []string{api}, proxyID
			if f.Count != faults.Always {
				f.Skip = random.IntN(counts[api])
			}
			w.Arrange(step)
			handle, err := c.Unchecked().Fault(f.Fault) // Not every run of a step sends the same requests.
			if err != nil {
				t.Fatal(err)
			}
			got, err := w.Act(step)
			hits += handle.Hits()
			handle.Remove()
			if !f.allows(step, got, err) {
				t.Errorf("%s in request %d of %s: got %q, %v; want %q", f.name, f.Skip+1, api, got, err, step.Want)
			}
			if step.Name == "Produce" && len(c.Records(w.Name())) > 1 {
				t.Errorf("%s in %s: the record is stored twice", f.name, api)
			}
		}
	}
	if hits == 0 {
		t.Error("no fault has hit a request")
	}
	t.Logf("%d faults have hit the requests %v", hits, counts)
}

// injected is a fault of one request.
type injected struct {
	faults.Fault
	name    string
	isBasic bool // it is always tried
	mayFail bool // the call need not overcome it
}

// allows reports whether a result is right, or is a failure that is permitted, and came at once.
func (f injected) allows(step proxied.Step, got string, err error) bool {
	if err == nil && got != proxied.Unknown {
		return strings.Contains(got, step.Want)
	}
	isWrongAddress := step.Name == "Connect" && f.Error == "" // Something that does not speak Kafka's protocol is not asked again.
	return (f.mayFail || isWrongAddress) && !strings.Contains(fmt.Sprint(err), "timed out waiting")
}

// answers are the codes that are no errors of a request, but say what the cluster has.
var answers = map[string][]*kerr.Error{
	"Metadata":                  {kerr.UnknownTopicOrPartition, kerr.InvalidTopicException},
	"DescribeConfigs":           {kerr.UnknownTopicOrPartition},
	"CreateTopics":              {kerr.TopicAlreadyExists},
	"DeleteTopics":              {kerr.UnknownTopicOrPartition},
	"ElectLeaders":              {kerr.UnknownTopicOrPartition, kerr.ElectionNotNeeded, kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable},
	"OffsetFetch":               {kerr.GroupIDNotFound},
	"DeleteGroups":              {kerr.GroupIDNotFound},
	"DescribeTransactions":      {kerr.TransactionalIDNotFound},
	"AlterPartitionAssignments": {kerr.UnknownTopicOrPartition},
}

// faultsOf returns each error in the entries of a response and at its top, a lost response, and an empty one.
func faultsOf(api string) []injected {
	isWrite := api == "Produce"
	all := []injected{
		{Fault: faults.Fault{Effect: faults.LoseAnswer}, name: "a lost response", isBasic: true, mayFail: isWrite},
		{Fault: faults.Fault{Error: "CLUSTER_AUTHORIZATION_FAILED", Count: faults.Always}, name: "a lasting refusal", isBasic: true, mayFail: true},
	}
	if !strings.HasPrefix(api, "List") || api == "ListOffsets" { // Other lists may be empty.
		empty := faults.Fault{
			Match:  namesSomething,
			Handle: func(q *faults.Request) (kmsg.Response, error) { return q.Body.ResponseKind(), nil },
		}
		all = append(all, injected{Fault: empty, name: "an empty response", mayFail: isWrite})
	}
	for code := int16(-1); !strings.HasPrefix(errorcode.Name(code), "error ") || code == 0; code++ {
		known := kerr.TypedErrorForCode(code)
		if code == 0 || slices.Contains(answers[api], known) {
			continue
		}
		f := injected{Fault: faults.Fault{Error: errorcode.Name(code)}, name: errorcode.Name(code)}
		f.isBasic = known == kerr.NotLeaderForPartition || known == kerr.NotController
		f.mayFail = !known.Retriable || (isWrite && known != kerr.NotLeaderForPartition) || isResultOfElection(known)
		top, after := f, f
		top.TopLevel, top.name, top.isBasic = true, f.name+" at the top", false
		after.Effect, after.name, after.mayFail = faults.ErrorAfterWork, f.name+" after the work", true
		all = append(all, f, top)
		if isWrite {
			all = append(all, after)
		}
	}
	return all
}

func isResultOfElection(e *kerr.Error) bool { return slices.Contains(answers["ElectLeaders"][1:], e) }

// namesSomething reports whether an empty response to a request is wrong.
func namesSomething(q kmsg.Request) bool {
	switch q := q.(type) {
	case *kmsg.MetadataRequest:
		return len(q.Topics) > 0
	case *kmsg.FindCoordinatorRequest:
		return len(q.CoordinatorKeys) > 0
	case *kmsg.OffsetFetchRequest:
		return len(q.Groups) > 0
	case *kmsg.InitProducerIDRequest, *kmsg.EndTxnRequest:
		return false
	}
	return true
}
