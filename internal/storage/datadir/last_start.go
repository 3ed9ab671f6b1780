package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"

	"github.com/minikafka/minikafka/log"
)

// lastStartFile is a file of its own, because earlier releases would take a further field of cluster.json for damage.
const lastStartFile = "last-start.json"

// LastStart is what the next start must know of the options. It is empty if the directory has not recorded them.
type LastStart struct {
	Protection
	// Topics has the configs that the options have named for each topic. It is nil if they were not recorded.
	Topics map[string]map[string]string `json:"topics"`
	// FirstProducerID is added to the ids that the controller hands out.
	FirstProducerID uint32 `json:"first_producer_id"`
	Checksum        uint32 `json:"checksum"`
}

func (l LastStart) sum() uint32 {
	l.Checksum = 0
	return crc32.ChecksumIEEE(encode(l))
}

// Protection says how a cluster keeps strangers out.
type Protection struct {
	// SomeLogin and OnlyLogins are set if clients must authenticate on some listener, and on all of them.
	SomeLogin  bool `json:"some_login"`
	OnlyLogins bool `json:"only_logins"`
	ACLs       bool `json:"acls"`
}

func (d *Dir) checkLastStart() error {
	path := d.path(lastStartFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	var last LastStart
	if err == nil && (json.Unmarshal(text, &last) != nil || last.Checksum != last.sum()) {
		err = fmt.Errorf("%s: %w", path, log.ErrCorruptFile)
	}
	if err == nil {
		d.LastStart = last
	} else if !d.options.AcceptLoss {
		return refuse(err, "or "+acceptLoss+", which forgets whether the last start enforced logins and ACLs")
	}
	return nil
}

// SaveLastStart writes [Dir.LastStart] if it has changed.
func (d *Dir) SaveLastStart() error {
	d.LastStart.Checksum = d.LastStart.sum()
	return d.update(lastStartFile, encode(d.LastStart))
}
