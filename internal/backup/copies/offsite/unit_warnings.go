package offsite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file words what `alsbot check`, which runs outside the sandbox, can foresee about the service.

const (
	applyUnit = "sudo systemctl daemon-reload && sudo systemctl restart alsbot"
	// linksLimit is how long the disks may take to say where the config's directories lead.
	linksLimit = 10 * time.Second
)

// UnitWarnings returns the directories of a config that the installed systemd unit forbids, and the unit's settings that fail while
// a directory is absent. Each warning has its fix. There are none if no unit uses this config.
func UnitWarnings(ctx context.Context, cfg *config.Config) []string {
	s := readService(unitFolders)
	if !s.uses(cfg.Path) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, linksLimit)
	defer cancel()

	found := make(chan []string, 1)
	go func() { found <- s.warnings(cfg) }() // A call on a hung mount can't be interrupted.
	select {
	case warnings := <-found:
		return warnings
	case <-ctx.Done():
		return []string{"a disk doesn't answer, so it is unknown whether the service may write to its directories. Check the file server"}
	}
}

func (s service) warnings(cfg *config.Config) (all []string) {
	check := func(key string, dirs ...string) {
		for _, dir := range dirs {
			if filepath.IsAbs(dir) { // The others are buckets, or aren't set.
				all = append(all, s.forbidden(key, dir))
			}
		}
	}

	check("store.path", filepath.Dir(cfg.Store.Path))
	check("admin.socket", filepath.Dir(cfg.Admin.Socket))
	check("store.output.url", cfg.Store.Output.URL)
	check("store.snapshots.to", cfg.Store.Snapshots.To...)
	for _, c := range cfg.Clusters {
		check("backup.fetch", c.Backup.Fetch...)
	}

	for _, w := range s.settings["ReadWritePaths"] {
		all = append(all, s.fragile(w))
	}

	return prose.Unique(slices.DeleteFunc(all, func(warning string) bool { return warning == "" }))
}

// forbidden returns the warning for a directory in which the service can't write, or "".
func (s service) forbidden(key, dir string) (warning string) {
	const another = "Choose a directory below /srv, /mnt or /var/backups"
	switch box := s.sandbox(); {
	case box.hides(dir):
		warning = fmt.Sprintf("%s: systemd hides %s from the service. %s", key, dir, another)
	case !box.protects(dir):
		return ""
	case s.isStrict() && !OutsideSandbox(dir):
		warning = fmt.Sprintf("%s: systemd makes %s read-only for the service. %s, and run `%s`", key, dir, s.loosen(), applyUnit)
	default:
		target, _ := resolve(dir)
		warning = fmt.Sprintf("%s: systemd makes %s read-only for the service. %s. Or run `sudo systemctl edit alsbot`, "+
			"add the lines `[Service]` and `ReadWritePaths=%s`, and restart alsbot", key, dir, another,
			executor.Quote([]string{"-" + target}))
	}

	if len(s.unread) > 0 {
		warning += ". This check can't read " + strings.Join(s.unread, ", ") + ", which may already allow the directory"
	}
	return warning
}

// loosen returns the advice for a unit with ProtectSystem=strict.
func (s service) loosen() string {
	words := s.settings["ProtectSystem"]
	return "Set ProtectSystem=full in " + words[len(words)-1].file
}

// fragile returns the warning for a path of ReadWritePaths, or "". systemd mounts each such path once, when the service starts.
func (s service) fragile(w word) string {
	isOptional := strings.HasPrefix(w.text, "-")
	harm := "alsbot can't start while that directory is absent (226/NAMESPACE)"
	if isOptional {
		harm = "alsbot may go on using a disk that you have unmounted"
	}

	problem := fmt.Sprintf("%s has ReadWritePaths=%s, so %s", w.file, w.text, harm)
	without := s.sandbox()
	without.writable = nil
	isNeeded := without.protects(w.path())
	_, err := os.Stat(w.path())

	switch {
	case without.hides(w.path()):
		return fmt.Sprintf("%s has ReadWritePaths=%s, but systemd hides that directory. Remove the path, and run `%s`",
			w.file, w.text, applyUnit)
	case !isNeeded && w.isAlone:
		return fmt.Sprintf("%s. The service doesn't need that file. Run `sudo rm %s && %s`",
			problem, shell.Names(w.file), applyUnit)
	case !isNeeded:
		return fmt.Sprintf("%s. The service doesn't need that path. Remove it, and run `%s`", problem, applyUnit)
	case isOptional:
		return ""
	case s.isStrict() && !OutsideSandbox(w.path()):
		return fmt.Sprintf("%s. %s, remove that path, and run `%s`", problem, s.loosen(), applyUnit)
	case errors.Is(err, os.ErrNotExist):
		return fmt.Sprintf("%s. Put a minus sign before the path, and run `%s`", problem, applyUnit)
	}

	return ""
}
