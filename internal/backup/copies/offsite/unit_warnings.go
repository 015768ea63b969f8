package offsite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file builds the warnings that `alsbot check`, which runs outside the sandbox, can give about the service in advance.

const (
	applyUnit = "sudo systemctl daemon-reload && sudo systemctl restart alsbot"
	// linksLimit is how long the disks may take to say where the config's directories lead.
	linksLimit = 10 * time.Second
)

// UnitWarnings returns warnings about the directories of a config that the installed systemd unit forbids, and about the unit's settings
// that fail while a directory is absent. Each warning includes its fix. There are none if no unit uses this config.
func UnitWarnings(ctx context.Context, cfg *config.Config) []string {
	s := readService(unitFolders)
	if !s.uses(cfg.Path) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, linksLimit)
	defer cancel()

	result := make(chan []string, 1)
	go func() { result <- s.warnings(cfg) }() // A call on a hung mount can't be interrupted.
	select {
	case warnings := <-result:
		return warnings
	case <-ctx.Done():
		return []string{"a disk doesn't answer, so it is unknown whether the service may write to its directories. Check the file server"}
	}
}

// warnings returns a warning for each directory of the config to which the systemd unit doesn't let alsbot write, and for each unneeded
// or harmful entry of ReadWritePaths. It has no time limit, and blocks while the disk of one of the directories hangs.
func (s service) warnings(cfg *config.Config) []string {
	var warnings []string
	add := func(warning string) {
		if warning != "" {
			warnings = append(warnings, warning)
		}
	}
	check := func(key string, dirs ...string) {
		for _, dir := range dirs {
			if filepath.IsAbs(dir) { // The others are buckets, or aren't set.
				add(s.forbiddenDirWarning(key, dir))
			}
		}
	}

	check("store.path", filepath.Dir(cfg.Store.Path))
	check("admin.socket", filepath.Dir(cfg.Admin.Socket))
	check("store.output.url", cfg.Store.Output.URL)
	check("store.snapshots.to", cfg.Store.Snapshots.To...)
	for _, cluster := range cfg.Clusters {
		check("backup.fetch", cluster.Backup.Fetch...)
	}

	for _, writablePath := range s.settings["ReadWritePaths"] {
		add(s.writablePathWarning(writablePath))
	}

	return prose.Unique(warnings)
}

// forbiddenDirWarning returns the warning for a directory in which the service can't write, or "". key is the config's key for it.
func (s service) forbiddenDirWarning(key, dir string) (warning string) {
	const chooseAnother = "Choose a directory below /srv, /mnt or /var/backups"
	box := s.sandbox()
	switch {
	case box.hides(dir):
		warning = fmt.Sprintf("%s: systemd hides %s from the service. %s", key, dir, chooseAnother)
	case !box.protects(dir):
		return ""
	// The unit that alsbot ships would allow the directory.
	case s.isStrict() && !OutsideSandbox(dir):
		warning = fmt.Sprintf("%s: systemd makes %s read-only for the service. %s, and run `%s`", key, dir, s.strictFix(), applyUnit)
	default:
		target, _ := resolve(dir)
		warning = fmt.Sprintf("%s: systemd makes %s read-only for the service. %s. Or run `sudo systemctl edit alsbot`, "+
			"add the lines `[Service]` and `ReadWritePaths=%s`, and restart alsbot", key, dir, chooseAnother,
			executor.Quote([]string{"-" + target}))
	}

	if len(s.unreadable) > 0 {
		warning += ". This check can't read " + strings.Join(s.unreadable, ", ") + ", which may already allow the directory"
	}
	return warning
}

// strictFix returns the advice to relax ProtectSystem=strict, with the file that sets it. The unit must have that setting.
func (s service) strictFix() string {
	words := s.settings["ProtectSystem"]
	return "Set ProtectSystem=full in " + words[len(words)-1].file
}

// writablePathWarning returns the warning for an entry of ReadWritePaths that is unneeded or harmful, or "". Such an entry is fragile,
// because systemd mounts its path only once, when the service starts.
func (s service) writablePathWarning(entry word) string {
	isOptional := strings.HasPrefix(entry.text, "-")
	harm := "alsbot can't start while that directory is absent (226/NAMESPACE)"
	if isOptional {
		harm = "alsbot may go on using a disk that you have unmounted"
	}

	problem := fmt.Sprintf("%s has ReadWritePaths=%s, so %s", entry.file, entry.text, harm)

	// The entry is needed only if the path would be read-only without the exceptions.
	withoutExceptions := s.sandbox()
	withoutExceptions.writable = nil
	isNeeded := withoutExceptions.protects(entry.path())

	_, err := os.Stat(entry.path())
	isAbsent := errors.Is(err, os.ErrNotExist)

	switch {
	case withoutExceptions.hides(entry.path()):
		return fmt.Sprintf("%s has ReadWritePaths=%s, but systemd hides that directory. Remove the path, and run `%s`",
			entry.file, entry.text, applyUnit)
	// The entry is all that its file sets.
	case !isNeeded && entry.isAlone:
		return fmt.Sprintf("%s. The service doesn't need that file. Run `sudo rm %s && %s`",
			problem, shell.Names(entry.file), applyUnit)
	case !isNeeded:
		return fmt.Sprintf("%s. The service doesn't need that path. Remove it, and run `%s`", problem, applyUnit)
	case isOptional:
		return ""
	// The unit that alsbot ships needs no such entry.
	case s.isStrict() && !OutsideSandbox(entry.path()):
		return fmt.Sprintf("%s. %s, remove that path, and run `%s`", problem, s.strictFix(), applyUnit)
	case isAbsent:
		return fmt.Sprintf("%s. Put a minus sign before the path, and run `%s`", problem, applyUnit)
	}

	return ""
}
