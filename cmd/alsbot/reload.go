package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"alsbot/internal/config"
	"alsbot/jobs"
)

// reload tells the running bot to take up a changed config.
func (c *cli) reload() *cobra.Command {
	return &cobra.Command{
		Use: "reload", Short: "make the running bot reload its config", Args: cobra.NoArgs,
		Long: "Make the running bot reload its config. If the config has a mistake, the bot keeps the old one.\n" +
			"A mistake in a schedule stops only that schedule. The exit status is 2 in both cases.",
		Example: "  alsbot check && alsbot reload",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.loadBy(func(path string, environ []string) (*config.Config, error) {
				return config.LoadWithoutSecrets(path, environ, jobs.CheckCommands)
			})
			if err != nil {
				return err
			}

			l := newLocalOfAnyRelease(cfg.Admin.Socket)
			old := l.predecessor(cmd.Context(), cfg.Store.Engine == "etcd")
			var mistakes string
			err = l.decode(cmd.Context(), http.MethodPost, "/reload", nil, &mistakes)
			var said advised
			if errors.Is(err, errNotRunning) && errors.As(err, &said) {
				said.next += ". If it runs and you have changed admin.socket, restart it"
				return said
			}
			if err != nil {
				return err
			}
			if mistakes != "" {
				return usageError{errors.New(mistakes)}
			}

			_, err = fmt.Fprintln(cmd.OutOrStdout(), "alsbot reloads its config. Runs continue.")
			for _, b := range cfg.Broken {
				show(cmd.ErrOrStderr(), b.Says())
			}

			if !l.awaitSuccessor(cmd.Context(), old) {
				return advised{errors.New("alsbot has accepted the config, but doesn't answer yet"), "Its log says why: `journalctl -u alsbot -n 50`"}
			}
			if len(cfg.Broken) > 0 {
				return exitError(exitConfig)
			}
			return err
		},
	}
}

const (
	reloadTime = 30 * time.Second      // how long reload waits for the bot to come back
	reloadPoll = 50 * time.Millisecond // how often it checks
)

// predecessor describes the bot before a reload. Every start creates the socket anew, so the socket's file tells that bot
// from the bot after the reload.
type predecessor struct {
	socket   os.FileInfo // nil if there is no socket
	standsBy bool
}

func (l *local) predecessor(ctx context.Context, isReplica bool) predecessor {
	socket, _ := os.Stat(l.path) // The request to reload reports a missing socket.
	return predecessor{socket, isReplica && l.httpStatus(ctx) == http.StatusServiceUnavailable}
}

// isReplaced reports whether there is a new socket. It also compares the times, because a new file may get a removed file's inode.
func (old predecessor) isReplaced(path string) bool {
	now, err := os.Stat(path)
	return err == nil && (old.socket == nil || !os.SameFile(now, old.socket) || !now.ModTime().Equal(old.socket.ModTime()))
}

// httpStatus returns the status with which the bot answers an empty request, or 0 if it doesn't answer.
func (l *local) httpStatus(ctx context.Context) int {
	ctx, cancel := context.WithTimeout(ctx, restartTime)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://alsbot/", nil)
	if err != nil {
		return 0
	}

	l.http.CloseIdleConnections() // An earlier connection may lead to the bot before the reload.
	resp, err := l.http.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()

	return resp.StatusCode
}

// awaitSuccessor waits until a bot other than old answers, and reports whether that happened within reloadTime. A replica that
// served stands by for a moment before it serves again. If it keeps standing by, another replica has taken over.
func (l *local) awaitSuccessor(ctx context.Context, old predecessor) bool {
	ctx, cancel := context.WithTimeout(ctx, reloadTime)
	defer cancel()

	away := time.Now() // This is when the bot last gave no answer.
	for {
		answer := 0
		if old.isReplaced(l.path) {
			answer = l.httpStatus(ctx)
		}

		if answer == 0 {
			away = time.Now()
		} else if answer != http.StatusServiceUnavailable || old.standsBy || time.Since(away) > restartTime {
			return true
		}

		select {
		case <-ctx.Done():
			return false
		case <-time.After(reloadPoll):
		}
	}
}
