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

// candidate is a snapshot.
type candidate struct {
	*file
	at     time.Time
	writer string
	// The method try sets these. head is the last entry of the audit log, and broken says what is wrong with that log.
	head   auditlog.Entry
	broken error
}

func (c *candidate) isEmpty() bool {
	return c.record != nil && c.record.Snapshot != nil && c.record.Snapshot.Empty
}

// candidates returns the snapshots to try, the best first. An old alsbot that has come back may have written the newest one, so those
// of a later installation come before it.
func (r *recovery) candidates() (all []*candidate, err error) {
	if filepath.IsAbs(r.Snapshot) {
		l, err := offsite.Open(r.Config, filepath.Dir(r.Snapshot))
		return []*candidate{{file: &file{in: &location{Location: l}, name: filepath.Base(r.Snapshot)}}}, err
	}

	for _, l := range r.locations {
		for _, f := range l.files {
			at, writer, _ := snapshots.ParseName(f.name)
			switch {
			case !f.isSnapshot, r.Snapshot != "" && r.Snapshot != f.name && r.Snapshot != f.place():
			case writer == r.own.id.Name && r.Snapshot == "": // It has no more than the store itself.
			case !offsite.IsPast(at) && r.Snapshot == "":
				r.note(badSnapshot, "%s is dated in the future", f.place())
			default:
				all = append(all, &candidate{file: f, at: at, writer: writer})
			}
		}
	}

	rank := func(c *candidate) int {
		if c.isEmpty() {
			return -1
		}
		return slices.Index(r.lost, c.writer)
	}

	slices.SortStableFunc(all, func(a, b *candidate) int { return cmp.Or(cmp.Compare(rank(b), rank(a)), b.at.Compare(a.at)) })
	if len(all) == 0 && r.Snapshot != "" {
		err = fmt.Errorf("store.snapshots has no snapshot %s of the lost installation. For a file elsewhere, give its path",
			r.Snapshot)
	}

	return all, err
}

// openSnapshot returns the snapshot to restore, or nil. Its content is in preparedConfig's store then.
func (r *recovery) openSnapshot(ctx context.Context) (*candidate, error) {
	switch {
	case r.Snapshot == NoSnapshot:
		return nil, nil
	case r.own.hasRuns && r.Snapshot != "" && filepath.Base(r.own.snapshot) != filepath.Base(r.Snapshot):
		return nil, errors.New("the store has runs, and alsbot never replaces such a store. To restore the snapshot, first " + r.moveAway())
	case r.own.hasRuns, r.own.snapshot != "" && r.Snapshot == "":
		return nil, nil
	}
	all, err := r.candidates()
	if err != nil {
		return nil, err
	}
	if l := r.silentLocation(); l != nil && r.Snapshot == "" {
		return nil, errors.New(l.Where + " can't be read, and may have the newest snapshot, so nothing was changed. " + insteadOfNewest(all))
	}

	var unread *candidate // unread may be sound, so only the same snapshot in another location may take its place.
	for _, c := range all {
		if unread != nil && c.name != unread.name {
			break
		}
		r.Progress("reading "+c.place(), 0, 0)
		err := r.try(ctx, c)
		if err == nil {
			return c, nil
		}
		r.note(badSnapshot, "%s: %v", c.place(), err)
		if errors.Is(err, snapshots.ErrUnreadable) || errors.As(err, new(*fs.PathError)) { // A PathError is of this host's own disk.
			unread = c
		}
	}
	switch {
	case unread != nil:
		return nil, errors.New("a snapshot can't be read, so nothing was changed. Try again, or name an older one with --snapshot")
	case r.seen[badSnapshot], r.hasNewerSnapshots():
		return nil, errors.New("no snapshot opens, so nothing was changed. Check store.snapshots.age_identity. " +
			"To go on without a snapshot, add --snapshot none")
	}
	return nil, nil
}

// silentLocation returns a location of snapshots that couldn't be listed, or nil.
func (r *recovery) silentLocation() *location {
	for _, l := range r.locations {
		if l.hasSnapshots && !l.isReadable {
			return l
		}
	}
	return nil
}

// insteadOfNewest says how to go on with the snapshots of the other locations.
func insteadOfNewest(others []*candidate) string {
	if len(others) == 0 {
		return "Repair that, and try again. To go on without a snapshot, add --snapshot none"
	}
	return "Repair that, and try again. To take the newest of the other locations, of " + moment(others[0].at) + ", add --snapshot " +
		others[0].name
}

// hasNewerSnapshots reports whether a snapshot was left out, because its record is of a newer version.
func (r *recovery) hasNewerSnapshots() bool {
	return slices.ContainsFunc(r.locations, func(l *location) bool {
		return l.hasSnapshots && slices.ContainsFunc(l.files, func(f *file) bool {
			_, _, isSnapshot := snapshots.ParseName(f.name)
			return isSnapshot && f.isOut
		})
	})
}

// preparedConfig returns the config with the store in which a snapshot is prepared.
func (r *recovery) preparedConfig() *config.Config {
	cfg := *r.Config
	cfg.Store.Engine = "bolt"
	cfg.Store.Path = filepath.Join(r.workDir(), "records")
	return &cfg
}

// try reads a snapshot into the work directory, and opens it as alsbot would at its start.
func (r *recovery) try(ctx context.Context, c *candidate) (err error) {
	cfg := r.preparedConfig()
	if err := errors.Join(os.RemoveAll(r.workDir()), os.Mkdir(r.workDir(), 0o700)); err != nil {
		return err
	}

	f, err := os.OpenFile(cfg.Store.Path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	record := cmp.Or(c.record, &offsite.Record{File: c.name})
	err = snapshots.Read(ctx, c.in.Location, *record, r.Config.Store.Snapshots.AgeIdentity.Reveal(), f)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}

	st, err := app.OpenStore(cfg, store.Ballast(0))
	switch {
	case errors.Is(err, store.ErrDamaged):
		return errors.New("it is damaged") // The store's own advice is about a file in its place.
	case errors.Is(err, store.ErrNewer):
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", snapshots.ErrUnreadable, err)
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	_, c.broken = runs.VerifyAudit(ctx, st, auditlog.AuditHead{})
	return st.View(ctx, func(tx store.Tx) (err error) {
		c.head, err = auditlog.LastEntry(tx)
		c.at = cmp.Or(c.at, c.head.At)
		return err
	})
}
