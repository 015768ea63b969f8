package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"alsbot/app"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store"
)

// This file finds the newest snapshot that opens.

// candidate is a snapshot that may be restored.
type candidate struct {
	*file
	at     time.Time
	writer string // writer is the installation that wrote the snapshot.
	// trySnapshot sets the following fields. head is the last entry of the audit log, and auditErr says what is wrong with that log.
	head     auditlog.Entry
	auditErr error
}

// isEmpty reports whether the snapshot's record says that the store was empty.
func (c *candidate) isEmpty() bool {
	return c.record != nil && c.record.Snapshot != nil && c.record.Snapshot.Empty
}

// candidates returns the snapshots of the store that a recovery may restore, the best first. If --snapshot was given, they are only the
// files that match it. Snapshots of a later installation come before newer snapshots of an earlier one, because an old alsbot may have
// come back and written the newest. Snapshots of an empty store come last.
func (r *recovery) candidates() (candidates []*candidate, err error) {
	if filepath.IsAbs(r.Snapshot) {
		dir, err := offsite.Open(r.Config, filepath.Dir(r.Snapshot))
		named := &file{location: &location{Location: dir}, name: filepath.Base(r.Snapshot)}
		return []*candidate{{file: named}}, err
	}

	for _, l := range r.locations {
		for _, f := range l.files {
			if c := r.candidateOf(f); c != nil {
				candidates = append(candidates, c)
			}
		}
	}
	if len(candidates) == 0 && r.Snapshot != "" {
		return nil, fmt.Errorf("store.snapshots has no snapshot %s of the lost installation. For a file elsewhere, give its path",
			r.Snapshot)
	}

	// A higher rank is better. In r.lost, an installation comes after its predecessors.
	rank := func(c *candidate) int {
		if c.isEmpty() {
			return -1
		}
		return slices.Index(r.lost, c.writer)
	}
	slices.SortStableFunc(candidates, func(a, b *candidate) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), b.at.Compare(a.at))
	})
	return candidates, nil
}

// candidateOf returns a file as a snapshot of the store that this recovery may restore. It returns nil for any other file.
func (r *recovery) candidateOf(f *file) *candidate {
	if !f.isSnapshot {
		return nil
	}

	at, writer, _ := snapshots.ParseName(f.name)
	switch {
	// The person chose a snapshot with --snapshot.
	case r.Snapshot != "":
		if r.Snapshot != f.name && r.Snapshot != f.place() {
			return nil
		}
	case writer == r.own.id.Name: // This installation wrote the snapshot, so it contains no more than the store itself.
		return nil
	case !offsite.IsPast(at):
		r.note(badSnapshot, "%s is dated in the future", f.place())
		return nil
	}
	return &candidate{file: f, at: at, writer: writer}
}

// openSnapshot chooses the snapshot of the lost store that the recovery restores, and downloads it into the work directory.
// It returns nil if none is to be restored, for example because the present store already has runs.
func (r *recovery) openSnapshot(ctx context.Context) (*candidate, error) {
	if r.Snapshot == NoSnapshot {
		return nil, nil
	}

	isNamed := r.Snapshot != ""
	if r.own.hasRuns {
		// It is no error to name the snapshot that an earlier recovery restored, so that the command can be repeated.
		if isNamed && filepath.Base(r.own.snapshot) != filepath.Base(r.Snapshot) {
			return nil, errors.New("the store has runs, and alsbot never replaces such a store. To restore the snapshot, first " +
				r.moveAwayAdvice())
		}
		return nil, nil
	}
	if r.own.snapshot != "" && !isNamed { // An earlier recovery already restored a snapshot.
		return nil, nil
	}

	candidates, err := r.candidates()
	if err != nil {
		return nil, err
	}
	if l := r.unreadableSnapshotLocation(); l != nil && !isNamed {
		return nil, errors.New(l.Where + " can't be read, and may have the newest snapshot, so nothing was changed. " +
			adviceWithoutNewest(candidates))
	}
	return r.firstThatOpens(ctx, candidates)
}

