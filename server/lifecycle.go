package server

import (
	"context"
	"fmt"
	"time"
)

// ending is how a broker ends.
type ending int

const (
	crash ending = iota
	powerOff
	shutdown
	halt
)

// drainWithin is how long requests in progress may take when a broker halts.
const drainWithin = 100 * time.Millisecond

// Crash ends the broker as the death of its process would: connections break, memory is
// lost, and the file keeps what was written. It returns when every goroutine of the broker
// has ended.
func (s *Server) Crash() { s.endLogged(crash) }

// PowerOff is Crash, and the file loses everything after the last sync.
func (s *Server) PowerOff() { s.endLogged(powerOff) }

// Halt ends the broker as Kafka's broker ends when its last log directory has failed: it
// answers requests in progress if it can, and then crashes.
func (s *Server) Halt() { s.endLogged(halt) }

// Shutdown ends the broker cleanly (BrokerServer.shutdown). Before that, the controller
// moves its leaderships away, until ctx ends; the error says if it did not. Until its next heartbeat, the
// broker then refuses requests for what it has led. At the end, requests that still wait get no response.
func (s *Server) Shutdown(ctx context.Context) error {
	var moved error
	if s.Settings.ControlledShutdownEnable {
		moved = s.MoveLeaderships(ctx)
	}
	if err := s.end(shutdown); err != nil {
		return fmt.Errorf("server: broker %d: %w", s.Config.ID, err)
	}
	if moved != nil {
		return fmt.Errorf("server: broker %d: leaderships were not moved: %w", s.Config.ID, moved)
	}
	return nil
}

// Close ends the broker cleanly, but moves no leaderships: the whole cluster ends.
func (s *Server) Close() error { return s.end(shutdown) }

func (s *Server) endLogged(how ending) {
	if err := s.end(how); err != nil {
		s.Logger.Error("cannot close the file", "error", err)
	}
}

// end ends the broker once. It returns when all goroutines have ended.
func (s *Server) end(how ending) (err error) {
	s.endOnce.Do(func() {
		// Connections end first: no answer may leave that the file does not keep.
		s.closeListeners()
		s.dying.Store(how != shutdown)
		switch how {
		case shutdown:
			s.conns.close()
			s.FinishWrites()
		case halt:
			s.conns.finish(drainWithin)
		case crash, powerOff:
			s.conns.abort()
		}
		s.Stop()
		switch how {
		case crash, halt:
			err = s.DB.Crash()
		case powerOff:
			err = s.DB.PowerOff()
		case shutdown:
			err = s.CloseFile()
		}
	})
	return err
}
