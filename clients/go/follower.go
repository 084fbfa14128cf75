package raftkv

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"
)

const (
	loggedCausesMax = 16
	closeLimit      = 5 * time.Second // for repeating a stop, and for a Close whose context has ended
	closePause      = 250 * time.Millisecond
)

// follower gets an instance's versions from the cluster: with heartbeats if it registers, and otherwise
// with blocking reads. It is not safe for concurrent use.
type follower struct {
	instance  *Instance
	config    *Config
	cluster   *cluster
	registers bool
	request   heartbeat
	index     uint64  // for the next blocking read
	stable    string  // the ID in the last response
	cache     *cache  // the content of the cache file, or nil
	unsaved   version // the last one that could not be saved
	hasOffer  bool
	offeredAt time.Time
	revert    revert
	warning   string // of the last response

	failures  int // in a row
	lastError string
	logged    map[string]bool // the causes of those failures

	retried string    // the rejected stable version
	retryAt time.Time // zero while no retry is planned
	retryIn time.Duration
}

func newFollower(instance *Instance, registers bool) *follower {
	c := &instance.config
	f := &follower{instance: instance, config: c, cluster: newCluster(c), registers: registers, request: heartbeat{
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
		hasReverted := len(f.revert.done) > 0 // before the report, which must include the result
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
		pause := time.NewTimer(f.beat(turn, hasReverted))
		select {
		case <-pause.C:
		case <-turn.Done():
		}
		pause.Stop()
		cancel()
		<-ended
	}
}

// beat sends one request, and returns the time until the next.
func (f *follower) beat(ctx context.Context, hasReverted bool) time.Duration {
	began := time.Now()
	if !f.registers {
		f.saveCache()
	}
	// A new connection may need the whole timeout for its handshake if the server is busy.
	waits := f.failures == 0 && f.hasOffer
	reply, err := f.send(ctx, waits)
	if err != nil {
		if ctx.Err() != nil {
			return 0
		}
		return f.handleFailure(ctx, err)
	}
	f.failures, f.lastError, f.logged, f.stable = 0, "", nil, reply.Stable
	f.revert.after, f.revert.since = time.Duration(reply.RevertAfterMs)*time.Millisecond, time.Time{}
	if hasReverted {
		f.revert.candidate, f.revert.done = "", nil
	}
	if running := f.instance.Settings(); running != nil && running.ID() == reply.Stable {
		f.revert.stable = running
	}
	if reply.Version != nil {
		f.request.Received, f.hasOffer, f.offeredAt = reply.Version.ID, true, time.Now()
		f.instance.offer(offer{
			settings:    &Settings{*reply.Version, reply.Document},
			fallback:    f.cache.settings(),
			isCandidate: reply.Version.ID != reply.Stable,
		})
		// Most calls of Apply end within this time. Abandoning a request would cost the connection.
		return f.config.TTL / 10
	}
	f.retryRejected(reply.Stable)
	// The version must have worked for the length of a wait, but a proxy may cut off every request that waits.
	if f.request.Status == "passing" && (waits || time.Since(f.offeredAt) >= f.config.TTL/3) {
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
		f.retryAt = time.Now().Add(jitter(f.retryIn))
		if f.retryIn *= 2; f.retryIn > 20*time.Minute {
			f.retryIn = 20 * time.Minute
		}
	case time.Now().After(f.retryAt):
		f.retryAt, f.request.Received, f.index = time.Time{}, f.request.Applied, 0
		f.instance.clearRejection()
	}
}

func (f *follower) send(ctx context.Context, waits bool) (result reply, err error) {
	token, err := f.cluster.token(ctx)
	if err != nil {
		return result, err
	}
	timeout := max(f.config.TTL/5, time.Second)
	ctx, cancel := context.WithTimeout(ctx, timeout+f.config.TTL/3)
	defer cancel()
	if f.registers {
		result, err = f.sendHeartbeat(ctx, token, waits)
	} else {
		result, err = f.watchStable(ctx, token, waits)
	}
	return result, f.explain(err, token)
}

// explain adds the likely remedy to an error.
func (f *follower) explain(err error, token string) error {
	refusal := &StatusError{}
	errors.As(err, &refusal)
	switch {
	case f.lacksRoute(refusal):
		return fmt.Errorf("the response is not from RaftKV's API; check RAFTKV_ADDR and its path prefix: %w", err)
	case refusal.Status == http.StatusBadRequest && strings.Contains(refusal.Body, "HTTPS server"):
		return fmt.Errorf("%w (set RAFTKV_CA, and use an address without http://)", err)
	case refusal.Status == http.StatusForbidden && token == "":
		return fmt.Errorf("%w (no token was sent: set RAFTKV_TOKEN_FILE or RAFTKV_TOKEN)", err)
	case errors.As(err, new(x509.UnknownAuthorityError)) && !f.cluster.config.impliesHTTPS:
		return fmt.Errorf("%w; check RAFTKV_CA and RAFTKV_ADDR", err)
	}
	return err
}

// lacksRoute reports whether the path is unknown, as opposed to the app.
func (f *follower) lacksRoute(e *StatusError) bool {
	mark := "X-Raftkv-Cluster"
	if f.registers {
		mark = "X-Raftkv-Heartbeat"
	}
	isUnknown := e.Status == http.StatusNotFound || e.Status == http.StatusMethodNotAllowed
	return isUnknown && e.header.Get(mark) == ""
}

// logFailure logs each cause once in a series of failures. All errors of the network are one cause.
func (f *follower) logFailure(err error, refusal *StatusError) {
	f.lastError = err.Error()
	cause := ""
	if refusal.Status != 0 || errors.Is(err, errCredentials) {
		cause = f.lastError
	} else if inner := tlsCause(err); inner != nil {
		// The text may contain a port or the current time.
		cause = digitless(inner.Error())
	}
	if f.logged == nil {
		f.logged = map[string]bool{}
	}
	if !f.logged[cause] && len(f.logged) < loggedCausesMax {
		f.logged[cause] = true
		f.instance.log(err)
	}
}

func digitless(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "")
}

