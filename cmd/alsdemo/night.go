package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// This file has the schedules of @prod. Their daily time is a few seconds after the demo's start, so a visitor finds their real runs.

const (
	// firstLead is how long the bot has for its start. If that was too short, it starts again with twice as much.
	firstLead = 2 * time.Second
	// reportAfter is how long after the backup the report is due.
	reportAfter = 3 * time.Second
)

var nightLines = regexp.MustCompile(`(?m)^  - \{name: (nightly-backup|patch-check|daily-report), .*\n`)

// setNight writes the schedules into the config, for a time that is a lead ahead.
func (d *director) setNight(lead time.Duration) error {
	config, err := os.ReadFile(d.scene.Config)
	if err != nil {
		return fmt.Errorf("reading the demo's config: %w", err)
	}
	d.night = time.Now().Add(lead + time.Second).Truncate(time.Second)
	entry := func(name, command string, after time.Duration) string {
		return fmt.Sprintf("  - {name: %s, cluster: prod, cron: %q, timezone: UTC, command: %s}\n",
			name, d.night.Add(after).UTC().Format("5 4 15 * * *"), command)
	}
	schedules := "\nschedules:\n" + entry("nightly-backup", "export cluster", 0) + entry("patch-check", "patch status", time.Second) +
		entry("daily-report", "daily", reportAfter)
	text := strings.Replace(nightLines.ReplaceAllString(string(config), ""), "\nschedules:\n", schedules, 1)
	return os.WriteFile(d.scene.Config, []byte(text), 0o600) //nolint:gosec // The path is the demo's own.
}

// beInTime returns when a bot has connected before the schedules are due.
func (d *director) beInTime(ctx context.Context) error {
	w := d.scene.Workspace
	if err := w.Wait(ctx, func() bool { return w.Sockets() > 0 }); err != nil {
		return fmt.Errorf("the bot doesn't connect; its log says why: %w", err)
	}
	for lead := 2 * firstLead; time.Until(d.night) < firstLead/4; lead *= 2 {
		d.kill()
		if err := d.setNight(lead); err != nil {
			return err
		}
		if err := d.restart(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitNight returns when #prod has the result of each schedule.
func (d *director) awaitNight(ctx context.Context) error {
	for _, result := range []string{" is good", "can be installed", "Daily report"} {
		if _, err := d.scene.Workspace.WaitMessage(ctx, scene.Prod, func(m workspace.Message) bool {
			return strings.Contains(m.Text(), result)
		}); err != nil {
			return fmt.Errorf("waiting for %q: %w", result, err)
		}
	}
	return nil
}
