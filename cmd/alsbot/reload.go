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

// reload returns `alsbot reload`, which makes the running bot use a changed config.
func (c *cli) reload() *cobra.Command {
	return &cobra.Command{
		Use: "reload", Short: "make the running bot reload its config", Args: cobra.NoArgs,
		Long: "Make the running bot reload its config. If the config has a mistake, the bot keeps the old one.\n" +
			"A mistake in a schedule stops only that schedule. The exit status is 2 in both cases.",
		Example: "  alsbot check && alsbot reload",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.loadWith(func(path string, environ []string) (*config.Config, error) {
				return config.LoadWithoutSecrets(path, environ, jobs.CheckCommands)
			})
			if err != nil {
				return err
			}
			return reloadBot(cmd, cfg)
		},
	}
}

// reloadBot asks the running bot to reload its config, and waits until the bot answers again. cfg is the changed config.
func reloadBot(cmd *cobra.Command, cfg *config.Config) error {
	client := newAnyReleaseClient(cfg.Admin.Socket)
	isReplica := cfg.Store.Engine == "etcd"
	old := client.predecessor(cmd.Context(), isReplica)

	var mistakes string
	err := client.decode(cmd.Context(), http.MethodPost, "/reload", nil, &mistakes)
	if withAdvice, ok := errors.AsType[advisedError](err); ok && errors.Is(err, errNotRunning) {
		withAdvice.next += ". If it runs and you have changed admin.socket, restart it"
		return withAdvice
	}
	if err != nil {
		return err
	}
	if mistakes != "" {
		return usageError{errors.New(mistakes)}
	}

	// The reload is under way, so its result matters more than an error of printing.
	_, printErr := fmt.Fprintln(cmd.OutOrStdout(), "alsbot reloads its config. Runs continue.")
	for _, broken := range cfg.Broken {
		show(cmd.ErrOrStderr(), broken.Message())
	}

	if !client.awaitSuccessor(cmd.Context(), old) {
		return advisedError{errors.New("alsbot has accepted the config, but doesn't answer yet"),
			"Its log says why: `journalctl -u alsbot -n 50`"}
	}
	if len(cfg.Broken) > 0 {
		return exitError(exitConfig)
	}
	return printErr
}

const (
	reloadTimeout = 30 * time.Second      // This is how long `alsbot reload` waits for the bot to come back.
	reloadPoll    = 50 * time.Millisecond // This is how often it checks.
)

// predecessor describes the bot before a reload. Every start creates the socket anew, so the socket's file distinguishes that bot
// from the bot after the reload.
type predecessor struct {
	socket   os.FileInfo // socket is nil if there was no socket.
	standsBy bool
}

// predecessor describes the bot that listens now, before a reload, so that the restarted bot can be told from it. Only a replica can be
// on standby, which it shows by the status 503.
func (client *botClient) predecessor(ctx context.Context, isReplica bool) predecessor {
	socket, _ := os.Stat(client.path) // The request to reload reports a missing socket.
	standsBy := isReplica && client.httpStatus(ctx) == http.StatusServiceUnavailable
	return predecessor{socket: socket, standsBy: standsBy}
}

// isReplaced reports whether there is a new socket at path. It also compares the times, because a new file may get the inode of
// a removed file.
func (old predecessor) isReplaced(path string) bool {
	current, err := os.Stat(path)
	if err != nil {
		return false
	}
	if old.socket == nil {
		return true
	}
	return !os.SameFile(current, old.socket) || !current.ModTime().Equal(old.socket.ModTime())
}

// httpStatus returns the status with which the bot answers an empty request, or 0 if it doesn't answer.
func (client *botClient) httpStatus(ctx context.Context) int {
	ctx, cancel := context.WithTimeout(ctx, restartTime)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://alsbot/", nil)
	if err != nil {
		return 0
	}

	client.http.CloseIdleConnections() // An earlier connection may lead to the bot before the reload.
	resp, err := client.http.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()

	return resp.StatusCode
}

// awaitSuccessor waits after a reload until the restarted bot answers, and reports whether that happened within reloadTimeout. old is the
// bot before the reload. A replica that served is on standby for a moment before it serves again. If it stays on standby for restartTime,
// another replica has taken over, which is a success too.
func (client *botClient) awaitSuccessor(ctx context.Context, old predecessor) bool {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()

	const noAnswer = 0
	lastUnanswered := time.Now()
	for {
		status := noAnswer
		if old.isReplaced(client.path) {
			status = client.httpStatus(ctx)
		}

		switch status {
		case noAnswer:
			lastUnanswered = time.Now()
		case http.StatusServiceUnavailable: // The new bot is on standby.
			if old.standsBy || time.Since(lastUnanswered) > restartTime {
				return true
			}
		default:
			return true
		}

		select {
		case <-ctx.Done():
			return false
		case <-time.After(reloadPoll):
		}
	}
}