// handleFailure returns the time until the next request.
func (f *follower) handleFailure(ctx context.Context, err error) time.Duration {
	refusal := &StatusError{}
	errors.As(err, &refusal)
	f.logFailure(err, refusal)
	seconds, _ := strconv.ParseUint(refusal.header.Get("Retry-After"), 10, 9)
	// A full node asks for one second, and another node may have room. A longer time defers a newcomer.
	if refusal.Status == http.StatusTooManyRequests && seconds > 1 && !f.hasOffer {
		return time.Duration(seconds)*time.Second + jitter(time.Second)
	}
	f.failures++
	if refusal.Status == http.StatusConflict {
		f.revert.since = time.Time{}
		var conflict struct{ NextIncarnation int64 }
		if json.Unmarshal([]byte(refusal.Body), &conflict) != nil || conflict.NextIncarnation == 0 {
			return f.config.TTL / 3
		}
		f.request.Incarnation = conflict.NextIncarnation
	} else {
		f.cluster.nextServer()
		if !f.hasOffer && f.failures >= f.cluster.roundSize() {
			f.startWithoutCluster(ctx, err, refusal)
		}
		f.revertIfDue(ctx, refusal)
	}
	limit := 250 * time.Millisecond
	for n := 1; n < f.failures && 2*limit <= f.config.TTL/5; n++ {
		limit *= 2
	}
	return jitter(limit)
}

// saveCache saves the running version if the cluster has called it stable.
func (f *follower) saveCache() {
	settings := f.instance.Settings()
	if f.config.CacheFile == "" || settings == nil || settings.ID() != f.request.Applied || settings.ID() != f.stable ||
		f.failures > 0 {
		return
	}
	if f.cache != nil && (f.cache.isExported || (f.cache.Version == settings.version && f.cache.Cluster == f.cluster.id)) {
		return
	}
	next := &cache{App: f.config.App, Cluster: f.cluster.id, Version: settings.version, Document: settings.document}
	if err := next.save(f.config.CacheFile); err != nil {
		if f.unsaved != settings.version {
			f.instance.log(fmt.Errorf("cannot save the cache: %w", err))
		}
		f.unsaved = settings.version
		return
	}
	f.cache = next
}

func (f *follower) leave(ctx context.Context) error {
	defer f.cluster.close(ctx)
	f.request.state, f.request.Traffic = f.instance.report()
	if !f.registers {
		f.saveCache()
		return nil
	}
	f.request.Status = "stopped"
	if f.request.isRestarting {
		// Otherwise the cluster would count a stop with the new version, which this process never ran.
		f.request.Received = f.request.Applied
	}
	// An unreported stop counts as a crash, so an election or a moment of overload must not lose it.
	for began := time.Now(); ; {
		mayPass, err := f.reportStop(ctx)
		if !mayPass || time.Since(began) >= closeLimit {
			return err
		}
		select {
		case <-time.After(closePause):
		case <-ctx.Done():
			return err
		}
	}
}

// reportStop tries each server once. mayPass is set if none took the stop, and one was busy or had no leader.
func (f *follower) reportStop(ctx context.Context) (mayPass bool, err error) {
	for left := f.cluster.roundSize(); left > 0; left-- {
		attempt, cancel := share(ctx, left)
		_, err = f.send(attempt, false)
		cancel()
		refusal := &StatusError{}
		if err == nil || (errors.As(err, &refusal) && refusal.Status == http.StatusConflict) {
			return false, nil // after a conflict, the registration belongs to a successor
		}
		mayPass = mayPass || refusal.Status == http.StatusTooManyRequests || refusal.Status >= http.StatusInternalServerError
		f.cluster.nextServer()
	}
	return mayPass, err
}

// share returns a context for one of count attempts, so that a node that hangs leaves time for the others.
func share(ctx context.Context, count int) (context.Context, context.CancelFunc) {
	if deadline, isSet := ctx.Deadline(); isSet {
		return context.WithTimeout(ctx, time.Until(deadline)/time.Duration(count))
	}
	return context.WithCancel(ctx)
}
