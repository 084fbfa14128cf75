package raftkv

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

const (
	staleReadTimeout = 2 * time.Second
	lastContactMaxMs = 1e12 // a member reports more if it has had no leader since its start
)

// known is a stable version that is available without a leader, and a description of its origin and age.
type known struct {
	settings *Settings
	origin   string
}

// readStale asks every member for its stable version, and returns the newest.
func (f *follower) readStale(ctx context.Context) (newest known) {
	for n := 0; n < f.cluster.roundSize() && ctx.Err() == nil; n++ {
		// A login needs a leader, so it is not attempted.
		token, err := f.cluster.presentToken()
		if err != nil {
			break
		}
		attempt, cancel := context.WithTimeout(ctx, staleReadTimeout)
		settings, header, err := f.getDocument(attempt, token, "stale", nil)
		cancel()
		isForeign := f.cache != nil && f.cache.Cluster != "" && f.cache.Cluster != header.Get("X-Raftkv-Cluster")
		if err == nil && !isForeign && (newest.settings == nil || settings.Number() > newest.settings.Number()) {
			age := "has had no leader since its start"
			if ms, err := strconv.ParseUint(header.Get("X-Consul-Lastcontact"), 10, 64); err == nil && ms <= lastContactMaxMs {
				age = fmt.Sprint("last heard from a leader ", (time.Duration(ms) * time.Millisecond).Round(time.Second), " ago")
			}
			newest = known{settings, fmt.Sprintf("version %d from %s, which %s", settings.Number(), f.cluster.serverName(), age)}
		}
		f.cluster.nextServer()
	}
	return newest
}

func (f *follower) cached() known {
	if f.cache == nil {
		return known{}
	}
	age := time.Since(f.cache.savedAt).Round(time.Second)
	return known{f.cache.settings(), fmt.Sprintf("the cached version %d, saved %v ago", f.cache.Version.Number, age)}
}

// lastStable returns the members' and the cache's stable version, the newer one first. Either may be empty.
func (f *follower) lastStable(ctx context.Context) (first, second known) {
	stale, cached := f.readStale(ctx), f.cached()
	if stale.settings == nil || (cached.settings != nil && cached.settings.Number() >= stale.settings.Number()) {
		return cached, stale
	}
	return stale, cached
}

// startWithoutCluster finds settings during an outage, or if the cluster has been replaced and not yet
// restored. Nothing overrides a refusal by the cluster that the cache came from.
func (f *follower) startWithoutCluster(ctx context.Context, err error, refusal *StatusError) {
	if f.hasOffer = f.instance.Settings() != nil; f.hasOffer {
		return // Start has used the cache at its deadline
	}
	status := refusal.Status
	isRefused := status == http.StatusBadRequest || status == http.StatusForbidden ||
		(status == http.StatusNotFound && !f.lacksRoute(refusal)) || errors.Is(err, errCredentials)
	isForeign := f.cache != nil && f.cluster.id != "" && f.cluster.id != f.cache.Cluster
	if isRefused && !isForeign {
		trySend(f.instance.started, err)
		return
	}
	first, second, cause := f.cached(), known{}, "the cluster is not available"
	if !isRefused && isOutage(refusal) {
		first, second = f.lastStable(ctx)
		cause = "no node has a leader"
	}
	if first.settings != nil && ctx.Err() == nil {
		f.instance.log(fmt.Errorf("%s: starting with %s", cause, first.origin))
		f.hasOffer = true
		f.instance.offer(offer{settings: first.settings, fallback: second.settings})
	}
}

// isOutage reports whether a request got no response, for which the status is 0, or a 5xx.
func isOutage(refusal *StatusError) bool {
	return refusal.Status == 0 || refusal.Status >= http.StatusInternalServerError
}

// revert is the state of a canary's return to the stable version while nobody can judge the candidate.
type revert struct {
	after     time.Duration // from the last response; 0 means never
	since     time.Time     // the first failure of this outage, or zero
	stable    *Settings     // the last stable version that this process ran
	candidate string        // the ID that was given up, until the cluster has heard of it
	done      chan error
}

// revertIfDue is called after each failed heartbeat.
func (f *follower) revertIfDue(ctx context.Context, refusal *StatusError) {
	r := &f.revert
	if !isOutage(refusal) {
		r.since = time.Time{}
		return
	}
	if r.since.IsZero() {
		r.since = time.Now()
	}
	applied := f.request.Applied
	if r.after <= 0 || time.Since(r.since) < r.after || applied == "" || applied == f.stable {
		return
	}
	if f.request.Received != applied && f.request.Rejected == "" {
		return // a call of Apply is in progress, and its result must be reported
	}
	target := known{settings: r.stable}
	if r.stable != nil {
		target.origin = fmt.Sprint("version ", r.stable.Number())
	} else {
		target, _ = f.lastStable(ctx)
	}
	if target.settings == nil || target.settings.ID() == applied || ctx.Err() != nil {
		return
	}
	f.instance.log(fmt.Errorf("no leader for %v: returning from the candidate to %s", r.after, target.origin))
	r.after, r.done = 0, make(chan error, 1)
	if f.request.Rejected == "" { // otherwise the next leader must still receive the rejection
		r.candidate, f.request.Received = applied, target.settings.ID()
	}
	f.instance.offer(offer{settings: target.settings, isRevert: true, done: r.done})
}
