package adminapi

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
)

// fakeController answers as the test says. It is the controller of broker 1.
type fakeController struct {
	broker  *broker.Broker
	answer  func(election.Command) (any, error)
	quorum  func() (*election.Quorum, error)
	asked   []election.Command
	settled [][]string
}

func (f *fakeController) Do(_ context.Context, c election.Command) (any, error) {
	f.asked = append(f.asked, c)
	return f.answer(c)
}

func (f *fakeController) Settle(_ context.Context, topics []string) error {
	f.settled = append(f.settled, topics)
	return nil
}

func (f *fakeController) Quorum(context.Context) (*election.Quorum, error) { return f.quorum() }

// ask calls a handler, whose answer is an R.
func ask[R kmsg.Response, Q kmsg.Request](f *fakeController, handle func(*broker.Request, Q) (kmsg.Response, error), q Q) R {
	resp, err := handle(&broker.Request{Ctx: context.Background(), Broker: f.broker, Version: q.GetVersion(), Body: q}, q)
	if err != nil {
		panic(err)
	}
	return resp.(R)
}

func newFakeController(answer func(election.Command) (any, error)) *fakeController {
	f := &fakeController{answer: answer, broker: broker.New(broker.Config{ID: 1, Listeners: make([]broker.Listener, 1)})}
	image := &election.Image{
		Brokers:        map[int32]*election.Broker{1: {ID: 1}, 2: {ID: 2}, 3: {ID: 3, Fenced: true}},
		ClusterConfigs: map[string]string{"min.insync.replicas": "1"},
	}
	for i, name := range []string{"a", "b", "c"} {
		t := &election.Topic{Name: name, ID: log.TopicID{byte(i + 1)}}
		for range 3 {
			t.Partitions = append(t.Partitions, &election.Partition{
				Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2}, ELR: []int32{3}, Leader: 1, LeaderEpoch: 4,
			})
		}
		image.Topics = image.Topics.With(t)
	}
	f.broker.Controller = f
	f.broker.Publish(image)
	return f
}

func noController(election.Command) (any, error) { return nil, election.ErrTimedOut }

// code writes an error as the tests compare it: code and message.
func code(c int16, message *string) string {
	if message == nil {
		return fmt.Sprint(c)
	}
	return fmt.Sprint(c, " ", *message)
}

func compare(t *testing.T, what string, got, want []string) {
	t.Helper()
	g, w := strings.Join(got, "\n"), strings.Join(want, "\n")
	if g != w {
		t.Errorf("%s:\n%s\nwant:\n%s", what, g, w)
	}
}

// createAnswer creates every topic but the one named refused.
func createAnswer(c election.Command) (any, error) {
	var results []election.CreateTopicResult
	for _, n := range c.(*election.CreateTopics).Topics {
		r := election.CreateTopicResult{
			Name: n.Name, ID: log.TopicID{9}, Partitions: 2, ReplicationFactor: 3,
			Configs: n.Configs, Index: 17,
		}
		if n.Name == "refused" {
			r = election.CreateTopicResult{Name: n.Name, Err: &election.Error{Err: election.ErrInvalidPartitions, Message: "why"}}
		}
		results = append(results, r)
	}
	return results, nil
}

func createRequest(names ...string) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 1000
	for _, name := range names {
		n := kmsg.NewCreateTopicsRequestTopic()
		n.Topic = name
		req.Topics = append(req.Topics, n)
	}
	return req
}

func TestCreateTopicsRequest(t *testing.T) {
	t.Parallel()
	f := newFakeController(createAnswer)
	req := createRequest("twice", "new", "__cluster_metadata", "refused", "twice", "x", "a", "?")
	for i := range req.Topics {
		switch req.Topics[i].Topic {
		case "x", "a", "?":
			req.Topics[i].Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms"}}
		}
	}
	var got []string
	for _, r := range ask[*kmsg.CreateTopicsResponse](f, CreateTopics, req).Topics {
		got = append(got, r.Topic+" "+code(r.ErrorCode, r.ErrorMessage))
	}
	compare(t, "answers", got, []string{
		"new 0",
		"refused 37 why",
		"x 40 Null value not supported for topic configs: retention.ms",
		"a 36 Topic 'a' already exists.",
		"? 17 Topic name is invalid: '?' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'",
		"twice 42 Duplicate topic name.",
		"__cluster_metadata 42 Creation of internal topic __cluster_metadata is prohibited.",
	})
	if fmt.Sprint(f.settled) != "[[new]]" {
		t.Errorf("waited for %+v", f.settled)
	}
}

func TestCreateTopicsValidateOnlyDoesNotWait(t *testing.T) {
	t.Parallel()
	f := newFakeController(func(election.Command) (any, error) { return []election.CreateTopicResult{{Name: "new"}}, nil })
	req := kmsg.NewPtrCreateTopicsRequest()
	req.ValidateOnly = true
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "new"}}
	ask[*kmsg.CreateTopicsResponse](f, CreateTopics, req)
	if !f.asked[0].(*election.CreateTopics).ValidateOnly || len(f.settled) > 0 {
		t.Errorf("asked %+v, waited for %+v", f.asked, f.settled)
	}
}

func TestCreateTopicsWithoutController(t *testing.T) {
	t.Parallel()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "new"}}
	if got := ask[*kmsg.CreateTopicsResponse](newFakeController(noController), CreateTopics, req).Topics[0].ErrorCode; got != 7 {
		t.Errorf("code %d, want REQUEST_TIMED_OUT", got)
	}
}

func TestDeleteTopicsDisabled(t *testing.T) {
	t.Parallel()
	f := newFakeController(func(election.Command) (any, error) { return nil, election.ErrTopicDeletionDisabled })
	for version, want := range map[int16]int16{1: 42, 2: 42, 3: 73, 5: 73} {
		req := kmsg.NewPtrDeleteTopicsRequest()
		req.Version = version
		req.TopicNames = []string{"a"}
		if got := ask[*kmsg.DeleteTopicsResponse](f, DeleteTopics, req).Topics[0].ErrorCode; got != want {
			t.Errorf("v%d: code %d, want %d", version, got, want)
		}
	}
}
