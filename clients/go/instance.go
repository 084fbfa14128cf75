// Package raftkv runs a program as an instance of a RaftKV app. The instance registers itself,
// receives settings without a restart, and takes part in rollouts.
//
// The package installs no signal handlers and never exits the process. For keys and locks, use
// Consul's client.
package raftkv

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Instance follows an app in the background. Its methods are safe for concurrent use.
type Instance struct {
	config   Config
	settings atomic.Pointer[Settings]
	offers   chan *Settings // holds the latest version that Apply has yet to see
	changed  chan struct{}  // the cluster should hear of the state at once
	started  chan error     // the first value is the result of Start
	follower *follower
	stop     context.CancelFunc
	stopped  chan struct{}
	closing  sync.Once

	mutex   sync.Mutex
	state   state
	traffic traffic
}

// Start returns once the instance has accepted its first settings, from the cluster or else from
// the cache file. It retries until ctx ends, but fails at once if the cluster refuses the instance
// or Apply rejects both versions. After Start has returned, ctx has no effect, and the instance keeps
// its settings through any failure.
func Start(ctx context.Context, config Config) (*Instance, error) {
	if err := config.complete(); err != nil {
		return nil, fmt.Errorf("raftkv: %w", err)
	}
	background, stop := context.WithCancel(context.Background())
	i := &Instance{
		config:  config,
		offers:  make(chan *Settings, 1),
		changed: make(chan struct{}, 1),
		started: make(chan error, 1),
		stop:    stop,
		stopped: make(chan struct{}),
	}
	i.SetHealth(config.Health)
	i.follower = newFollower(i)
	cached, overdue := i.follower.cache, make(chan struct{})
	go i.applyOffers(background, cached, overdue)
	go func() {
		defer close(i.stopped)
		i.follower.run(background)
	}()

	var err error
	select {
	case err = <-i.started:
	case <-ctx.Done():
		// Servers that hang can use up the time before all of them have been tried.
		if err = ctx.Err(); cached != nil && err == context.DeadlineExceeded {
			select {
			case overdue <- struct{}{}:
				err = <-i.started
			default: // Apply is what takes too long
			}
		}
	}
	if err == nil {
		return i, nil
	}
	cleanup, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = i.Close(cleanup) // the cluster also removes an instance that stays silent
	if err == ctx.Err() && i.follower.lastError != "" {
		err = fmt.Errorf("%w, after: %s", err, i.follower.lastError)
	}
	return nil, fmt.Errorf("raftkv: %s: %w", config.App, err)
}

// Settings returns the version that was accepted last.
func (i *Instance) Settings() *Settings { return i.settings.Load() }

// SetHealth makes the instance critical, or passing again if problem is nil. The change is sent at
// once. Everyone who may read the service can see the problem's text.
func (i *Instance) SetHealth(problem error) {
	status, output := "passing", ""
	if problem != nil {
		status, output = "critical", excerpt(problem)
	}
	i.mutex.Lock()
	defer i.mutex.Unlock()
	if status != i.state.Status {
		trySend(i.changed, struct{}{})
	}
	i.state.Status, i.state.Output = status, output
}

// Record counts a request that the program has served, so that rollouts can compare the versions.
// Leave out health probes, and do not count a client's mistake as failed.
func (i *Instance) Record(elapsed time.Duration, failed bool) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.traffic.Requests++
	if failed {
		i.traffic.Errors++
	}
	if elapsed > 0 {
		i.traffic.Seconds += elapsed.Seconds()
	}
}

// Close deregisters the instance. Call it before the program stops serving, because an exit without
// it counts as a crash. It tries each server once, and does not wait for a running call of Apply.
// Settings stays usable, and further calls do nothing.
func (i *Instance) Close(ctx context.Context) (err error) {
	i.closing.Do(func() {
		i.stop()
		<-i.stopped
		if err = i.follower.leave(ctx); err != nil {
			err = fmt.Errorf("raftkv: %s: cannot deregister: %w", i.config.App, err)
		}
	})
	return err
}

func (i *Instance) clearRejection() {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.state.rejection = rejection{}
}

// offer passes a version to Apply, in place of one that is still waiting.
func (i *Instance) offer(settings *Settings) {
	i.clearRejection()
	drain(i.offers)
	i.offers <- settings
}

func (i *Instance) applyOffers(ctx context.Context, cached *cache, overdue <-chan struct{}) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-overdue:
			if i.Settings() == nil {
				trySend(i.started, i.try(cached.settings()))
			}
		case settings := <-i.offers:
			err := i.try(settings)
			if err != nil && settings.isCandidate {
				continue // the cluster will offer the stable version
			}
			if i.Settings() == nil && cached != nil && cached.Version != settings.version &&
				i.try(cached.settings()) == nil {
				err = nil
			}
			trySend(i.started, err)
		}
	}
}

// try applies a version and reports the result.
func (i *Instance) try(settings *Settings) error {
	err := i.apply(settings)
	i.mutex.Lock()
	if err == nil {
		i.settings.Store(settings)
		i.state.Applied = settings.ID()
	} else {
		i.state.rejection = rejection{settings.ID(), "invalid", excerpt(err)}
	}
	trySend(i.changed, struct{}{})
	i.mutex.Unlock()
	if err != nil {
		err = fmt.Errorf("version %d is rejected: %w", settings.Number(), err)
		i.log(err)
	}
	return err
}

func (i *Instance) apply(settings *Settings) (err error) {
	if current := i.Settings(); i.config.Apply == nil || (current != nil && current.ID() == settings.ID()) {
		return nil
	}
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	return i.config.Apply(settings)
}

// report returns what the next heartbeat says. The traffic is nil until a request has been recorded.
func (i *Instance) report() (state, *traffic) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	drain(i.changed)
	if counts := i.traffic; counts.Requests > 0 {
		return i.state, &counts
	}
	return i.state, nil
}

func (i *Instance) log(err error) { i.config.ErrorLog.Printf("raftkv: %s: %v", i.config.App, err) }

// excerpt returns a text that the server accepts: at most 1,024 bytes, and no NUL.
func excerpt(err error) string {
	return strings.ReplaceAll(fmt.Sprintf("%.250s", err.Error()), "\x00", " ")
}

func trySend[T any](channel chan T, value T) {
	select {
	case channel <- value:
	default:
	}
}

func drain[T any](channel chan T) {
	select {
	case <-channel:
	default:
	}
}
