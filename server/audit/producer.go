package audit

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/minikafka/minikafka/internal/audit/basis"
)

// Producer describes the producer of records, as the cluster has seen it.
type Producer struct {
	ClientID string `json:"client_id"`
	Address  string `json:"address"` // host:port of its connection
	Acks     int16  `json:"acks"`    // -1 means all
	// Idempotent and Transactional producers have a producer id; for others it is -1.
	ID            int64 `json:"producer_id"`
	Idempotent    bool  `json:"idempotent"`
	Transactional bool  `json:"transactional"`
	// Library is the client library, such as "sarama", if it was recognised.
	Library string `json:"library,omitempty"`
}

// Identity returns the producer without its address and id, as in a [Total]. It stays the same when the producer connects again.
// It is for minikafka's own packages.
func (p *Producer) Identity() Producer {
	kin := *p
	kin.Address = ""
	kin.ID = -1
	return kin
}

// Inherited reports whether the producer stands for the unknown ones whose records were stored before the cluster was started.
// It is for minikafka's own packages.
func (p *Producer) Inherited() bool { return p.ClientID == "" && p.Address == "" }

// Describe returns the producer's name and settings, such as `"shop" with acks=all, idempotent`.
func (p *Producer) Describe() string {
	acks := strconv.Itoa(int(p.Acks))
	if p.Acks == -1 {
		acks = "all"
	}
	switch {
	case p.Transactional:
		acks += ", transactional"
	case p.Idempotent:
		acks += ", idempotent"
	}
	return fmt.Sprintf(`"%s" with acks=%s`, basis.Visible(cmp.Or(p.ClientID, p.Library, p.Address), 40), acks)
}

// Total is what has become of the records of a producer, in all its connections.
type Total struct {
	Producer     Producer `json:"producer"` // without an address and an id
	Acknowledged int64    `json:"acknowledged"`
	// Findings are numbers of records.
	Findings map[Kind]int64 `json:"findings"`
}
