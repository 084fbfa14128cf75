package raftkv

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func (s *script) saveCache(number uint64) {
	s.config.CacheFile = filepath.Join(s.TempDir(), "cache")
	c := cache{App: "shop", Cluster: "ours", Version: version{id(number), number}, Document: json.RawMessage("{}")}
	if err := c.save(s.config.CacheFile); err != nil {
		s.Fatal(err)
	}
}

// member serves a stable version. Without a leader, it serves only stale reads.
func member(t *testing.T, cluster string, number uint64, hasLeader bool) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !hasLeader && !r.URL.Query().Has("stale") {
			http.Error(w, "No cluster leader", http.StatusInternalServerError)
			return
		}
		w.Header().Set("X-Raftkv-Cluster", cluster)
		w.Header().Set("X-Raftkv-App-Version", fmt.Sprint(number))
		w.Header().Set("X-Raftkv-App-Version-Id", id(number))
		fmt.Fprint(w, "{}")
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestStartWithoutALeaderTakesTheNewestAcceptableVersion(t *testing.T) {
	for _, c := range []struct{ cached, refused, wanted uint64 }{{0, 0, 9}, {4, 0, 5}, {6, 0, 6}, {4, 5, 4}, {6, 6, 5}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			s := newScript(t)
			s.config.Servers = []string{member(t, "ours", 3, false), member(t, "ours", 5, false), member(t, "other", 9, false)}
			s.config.Apply = func(settings *Settings) error {
				if settings.Number() == c.refused {
					return fs.ErrInvalid
				}
				return nil
			}
			if c.cached > 0 {
				s.saveCache(c.cached)
			}
			if settings, err := Read(context.Background(), s.config); err != nil || settings.Number() != c.wanted {
				t.Fatal(settings, err)
			}
			if kept, _ := loadCache(s.config.CacheFile, "shop"); c.cached > 0 && kept.Version.Number != c.cached {
				t.Fatal("a stale read replaced the cache")
			}
		})
	}
}

func TestExportedCacheIsUsedAndNeverReplaced(t *testing.T) {
	s := newScript(t)
	s.config.CacheFile = filepath.Join(t.TempDir(), "cache")
	text := `{"RaftKVAppCache":1,"App":"shop","Cluster":"ours","Version":{"ID":"` + id(7) +
		`","Number":"7","Service":"shop","Document":"{\"pool\":5}","SavedAt":1700000000}}`
	_ = os.WriteFile(s.config.CacheFile, []byte(text), 0o600)
	settings, err := Read(context.Background(), s.config)
	if err != nil || settings.Number() != 7 || string(settings.document) != `{"pool":5}` {
		t.Fatal(settings, err)
	}
	s.config.Servers = []string{member(t, "ours", 8, true)}
	settings, err = Read(context.Background(), s.config)
	if after, _ := os.ReadFile(s.config.CacheFile); err != nil || settings.Number() != 8 || string(after) != text {
		t.Fatal(settings, err, string(after))
	}
}

// loseLeaderAsCanary returns after the instance has seen its first failure with version 2.
func (s *script) loseLeaderAsCanary(revertAfterMs int64) *Instance {
	instance := s.start()
	candidate := offerOf(2)
	candidate.RevertAfterMs = revertAfterMs
	s.await(1, 1).respond <- candidate
	e := s.await(2, 2)
	s.isDown.Store(true)
	e.respond <- reply{Stable: id(1), RevertAfterMs: revertAfterMs}
	return instance
}

func TestCanaryWithoutALeaderRevertsAndBlamesNothing(t *testing.T) {
	for name, outcome := range map[string]error{"accepted": nil, "rejected": fs.ErrInvalid, "restart": ErrRestartRequired} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, calls, reverted := newScript(t), 0, make(chan time.Time, 10)
			s.config.Port, s.config.Restart = 80, func() { t.Error("restarted") }
			s.config.Apply = func(*Settings) error {
				if calls++; calls == 3 {
					reverted <- time.Now()
					return outcome
				}
				return nil
			}
			began := time.Now()
			s.loseLeaderAsCanary(500)
			if elapsed := (<-reverted).Sub(began); elapsed < 500*time.Millisecond {
				t.Errorf("reverted after %v", elapsed)
			}
			s.isDown.Store(false)
			applied := uint64(1)
			if outcome != nil {
				applied = 2
			}
			e := s.await(1, applied)
			if e.Rejected != "" || e.process != "started="+id(1)+", reverted="+id(2) {
				t.Fatalf("sent %+v", e)
			}
			e.respond <- reply{Stable: id(1)}
			s.awaitThat("omits the revert", func(e exchange) bool {
				e.respond <- reply{Stable: id(1)}
				return !strings.Contains(e.process, "reverted")
			})
		})
	}
}

func TestInstanceStaysUnlessItWasToldToRevert(t *testing.T) {
	s := newScript(t)
	instance := s.loseLeaderAsCanary(0)
	for deadline := time.Now().Add(30 * time.Second); s.refusals.Load() < 3 && time.Now().Before(deadline); {
		<-time.After(10 * time.Millisecond)
	}
	s.isDown.Store(false)
	if e := s.await(2, 2); instance.Settings().Number() != 2 || e.process != "started="+id(1) {
		t.Fatalf("sent %+v", e)
	}
}

func TestRevertKeepsTheRejectionOfALaterCandidate(t *testing.T) {
	s, calls, release := newScript(t), make(chan uint64, 10), make(chan bool)
	s.config.Apply = func(settings *Settings) error {
		if calls <- settings.Number(); settings.Number() == 3 {
			<-release
			return fs.ErrInvalid
		}
		return nil
	}
	s.start()
	s.await(1, 1).respond <- offerOf(2)
	e, later := s.await(2, 2), offerOf(3)
	later.RevertAfterMs = 1
	s.isDown.Store(true)
	e.respond <- later
	// The revert becomes due while Apply still runs.
	for deadline := time.Now().Add(30 * time.Second); s.refusals.Load() < 3 && time.Now().Before(deadline); {
		<-time.After(10 * time.Millisecond)
	}
	close(release)
	for _, wanted := range []uint64{1, 2, 3, 1} {
		if number := <-calls; number != wanted {
			t.Fatalf("applied %d instead of %d", number, wanted)
		}
	}
	s.isDown.Store(false)
	e = s.awaitThat("has applied 1", func(e exchange) bool { return e.Applied == id(1) })
	if e.Received != id(3) || e.Rejected != id(3) || strings.Contains(e.process, "reverted") {
		t.Fatalf("sent %+v", e)
	}
}
