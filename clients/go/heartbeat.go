package raftkv

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

type heartbeat struct {
	Instance, Node        string
	Incarnation, Sequence int64
	TTL                   string
	Service               service
	Received              string
	Traffic               *traffic `json:",omitempty"`
	state
}

type service struct {
	Port    int               `json:",omitempty"`
	Address string            `json:",omitempty"`
	Tags    []string          `json:",omitempty"`
	Meta    map[string]string `json:",omitempty"`
	Checks  []map[string]any  `json:",omitempty"`
}

type state struct {
	Status, Output, Applied string
	rejection
}

type rejection struct {
	Rejected, Reason, Detail string `json:",omitempty"`
}

type traffic struct {
	Requests, Errors uint64
	Seconds          float64
}

type reply struct {
	Version  *version
	Document json.RawMessage
	Stable   string
}

func isVersion(v version, document json.RawMessage) bool {
	return len(v.ID) == 36 && bytes.HasPrefix(document, []byte("{"))
}

// follower sends an instance's heartbeats. It is not safe for concurrent use.
type follower struct {
	instance  *Instance
	config    *Config
	cluster   *cluster
	request   heartbeat
	cache     *cache // the content of the cache file, or nil
	hasOffer  bool
	failures  int // in a row
	lastError string
	retried   string    // the rejected stable version
	retryAt   time.Time // zero while no retry is planned
	retryIn   time.Duration
}

func newFollower(instance *Instance) *follower {
	c := &instance.config
	f := &follower{instance: instance, config: c, cluster: newCluster(c), request: heartbeat{
		Instance:    c.ID,
		Node:        c.Node,
		Incarnation: time.Now().UnixMilli(),
		TTL:         fmt.Sprint(c.TTL.Milliseconds(), "ms"),
		Service:     service{c.Port, c.Address, c.Tags, c.Meta, c.Checks},
	}}
	if c.CacheFile != "" {
		var err error
		if f.cache, err = loadCache(c.CacheFile, c.App); err != nil {
			instance.log(fmt.Errorf("running without a cache: %w", err))
			c.CacheFile = "" // a wrong path must destroy nothing
		}
	}
	return f
}

func (f *follower) run(ctx context.Context) {
	for ctx.Err() == nil {
		f.request.state, f.request.Traffic = f.instance.report()
		// A change of the state ends both the request and the pause after it.
		turn, cancel := context.WithCancel(ctx)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			select {
			case <-f.instance.changed:
				cancel()
			case <-turn.Done():
			}
		}()
		pause := time.NewTimer(f.beat(turn))
		select {
		case <-pause.C:
		case <-turn.Done():
		}
		pause.Stop()
		cancel()
		<-ended
	}
}

// beat sends one heartbeat, and returns the time until the next.
func (f *follower) beat(ctx context.Context) time.Duration {
	began := time.Now()
	// A new connection may need the whole timeout for its handshake if the server is busy.
	waits := f.failures == 0 && f.hasOffer
	reply, err := f.send(ctx, waits)
	if err != nil {
		if ctx.Err() != nil {
			return 0
		}
		return f.handleFailure(err)
	}
	f.failures, f.lastError = 0, ""
	if reply.Version != nil {
		f.request.Received, f.hasOffer = reply.Version.ID, true
		f.instance.offer(&Settings{*reply.Version, reply.Document, reply.Version.ID != reply.Stable})
		// Most calls of Apply end within this time. Abandoning a request would cost the connection.
		return f.config.TTL / 10
	}
	f.retryRejected(reply.Stable)
	if waits && f.request.Status == "passing" && f.request.Applied == reply.Stable {
		f.saveCache()
	}
	return 50*time.Millisecond - time.Since(began) // in case a server or proxy does not wait
}

// retryRejected withdraws the rejection of a stable version after a while, because its cause may have
// been temporary. The cluster offers the version again when it is this instance's turn.
func (f *follower) retryRejected(stable string) {
	if f.retried != stable {
		f.retried, f.retryAt, f.retryIn = stable, time.Time{}, 20*time.Second
	}
	switch {
	case f.request.Rejected != stable:
		f.retryAt = time.Time{}
	case f.retryAt.IsZero():
		f.retryAt = time.Now().Add(f.cluster.jitter(f.retryIn))
		if f.retryIn *= 2; f.retryIn > 20*time.Minute {
			f.retryIn = 20 * time.Minute
		}
	case time.Now().After(f.retryAt):
		f.retryAt, f.request.Received = time.Time{}, f.request.Applied
		f.instance.clearRejection()
	}
}

