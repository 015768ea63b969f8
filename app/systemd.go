package app

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"alsbot/store"
)

// notifySystemd notifies systemd that alsbot has started. If the unit has a watchdog, it then calls checkAlive regularly, and answers
// the watchdog each time that call returns. It returns when ctx ends. Without systemd, it only waits.
func notifySystemd(ctx context.Context, log *slog.Logger, checkAlive func(context.Context)) error {
	notify := func(state string) {
		if _, err := daemon.SdNotify(false, state); err != nil {
			log.Warn("alsbot can't report its state to systemd", "state", state, "error", err)
		}
	}

	notify(daemon.SdNotifyReady)
	defer func() {
		switch cause := context.Cause(ctx); {
		case errors.Is(cause, errServes): // The standby ends because this replica takes over, so the process goes on.
		case errors.Is(cause, ErrReload):
			notify(daemon.SdNotifyReloading) // Otherwise systemd would kill the restarting process.
		default:
			notify(daemon.SdNotifyStopping)
		}
	}()

	watchdogTimeout, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("systemd's watchdog setting can't be read, so alsbot won't answer the watchdog", "error", err)
	}

	if watchdogTimeout == 0 {
		<-ctx.Done()
		return nil
	}

	const answersPerTimeout = 4
	tick := time.NewTicker(watchdogTimeout / answersPerTimeout)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
			checkAlive(ctx)
			notify(daemon.SdNotifyWatchdog)
		}
	}
}

// pingStore returns when the store has answered a read. It shows that alsbot is alive, because all of its work reads the store.
// An error counts as an answer too, because only a read that never ends needs a restart.
func (a *App) pingStore(ctx context.Context) {
	_ = a.store.View(ctx, func(store.Tx) error { return nil })
}
