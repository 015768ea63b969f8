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

// The commands below work on the whole store: through the bot or, if no bot
// runs, on the file.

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

			whole, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}

			_, err = fmt.Fprintf(shown{cmd.OutOrStdout()}, "%s is a copy of the store. To restore it, %s\nthen start it and run `alsbot reconcile`\n",
				args[0], restoreLines(cfg.Store.Engine, whole, cfg.Store.Path))
			return err
		},
	}
}

// snapshotToLocations has the running bot write a snapshot to the locations of store.snapshots.
func snapshotToLocations(cmd *cobra.Command, cfg *config.Config) error {
	if len(cfg.Store.Snapshots.To) == 0 {
		return wrongUsage(cmd, nil)
	}

	var answer snapshots.Answer
	p := startProgress(cmd.ErrOrStderr(), "copying the store")
	err := newLocal(cfg.Admin.Socket).decode(cmd.Context(), http.MethodPost, "/snapshots", nil, &answer)
	p.end()
	for _, place := range answer.Places {
		show(cmd.OutOrStdout(), "Written and read back: "+place)
	}

	for _, warning := range answer.Warnings {
		show(cmd.ErrOrStderr(), "Warning: "+warning+".")
	}

	if answer.Failure != "" {
		return errors.New(answer.Failure)
	}
	return err
}

// takeSnapshot writes the complete file, or leaves an existing one as it is. It
// counts the bytes on p.
func takeSnapshot(ctx context.Context, cfg *config.Config, file string, p *progress) error {
	if isDir(file) {
		return fmt.Errorf("%s is a directory: name a file in it", file)
	}
	if _, err := os.Stat(file); errors.Is(err, os.ErrPermission) {
		return advised{fmt.Errorf("can't write %s: %w", file, os.ErrPermission), "Name a file in a directory that you may write to"}
	}
	if dir := filepath.Dir(file); !isDir(dir) {
		return fmt.Errorf("there is no directory %s", dir)
	}
	if same(file, cfg.Store.Path) { // The bot would keep writing to a file that has been replaced.
		return fmt.Errorf("%s is the store itself (store.path): name another file", file)
	}

	f, err := renameio.NewPendingFile(file, renameio.WithPermissions(0o600))
	if err != nil {
		return err
	}
	defer f.Cleanup() //nolint:errcheck // only removes the temporary file

	whole, err := filepath.Abs(file)
	if err != nil {
		return err
	}

	body, err := newLocalOfAnyRelease(cfg.Admin.Socket).ask(ctx, http.MethodGet, "/snapshot?"+url.Values{"file": {whole}}.Encode(), nil)
	switch {
	case errors.Is(err, errNotRunning):
		err = copyStore(ctx, cfg, io.MultiWriter(f, p))
	case err == nil:
		_, err = io.Copy(io.MultiWriter(f, p), body)
		err = errors.Join(err, body.Close())
	}
	if err != nil {
		return err
	}

	return f.CloseAtomicallyReplace()
}

// copyStore copies the store while no bot runs, and leaves it as it is.
func copyStore(ctx context.Context, cfg *config.Config, w io.Writer) error {
	if cfg.Store.Engine == "bolt" {
		if err := hasFile(cfg.Store.Path); err != nil {
			return err
		}
	}
	return app.WriteRecords(ctx, cfg, w)
}

// same reports whether both names exist and refer to the same file.
func same(a, b string) bool {
	one, err := os.Stat(a)
	other, err2 := os.Stat(b)
	return err == nil && err2 == nil && os.SameFile(one, other)
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// offline opens the store directly, for when no bot runs.
func offline(cfg *config.Config, fn func(store.Store) error) error {
	return withStore(cfg, func() (store.Store, error) { return app.OpenStore(cfg) }, func(st store.Store) error {
		return errors.Join(fn(st), app.KeepHead(cfg, st))
	})
}

// offlineCopy is offline for what only reads: fn gets a copy.
func offlineCopy(cfg *config.Config, fn func(store.Store) error) error {
	return withStore(cfg, func() (store.Store, error) { return app.OpenCopy(cfg) }, fn)
}

// offlineRead is offline for a reading that the audit log records. A store of an earlier schema stays as it is: fn then gets
// a copy, and a warning goes to errOut.
func offlineRead(ctx context.Context, cfg *config.Config, errOut io.Writer, fn func(store.Store) error) error {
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

func withStore(cfg *config.Config, open func() (store.Store, error), fn func(store.Store) error) error {
	if cfg.Store.Engine == "bolt" {
		if err := hasFile(cfg.Store.Path); err != nil {
			return err
		}
	}
	st, err := open()
	if err != nil {
		return err
	}
	return errors.Join(fn(st), st.Close())
}

// hasFile returns an error if there is no store at path, which OpenStore would
// create.
func hasFile(path string) error {
	_, err := os.Stat(path)
	if !errors.Is(err, os.ErrNotExist) {
		if err != nil {
			err = fmt.Errorf("looking for the store: %w", err)
		}
		return err
	}
	return fmt.Errorf("there is no store at %s (store.path): `alsbot serve` creates it at its first start. If there should be one, check the directory and --config", path)
}
