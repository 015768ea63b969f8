package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store"
)

// This file works on the whole store: through the bot or, if no bot runs, directly.

// snapshot returns `alsbot snapshot`, which backs up alsbot's own store. It writes to a file or, without an argument, to the directories
// and buckets of store.snapshots.
func (c *cli) snapshot() *cobra.Command {
	return &cobra.Command{
		Use: "snapshot [FILE]", Short: "write a consistent copy of the store, even while the bot runs", Args: cobra.MaximumNArgs(1),
		Long: "Write a consistent copy of the store to FILE, even while the bot runs.\n" +
			"Without FILE, the running bot writes one to each location of store.snapshots now.",
		Example: "  alsbot snapshot /backup/alsbot-$(date +%F).db",
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return snapshotToLocations(cmd, cfg)
			}

			p := startProgress(cmd.ErrOrStderr(), "copying the store")
			err = takeSnapshot(cmd.Context(), cfg, args[0], p)
			p.end()
			if err != nil {
				return fmt.Errorf("taking a snapshot: %w", err)
			}

			absPath, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}

			_, err = fmt.Fprintf(formattingWriter{cmd.OutOrStdout()},
				"%s is a copy of the store. To restore it, %s\nthen start it and run `alsbot reconcile`\n",
				args[0], restoreAdvice(cfg.Store.Engine, absPath, cfg.Store.Path))
			return err
		},
	}
}

// snapshotToLocations asks the running bot to write a snapshot to the locations of store.snapshots.
func snapshotToLocations(cmd *cobra.Command, cfg *config.Config) error {
	if len(cfg.Store.Snapshots.To) == 0 {
		return wrongUsage(cmd, nil)
	}

	var answer snapshots.Answer
	p := startProgress(cmd.ErrOrStderr(), "copying the store")
	err := newBotClient(cfg.Admin.Socket).decode(cmd.Context(), http.MethodPost, "/snapshots", nil, &answer)
	p.end()
	if err != nil {
		return err
	}

	for _, place := range answer.Places {
		show(cmd.OutOrStdout(), "Written and read back: "+place)
	}

	for _, warning := range answer.Warnings {
		show(cmd.ErrOrStderr(), "Warning: "+warning+".")
	}

	if answer.Failure != "" {
		return errors.New(answer.Failure)
	}
	return nil
}

// takeSnapshot writes a snapshot of the store to file, and counts the bytes on p. After an error, an existing file stays as it is.
func takeSnapshot(ctx context.Context, cfg *config.Config, file string, p *progress) error {
	if isDir(file) {
		return fmt.Errorf("%s is a directory: name a file in it", file)
	}
	if _, err := os.Stat(file); errors.Is(err, os.ErrPermission) {
		return advisedError{fmt.Errorf("can't write %s: %w", file, os.ErrPermission), "Name a file in a directory that you may write to"}
	}
	if dir := filepath.Dir(file); !isDir(dir) {
		return fmt.Errorf("there is no directory %s", dir)
	}
	if sameFile(file, cfg.Store.Path) { // The bot would keep writing to a file that was replaced.
		return fmt.Errorf("%s is the store itself (store.path): name another file", file)
	}

	f, err := renameio.NewPendingFile(file, renameio.WithPermissions(0o600))
	if err != nil {
		return err
	}
	defer f.Cleanup() //nolint:errcheck // only removes the temporary file

	if err := writeSnapshot(ctx, cfg, file, io.MultiWriter(f, p)); err != nil {
		return err
	}
	return f.CloseAtomicallyReplace()
}

// writeSnapshot writes a snapshot to w, through the bot or, if no bot runs, from the store. file is the snapshot's name, which the bot
// records in the audit log.
func writeSnapshot(ctx context.Context, cfg *config.Config, file string, w io.Writer) error {
	absPath, err := filepath.Abs(file)
	if err != nil {
		return err
	}

	path := "/snapshot?" + url.Values{"file": {absPath}}.Encode()
	body, err := newAnyReleaseClient(cfg.Admin.Socket).ask(ctx, http.MethodGet, path, nil)
	if errors.Is(err, errNotRunning) {
		return copyStore(ctx, cfg, w)
	}
	if err != nil {
		return err
	}

	_, err = io.Copy(w, body)
	return errors.Join(err, body.Close())
}

// copyStore writes a snapshot of the store to w while no bot runs. The store stays as it is.
func copyStore(ctx context.Context, cfg *config.Config, w io.Writer) error {
	if cfg.Store.Engine == "bolt" {
		if err := checkStoreExists(cfg.Store.Path); err != nil {
			return err
		}
	}
	return app.WriteRecords(ctx, cfg, w)
}

// sameFile reports whether both names exist and refer to the same file.
func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// withIdleStore calls fn with the store itself, while no bot runs. Afterwards it updates the audit log's head file, even if fn failed,
// because fn may have written an entry.
func withIdleStore(cfg *config.Config, fn func(store.Store) error) error {
	open := func() (store.Store, error) { return app.OpenStore(cfg) }
	return withStore(cfg, open, func(st store.Store) error {
		return errors.Join(fn(st), app.KeepHead(cfg, st))
	})
}

// withStoreCopy calls fn with a temporary copy of the store, while no bot runs. It is for commands that only read.
func withStoreCopy(cfg *config.Config, fn func(store.Store) error) error {
	return withStore(cfg, func() (store.Store, error) { return app.OpenCopy(cfg) }, fn)
}

// withStoreForReading calls fn with the store while no bot runs, for a command that only adds to the records, as `backup cat` notes its
// reader in the audit log. Afterwards it updates the file that names the log's last entry. It doesn't migrate a store of an earlier schema:
// fn then gets a copy, and a warning goes to errOut.
func withStoreForReading(ctx context.Context, cfg *config.Config, errOut io.Writer, fn func(store.Store) error) error {
	copied := false
	open := func() (st store.Store, err error) {
		st, copied, err = app.OpenToRead(ctx, cfg)
		return st, err
	}

	return withStore(cfg, open, func(st store.Store) error {
		if copied {
			show(errOut, "The store is from an earlier alsbot and stays unchanged. Neither this reading nor any damage that it finds is "+
				"recorded. To record them, start alsbot first.")
			return fn(st)
		}
		return errors.Join(fn(st), app.KeepHead(cfg, st))
	})
}

// withStore opens the store with open, calls fn with it, and closes it. It fails if the store's file doesn't exist.
func withStore(cfg *config.Config, open func() (store.Store, error), fn func(store.Store) error) error {
	if cfg.Store.Engine == "bolt" {
		if err := checkStoreExists(cfg.Store.Path); err != nil {
			return err
		}
	}

	st, err := open()
	if err != nil {
		return err
	}
	return errors.Join(fn(st), st.Close())
}

// checkStoreExists returns an error if there is no store at path. Without this check, OpenStore would create an empty store.
func checkStoreExists(path string) error {
	_, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("there is no store at %s (store.path): `alsbot serve` creates it at its first start. "+
			"If there should be one, check the directory and --config", path)
	}
	if err != nil {
		return fmt.Errorf("looking for the store: %w", err)
	}
	return nil
}
