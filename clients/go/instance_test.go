package raftkv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// These tests need an exact order of events. The conformance suite uses real servers.

type exchange struct {
	heartbeat
	process string // X-Raftkv-Process
	respond chan reply
}

type script struct {
	*testing.T
	requests chan exchange
	config   Config
	isDown   atomic.Bool
	refusals atomic.Int32
}

func newScript(t *testing.T) *script {
	s := &script{T: t, requests: make(chan exchange, 100)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e := exchange{process: r.Header.Get("X-Raftkv-Process"), respond: make(chan reply, 1)}
		body, _ := io.ReadAll(r.Body)
		_ = json.Unmarshal(body, &e.heartbeat)
		if r.Method == http.MethodGet || (s.isDown.Load() && e.Status != "stopped") {
			s.refusals.Add(1)
			http.Error(w, "No cluster leader", http.StatusInternalServerError)
			return
		}
		if e.Status == "stopped" {
			e.respond <- reply{}
		}
		s.requests <- e
		select {
		case response := <-e.respond:
			_ = json.NewEncoder(w).Encode(response)
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	s.config = Config{App: "shop", Servers: []string{server.URL}, ErrorLog: log.New(io.Discard, "", 0)}
	return s
}

func id(number uint64) string { return fmt.Sprintf("%036d", number) }

func offerOf(number uint64) reply {
	return reply{Version: &version{id(number), number}, Document: json.RawMessage(`{"pool":1}`), Stable: id(1)}
}

func (s *script) await(received, applied uint64) exchange {
	s.Helper()
	return s.awaitThat(fmt.Sprintf("has received %d and applied %d", received, applied), func(e exchange) bool {
		return e.Received == id(received) && e.Applied == id(applied)
	})
}

func (s *script) awaitThat(description string, matches func(exchange) bool) exchange {
	s.Helper()
	for timeout := time.After(30 * time.Second); ; {
		select {
		case e := <-s.requests:
			if matches(e) {
				return e
			}
		case <-timeout:
			s.Fatalf("no heartbeat %s", description)
		}
	}
}

func (s *script) start() *Instance {
	go func() { (<-s.requests).respond <- offerOf(1) }()
	instance, err := Start(context.Background(), s.config)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = instance.Close(context.Background()) })
	return instance
}

func TestVersionWithdrawnDuringApplyIsUndone(t *testing.T) {
	s, release, seen := newScript(t), make(chan bool), make(chan uint64, 10)
	s.config.Apply = func(settings *Settings) error {
		if settings.Number() == 2 {
			<-release
		}
		seen <- settings.Number()
		return nil
	}
	s.start()
	s.await(1, 1).respond <- offerOf(2)
	s.await(2, 1).respond <- offerOf(1)
	s.await(1, 1)
	close(release)
	if order := fmt.Sprint(<-seen, <-seen, <-seen); order != "1 2 1" {
		t.Fatalf("applied %s", order)
	}
}

func TestPanicRejectsAndKeepsTheSettings(t *testing.T) {
	s := newScript(t)
	s.config.Apply = func(settings *Settings) error {
		if settings.Number() == 2 {
			panic(strings.Repeat("𝄞", 2000))
		}
		return nil
	}
	instance := s.start()
	s.await(1, 1).respond <- offerOf(2)
	e := s.await(2, 1)
	if e.Rejected != id(2) || len(e.Detail) > 1024 || instance.Settings().Number() != 1 {
		t.Fatalf("sent %+v", e.heartbeat)
	}
	e.respond <- offerOf(3)
	if e := s.await(3, 3); e.Rejected != "" {
		t.Fatalf("still rejects %s", e.Rejected)
	}
}

func TestOnlyAStableVersionIsCached(t *testing.T) {
	s := newScript(t)
	s.config.CacheFile = filepath.Join(t.TempDir(), "cache")
	s.start()
	s.await(1, 1).respond <- offerOf(2)
	s.await(2, 2).respond <- reply{Stable: id(1)}
	next := s.await(2, 2)
	if _, err := os.Stat(s.config.CacheFile); !errors.Is(err, os.ErrNotExist) {
		t.Fatal("the candidate was cached")
	}
	next.respond <- reply{Stable: id(2)}
	s.await(2, 2)
	if c, err := loadCache(s.config.CacheFile, "shop"); err != nil || c.Version.Number != 2 {
		t.Fatal(c, err)
	}
	if _, err := loadCache(s.config.CacheFile, "cart"); err == nil {
		t.Fatal("another app accepted the cache")
	}
}

func TestBadConfigurationNamesTheCause(t *testing.T) {
	servers := newScript(t).config.Servers
	for cause, config := range map[string]Config{
		"name is missing": {Servers: servers},
		"out of range":    {App: "a", Servers: servers, Port: 70000},
		"at least 1s":     {App: "a", Servers: servers, TTL: 15},
		"both a method":   {App: "a", Servers: servers, LoginMethod: "ci"},
		"not a regular":   {App: "a", Servers: servers, TokenFile: t.TempDir()},
		"not the address": {App: "a", Servers: []string{"ftp://127.0.0.1"}},
	} {
		if _, err := Start(context.Background(), config); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("expected %q, got %v", cause, err)
		}
	}
}

func TestOnlyABareHostGetsTheDefaultPort(t *testing.T) {
	urls, err := new(Config).serverURLs([]string{"n1", "[::1]", "n2:1", "http://n3/"}, true)
	if fmt.Sprint(urls) != "[https://n1:8500 https://[::1]:8500 https://n2:1 http://n3]" {
		t.Fatal(urls, err)
	}
}

func TestTokenSelectsHTTPSExceptOnLoopback(t *testing.T) {
	servers := []string{"n1", "10.0.0.1:1", "localhost", "127.0.0.2", "[::1]", "http://n3"}
	const others = " http://localhost:8500 http://127.0.0.2:8500 http://[::1]:8500 http://n3]"
	for _, config := range []Config{{Token: "t"}, {TokenFile: "f"}, {LoginMethod: "m"}} {
		if urls, err := config.serverURLs(servers, false); fmt.Sprint(urls) != "[https://n1:8500 https://10.0.0.1:1"+others {
			t.Error(urls, err)
		}
	}
	if urls, err := new(Config).serverURLs(servers, false); fmt.Sprint(urls) != "[http://n1:8500 http://10.0.0.1:1"+others {
		t.Error(urls, err)
	}
}

func TestCacheIsUsedIfTheServerHangsUntilTheDeadline(t *testing.T) {
	s, offer := newScript(t), offerOf(1)
	s.config.CacheFile = filepath.Join(t.TempDir(), "cache")
	if err := (&cache{App: "shop", Version: *offer.Version, Document: offer.Document}).save(s.config.CacheFile); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	instance, err := Start(ctx, s.config)
	if err != nil || instance.Settings().Number() != 1 {
		t.Fatal(err)
	}
	_ = instance.Close(context.Background())
}
