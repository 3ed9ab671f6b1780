package cluster

import "context"

// shutDown ends a broker cleanly. The broker gives up its leaderships, and refuses requests for them until its next heartbeat.
// That heartbeat comes early if the cluster closes, or if half of the time limit for waits has passed.
func (c *Cluster) shutDown(ctx context.Context, b *liveBroker) error {
	if b.ControlledShutdown {
		patient, cancel := context.WithTimeout(ctx, c.stage.Patience/2)
		defer cancel()
		go func() {
			select {
			case <-c.stage.Closing:
				cancel()
			case <-patient.Done():
			}
		}()
		_ = b.MoveLeaderships(patient) // Shutdown asks again, which speeds up the heartbeats.
	}
	return b.Shutdown(ctx)
}
