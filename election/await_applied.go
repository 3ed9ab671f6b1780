package election

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
)

// impairedPatience is how long Settle waits for impaired brokers that do not lead the topics, and
// for leaders that are paused or cut off.
const impairedPatience = 100 * time.Millisecond

// awaitApplied is answered with nil as [Client.Settle] describes.
type awaitApplied struct{ Topics []string }

// Settle returns when the brokers have applied the metadata that is current at the time
// of the call. Use it after Do, which returns earlier. Settle waits for all brokers that are not
// impaired, and for all leaders of the topics that can be reached. For the others it waits only a short time.
func (c *Client) Settle(ctx context.Context, topics []string) error {
	_, err := c.request(ctx, &awaitApplied{topics})
	return err
}

func (c *Controller) awaitApplied(ctx context.Context, msg *awaitApplied) error {
	index := c.Image().Index
	patience := time.NewTimer(impairedPatience)
	defer patience.Stop()
	patient := true
	for {
		applied, changed, links := c.sessions.moved.Next(), c.Changed(), c.cfg.Fabric.Changed()
		m := c.Image()
		behind := c.sessions.behind(m, index)
		if !patient {
			maps.DeleteFunc(behind, func(id int32, _ bool) bool { return !c.reaches(id) })
		}
		leads := func(topic string) bool { return m.Topics.Get(topic) != nil && m.Topics.Get(topic).ledBy(behind) }
		mustWait := patient || slices.ContainsFunc(msg.Topics, leads) || c.anyOnlySlow(behind)
		if len(behind) == 0 || !mustWait {
			return nil
		}
		select {
		case <-applied:
		case <-changed:
		case <-links:
		case <-patience.C:
			patient = false
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// anyOnlySlow reports whether one of the brokers is not impaired.
func (c *Controller) anyOnlySlow(brokers map[int32]bool) bool {
	for id := range brokers {
		if !c.impaired(id) {
			return true
		}
	}
	return false
}

func (c *Controller) impaired(broker int32) bool {
	return c.cfg.Fabric.Impaired(fabric.Broker(broker), fabric.Controller(c.cfg.ID))
}

// reaches reports whether messages pass between this controller and a broker.
func (c *Controller) reaches(id int32) bool {
	own, broker := fabric.Controller(c.cfg.ID), fabric.Broker(id)
	return c.cfg.Fabric.Reachable(own, broker) && c.cfg.Fabric.Reachable(broker, own)
}

// behind returns the unfenced brokers that have not applied the image with this index.
func (s *sessions) behind(m *Image, index uint64) map[int32]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	behind := map[int32]bool{}
	for id, registered := range m.Brokers {
		if !registered.Fenced && s.lacks(registered, index) {
			behind[id] = true
		}
	}
	return behind
}
