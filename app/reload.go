package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"alsbot/internal/config"
)

// ErrReload is the cause with which a bot's context ends if the bot is to start again at once.
var ErrReload = errors.New("the config is reloaded")

// Reloader applies a changed config by restarting the bot within its process. A start resumes every run, and nothing of the old
// config is left.
type Reloader struct {
	Load func() (*config.Config, error)
	Log  *slog.Logger
	// Running is the config that this process was started with. Reload refuses a config that names another store.
	Running *config.Config

	reloadMu    sync.Mutex // reloadMu serializes reloads. Otherwise, one reload could find a port in use because another is testing it.
	stop        context.CancelCauseFunc
	isReloading atomic.Bool
	serving     atomic.Pointer[App]
}

// Serves records which bot is running. Reload checks a changed config against that bot's records.
func (r *Reloader) Serves(a *App) { r.serving.Store(a) }

// Run calls bot. If Reload ended the bot's context, Run then starts the program again. It returns if the bot ended for another
// reason, or if the program can't be started.
func (r *Reloader) Run(ctx context.Context, bot func(context.Context) error) error {
	botCtx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	r.stop = stop

	if err := bot(botCtx); err != nil {
		return err
	}
	if !r.isReloading.Load() || ctx.Err() != nil {
		return nil
	}
	return startAgain()
}

// Changed reports whether the config file differs from cfg and is valid.
func (r *Reloader) Changed(cfg *config.Config) bool {
	changed, err := r.changed(cfg)
	if err != nil {
		r.Log.Error("the config has mistakes, so alsbot starts with the previous one", "error", err)
	}
	return changed
}

// changed loads the config file again, and reports whether it differs from cfg.
func (r *Reloader) changed(cfg *config.Config) (bool, error) {
	loaded, err := r.Load()
	if err != nil {
		return false, err
	}

	oldDigest, err := cfg.Digest()
	if err != nil {
		return false, err
	}
	newDigest, err := loaded.Digest()
	if err != nil {
		return false, err
	}
	return oldDigest != newDigest, nil
}

// secretCheckInterval is how often alsbot checks whether a secret's file has changed.
const secretCheckInterval = 5 * time.Second

// WatchSecrets reloads the config whenever a file with one of its secrets changes, until ctx ends. If the rest of the config has
// changed too, it doesn't reload, because the person who edits the config decides when that applies.
func (r *Reloader) WatchSecrets(ctx context.Context, cfg *config.Config) {
	var previous, handled uint64 // These identify the secrets that the previous check saw, and those that were last acted on.
	tick := time.Tick(secretCheckInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}

		// NewSecrets returns 0 if the files are unchanged, or if a file can't be read.
		current := cfg.NewSecrets()
		isComplete := current != 0 && current == previous // Files that were the same twice are completely written.
		previous = current
		if !isComplete || current == handled {
			continue
		}
		handled = current

		if isEdited, err := r.changed(cfg); err == nil && isEdited {
			r.Log.Warn("the file of a secret has changed, and so has the config: to use both, run `alsbot reload`")
			continue
		}

		err := r.Reload() // Reload logs its errors.
		if err == nil {
			return
		}
		if errors.As(err, new(etcdError)) {
			handled = 0 // Try again later: etcd may be back, or may know the new password.
		}
	}
}

// Reload stops the bot so that it starts again with the changed config. If that start would fail, Reload returns
// the reason, and the bot continues with its present config. Only the function that Run calls, and what that
// function starts, may call Reload.
func (r *Reloader) Reload() error {
	r.reloadMu.Lock()
	defer r.reloadMu.Unlock()

	cfg, err := r.Load()
	if err != nil {
		return r.refuse("the config has mistakes", err)
	}

	// The running bot's config takes precedence. A replica on standby has no bot yet.
	planned := restart{running: r.Running, serving: r.serving.Load(), next: cfg}
	if planned.serving != nil {
		planned.running = planned.serving.cfg
	}
	if err := planned.check(context.Background()); err != nil {
		return r.refuse("a start with this config would fail or lose records", err)
	}

	r.Log.Info("alsbot reloads its config")
	r.isReloading.Store(true)
	r.stop(ErrReload)
	return nil
}

// refuse logs and returns the error of a reload that doesn't take place.
func (r *Reloader) refuse(why string, cause error) error {
	err := fmt.Errorf("%s, so alsbot keeps using the previous one: %w", why, cause)
	r.Log.Error("not reloaded", "error", err)
	return err
}

// startAgain replaces this process by a new start of the program, which may be another version by now. It returns only after an error.
func startAgain() error {
	program, err := ownProgram()
	if err != nil {
		return err
	}
	err = syscall.Exec(program, os.Args, os.Environ()) //nolint:gosec // alsbot runs its own program again, with its own arguments
	return fmt.Errorf("starting %s again: %w", program, err)
}
