package service

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"alsbot/app"
	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/printed"
	"alsbot/jobs"
)

// This file starts the service, and takes the first backup.

// Bot is the running service.
type Bot interface {
	// Ask sends a request to the socket, and decodes the answer.
	Ask(ctx context.Context, method, path string, answer any) error
	// Do sends a command, and Follow takes the ID of a run. Both show the run until it has ended.
	Do(command string) error
	Follow(ctx context.Context, id string) error
	// Refresh runs a command that reads, and shows nothing. The daily report has its result.
	Refresh(ctx context.Context, command string)
}

// ErrShown is a failure whose cause and fix are on the screen.
var ErrShown = errors.New("a step has failed")

// CanRun says why this machine can't have the service, or returns nil. It needs no root.
func CanRun(ctx context.Context) error {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return errors.New("systemd doesn't run here, and setup starts alsbot as its service. " +
			"To run alsbot yourself, use `alsbot init` and `alsbot serve`. For containers, see docs/reference/installation.md")
	}
	if exec.CommandContext(ctx, "systemctl", "cat", Name).Run() != nil {
		return errors.New("systemd has no service alsbot. Install alsbot's package first, as docs/install.md shows")
	}
	_, err := serviceAccount()
	return err
}

// start goes on after a failed check, so that a wrong mail server doesn't keep the hosts without a backup.
func (root Root) start(ctx context.Context, known []string) error {
	cfg, err := config.LoadWithoutSecrets(firstconfig.ConfigFile, environment(), jobs.CheckCommands)
	if err != nil {
		return err
	}

	in, err := readInstalled(ctx)
	if err != nil {
		return err
	}

	root.Show("\nChecking everything as the service's user.")
	failure := root.check(ctx, in)
	if failure != nil && !errors.Is(failure, ErrShown) {
		return failure
	}

	for _, verb := range []string{"enable", "reload-or-restart"} {
		err := exec.CommandContext(ctx, "systemctl", verb, Name).Run()
		// A mistake in a schedule fails the check and the reload, but the service takes the config.
		hasOnlyBrokenSchedule := len(cfg.Broken) > 0 && exec.CommandContext(ctx, "systemctl", "is-active", Name).Run() == nil
		if err != nil && !hasOnlyBrokenSchedule {
			log, _ := exec.CommandContext(ctx, "journalctl", "--unit", Name, "--lines", "8", "--output",
				"cat").Output() // The advice stands without it.
			return fmt.Errorf("the service doesn't start. `sudo journalctl -u alsbot` ends with:\n  %s", strings.Join(printed.Lines(log), "\n  "))
		}
	}

	root.Show("The service runs, and starts at each boot.")
	notes, err := root.finish(ctx, failure == nil)
	if errors.Is(err, ErrShown) {
		failure = err
	} else if err != nil {
		return err
	}

	bot := root.Connect(cfg)
	for _, cl := range withBackups(cfg) {
		restores, err := rebuiltAmong(ctx, bot, cl, known)
		if err == nil && len(restores) == 0 {
			err = root.backUp(ctx, bot, cl, notes.lastChange(cl))
		}
		if errors.Is(err, ErrShown) {
			failure = err
		} else if err != nil {
			return err
		}
	}

	root.Show("\nReading the state of your servers, and their waiting updates.")
	for _, cl := range cfg.Clusters {
		updates := "patch status @"
		if cl.IsHosts() {
			updates = "os status @"
		}
		bot.Refresh(ctx, "status @"+cl.Name)
		bot.Refresh(ctx, updates+cl.Name)
	}

	return failure
}

// finish does what had to wait until the service runs with the new config.
func (root Root) finish(ctx context.Context, hasPassedCheck bool) (notes record, err error) {
	err = withLock(ctx, func(_ account, in installed) error {
		cfg, err := Load() // Another setup may have changed the config, and with it the keys that are in use.
		if err != nil {
			return err
		}
		notes = in.record
		notes.TestMailPending = notes.TestMailPending && !hasPassedCheck
		err = errors.Join(notes.noteDemands(cfg), root.retireAll(ctx, cfg, &notes), root.revokeUnused(ctx, cfg, &notes))
		return errors.Join(err, notes.save())
	})

	return notes, err
}

// checked is the result of `alsbot check`.
type checked struct {
	Checks []app.Checked
	Error  string
	isGood bool
}