func (f *follower) send(ctx context.Context, waits bool) (result reply, err error) {
	token, err := f.cluster.token(ctx)
	if err != nil {
		return result, err
	}
	target, timeout := url.URL{Path: "/v1/apps/heartbeat/" + f.config.App}, f.config.TTL/5
	if timeout < time.Second {
		timeout = time.Second
	}
	if timeout += f.config.TTL / 3; !waits {
		target.RawQuery = "wait=0s"
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	f.request.Sequence++
	err = f.cluster.send(ctx, http.MethodPut, target.String(), token, f.request, &result)
	var refusal *StatusError
	switch {
	case errors.As(err, &refusal) && lacksRoute(refusal):
		err = fmt.Errorf("the cluster is too old, because heartbeats need feature level 10: %w", err)
	case refusal != nil && refusal.Status == http.StatusBadRequest && strings.Contains(refusal.Body, "HTTPS server"):
		err = fmt.Errorf("%w (set RAFTKV_CA, and use an address without http://)", err)
	case refusal != nil && refusal.Status == http.StatusForbidden && token == "":
		err = fmt.Errorf("%w (no token was sent: set RAFTKV_TOKEN_FILE or RAFTKV_TOKEN)", err)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		err = fmt.Errorf("%w; check RAFTKV_CA and RAFTKV_ADDR", err)
	case err == nil && result.Version != nil && !isVersion(*result.Version, result.Document):
		err = errors.New("the response has no valid document")
	}
	return result, err
}

func lacksRoute(e *StatusError) bool {
	isUnknown := e.Status == http.StatusNotFound || e.Status == http.StatusMethodNotAllowed
	return isUnknown && e.header.Get("X-Raftkv-Heartbeat") == ""
}

// handleFailure returns the time until the next heartbeat.
func (f *follower) handleFailure(err error) time.Duration {
	refusal := &StatusError{}
	errors.As(err, &refusal)
	if f.lastError == "" || (refusal.Status != 0 && err.Error() != f.lastError) {
		f.instance.log(err)
	}
	f.lastError = err.Error()
	seconds, _ := strconv.ParseUint(refusal.header.Get("Retry-After"), 10, 9)
	if refusal.Status == http.StatusTooManyRequests && seconds > 0 && !f.hasOffer {
		return time.Duration(seconds)*time.Second + f.cluster.jitter(time.Second)
	}
	f.failures++
	if refusal.Status == http.StatusConflict {
		var conflict struct{ NextIncarnation int64 }
		if json.Unmarshal([]byte(refusal.Body), &conflict) != nil || conflict.NextIncarnation == 0 {
			return f.config.TTL / 3
		}
		f.request.Incarnation = conflict.NextIncarnation
	} else {
		f.cluster.nextServer()
		if !f.hasOffer && f.failures >= len(f.config.Servers) {
			f.startWithoutCluster(err, refusal)
		}
	}
	limit := 250 * time.Millisecond
	for n := 1; n < f.failures && 2*limit <= f.config.TTL/5; n++ {
		limit *= 2
	}
	return f.cluster.jitter(limit)
}

// startWithoutCluster uses the cache during an outage, or if the cluster has been replaced and not yet
// restored. The cache does not override a refusal by the cluster that it came from.
func (f *follower) startWithoutCluster(err error, refusal *StatusError) {
	status := refusal.Status
	isRefused := status == http.StatusBadRequest || status == http.StatusForbidden ||
		(status == http.StatusNotFound && !lacksRoute(refusal)) || errors.Is(err, errCredentials)
	if f.cache != nil && (!isRefused || (f.cluster.id != "" && f.cluster.id != f.cache.Cluster)) {
		f.hasOffer = true
		f.instance.offer(f.cache.settings())
	} else if isRefused {
		trySend(f.instance.started, err)
	}
}

func (f *follower) saveCache() {
	settings := f.instance.Settings()
	if f.config.CacheFile == "" || settings == nil || settings.ID() != f.request.Applied ||
		(f.cache != nil && f.cache.Version == settings.version && f.cache.Cluster == f.cluster.id) {
		return
	}
	next := &cache{f.config.App, f.cluster.id, settings.version, settings.document}
	if err := next.save(f.config.CacheFile); err != nil {
		f.instance.log(fmt.Errorf("cannot save the cache: %w", err))
		return
	}
	f.cache = next
}

func (f *follower) leave(ctx context.Context) (err error) {
	defer f.cluster.close(ctx)
	f.request.state, f.request.Traffic = f.instance.report()
	f.request.Status = "stopped"
	for range f.config.Servers {
		_, err = f.send(ctx, false)
		var refusal *StatusError
		if err == nil || (errors.As(err, &refusal) && refusal.Status == http.StatusConflict) {
			return nil // after a conflict, the registration belongs to a successor
		}
		f.cluster.nextServer()
	}
	return err
}
