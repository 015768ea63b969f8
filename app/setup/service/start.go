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
	"alsbot/internal/text/prose"
	"alsbot/jobs"
)

// This file starts the service, and takes the first backup.

// Bot is the running service.
type Bot interface {
	// Ask sends a request to the socket, and decodes the answer.
	Ask(ctx context.Context, method, path string, answer any) error
	// Do sends a command, and Follow takes the ID of a run. Both show the run until it ends.
	Do(command string) error
	Follow(ctx context.Context, id string) error
	// Refresh runs a command that only reads, and shows nothing. Its result appears in the daily report.
	Refresh(ctx context.Context, command string)
}

// ErrShown is a failure whose cause and fix are on the screen already.
var ErrShown = errors.New("a step has failed")

// CanRun says why this machine can't have the service, or returns nil. It needs no root.
func CanRun(ctx context.Context) error {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return errors.New("systemd doesn't run here, and setup starts alsbot as its service. " +
			"To run alsbot yourself, use `alsbot init` and `alsbot serve`. For containers, see docs/reference/installation.md")
	}
	if exec.CommandContext(ctx, "systemctl", "cat", Name).Run() != nil {
		return errors.New("systemd has no service alsbot. Install alsbot's package first, as docs/guide/install.md shows")
	}
	_, err := serviceAccount()
	return err
}

// start checks the config, starts or reloads the service, cleans up removed hosts and old keys, and takes the first backups.
// known names the hosts that setup has just inspected, and that had backups before. They may have been rebuilt, and need a restore first.
//
// It goes on after a failure that it has shown, so that a wrong mail server doesn't leave the hosts without a backup. It then returns
// ErrShown at the end.
func (root Root) start(ctx context.Context, known []string) error {
	cfg, err := config.LoadWithoutSecrets(firstconfig.ConfigFile, environment(), jobs.CheckCommands)
	if err != nil {
		return err
	}

	current, err := readInstalled(ctx)
	if err != nil {
		return err
	}

	root.Show("\nChecking everything as the service's user.")
	var shownErr error
	err = root.check(ctx, current)
	if errors.Is(err, ErrShown) {
		shownErr = err
	} else if err != nil {
		return err
	}
	hasPassedCheck := err == nil

	if err := startService(ctx, cfg); err != nil {
		return err
	}
	root.Show("The service runs, and starts at each boot.")

	rec, err := root.finish(ctx, hasPassedCheck)
	if errors.Is(err, ErrShown) {
		shownErr = err
	} else if err != nil {
		return err
	}

	bot := root.Connect(cfg)
	for _, cl := range clustersWithBackups(cfg) {
		err := root.backUpUnlessRebuilt(ctx, bot, cl, known, rec.lastChanges(cl))
		if errors.Is(err, ErrShown) {
			shownErr = err
		} else if err != nil {
			return err
		}
	}

	root.Show("\nReading the state of your servers, and their waiting updates.")
	refreshClusters(ctx, bot, cfg)
	return shownErr
}

// startService enables the systemd unit, and starts or reloads it. The error quotes the end of the service's log.
func startService(ctx context.Context, cfg *config.Config) error {
	for _, verb := range []string{"enable", "reload-or-restart"} {
		err := exec.CommandContext(ctx, "systemctl", verb, Name).Run()
		// A mistake in a schedule fails the check and the reload, but the service takes the config.
		hasOnlyBrokenSchedule := len(cfg.Broken) > 0 && exec.CommandContext(ctx, "systemctl", "is-active", Name).Run() == nil
		if err == nil || hasOnlyBrokenSchedule {
			continue
		}

		journal := exec.CommandContext(ctx, "journalctl", "--unit", Name, "--lines", "8", "--output", "cat")
		log, _ := journal.Output() // The advice is right without the log too.
		return fmt.Errorf("the service doesn't start. `sudo journalctl -u alsbot` ends with:\n  %s",
			strings.Join(printed.Lines(log), "\n  "))
	}
	return nil
}

// refreshClusters has the service read the state and the waiting updates of each cluster.
func refreshClusters(ctx context.Context, bot Bot, cfg *config.Config) {
	for _, cl := range cfg.Clusters {
		updates := "patch status @"
		if cl.IsHosts() {
			updates = "os status @"
		}
		bot.Refresh(ctx, "status @"+cl.Name)
		bot.Refresh(ctx, updates+cl.Name)
		if change.ChecksImages(cfg, cl) {
			bot.Refresh(ctx, "stacks status @"+cl.Name)
		}
	}
}

