package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"alsbot/bot/slackapi"
	"alsbot/internal/config"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// restart is a start with the config next, as seen from the process that still runs.
type restart struct {
	running *config.Config // running is nil if the running config isn't known.
	serving *App           // serving is nil in a replica on standby.
	next    *config.Config
}

// check returns every error that would make the start fail or open another store. It changes nothing.
func (s restart) check(ctx context.Context) error {
	_, err := slackapi.Dial(s.next.Slack, slog.New(slog.DiscardHandler))
	return errors.Join(err, checkProgram(), s.checkPorts(ctx), s.checkSocket(ctx), s.checkStore(ctx))
}

func checkProgram() error {
	program, err := ownProgram()
	if err != nil {
		return err
	}
	if err := unix.Access(program, unix.X_OK); err != nil {
		return fmt.Errorf("alsbot can't start its program %s again (%w): install it again", program, err)
	}
	return nil
}

// checkStore checks that the start would open the present store, and that its records fit the clusters' names.
func (s restart) checkStore(ctx context.Context) error {
	if err := checkStoreDir(s.next); err != nil || s.running == nil {
		return err
	}

	now, next := s.running.Store, s.next.Store
	var err error
	switch {
	case now.Engine != next.Engine:
		return anotherStore("store.engine", now.Engine, "stop alsbot, run `alsbot store copy`, and start it")
	case next.Engine == "etcd":
		err = errors.Join(s.checkEtcd(ctx), s.checkReplicaFiles())
	case !samePlace(now.Path, next.Path):
		return anotherStore("store.path", now.Path, "stop alsbot, move "+now.Path+"* there, and start it")
	default:
		err = s.checkStoreFiles()
	}
	if err != nil {
		return err
	}

	// A head file with damaged content (ErrHead) doesn't stop a start, but a file that can't be opened does.
	if _, err := headOf(s.next).Read(); err != nil && !errors.Is(err, auditlog.ErrHead) {
		return fmt.Errorf("store.path: %w", withOwnershipAdvice(err, next.Path, os.Getuid()))
	}
	if s.serving == nil {
		return s.checkNamesInEtcd(ctx)
	}
	return s.serving.namesFit(s.next)
}

// anotherStore returns the error for a config key that now names another store. move says how to move the store.
func anotherStore(key, present, move string) error {
	return fmt.Errorf("%s: names another store, which doesn't have the present runs, requests and backups. Set it back to %s. "+
		"To move the store, %s", key, present, move)
}

// samePlace reports whether two paths are one name in one directory. A link to the file isn't enough: the
// files beside it count too.
func samePlace(a, b string) bool {
	one, err := os.Stat(filepath.Dir(a))
	other, err2 := os.Stat(filepath.Dir(b))
	return a == b || err == nil && err2 == nil && os.SameFile(one, other) && filepath.Base(a) == filepath.Base(b)
}

// checkStoreFiles checks that the files of engine bolt can be opened again.
func (s restart) checkStoreFiles() error {
	if s.serving != nil {
		if err := s.serving.store.Ready(); errors.Is(err, store.ErrReplaced) {
			return fmt.Errorf("store.path: %w", err)
		}
	}
	path := s.next.Store.Path
	return errors.Join(usableIfThere(path, path), usableIfThere(path+".lock", path), usableIfThere(path+".output", path))
}

// usableIfThere checks that this process may read and write a file of the store at path.
func usableIfThere(file, path string) error {
	if err := unix.Access(file, unix.R_OK|unix.W_OK); err != nil && !errors.Is(err, os.ErrNotExist) {
		return withOwnershipAdvice(fmt.Errorf("store.path: alsbot can't open %s again: %w", file, err), path, os.Getuid())
	}
	return nil
}

// writableDirectory checks that this process may create files in a directory, which the config names at key.
func writableDirectory(key, dir string) error {
	info, err := os.Stat(dir)
	if errors.Is(err, os.ErrNotExist) || err == nil && !info.IsDir() {
		return fmt.Errorf("%s: there is no directory %s: create it, and make the bot's user its owner", key, dir)
	}

	if err == nil {
		err = unix.Access(dir, unix.W_OK|unix.X_OK)
	}
	if err != nil {
		return fmt.Errorf("%s: alsbot can't write to %s (%w): make the bot's user its owner. "+
			"If systemd's sandbox forbids the directory, `sudo alsbot check` shows the fix", key, dir, err)
	}
	return nil
}

// ownProgram returns the file of this program, also if another version has replaced it.
func ownProgram() (string, error) {
	program, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("finding the program to start again: %w", err)
	}
	return strings.TrimSuffix(program, " (deleted)"), nil
}
