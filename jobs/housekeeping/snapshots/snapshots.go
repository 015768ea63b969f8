// Package snapshots writes snapshots of alsbot's store to the locations of store.snapshots, reads them back, and removes old ones.
package snapshots

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/present/changes"
	"alsbot/internal/records/plainfiles"
	"alsbot/internal/records/snapshotstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/printed"
	"alsbot/store"
	"alsbot/store/installation"
)

const (
	// every is a little less than a day, so that an hourly check doesn't let the time drift.
	every = 23*time.Hour + 30*time.Minute
	// patience is how long after the last snapshot a new one still waits for running changes. They would count as lost in it.
	patience = 24*time.Hour + 30*time.Minute
	// writeLimit is how long one location may take.
	writeLimit = 50 * time.Minute
)

// Due returns the locations that need a new snapshot now.
func Due(tx store.Tx, cfg *config.Config, now time.Time) (due []string, err error) {
	closed, err := plainfiles.ClosedToSnapshots(tx, cfg)
	if err != nil {
		return nil, err
	}

	status, err := snapshotstore.Get(tx)
	hasRuns, unread := HasRuns(tx)
	isBusy := false
	err = errors.Join(err, unread, runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
		isBusy = isBusy || r.Effect != model.Read
		return nil
	}))
	for _, where := range cfg.Store.Snapshots.To {
		if slices.Contains(closed, where) {
			continue
		}
		l := status.Locations[where]
		age := now.Sub(l.Good)
		// A negative age comes from a clock that was ahead.
		if age < 0 || age >= patience || !l.Failing.IsZero() || (!isBusy && (age >= every || (l.Empty && hasRuns))) {
			due = append(due, where)
		}
	}
	return due, err
}

// HasRuns reports whether a store has a run.
func HasRuns(tx store.Tx) (has bool, err error) {
	const allClusters = ""
	err = runs.LatestHeads(tx, allClusters, func(runs.Run) bool {
		has = true
		return false
	})
	return has, err
}

// taking holds a lock for each store, because two snapshots at once would share their temporary file.
var taking sync.Map

// Taken is what Take has achieved.
type Taken struct {
	Places []string `json:"places"` // Places has the new files.
	// Warnings say why old snapshots stay in a location that has got the new one.
	Warnings []string `json:"warnings,omitempty"`
}

// Take writes a snapshot to some locations, and records how that went in each. The error is about those that lack it.
func Take(ctx context.Context, cfg *config.Config, st store.Store, by runs.Principal, to []string) (taken Taken, err error) {
	lock, _ := taking.LoadOrStore(cfg.Store.Path, make(chan struct{}, 1))
	select {
	case lock.(chan struct{}) <- struct{}{}:
		defer func() { <-lock.(chan struct{}) }()
	case <-ctx.Done():
		return taken, ctx.Err()
	}

	var closed []string
	err = st.View(ctx, func(tx store.Tx) (err error) {
		closed, err = plainfiles.ClosedToSnapshots(tx, cfg)
		return err
	})
	if err != nil {
		return taken, err
	}

	s := snapshot{cfg: cfg, dir: cfg.Store.Path + ".snapshot"}
	defer os.RemoveAll(s.dir) //nolint:errcheck // The next snapshot removes what is left.
	unmade := s.make(ctx, st, by, to)
	for _, where := range to {
		if slices.Contains(closed, where) {
			u := plainfiles.Undecided{Location: where}
			err = errors.Join(err, fmt.Errorf("%s. %s", u, backups.ChooseEncryption(u.Section())))
			continue
		}
		failure := unmade
		if failure == nil {
			failure = s.store(ctx, where)
		}
		if ctx.Err() != nil {
			return taken, ctx.Err()
		}
		err = errors.Join(err, failure, st.Update(ctx, func(tx store.Tx) error { return s.note(tx, where, failure) }))
		if failure != nil {
			continue
		}
		taken.Places = append(taken.Places, where+"/"+s.record.File)
		if left := s.prune(ctx, where); errors.Is(left, copies.ErrUndeletable) {
			taken.Warnings = append(taken.Warnings, offsite.Undeletable(where, left))
		} else if left != nil {
			taken.Warnings = append(taken.Warnings, fmt.Sprintf("old snapshots stay in %s: %v", where, left))
		}
	}
	return taken, err
}

// snapshot is one snapshot on its way to the locations.
type snapshot struct {
	cfg    *config.Config
	dir    string         // dir has the temporary file.
	record offsite.Record // record lacks what differs between the locations.
	before snapshotstore.Status
	point  string // point is the mount point of the location that was written last.
}

func (s *snapshot) file() string { return filepath.Join(s.dir, "records") }

