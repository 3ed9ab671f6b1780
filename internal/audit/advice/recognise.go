package advice

import (
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Recognise returns the library whose sign is a word of a text, or "". The longest sign wins.
func Recognise(text string) (found string) {
	text = strings.ToLower(text)
	longest := 0
	for name, l := range Libraries {
		for _, sign := range l.Signs {
			if len(sign) > longest && hasWord(text, sign) {
				found = name
				longest = len(sign)
			}
		}
	}
	return found
}

func hasWord(text, word string) bool {
	before, after, found := strings.Cut(text, word)
	joinedBefore := strings.TrimRightFunc(before, unicode.IsLetter) != before
	joinedAfter := strings.TrimLeftFunc(after, unicode.IsLetter) != after
	return found && !joinedBefore && !joinedAfter
}

// kafkajs gives no name, but no other known library uses this combination of versions.
const (
	kafkajsAPIVersions = 2
	kafkajsMetadata    = 6
	kafkajsProduce     = 7
)

// Client finds out which library uses a client id. The zero value has seen no request.
type Client struct {
	// Library is a key of [Libraries], or "".
	Library string

	named         bool // the client has given a name, which may be an unknown one
	likeKafkajs   bool // its latest ApiVersions request was like that of kafkajs
	onlyByVersion bool // Library is kafkajs, and only versions show that
}

// See takes a request of the client, also one whose version the broker does not serve.
func (c *Client) See(clientID string, q kmsg.Request) {
	switch q := q.(type) {
	case *kmsg.ApiVersionsRequest:
		c.seeGreeting(clientID, q)
	case *kmsg.MetadataRequest:
		if c.onlyByVersion && q.Version != kafkajsMetadata {
			*c = Client{}
		}
		c.seeClientID(clientID) // Old versions of sarama do not send ApiVersions.
		if c.likeKafkajs && q.Version == kafkajsMetadata && Recognise(clientID) == "" {
			*c = Client{Library: "kafkajs", onlyByVersion: true}
		}
	case *kmsg.ProduceRequest:
		if c.onlyByVersion && q.Version != kafkajsProduce {
			*c = Client{}
		}
	}
}

func (c *Client) seeGreeting(clientID string, q *kmsg.ApiVersionsRequest) {
	if q.ClientSoftwareName != "" {
		*c = Client{Library: Recognise(q.ClientSoftwareName), named: true}
		return
	}
	c.likeKafkajs = q.Version == kafkajsAPIVersions
	c.seeClientID(clientID)
	if !c.named && q.Version == 0 && clientID == "" { // The other libraries have a default client id.
		c.Library = "kafka-go"
	}
}

func (c *Client) seeClientID(clientID string) {
	if !c.named && c.Library == "" {
		c.Library = Recognise(clientID)
	}
}
