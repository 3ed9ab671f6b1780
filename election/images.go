package election

// pull follows the metadata (BrokerMetadataPublisher): it asks for an image that is
// newer than the applied one, which tells the controller what the broker has applied.
func (c *Client) pull() {
	for {
		answer, err := c.request(c.ctx, &pullImage{Broker: c.cfg.BrokerID, Have: c.appliedIndex.Load()})
		if err != nil {
			return // The client has ended.
		}
		m := answer.(*Image)
		c.image.Store(m)
		c.newImage.Signal()
		c.cfg.OnImage(m)
		c.acknowledge(m)
	}
}

// acknowledge marks an image as applied. The controller waits for this before it
// unfences the broker, so a fenced broker sends a heartbeat at once.
func (c *Client) acknowledge(m *Image) {
	c.appliedIndex.Store(m.Index)
	c.applied.Signal()
	b := m.Brokers[c.cfg.BrokerID]
	if b == nil || b.Epoch != c.Epoch() {
		return
	}
	if b.Fenced {
		c.kick.ring()
		return
	}
	select {
	case <-c.unfenced:
	default:
		close(c.unfenced)
	}
}
