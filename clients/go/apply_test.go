package raftkv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

var quiet = log.New(io.Discard, "", 0)

type values = map[string]any

func startLocal(t *testing.T, config Config) *Instance {
	t.Helper()
	config.App, config.ErrorLog = "shop", quiet
	if !config.isLocal() {
		config.Local = values{"pool": 1}
	}
	instance, err := Start(context.Background(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = instance.Close(context.Background()) })
	return instance
}

func expectError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("expected %q, got %v", part, err)
	}
}

func (s *script) awaitStatus(status string) exchange {
	s.Helper()
	return s.awaitThat("is "+status, func(e exchange) bool { return e.Status == status })
}

// hangAt makes Apply wait for release with one version, and returns the versions that it has applied.
func (s *script) hangAt(number uint64, release <-chan bool) <-chan uint64 {
	seen := make(chan uint64, 10)
	s.config.Apply = func(settings *Settings) error {
		if settings.Number() == number {
			<-release
		}
		seen <- settings.Number()
		return nil
	}
	return seen
}

func TestCallPastItsTimeoutIsRejectedAndUndone(t *testing.T) {
	s, release := newScript(t), make(chan bool)
	seen := s.hangAt(2, release)
	s.config.ApplyTimeout = 500 * time.Millisecond
	instance := s.start()
	s.await(1, 1).respond <- offerOf(2)
	e := s.awaitThat("rejects", func(e exchange) bool { return e.Rejected == id(2) })
	if instance.SetHealth(nil); e.Status != "critical" || e.Reason != "error" {
		t.Fatalf("sent %+v", e.heartbeat)
	}
	close(release)
	s.awaitStatus("passing")
	if order := fmt.Sprint(<-seen, <-seen, <-seen); order != "1 2 1" || instance.Settings().Number() != 1 {
		t.Fatalf("applied %s", order)
	}
}

func TestSlowCallWithoutATimeoutIsCriticalButCounts(t *testing.T) {
	defer func(limit time.Duration) { defaultApplyLimit = limit }(defaultApplyLimit)
	defaultApplyLimit = 500 * time.Millisecond
	s, release := newScript(t), make(chan bool)
	s.hangAt(2, release)
	s.start()
	s.await(1, 1).respond <- offerOf(2)
	if e := s.awaitStatus("critical"); e.Rejected != "" || !strings.Contains(e.Output, "applying version 2") {
		t.Fatalf("sent %+v", e.heartbeat)
	}
	close(release)
	if e := s.await(2, 2); e.Status != "passing" {
		t.Fatalf("sent %+v", e.heartbeat)
	}
}

func TestTimeoutCoversTheFirstCall(t *testing.T) {
	release := make(chan bool)
	defer close(release)
	_, err := Start(context.Background(), Config{
		App: "shop", Local: values{}, ErrorLog: quiet, ApplyTimeout: 10 * time.Millisecond,
		Apply: func(*Settings) error { <-release; return nil },
	})
	expectError(t, err, "did not apply")
}

func TestNoFailureOfApplyEndsTheReloads(t *testing.T) {
	failures := []func() error{
		func() error { runtime.Goexit(); return nil },
		func() error { panic(nil) },
		func() error { return (*fs.PathError)(nil) },
		func() error { return fs.ErrClosed },
	}
	instance := startLocal(t, Config{Apply: func(settings *Settings) error {
		if n := settings.Number(); n%2 == 0 {
			return failures[n/2-1]()
		}
		return nil
	}})
	var err error
	for n := range failures {
		if err = instance.Push(values{}); err == nil || instance.Settings().Number() != uint64(2*n+1) {
			t.Fatalf("failure %d was an acceptance", n)
		}
		if err := instance.Push(values{}); err != nil {
			t.Fatal(err)
		}
	}
	if !errors.Is(err, fs.ErrClosed) {
		t.Fatalf("the cause is lost: %v", err)
	}
}

