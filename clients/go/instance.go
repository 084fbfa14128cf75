// Package raftkv gives a program the settings of a RaftKV app. Read and Follow only read the stable
// version. Start also registers the program as an instance, which takes part in rollouts.
//
// The package installs no signal handlers and never exits the process. For keys and locks, use
// Consul's client.
package raftkv

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Instance follows an app in the background. Its methods are safe for concurrent use.
type Instance struct {
	config     Config
	settings   atomic.Pointer[Settings]
	offers     chan offer      // holds the latest version that Apply has yet to see
	changed    chan struct{}   // the cluster should hear of the state at once
	started    chan error      // the first value is the result of Start
	follower   *follower       // nil with local settings
	background context.Context // ends when Close is called
	stop       context.CancelFunc
	stopped    chan struct{}
	closing    sync.Once

	pushing sync.Mutex
	pushes  uint64

	mutex      sync.Mutex
	state      state
	stuck      string // why the instance is critical whatever SetHealth says
	slowID     string // the version whose call of Apply has exceeded its limit and still runs
	awaitsPort bool
	traffic    traffic
	isCounting bool
}

// Read returns the stable version. It registers nothing, so it suits scripts, migrations and any other
// program that must not become a canary. It retries and uses the cache as Start does.
func Read(ctx context.Context, config Config) (*Settings, error) {
	i, err := Follow(ctx, config)
	if err != nil {
		return nil, err
	}
	return i.Settings(), i.Close(context.Background())
}

// Follow is like Start, but registers nothing. The program receives each version once it is stable,
// and cannot affect a rollout: a rejection is only logged, and health and counts are not sent.
func Follow(ctx context.Context, config Config) (*Instance, error) { return start(ctx, config, false) }

// Start registers the program as an instance of the app, and returns once it has accepted its first
// settings. If the cluster has no leader, they come from a member's last stable version or from the
// cache file. Start retries until ctx ends, but fails at once if the cluster refuses the instance
// or Apply rejects both versions. After Start has returned, ctx has no effect, and the instance keeps
// its settings through any failure.
func Start(ctx context.Context, config Config) (*Instance, error) { return start(ctx, config, true) }

func start(ctx context.Context, config Config, registers bool) (*Instance, error) {
	if err := config.complete(); err != nil {
		return nil, fmt.Errorf("raftkv: %w", err)
	}
	i := &Instance{
		config:     config,
		offers:     make(chan offer, 1),
		changed:    make(chan struct{}, 1),
		started:    make(chan error, 1),
		stopped:    make(chan struct{}),
		isCounting: config.Counts,
	}
	i.background, i.stop = context.WithCancel(context.Background())
	i.SetHealth(config.Health)
	var cached *Settings
	if config.isLocal() {
		settings, err := firstLocal(&config)
		if err != nil {
			return nil, fmt.Errorf("raftkv: %s: %w", config.App, err)
		}
		i.offer(offer{settings: settings})
	} else {
		if registers {
			i.holdUntilListening()
		}
		i.follower = newFollower(i, registers)
		cached = i.follower.cache.settings()
		go func() {
			defer close(i.stopped)
			i.follower.run(i.background)
		}()
	}
	err := i.awaitStart(ctx, cached)
	if err == nil {
		return i, nil
	}
	cleanup, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = i.Close(cleanup) // the cluster also removes an instance that stays silent
	if err == ctx.Err() && i.follower != nil && i.follower.lastError != "" {
		err = fmt.Errorf("%w, after: %s", err, i.follower.lastError)
	}
	return nil, fmt.Errorf("raftkv: %s: %w", config.App, err)
}

func (i *Instance) awaitStart(ctx context.Context, cached *Settings) error {
	overdue := make(chan struct{})
	go (&applier{Instance: i}).run(cached, overdue)
	select {
	case err := <-i.started:
		return err
	case <-ctx.Done():
	}
	// Servers that hang can use up the time before all of them have been tried.
	if cached == nil || ctx.Err() != context.DeadlineExceeded {
		return ctx.Err()
	}
	select {
	case overdue <- struct{}{}:
		i.log(fmt.Errorf("no response in time: starting with the cached version %d", cached.Number()))
	default: // Apply is what takes too long
		return ctx.Err()
	}
	timer := time.NewTimer(i.config.applyLimit)
	defer timer.Stop()
	select {
	case err := <-i.started:
		return err
	case <-timer.C:
		return fmt.Errorf("%w within %v", errTimeout, i.config.applyLimit)
	}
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

// Close deregisters the instance. Call it as soon as the program is asked to stop, before it drains its
// connections, because an exit without it counts as a crash. It tries each server, for up to 5 seconds
// if one is overloaded or has no leader, and does not wait for a running call of Apply. If ctx has already
// ended, as that of signal.NotifyContext has, Close takes up to 5 seconds instead. Settings stays usable,
// and further calls only wait for the first.
func (i *Instance) Close(ctx context.Context) (err error) {
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.Background(), closeLimit)
		defer cancel()
	}
	i.closing.Do(func() {
		if i.stop(); i.follower == nil {
			return
		}
		<-i.stopped
		if err = i.follower.leave(ctx); err != nil {
			err = fmt.Errorf("raftkv: %s: cannot deregister: %w", i.config.App, err)
		}
	})
	return err
}

// update changes the state, and has it sent at once.
func (i *Instance) update(change func()) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	change()
	trySend(i.changed, struct{}{})
}

func (i *Instance) clearRejection() {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.state.rejection = rejection{}
}

// report returns what the next heartbeat says. The traffic is nil unless the program counts requests.
func (i *Instance) report() (state, *traffic) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	drain(i.changed)
	current, counts := i.state, i.traffic
	if i.awaitsPort && current.Status != "critical" {
		current.Status, current.Output = "critical", "the port is not open yet"
	}
	if i.stuck != "" {
		current.Status, current.Output = "critical", excerpt(errors.New(i.stuck))
	}
	// The cluster must not blame the version that waits for this call.
	if i.slowID != "" && len(i.offers) > 0 && current.Rejected == "" {
		current.rejection = rejection{i.slowID, "error", current.Output}
	}
	if !i.isCounting {
		return current, nil
	}
	return current, &counts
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