// finish does what had to wait until the service runs with the new config: it cleans up the removed hosts, and revokes unused SSH keys.
// It returns the updated notes that setup keeps for its next run (setup.json), also with an error.
func (root Root) finish(ctx context.Context, hasPassedCheck bool) (rec record, err error) {
	err = withLock(ctx, func(_ account, current installed) error {
		cfg, err := Load() // Another setup may have changed the config, and with it the keys that are in use.
		if err != nil {
			return err
		}

		rec = current.record
		if hasPassedCheck { // The check has sent the test mail.
			rec.TestMailPending = false
		}

		// The tasks are independent, and the record has to keep the progress of each one.
		err = errors.Join(rec.noteRequirements(cfg), root.retireAll(ctx, cfg, &rec), root.revokeUnused(ctx, cfg, &rec))
		return errors.Join(err, rec.save())
	})

	return rec, err
}

// checkReport is the result of `alsbot check`. isGood is true if the command exited with status 0.
type checkReport struct {
	Checks []app.Checked
	Error  string
	isGood bool
}

// checkAsService runs `alsbot check` on a config file, with the service's user and environment. A check that finds faults is no error.
func checkAsService(ctx context.Context, file string, flags ...string) (result checkReport, err error) {
	program, err := os.Executable()
	if err != nil {
		return result, err
	}

	args := append([]string{"-u", Name, "--", program, "check", "--json", "--config", file}, flags...)
	cmd := exec.CommandContext(ctx, "runuser", args...)
	cmd.Env = append(environment(), "PATH="+os.Getenv("PATH"))
	output, runErr := cmd.CombinedOutput() // With faults, the command fails, but still prints its report.
	if err := json.Unmarshal(output, &result); err != nil || ctx.Err() != nil {
		return result, fmt.Errorf("`alsbot check` has failed: %w%s", cmp.Or(runErr, ctx.Err(), err), printed.LastLine(output))
	}

	result.isGood = runErr == nil
	return result, nil
}

// check runs `alsbot check` on the service's config, with a test mail if one is pending. It shows the faults, the new warnings and the
// results of test messages. If the check fails, the error is ErrShown.
func (root Root) check(ctx context.Context, current installed) error {
	result, err := checkAsService(ctx, firstconfig.ConfigFile, "--connect", fmt.Sprint("--notify=", current.TestMailPending))
	if err != nil {
		return err
	}

	var lines strings.Builder
	for _, c := range result.Checks {
		if c.Result == "bad" && c.What == "notify "+change.MailTarget {
			c.Text += ". To use another server or sender, run `alsbot setup --smtp LOGIN@HOST:PORT --mail-from ADDRESS`"
		}

		isTestMessage := strings.HasPrefix(c.What, "notify ")
		isNewWarning := c.Result == "warn" && !isHandledBySetup(c)
		if c.Result == "bad" || isTestMessage || isNewWarning {
			app.PrintChecks(&lines)(c)
		}
	}

	root.Show(lines.String() + result.Error)
	if !result.isGood {
		return ErrShown
	}
	return nil
}

// isHandledBySetup reports whether setup itself deals with the subject of a warning, so that the warning isn't shown. Setup has posted in
// the Slack channel, and it ends with its own advice on mail and on schedules, which needs no editor.
func isHandledBySetup(c app.Checked) bool {
	return c.What == "notify" || strings.HasPrefix(c.What, "clusters ") || strings.HasPrefix(c.What, "slack channel ")
}

// clustersWithBackups returns the ALS clusters, and the clusters of plain hosts that have entries in backup.sources.
// It leaves out scratch clusters, which restore tests may wipe.
func clustersWithBackups(cfg *config.Config) (clusters []config.Cluster) {
	for _, cl := range cfg.Clusters {
		hasBackups := !cl.IsHosts() || configured.HaveSources(cl)
		if hasBackups && !cl.Scratch {
			clusters = append(clusters, cl)
		}
	}
	return clusters
}

// backUpUnlessRebuilt backs up a cluster, unless one of the hosts in known lacks all the data of its earlier backups. Such a host was
// rebuilt, and needs a restore first. changed says by host when the config last asked for something new in its backups.
func (root Root) backUpUnlessRebuilt(ctx context.Context, bot Bot, cl config.Cluster, known []string, changed map[string]time.Time) error {
	restores, err := restoresForRebuiltHosts(ctx, bot, cl, known)
	if err != nil || len(restores) > 0 {
		return err
	}
	return root.backUp(ctx, bot, cl, changed)
}

