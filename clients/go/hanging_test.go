package raftkv

import (
	"testing"
	"time"
)

func TestSlowCallIsChargedToItsVersionWhileAnotherWaits(t *testing.T) {
	defer func(limit time.Duration) { defaultApplyLimit = limit }(defaultApplyLimit)
	defaultApplyLimit = 500 * time.Millisecond
	s, release := newScript(t), make(chan bool)
	s.hangAt(2, release)
	s.start()
	s.await(1, 1).respond <- offerOf(2)
	s.awaitStatus("critical").respond <- offerOf(3)
	if e := s.await(3, 1); e.Rejected != id(2) || e.Reason != "error" {
		t.Fatalf("sent %+v", e.heartbeat)
	}
	close(release)
	if e := s.await(3, 3); e.Status != "passing" || e.Rejected != "" {
		t.Fatalf("sent %+v", e.heartbeat)
	}
}
