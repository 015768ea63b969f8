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

// restart is a planned start with the config next. The process that still runs checks it before it stops.
type restart struct {
	running *config.Config // running is nil if the running config isn't known.
	serving *App           // serving is nil in a replica on standby.
	next    *config.Config
}

// check returns every error that would make the start fail or open another store. It changes nothing.
func (s restart) check(ctx context.Context) error {
	_, err := slackapi.Dial(s.next.Slack, slog.New(slog.DiscardHandler))
	return errors.Join(err, checkExecutable(), s.checkPorts(ctx), s.checkSocket(ctx), s.checkStore(ctx))
}

// checkExecutable checks that this process may execute its program's file again.
func checkExecutable() error {
	program, err := ownProgram()
	if err != nil {
		return err
	}
	if err := unix.Access(program, unix.X_OK); err != nil {
		return fmt.Errorf("alsbot can't start its program %s again (%w): install it again", program, err)
	}
	return nil
}

// checkStore checks that alsbot, after a restart with the new config, would open the same store as now. It also checks that no records
// would stay behind under a cluster's former name, or pass to another cluster.
func (s restart) checkStore(ctx context.Context) error {
	if err := checkStoreDir(s.next); err != nil || s.running == nil {
		return err
	}

	current, next := s.running.Store, s.next.Store
	var err error
	switch {
	case current.Engine != next.Engine:
		return anotherStoreError("store.engine", current.Engine, "stop alsbot, run `alsbot store copy`, and start it")
	case next.Engine == "etcd":
		err = errors.Join(s.checkEtcd(ctx), s.checkReplicaFiles())
	case !samePath(current.Path, next.Path):
		return anotherStoreError("store.path", current.Path, "stop alsbot, move "+current.Path+"* there, and start it")
	default:
		err = s.checkStoreFiles()
	}
	if err != nil {
		return err
	}

	// The head file beside the store names the audit log's last entry. Damaged content (ErrHead) doesn't stop a start, but a file that
	// can't be opened does.
	if _, err := headOf(s.next).Read(); err != nil && !errors.Is(err, auditlog.ErrHead) {
		return fmt.Errorf("store.path: %w", withOwnershipAdvice(err, next.Path, os.Getuid()))
	}
	// A replica on standby has no open store, so it reads the names from etcd.
	if s.serving == nil {
		return s.checkNamesInEtcd(ctx)
	}
	return s.serving.checkClusterNames(s.next)
}

// anotherStoreError returns the error for a config key that now names another store. present is the key's value in the running config.
func anotherStoreError(key, present, howToMove string) error {
	return fmt.Errorf("%s: names another store, which doesn't have the present runs, requests and backups. Set it back to %s. "+
		"To move the store, %s", key, present, howToMove)
}

// samePath reports whether two paths are the same name in the same directory. A link to the file isn't enough, because the
// files beside it count too.
func samePath(a, b string) bool {
	if a == b {
		return true
	}
	return filepath.Base(a) == filepath.Base(b) && sameFile(filepath.Dir(a), filepath.Dir(b))
}

// checkStoreFiles checks that a store in a local bolt database could be opened again after a restart. The error names every file that
// can't. It also fails if the database's file was replaced while the bot had it open.
func (s restart) checkStoreFiles() error {
	if s.serving != nil {
		if err := s.serving.store.Ready(); errors.Is(err, store.ErrReplaced) {
			return fmt.Errorf("store.path: %w", err)
		}
	}

	path := s.next.Store.Path
	return errors.Join(
		checkAccessIfExists(path, path),
		checkAccessIfExists(path+".lock", path),
		checkAccessIfExists(path+".output", path),
	)
}

// checkAccessIfExists checks that this process may read and write a file of the store at storePath. A missing file is no error.
func checkAccessIfExists(file, storePath string) error {
	if err := unix.Access(file, unix.R_OK|unix.W_OK); err != nil && !errors.Is(err, os.ErrNotExist) {
		return withOwnershipAdvice(fmt.Errorf("store.path: alsbot can't open %s again: %w", file, err), storePath, os.Getuid())
	}
	return nil
}

// checkWritableDirectory checks that this process may create files in a directory. key is the config key that names the directory.
func checkWritableDirectory(key, dir string) error {
	info, err := os.Stat(dir)
	isOtherFile := err == nil && !info.IsDir()
	if errors.Is(err, os.ErrNotExist) || isOtherFile {
		return fmt.Errorf("%s: there is no directory %s: create it, and make the bot's user its owner", key, dir)
	}

	if err == nil { // An error of Stat and an error of Access get the same advice.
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