func alwaysRestart(*Settings) error { return fmt.Errorf("port: %w", ErrRestartRequired) }

func TestRestartFollowsAStopWithTheOldVersion(t *testing.T) {
	s, atRestart := newScript(t), make(chan exchange)
	s.config.Port, s.config.Apply = 80, alwaysRestart
	s.config.Restart = func() {
		var last exchange
		for len(s.requests) > 0 && last.Status != "stopped" {
			last = <-s.requests
		}
		atRestart <- last
	}
	s.start()
	s.await(1, 1).respond <- offerOf(2)
	if e := <-atRestart; e.Status != "stopped" || e.Received != id(1) || e.Applied != id(1) || e.Rejected != "" {
		t.Fatalf("sent %+v", e.heartbeat)
	}
}

func TestRestartThatCannotWorkIsARejection(t *testing.T) {
	for cause, restart := range map[string]func(){
		"Config.Restart": nil,
		"Config.ID":      func() { t.Error("restarted") },
	} {
		s := newScript(t)
		s.config.Apply, s.config.Restart = alwaysRestart, restart
		s.start()
		s.await(1, 1).respond <- offerOf(2)
		if e := s.await(2, 1); e.Rejected != id(2) || !strings.Contains(e.Detail, cause) {
			t.Errorf("sent %+v", e.heartbeat)
		}
	}
}

func TestVersionThatFailedAtTheStartCausesNoRestart(t *testing.T) {
	s, hasStarted := newScript(t), false
	s.saveCache(3)
	s.config.Port, s.config.Restart = 80, func() { t.Error("restarted") }
	s.config.Apply = func(settings *Settings) error {
		if hasStarted {
			return ErrRestartRequired
		}
		if hasStarted = settings.Number() == 3; !hasStarted {
			return fs.ErrInvalid
		}
		return nil
	}
	s.start()
	s.await(1, 3).respond <- offerOf(1)
	s.awaitThat("explains", func(e exchange) bool { return strings.Contains(e.Detail, "failed to start") })
}

func TestCloseWithAnEndedContextStillReportsTheStop(t *testing.T) {
	s := newScript(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.start().Close(ctx); err != nil {
		t.Fatal(err)
	}
	s.awaitStatus("stopped")
}

func TestEmptyAddressIsNotTheDefault(t *testing.T) {
	t.Setenv("RAFTKV_ADDR", "")
	_, err := new(Config).serverURLs(nil, false)
	expectError(t, err, "RAFTKV_ADDR is empty")
}

func TestLocalSettingsIgnoreTheClustersVariables(t *testing.T) {
	t.Setenv("RAFTKV_CA", "missing")
	path := filepath.Join(t.TempDir(), "settings.json")
	for text, cause := range map[string]string{"": "not JSON", "pool: 1": "not JSON", "[1]": "object", "null": "object"} {
		_ = os.WriteFile(path, []byte(text), 0o600)
		_, err := Read(context.Background(), Config{App: "shop", LocalFile: path})
		expectError(t, err, cause)
	}
	_ = os.WriteFile(path, []byte("\ufeff\r\n{\"pool\": 12345678901234567890}\r\n"), 0o600)
	instance := startLocal(t, Config{LocalFile: path})
	var got struct{ Pool uint64 }
	if err := instance.Settings().Decode(&got); err != nil || got.Pool != 12345678901234567890 {
		t.Fatal(got, err)
	}
	expectError(t, instance.Push(`{}`), "json.RawMessage")
	if err := instance.Push(json.RawMessage(`{"pool": 2}`)); err != nil {
		t.Fatal(err)
	}
	if err := instance.Settings().Decode(&got); err != nil || got.Pool != 2 {
		t.Fatal(got, err)
	}
	_ = instance.Close(context.Background())
	expectError(t, instance.Push(values{}), "closed")
	t.Setenv("RAFTKV_CA", "")
	expectError(t, newScript(t).start().Push(values{}), "needs Config.Local")
}
