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

// ErrReload is why a bot's context ends if it is to start again at once.
var ErrReload = errors.New("the config is reloaded")

// Reloader applies a changed config by restarting the bot within its process. A start resumes every run, and nothing of the old
// config is left.
type Reloader struct {
	Load func() (*config.Config, error)
	Log  *slog.Logger
	// Running is the config that this process was started with. Reload refuses one with another store.
	Running *config.Config

	alone  sync.Mutex // alone serializes checks, which would otherwise find each other's test of a port.
	stop   context.CancelCauseFunc
	wanted atomic.Bool
	serves atomic.Pointer[App]
}

// Serves tells Reload which bot is running. Reload checks a changed config against that bot's records.
func (r *Reloader) Serves(a *App) { r.serves.Store(a) }

// Run runs a bot, and starts the program again when Reload has ended the bot's
// context. It returns if the bot ended otherwise, or the program can't be started.
func (r *Reloader) Run(ctx context.Context, bot func(context.Context) error) error {
	within, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	r.stop = stop
	if err := bot(within); err != nil || !r.wanted.Load() || ctx.Err() != nil {
		return err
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

func (r *Reloader) changed(cfg *config.Config) (bool, error) {
	now, err := r.Load()
	if err != nil {
		return false, err
	}
	one, err := cfg.Digest()
	other, err2 := now.Digest()
	err = errors.Join(err, err2)
	return err == nil && one != other, err
}

// secretCheckInterval is how often alsbot checks whether a secret's file has changed.
const secretCheckInterval = 5 * time.Second

// TakeUpSecrets reloads the config whenever a file with one of its secrets changes, until ctx ends. If the rest of the config has
// changed too, it doesn't reload, because the person who edits the config decides when that applies.
func (r *Reloader) TakeUpSecrets(ctx context.Context, cfg *config.Config) {
	var last, done uint64 // These identify the secrets that the previous check saw, and those that were last acted on.
	tick := time.Tick(secretCheckInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}

		// NewSecrets returns 0 if the files are unchanged, or if one can't be read.
		now := cfg.NewSecrets()
		if now != 0 && now == last && now != done { // The files were the same twice, so they are completely written.
			done = now
			if edited, err := r.changed(cfg); err == nil && edited {
				r.Log.Warn("the file of a secret has changed, and so has the config: to use both, run `alsbot reload`")
			} else if err := r.Reload(); err == nil { // Reload logs what is wrong.
				return
			} else if errors.As(err, new(etcdError)) {
				done = 0 // Try again later: etcd may be back, or may know the new password.
			}
		}

		last = now
	}
}

// Reload stops the bot so that it starts again with the changed config. If that start would fail, Reload returns
// the reason, and the bot continues with its present config. Only the function that Run calls, and what that
// function starts, may call Reload.
func (r *Reloader) Reload() error {
	r.alone.Lock()
	defer r.alone.Unlock()

	cfg, err := r.Load()
	why := "the config has mistakes"
	if err == nil {
		s := restart{running: r.Running, serving: r.serves.Load(), next: cfg}
		if s.serving != nil {
			s.running = s.serving.cfg
		}
		why = "a start with this config would fail or lose records"
		err = s.check(context.Background())
	}
	if err != nil {
		err = fmt.Errorf("%s, so alsbot keeps using the previous one: %w", why, err)
		r.Log.Error("not reloaded", "error", err)
		return err
	}

	r.Log.Info("alsbot reloads its config")
	r.wanted.Store(true)
	r.stop(ErrReload)
	return nil
}

// startAgain starts the program anew, also if it was replaced by another version. It
// returns only after an error.
func startAgain() error {
	program, err := ownProgram()
	if err != nil {
		return err
	}
	return fmt.Errorf("starting %s again: %w", program, syscall.Exec(program, os.Args, os.Environ())) //nolint:gosec // it is this program, as it was called
}
