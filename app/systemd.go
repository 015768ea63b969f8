package app

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"alsbot/store"
)

// notifySystemd tells systemd that alsbot has started. It then calls alive as often as the unit's watchdog asks, and confirms each
// return to systemd. It returns when ctx ends. Without systemd it only waits.
func notifySystemd(ctx context.Context, log *slog.Logger, alive func(context.Context)) error {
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

	limit, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("systemd's watchdog setting can't be read, so alsbot won't answer the watchdog", "error", err)
	}

	if limit == 0 {
		<-ctx.Done()
		return nil
	}

	tick := time.NewTicker(limit / 4)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
			alive(ctx)
			notify(daemon.SdNotifyWatchdog)
		}
	}
}

// readsStore returns when the store has answered. Everything alsbot does reads
// the store. An error is an answer too: only a read that never ends needs a
// restart.
func (a *App) readsStore(ctx context.Context) {
	_ = a.store.View(ctx, func(store.Tx) error { return nil })
}