// make writes the snapshot into the temporary file, and checks that file as a start of alsbot would.
func (s *snapshot) make(ctx context.Context, st store.Store, by runs.Principal, to []string) error {
	about := &offsite.Snapshot{Time: time.Now().UTC().Round(0)}
	s.record = offsite.Record{Version: offsite.Version, Snapshot: about, Keys: offsite.Fingerprints(s.cfg.Store.Snapshots.AgeRecipients)}
	for _, c := range s.cfg.Clusters {
		about.Clusters = append(about.Clusters, c.Name)
	}

	// A log that ends in a snapshot's entry, and has no head beside it, would count as a restored snapshot.
	_ = changes.HeadFile(s.cfg).Keep(ctx, st) // The bot reports a head that can't be written.
	err := st.Update(ctx, func(tx store.Tx) error {
		status, err := snapshotstore.Get(tx)
		if status.Since.IsZero() {
			status.Since = about.Time
		}

		s.before = status
		hasRuns, unread := HasRuns(tx)
		about.Empty = !hasRuns
		id, unnamed := installation.Ensure(tx)
		s.record.Identity = id
		last, unlogged := auditlog.LastEntry(tx)
		if last.Seq > 0 { // An empty log has no head yet.
			unlogged = auditlog.Note(tx, auditlog.Entry{By: by, Action: auditlog.ActionSnapshot, Detail: strings.Join(to, ", ")})
		}

		return errors.Join(err, unread, unnamed, unlogged, snapshotstore.Put(tx, status))
	})
	if err = errors.Join(err, os.RemoveAll(s.dir), os.Mkdir(s.dir, 0o700)); err != nil {
		return fmt.Errorf("preparing the snapshot: %w", err)
	}

	s.record.File = name(about.Time, s.record.Name, len(s.record.Keys) > 0)
	f, err := os.OpenFile(s.file(), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(st.Snapshot(ctx, f), f.Close()); err != nil {
		return fmt.Errorf("writing the snapshot beside the store: %w", err)
	}

	sum := &counter{Hash: sha256.New()}
	err = store.CopySparingly(s.file(), sum)
	about.Size, about.SHA256 = sum.size, hex.EncodeToString(sum.Sum(nil))
	return err
}

// store writes the snapshot to a location, reads it back, and then gives it its record.
func (s *snapshot) store(ctx context.Context, where string) error {
	ctx, cancel := context.WithTimeout(ctx, writeLimit)
	defer cancel()

	location, err := offsite.Open(s.cfg, where)
	if err != nil {
		return err
	}

	space, err := location.FreeSpace(ctx)
	if err != nil {
		return err
	}

	s.point = space.Point
	if disk := (backups.Copy{Point: s.before.Locations[where].Point}).Unmounted(s.point); disk != "" {
		return fmt.Errorf("nothing is mounted at %s now, and the last snapshot in %s was on a mount. "+
			"Mount it, or set another directory in store.snapshots.to", disk, where)
	}

	record := s.record
	w, err := copies.Create(ctx, s.cfg, model.Save{Dir: where, Name: record.File, Size: record.Snapshot.Size,
		SHA256: record.Snapshot.SHA256, Recipients: s.cfg.Store.Snapshots.AgeRecipients})
	if err != nil {
		return err
	}
	defer w.Drop() //nolint:errcheck // This does nothing after Keep, and Tidy removes what is left.

	f, err := os.Open(s.file())
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // Closing a file that was opened for reading loses no data.

	if _, err := io.Copy(w, copies.Unhurried(ctx, f)); err != nil {
		return err
	}
	if record.Size, record.SHA256, err = w.Keep(); err != nil {
		return err
	}

	if err = Read(ctx, location, record, s.cfg.Store.Snapshots.AgeIdentity.Reveal(), io.Discard); err == nil || errors.Is(err, ErrLocked) {
		err = location.Write(ctx, record)
	} else {
		err = fmt.Errorf("reading %s back: %w", location.PlaceOf(record.File), err)
	}

	// A file that can't be read back may be sound. The first one stays, and later ones would fill the location.
	if errors.Is(err, ErrUnreadable) && s.before.Locations[where].Failing.IsZero() {
		return errors.Join(err, location.Write(ctx, record))
	}
	if err != nil { // Each hour would leave another such file.
		return errors.Join(err, location.RemoveNote(ctx, record.File))
	}
	return nil
}

// note records how the snapshot has gone in a location.
func (s *snapshot) note(tx store.Tx, where string, failure error) error {
	status, err := snapshotstore.Get(tx)
	l := status.Locations[where]
	switch about := s.record.Snapshot; {
	case failure == nil:
		l = snapshotstore.Location{Good: about.Time, Size: about.Size, Empty: about.Empty, Point: s.point, Encrypted: len(s.record.Keys) > 0}
	case l.Failing.IsZero():
		l.Failing = about.Time
		fallthrough
	default:
		l.Why = strings.TrimSuffix(printed.Printable(failure.Error(), 300), ".")
	}

	status.Locations[where] = l
	return errors.Join(err, snapshotstore.Put(tx, status))
}

// prune removes this installation's oldest snapshots from a location that has got a new one. Those of a lost installation stay.
func (s *snapshot) prune(ctx context.Context, where string) error {
	location, err := offsite.Open(s.cfg, where)
	if err != nil {
		return err
	}

	files, err := location.Files(ctx)
	var own []offsite.Record
	for file := range files {
		if at, of, ok := ParseName(file); ok && of == s.record.Name && !at.After(s.record.Snapshot.Time) {
			// Without a record, nothing proves that the file is still alsbot's.
			if r, unread := location.Read(ctx, file); unread == nil && r.Snapshot != nil {
				own = append(own, r)
			}
		}
	}

	slices.SortFunc(own, func(a, b offsite.Record) int { return strings.Compare(b.File, a.File) })
	var refusal error
	for _, r := range own[min(len(own), s.cfg.Store.Snapshots.Keep):] {
		switch bad := location.Remove(ctx, r.File, r.Copy(location)); {
		case bad == nil:
			err = errors.Join(err, location.Forget(ctx, r.File))
		case errors.Is(bad, copies.ErrUndeletable):
			refusal = bad
		case !errors.As(bad, new(*copies.LockedError)):
			err = errors.Join(err, bad)
		}
	}

	return errors.Join(refusal, err, location.Tidy(ctx, time.Now().AddDate(0, 0, -7))) // Unfinished copies may be there too.
}