// firstThatOpens tries the snapshots in order, and returns the first that opens as a store. If none does, that is an error, unless there
// was no snapshot at all. A snapshot that only a newer version of alsbot understands counts as one that doesn't open.
func (r *recovery) firstThatOpens(ctx context.Context, candidates []*candidate) (*candidate, error) {
	// A snapshot that can't be read may still be sound, so only the same snapshot in another location may replace it.
	var unreadable *candidate
	for _, c := range candidates {
		if unreadable != nil && c.name != unreadable.name {
			break
		}

		r.Progress("reading "+c.place(), 0, 0)
		err := r.trySnapshot(ctx, c)
		if err == nil {
			return c, nil
		}

		r.note(badSnapshot, "%s: %v", c.place(), err)
		isLocalDiskError := errors.As(err, new(*fs.PathError))
		if errors.Is(err, snapshots.ErrUnreadable) || isLocalDiskError {
			unreadable = c
		}
	}

	switch {
	case unreadable != nil:
		return nil, errors.New("a snapshot can't be read, so nothing was changed. Try again, or name an older one with --snapshot")
	case r.seen[badSnapshot], r.hasNewerSnapshots():
		return nil, errors.New("no snapshot opens, so nothing was changed. Check store.snapshots.age_identity. " +
			"To go on without a snapshot, add --snapshot none")
	}
	return nil, nil
}

// unreadableSnapshotLocation returns a location of snapshots that couldn't be listed, or nil.
func (r *recovery) unreadableSnapshotLocation() *location {
	for _, l := range r.locations {
		if l.hasSnapshots && !l.isReadable {
			return l
		}
	}
	return nil
}

// adviceWithoutNewest says how to go on if a location can't be read. others are the snapshots of the other locations, the best first.
func adviceWithoutNewest(others []*candidate) string {
	if len(others) == 0 {
		return "Repair that, and try again. To go on without a snapshot, add --snapshot none"
	}
	return "Repair that, and try again. To take the newest of the other locations, of " + moment(others[0].at) + ", add --snapshot " +
		others[0].name
}

// hasNewerSnapshots reports whether a snapshot of the store was left out because a newer version of alsbot wrote the record that
// describes it. That is the only reason for which a snapshot is excluded.
func (r *recovery) hasNewerSnapshots() bool {
	for _, l := range r.locations {
		if !l.hasSnapshots {
			continue
		}
		for _, f := range l.files {
			if _, _, isSnapshot := snapshots.ParseName(f.name); isSnapshot && f.isExcluded {
				return true
			}
		}
	}
	return false
}

// preparedConfig returns a copy of the config whose store is the file in which a snapshot is prepared.
func (r *recovery) preparedConfig() *config.Config {
	cfg := *r.Config
	cfg.Store.Engine = "bolt"
	cfg.Store.Path = filepath.Join(r.workDir(), "records")
	return &cfg
}

// trySnapshot downloads a snapshot of the store into the work directory, and opens it as alsbot would at its start. It sets c.head to the
// last entry of the snapshot's audit log, and c.auditErr to what is wrong with that log. It also sets c.at if the name gave no time.
func (r *recovery) trySnapshot(ctx context.Context, c *candidate) (err error) {
	cfg := r.preparedConfig()
	if err := r.downloadSnapshot(ctx, c, cfg.Store.Path); err != nil {
		return err
	}

	st, err := app.OpenStore(cfg, store.Ballast(0))
	switch {
	case errors.Is(err, store.ErrDamaged):
		return errors.New("it is damaged") // The store's own error advises on the file at store.path, not on a snapshot.
	case errors.Is(err, store.ErrNewer):
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", snapshots.ErrUnreadable, err)
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	_, c.auditErr = runs.VerifyAudit(ctx, st, auditlog.AuditHead{})
	return st.View(ctx, func(tx store.Tx) (err error) {
		c.head, err = auditlog.LastEntry(tx)
		c.at = cmp.Or(c.at, c.head.At)
		return err
	})
}

// downloadSnapshot empties the work directory, and writes the decrypted snapshot to path.
func (r *recovery) downloadSnapshot(ctx context.Context, c *candidate, path string) error {
	if err := os.RemoveAll(r.workDir()); err != nil {
		return err
	}
	if err := os.Mkdir(r.workDir(), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	record := cmp.Or(c.record, &offsite.Record{File: c.name})
	err = snapshots.Read(ctx, c.location.Location, *record, r.Config.Store.Snapshots.AgeIdentity.Reveal(), f)
	return errors.Join(err, f.Sync(), f.Close())
}