// checkAsService runs `alsbot check` on a file as the service would see it.
func checkAsService(ctx context.Context, file string, flags ...string) (found checked, err error) {
	program, err := os.Executable()
	if err != nil {
		return found, err
	}

	cmd := exec.CommandContext(ctx, "runuser", append([]string{"-u", Name, "--", program, "check", "--json", "--config", file}, flags...)...)
	cmd.Env = append(environment(), "PATH="+os.Getenv("PATH"))
	output, failure := cmd.CombinedOutput()
	if err := json.Unmarshal(output, &found); err != nil || ctx.Err() != nil {
		return found, fmt.Errorf("`alsbot check` has failed: %w%s", cmp.Or(failure, ctx.Err(), err), printed.LastLine(output))
	}

	found.isGood = failure == nil
	return found, nil
}

// check shows what isn't in order, and the test messages.
func (root Root) check(ctx context.Context, in installed) error {
	found, err := checkAsService(ctx, firstconfig.ConfigFile, "--connect", fmt.Sprint("--notify=", in.TestMailPending))
	if err != nil {
		return err
	}

	var lines strings.Builder
	for _, c := range found.Checks {
		if c.Result == "bad" && c.What == "notify "+change.MailTarget {
			c.Text += ". To use another server or sender, run `alsbot setup --smtp LOGIN@HOST:PORT --mail-from ADDRESS`"
		}
		if c.Result == "bad" || strings.HasPrefix(c.What, "notify ") || c.Result == "warn" && !isSettled(c) {
			app.PrintChecks(&lines)(c)
		}
	}

	root.Show(lines.String() + found.Error)
	if !found.isGood {
		return ErrShown
	}
	return nil
}

// isSettled reports whether setup has dealt with the subject of a warning. It has posted in the channel, and it ends
// with its own advice on mail and on schedules, which needs no editor.
func isSettled(c app.Checked) bool {
	return c.What == "notify" || strings.HasPrefix(c.What, "clusters ") || strings.HasPrefix(c.What, "slack channel ")
}

func withBackups(cfg *config.Config) []config.Cluster {
	return slices.DeleteFunc(slices.Clone(cfg.Clusters), func(cl config.Cluster) bool {
		return cl.Scratch || cl.IsHosts() && !configured.HaveSources(cl)
	})
}

// backUp takes a backup, unless there has been a complete one since the config has changed.
func (root Root) backUp(ctx context.Context, bot Bot, cl config.Cluster, changed time.Time) error {
	// An interrupted call may have left a backup at work. If that fails, there is no complete backup.
	if err := followOpen(ctx, bot, cl); err != nil && !errors.Is(err, ErrShown) {
		return err
	}

	all, err := readBackups(ctx, bot, cl)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(b Backup) bool { return !b.IsComplete() || b.At.Before(changed) }) {
		return nil
	}

	root.Show("\nBacking up @" + cl.Name + ".")
	failure := bot.Do("backup @" + cl.Name)
	if failure != nil && !errors.Is(failure, ErrShown) {
		return failure
	}
	return cmp.Or(followLastCopy(ctx, bot, cl), failure)
}

func latestRuns(ctx context.Context, bot Bot, cl config.Cluster) (latest []runs.Run, err error) {
	err = bot.Ask(ctx, http.MethodGet, "/runs?brief&cluster="+url.QueryEscape(cl.Name), &latest)
	return latest, err
}

func isBackup(r runs.Run) bool { return ops.OperationOf(r.Request).Purpose == model.TakesBackup }

// followOpen waits for a backup that is at work, and for its copies.
func followOpen(ctx context.Context, bot Bot, cl config.Cluster) error {
	for {
		latest, err := latestRuns(ctx, bot, cl)
		i := slices.IndexFunc(latest, func(r runs.Run) bool {
			return (isBackup(r) || followup.IsCopy(r)) && !r.State.Final() && r.At.IsZero()
		})
		if err != nil || i < 0 {
			return err
		}
		if err := bot.Follow(ctx, latest[i].ID); err != nil {
			return err
		}
	}
}

// followLastCopy shows the run that copies the last backup, even if it has ended by now.
func followLastCopy(ctx context.Context, bot Bot, cl config.Cluster) error {
	latest, err := latestRuns(ctx, bot, cl)
	for _, r := range latest[:max(0, slices.IndexFunc(latest, isBackup))] {
		if followup.IsCopy(r) {
			err = cmp.Or(bot.Follow(ctx, r.ID), err)
		}
	}
	return err
}
