package raftkv

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// statusClientClosed is nginx's status for a request whose client left before the response.
const statusClientClosed = 499

var (
	defaultProbePaths = []string{
		"/health", "/healthz", "/healthcheck", "/health-check", "/health_check", "/livez", "/readyz", "/ready", "/metrics",
		"/readiness", "/liveness", "/health/ready", "/health/live",
	}
	probeAgents = []string{
		"kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Prometheus/", "Consul Health Check", "RaftKV Health Check",
	}
)

type traffic struct {
	Requests, Errors, Declined, Active uint64
	Seconds                            float64
}

// count changes the counts, which every heartbeat carries from then on.
func (i *Instance) count(change func(*traffic)) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.isCounting = true
	change(&i.traffic)
}

func (t *traffic) add(elapsed time.Duration, status int) {
	t.Requests++
	if status >= http.StatusInternalServerError {
		t.Errors++
	} else if status >= http.StatusMultipleChoices && status != http.StatusNotModified {
		t.Declined++
	}
	if elapsed > 0 {
		t.Seconds += elapsed.Seconds()
	}
}

// Record counts a request that the program has served, so that rollouts can compare the versions.
// Leave out health probes, and do not count a client's mistake as failed. Set Config.Counts too, so
// that an idle instance is not mistaken for one that does not count. For HTTP, use Middleware instead.
func (i *Instance) Record(elapsed time.Duration, failed bool) {
	status := http.StatusOK
	if failed {
		status = http.StatusInternalServerError
	}
	i.count(func(t *traffic) { t.add(elapsed, status) })
}

// Middleware counts the requests that next serves, except for probes (see Config.ProbePaths).
// A status of 500 or more and a panic count as errors. A 4xx, a redirect, and a request whose client
// leaves before the response count as declined. A request ends when its connection is hijacked.
func (i *Instance) Middleware(next http.Handler) http.Handler {
	i.count(func(*traffic) {})
	paths := probePaths(&i.config)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isProbe(r, paths) {
			next.ServeHTTP(w, r)
			return
		}
		i.count(func(t *traffic) { t.Active++ })
		recorder := &recorder{ResponseWriter: w, instance: i, began: time.Now()}
		hasReturned := false
		defer func() { // without recover, so that the panic keeps its stack
			hasClientLeft := r.Context().Err() != nil
			switch {
			case hasClientLeft && recorder.status == 0:
				recorder.status = statusClientClosed
			case !hasClientLeft && !hasReturned: // a handler aborts with a panic when its client has left
				recorder.status = http.StatusInternalServerError
			}
			recorder.end()
		}()
		if _, canHijack := w.(http.Hijacker); canHijack {
			next.ServeHTTP(hijackableRecorder{recorder}, r)
		} else {
			next.ServeHTTP(recorder, r)
		}
		hasReturned = true
	})
}

// probePaths returns the paths without their final slash.
func probePaths(config *Config) map[string]bool {
	listed, paths := config.ProbePaths, map[string]bool{}
	if listed == nil {
		listed = defaultProbePaths
	}
	for _, path := range listed {
		paths[strings.TrimSuffix(path, "/")] = true
	}
	for _, check := range config.Checks {
		for name, value := range check {
			address, _ := value.(string)
			// A check of "/" shares its path with users, and is recognized by its User-Agent.
			if target, err := url.Parse(address); err == nil && strings.EqualFold(name, "HTTP") && len(target.Path) > 1 {
				paths[strings.TrimSuffix(target.Path, "/")] = true
			}
		}
	}
	return paths
}

func isProbe(r *http.Request, paths map[string]bool) bool {
	for _, agent := range probeAgents {
		if strings.HasPrefix(r.UserAgent(), agent) {
			return true
		}
	}
	return paths[strings.TrimSuffix(r.URL.Path, "/")]
}

// recorder notes the status of a response, and keeps the optional methods that handlers look for.
type recorder struct {
	http.ResponseWriter
	instance *Instance
	began    time.Time
	status   int // 0 until the header is written
	hasEnded bool
}

func (r *recorder) end() {
	if !r.hasEnded {
		r.hasEnded = true
		r.instance.count(func(t *traffic) {
			t.Active--
			t.add(time.Since(r.began), r.status)
		})
	}
}

func (r *recorder) note(status int) {
	if r.status == 0 && status >= http.StatusOK {
		r.status = status
	}
}

func (r *recorder) WriteHeader(status int) {
	r.note(status)
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(data []byte) (int, error) {
	r.note(http.StatusOK)
	return r.ResponseWriter.Write(data)
}

// ReadFrom keeps sendfile available.
func (r *recorder) ReadFrom(source io.Reader) (int64, error) {
	size, err := io.Copy(r.ResponseWriter, source)
	if size > 0 {
		r.note(http.StatusOK)
	}
	return size, err
}

func (r *recorder) Flush() { _ = r.FlushError() }

// FlushError and Unwrap serve http.ResponseController.
func (r *recorder) FlushError() error {
	err := http.NewResponseController(r.ResponseWriter).Flush()
	if !errors.Is(err, http.ErrNotSupported) {
		r.note(http.StatusOK)
	}
	return err
}

func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

type hijackableRecorder struct{ *recorder }

// Hijack ends the request, because the lifetime of a WebSocket says nothing about latency.
func (r hijackableRecorder) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	connection, buffer, err := r.ResponseWriter.(http.Hijacker).Hijack()
	if err == nil {
		r.end()
	}
	return connection, buffer, err
}
