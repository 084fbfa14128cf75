package raftkv

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// defaultApplyLimit is how long a call of Apply may take without Config.ApplyTimeout before the instance
// is critical. Tests shorten it.
var defaultApplyLimit = 30 * time.Second

// ErrRestartRequired is returned by Config.Apply for a version that the program can only start with.
// See Config.Restart.
var ErrRestartRequired = errors.New("this change needs a restart")

var errTimeout = errors.New("the program did not apply the version")

// offer is a version on its way to Apply.
type offer struct {
	settings    *Settings
	fallback    *Settings // tried if settings is rejected and no version runs yet; may be nil
	isCandidate bool
	isRevert    bool       // the cluster did not ask for it, and must not hear of a rejection
	done        chan error // buffered, and receives the result; may be nil
}

// offer passes a version to Apply, in place of one that is still waiting.
func (i *Instance) offer(next offer) {
	if !next.isRevert {
		i.clearRejection()
	}
	select {
	case replaced := <-i.offers:
		trySend(replaced.done, errors.New("a later version came first"))
	default:
	}
	i.offers <- next
}

// applier makes all calls of Apply for an instance. It is not safe for concurrent use.
type applier struct {
	*Instance
	late        <-chan error // the result of a call that has exceeded ApplyTimeout and still runs
	lateVersion *Settings    // the argument of that call
	unstartable string       // the ID of a version that was rejected while none ran
}

// run applies the offers until the instance is closed. A value from overdue asks for the cached version.
func (a *applier) run(cached *Settings, overdue <-chan struct{}) {
	for a.background.Err() == nil {
		select {
		case <-a.background.Done():
		case <-overdue:
			if a.Settings() == nil {
				trySend(a.started, a.try(offer{settings: cached}))
			}
		case next := <-a.offers:
			a.take(next)
		}
		a.awaitLateCall()
	}
}

func (a *applier) take(next offer) {
	err := a.try(next)
	trySend(next.done, err)
	if err != nil && a.late == nil {
		if next.isCandidate {
			return // the cluster will offer the stable version
		}
		if a.Settings() == nil && next.fallback != nil && next.fallback.version != next.settings.version &&
			a.try(offer{settings: next.fallback}) == nil {
			err = nil
		}
	}
	trySend(a.started, err)
}

// try applies a version and reports the result.
func (a *applier) try(next offer) error {
	settings, current := next.settings, a.Settings()
	var err error
	isCalled := current == nil || current.ID() != settings.ID()
	if isCalled {
		err = a.call(settings)
	}
	reason := "invalid"
	switch needsRestart := errors.Is(err, ErrRestartRequired); {
	case err == nil:
	case a.late != nil:
		reason = "error"
	case !needsRestart:
		err = &maskedError{mask(fmt.Sprint(err), settings, current), err}
	case current == nil:
		err = nil // the program is starting with this version
	case a.restartObstacle(next) != "":
		err = fmt.Errorf("%w, but %s", ErrRestartRequired, a.restartObstacle(next))
	default:
		a.restart(next)
		return ErrRestartRequired
	}
	if err == nil {
		a.update(func() {
			a.settings.Store(settings)
			a.state.Applied = settings.ID()
			if isCalled {
				a.stuck = ""
			}
			if current == nil {
				a.state.started = settings.ID()
			}
		})
		return nil
	}
	if current == nil {
		a.unstartable = settings.ID()
	}
	if !next.isRevert {
		a.update(func() { a.state.rejection = rejection{settings.ID(), reason, excerpt(err)} })
	}
	err = fmt.Errorf("version %d is rejected: %w", settings.Number(), err)
	a.log(err)
	return err
}

// begin calls Apply in a goroutine of its own, which runtime.Goexit may end.
func (a *applier) begin(settings *Settings) <-chan error {
	result := make(chan error, 1)
	go func() {
		err := errors.New("the callback ended its goroutine")
		defer func() {
			if cause := recover(); cause != nil {
				err = fmt.Errorf("panic: %v", cause)
			}
			result <- err
		}()
		outcome := a.config.Apply(settings)
		_ = errors.Is(outcome, errTimeout) // Unwrap may panic on a nil pointer, and must do it here
		err = outcome
	}()
	return result
}

func (a *applier) call(settings *Settings) error {
	if a.config.Apply == nil {
		return nil
	}
	limit := a.config.applyLimit
	result, timer := a.begin(settings), time.NewTimer(limit)
	defer timer.Stop()
	select {
	case err := <-result:
		return err
	case <-timer.C:
	}
	problem := fmt.Errorf("the callback has been applying version %d for more than %v", settings.Number(), limit)
	a.log(problem)
	a.update(func() { a.stuck, a.slowID = problem.Error(), settings.ID() })
	if a.config.ApplyTimeout > 0 {
		a.late, a.lateVersion = result, settings
		return fmt.Errorf("%w within %v", errTimeout, limit)
	}
	defer a.update(func() { a.stuck, a.slowID = "", "" })
	return <-result
}

// awaitLateCall keeps the instance critical until a call that took too long has returned and the running
// version has been applied again, because that call may have put the rejected version into effect.
func (a *applier) awaitLateCall() {
	if a.late == nil {
		return
	}
	problem := ""
	select {
	case <-a.late:
		a.late = nil
		a.update(func() { a.slowID = "" })
	case <-a.background.Done():
		return
	}
	if current := a.Settings(); current != nil {
		if err := <-a.begin(current); err != nil && !errors.Is(err, ErrRestartRequired) {
			text := mask(fmt.Sprint(err), current, a.lateVersion)
			problem = fmt.Sprintf("cannot return to version %d: %s", current.Number(), text)
			a.log(errors.New(problem))
		}
	}
	a.update(func() { a.stuck = problem })
}

// restartObstacle says why a restart would not end in the offered version, if there is a reason.
func (a *applier) restartObstacle(next offer) string {
	switch {
	case a.config.Restart == nil:
		return "Config.Restart is not set"
	case next.isRevert:
		return "the cluster would count a restart during its outage as a crash"
	case a.config.hasProcessID && a.follower != nil && a.follower.registers:
		return "the next process would not be recognized: set Config.ID or Config.Port"
	case a.unstartable == next.settings.ID():
		return "the program has already failed to start with this version"
	}
	return ""
}

func (a *applier) restart(next offer) {
	if a.background.Err() != nil {
		return // the program is stopping anyway
	}
	a.log(fmt.Errorf("stopping, because version %d needs a restart", next.settings.Number()))
	a.update(func() { a.state.isRestarting = true })
	trySend(next.done, ErrRestartRequired)
	if err := a.Close(context.Background()); err != nil {
		a.config.ErrorLog.Print(err)
	}
	a.config.Restart()
}
