package control

import (
	"encoding/json"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Request asks the cluster to execute a command. It is sent as a line of JSON.
type Request struct {
	Verb    string   `json:"verb"`
	Args    []string `json:"args,omitempty"`
	Unclean bool     `json:"unclean,omitempty"`
	// Fault is the fault of fault add.
	Fault *faults.Fault `json:"fault,omitempty"`
	// Timeout is for wait, and Configs are for topics create.
	Timeout time.Duration `json:"timeout_ns,omitempty"`
	Configs []string      `json:"configs,omitempty"`
	// Records and Acks are for produce.
	Records []cluster.Record `json:"records,omitempty"`
	Acks    string           `json:"acks,omitempty"`
	// Reading is for records.
	Reading *cluster.Reading `json:"reading,omitempty"`
}

// Response answers a request, as a line of JSON. Result is for programs, Text for
// people.
type Response struct {
	Error string `json:"error,omitempty"`
	// Usage is set if the request was wrong.
	Usage  bool            `json:"usage,omitempty"`
	Text   string          `json:"text,omitempty"`
	Result json.RawMessage `json:"result,omitempty"`
}