// backUp backs up those hosts of a cluster that need it, and waits for the copies. changed says by host when the config last asked for
// something new in its backups.
func (root Root) backUp(ctx context.Context, bot Bot, cl config.Cluster, changed map[string]time.Time) error {
	// An interrupted setup may have left a backup running. If that one fails, which gives ErrShown, a new backup follows below.
	if err := followOpenBackups(ctx, bot, cl); err != nil && !errors.Is(err, ErrShown) {
		return err
	}

	backups, err := readBackups(ctx, bot, cl)
	if err != nil {
		return err
	}
	hosts, isWholeCluster := hostsToBackUp(backups, changed)
	if len(hosts) == 0 && !isWholeCluster {
		return nil
	}

	what, command := "@"+cl.Name, "backup @"+cl.Name
	if !isWholeCluster {
		what = prose.NameOrCount(hosts, "host") + " of " + what
		command += " --node " + strings.Join(hosts, ",")
	}

	root.Show("\nBacking up " + what + ".")
	backupErr := bot.Do(command)
	if backupErr != nil && !errors.Is(backupErr, ErrShown) {
		return backupErr
	}

	// A backup that failed in part may still have copies to make.
	if err := followLastCopy(ctx, bot, cl); err != nil {
		return err
	}
	return backupErr
}

// hostsToBackUp returns the sorted hosts on which a database or a path lacks a good backup with all its copies, or has only one from before
// the host's time in changed. If all hosts need a backup, or the cluster is backed up as a whole, it only sets isWholeCluster.
func hostsToBackUp(backups []Backup, changed map[string]time.Time) (hosts []string, isWholeCluster bool) {
	isNeeded := map[string]bool{}
	var newest time.Time
	for _, b := range backups {
		isNeeded[b.Host] = isNeeded[b.Host] || !b.IsComplete() || b.At.Before(changed[b.Host])
		if b.At.After(newest) {
			newest = b.At
		}
	}

	withSources := 0
	for host, at := range changed {
		if host == "" {
			continue
		}
		withSources++

		// A host that has only stacks shows no series before its first backup.
		needsBackup, hasSeries := isNeeded[host]
		isNew := !hasSeries && newest.Before(at)
		if needsBackup || isNew {
			hosts = append(hosts, host)
		}
	}

	needsAllHosts := len(hosts) > 0 && len(hosts) == withSources
	if isNeeded[""] || needsAllHosts {
		return nil, true
	}
	slices.Sort(hosts)
	return hosts, false
}

// latestRuns asks the service for the latest runs of a cluster, in a brief form, the newest first.
func latestRuns(ctx context.Context, bot Bot, cl config.Cluster) (latest []runs.Run, err error) {
	err = bot.Ask(ctx, http.MethodGet, "/runs?brief&cluster="+url.QueryEscape(cl.Name), &latest)
	return latest, err
}

func isBackup(r runs.Run) bool { return ops.OperationOf(r.Request).Purpose == model.TakesBackup }

// followOpenBackups shows each unfinished backup or copy of a cluster until it ends. It skips a run that was requested for a later time.
func followOpenBackups(ctx context.Context, bot Bot, cl config.Cluster) error {
	for {
		latest, err := latestRuns(ctx, bot, cl)
		if err != nil {
			return err
		}

		i := slices.IndexFunc(latest, func(r runs.Run) bool {
			isBackupOrCopy := isBackup(r) || followup.IsCopy(r)
			return isBackupOrCopy && !r.State.Final() && r.At.IsZero()
		})
		if i < 0 {
			return nil
		}

		if err := bot.Follow(ctx, latest[i].ID); err != nil {
			return err
		}
	}
}

// followLastCopy shows the runs that copy a cluster's last backup, even if they have ended by now. It shows them all, also after a failure.
func followLastCopy(ctx context.Context, bot Bot, cl config.Cluster) error {
	latest, err := latestRuns(ctx, bot, cl)
	if err != nil {
		return err
	}

	lastBackup := slices.IndexFunc(latest, isBackup)
	if lastBackup < 0 {
		return nil
	}

	var lastErr error
	for _, r := range latest[:lastBackup] { // These runs are newer than the backup.
		if !followup.IsCopy(r) {
			continue
		}
		if err := bot.Follow(ctx, r.ID); err != nil {
			lastErr = err
		}
	}
	return lastErr
}
