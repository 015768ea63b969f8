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
	// interval is a little less than a day, so that an hourly check doesn't let the time drift.
	interval = 23*time.Hour + 30*time.Minute
	// maxInterval is how long after the last snapshot a new snapshot still waits for running changes, which would count as lost in it.
	maxInterval = 24*time.Hour + 30*time.Minute
	// writeLimit is how long one location may take.
	writeLimit = 50 * time.Minute
	// maxReasonLength limits the stored reason of a failure.
	maxReasonLength = 300
)

// Due returns the locations that need a new snapshot of alsbot's store now. A location gets one each day, and again after a failure.
// A daily snapshot waits a while for running changes to end.
func Due(tx store.Tx, cfg *config.Config, now time.Time) (due []string, err error) {
	closed, err := plainfiles.ClosedToSnapshots(tx, cfg)
	if err != nil {
		return nil, err
	}
	status, err := snapshotstore.Get(tx)
	if err != nil {
		return nil, err
	}
	hasRuns, err := HasRuns(tx)
	if err != nil {
		return nil, err
	}
	isBusy, err := isChangeRunning(tx)
	if err != nil {
		return nil, err
	}

	for _, where := range cfg.Store.Snapshots.To {
		// This location gets no snapshots until somebody decides whether they are encrypted.
		if slices.Contains(closed, where) {
			continue
		}

		last := status.Locations[where]
		age := now.Sub(last.Good)
		// A negative age comes from a clock that was ahead.
		isUrgent := age < 0 || age >= maxInterval || !last.Failing.IsZero()
		// The last snapshot was taken before alsbot's first run.
		lacksFirstRuns := last.Empty && hasRuns
		isWanted := age >= interval || lacksFirstRuns
		canBeTakenNow := isWanted && !isBusy
		if isUrgent || canBeTakenNow {
			due = append(due, where)
		}
	}

	return due, nil
}

// isChangeRunning reports whether a run other than a read is running.
func isChangeRunning(tx store.Tx) (found bool, err error) {
	isRunning := func(state runs.State) bool { return state == runs.Running }
	err = runs.EachActive(tx, isRunning, func(r runs.Run) error {
		found = found || r.Effect != model.Read
		return nil
	})
	return found, err
}

// HasRuns reports whether a store contains any run.
func HasRuns(tx store.Tx) (has bool, err error) {
	const allClusters = ""
	err = runs.LatestHeads(tx, allClusters, func(runs.Run) bool {
		has = true
		return false
	})
	return has, err
}

// taking contains a lock for each store, because two snapshots at once would share their temporary file.
var taking sync.Map

// Taken is what Take achieved.
type Taken struct {
	Places []string `json:"places"` // Places contains the new files.
	// Warnings say why old snapshots stay in a location that received the new snapshot.
	Warnings []string `json:"warnings,omitempty"`
}

// Take writes a snapshot of alsbot's store to the locations in to, records how that went in each, and removes their old snapshots.
// by is who appears in the audit log. The error is about the locations that lack the snapshot, and taken is valid along with it.
func Take(ctx context.Context, cfg *config.Config, st store.Store, by runs.Principal, to []string) (taken Taken, err error) {
	stored, _ := taking.LoadOrStore(cfg.Store.Path, make(chan struct{}, 1))
	lock := stored.(chan struct{})
	select {
	case lock <- struct{}{}:
		defer func() { <-lock }()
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
	defer os.RemoveAll(s.dir)              //nolint:errcheck // The next snapshot removes what is left.
	createErr := s.create(ctx, st, by, to) // This error is recorded as the failure of each location.

	var errs []error // One location's failure doesn't stop the others.
	for _, where := range to {
		// This location gets no snapshots until somebody decides whether they are encrypted.
		if slices.Contains(closed, where) {
			undecided := plainfiles.Undecided{Location: where}
			errs = append(errs, fmt.Errorf("%s. %s", undecided, backups.ChooseEncryption(undecided.Section())))
			continue
		}

		failure := createErr
		if failure == nil {
			failure = s.copyTo(ctx, where)
		}
		if ctx.Err() != nil {
			return taken, ctx.Err()
		}

		recordErr := st.Update(ctx, func(tx store.Tx) error { return s.recordResult(tx, where, failure) })
		errs = append(errs, failure, recordErr)
		if failure != nil {
			continue
		}

		taken.Places = append(taken.Places, where+"/"+s.record.File)
		if err := s.prune(ctx, where); errors.Is(err, copies.ErrUndeletable) {
			taken.Warnings = append(taken.Warnings, offsite.Undeletable(where, err))
		} else if err != nil {
			taken.Warnings = append(taken.Warnings, fmt.Sprintf("old snapshots stay in %s: %v", where, err))
		}
	}

	return taken, errors.Join(errs...)
}

// snapshot is one snapshot while it is written to the locations.
type snapshot struct {
	cfg    *config.Config
	dir    string               // dir contains the temporary file.
	record offsite.Record       // record lacks what differs between the locations.
	before snapshotstore.Status // before is the status of the locations before this snapshot.
	point  string               // point is the mount point of the location that was written last.
}

// file returns the path of the temporary file.
func (s *snapshot) file() string { return filepath.Join(s.dir, "records") }

// create writes the snapshot into the temporary file, and checks that file as a start of alsbot would. by and to go into the audit log.
func (s *snapshot) create(ctx context.Context, st store.Store, by runs.Principal, to []string) error {
	about := &offsite.Snapshot{Time: time.Now().UTC().Round(0)}
	s.record = offsite.Record{Version: offsite.Version, Snapshot: about, Keys: offsite.Fingerprints(s.cfg.Store.Snapshots.AgeRecipients)}
	for _, c := range s.cfg.Clusters {
		about.Clusters = append(about.Clusters, c.Name)
	}

	if err := s.prepare(ctx, st, by, to); err != nil {
		return fmt.Errorf("preparing the snapshot: %w", err)
	}

	isEncrypted := len(s.record.Keys) > 0
	s.record.File = fileName(about.Time, s.record.Name, isEncrypted)
	f, err := os.OpenFile(s.file(), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(st.Snapshot(ctx, f), f.Close()); err != nil {
		return fmt.Errorf("writing the snapshot beside the store: %w", err)
	}

	sum := &countingHash{Hash: sha256.New()}
	if err := store.CopySparingly(s.file(), sum); err != nil {
		return err
	}
	about.Size, about.SHA256 = sum.size, hex.EncodeToString(sum.Sum(nil))
	return nil
}

// prepare notes the snapshot in the store, and makes an empty directory for the temporary file.
func (s *snapshot) prepare(ctx context.Context, st store.Store, by runs.Principal, to []string) error {
	// The head file names the audit log's last entry. Without that file, a log that ends in a snapshot's entry would look like a store that
	// was restored from the snapshot.
	_ = changes.HeadFile(s.cfg).Keep(ctx, st) // The bot reports a head that can't be written.
	if err := st.Update(ctx, func(tx store.Tx) error { return s.recordStart(tx, by, to) }); err != nil {
		return err
	}

	if err := os.RemoveAll(s.dir); err != nil {
		return err
	}
	return os.Mkdir(s.dir, 0o700)
}

// recordStart writes to the audit log that the person or system in by takes a snapshot of the store for the locations in to.
// It also fills in s.record, which describes the snapshot: which installation takes it, and whether the store has no runs yet.
func (s *snapshot) recordStart(tx store.Tx, by runs.Principal, to []string) error {
	status, err := snapshotstore.Get(tx)
	if err != nil {
		return err
	}
	if status.Since.IsZero() {
		status.Since = s.record.Snapshot.Time
	}
	s.before = status

	hasRuns, err := HasRuns(tx)
	if err != nil {
		return err
	}
	s.record.Snapshot.Empty = !hasRuns

	if s.record.Identity, err = installation.Ensure(tx); err != nil {
		return err
	}

	last, err := auditlog.LastEntry(tx)
	if err != nil {
		return err
	}
	if last.Seq > 0 { // An empty log has no head yet.
		if err := auditlog.Note(tx, auditlog.Entry{By: by, Action: auditlog.ActionSnapshot, Detail: strings.Join(to, ", ")}); err != nil {
			return err
		}
	}

	return snapshotstore.Put(tx, status)
}

// copyTo writes the snapshot of the store to a location, such as a directory or an S3 bucket, and reads it back. It then writes a record
// file beside it that describes it. It refuses a directory whose disk is no longer mounted.
func (s *snapshot) copyTo(ctx context.Context, where string) error {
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

	// Point is the mount point of the location.
	s.point = space.Point
	lastCopy := backups.Copy{Point: s.before.Locations[where].Point}
	if disk := lastCopy.Unmounted(s.point); disk != "" {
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

	if _, err := io.Copy(w, copies.WithContext(ctx, f)); err != nil {
		return err
	}
	if record.Size, record.SHA256, err = w.Keep(); err != nil {
		return err
	}

	err = s.verifyAndDescribe(ctx, location, record)
	if err == nil {
		return nil
	}

	// A file that can't be read back may be sound. The first such file stays, but later ones would fill the location.
	isFirstFailure := s.before.Locations[where].Failing.IsZero()
	if errors.Is(err, ErrUnreadable) && isFirstFailure {
		return errors.Join(err, location.Write(ctx, record))
	}

	// The file is removed, because each hour would leave another.
	return errors.Join(err, location.RemoveNote(ctx, record.File))
}

// verifyAndDescribe reads a snapshot back from a location, and then writes its record there. Without the key for an encrypted snapshot,
// its checksum is enough.
func (s *snapshot) verifyAndDescribe(ctx context.Context, location offsite.Location, record offsite.Record) error {
	err := Read(ctx, location, record, s.cfg.Store.Snapshots.AgeIdentity.Reveal(), io.Discard)
	if err != nil && !errors.Is(err, ErrLocked) {
		return fmt.Errorf("reading %s back: %w", location.PlaceOf(record.File), err)
	}
	return location.Write(ctx, record)
}

// recordResult stores whether a location received the snapshot. failure is nil if it did.
func (s *snapshot) recordResult(tx store.Tx, where string, failure error) error {
	status, err := snapshotstore.Get(tx)
	if err != nil {
		return err
	}

	about := s.record.Snapshot
	if failure == nil {
		status.Locations[where] = snapshotstore.Location{Good: about.Time, Size: about.Size, Empty: about.Empty, Point: s.point,
			Encrypted: len(s.record.Keys) > 0}
		return snapshotstore.Put(tx, status)
	}

	state := status.Locations[where]
	if state.Failing.IsZero() {
		state.Failing = about.Time
	}
	state.Why = strings.TrimSuffix(printed.Printable(failure.Error(), maxReasonLength), ".")
	status.Locations[where] = state
	return snapshotstore.Put(tx, status)
}

// prune removes this installation's oldest snapshots from a location that received a new snapshot. Those of another installation, such as a
// lost one, stay. So do those that a bucket has locked. Each removal gets its try, whatever failed before.
func (s *snapshot) prune(ctx context.Context, where string) error {
	location, err := offsite.Open(s.cfg, where)
	if err != nil {
		return err
	}

	records, listErr := s.ownRecords(ctx, location)
	errs := []error{listErr}
	var refusal error // Of the refusals, only the last is reported.

	kept := min(len(records), s.cfg.Store.Snapshots.Keep)
	for _, record := range records[kept:] {
		err := location.Remove(ctx, record.File, record.Copy(location))
		switch {
		case err == nil:
			errs = append(errs, location.Forget(ctx, record.File))
		case errors.Is(err, copies.ErrUndeletable):
			refusal = err
		case !errors.As(err, new(*copies.LockedError)):
			errs = append(errs, err)
		}
	}

	// Unfinished copies of archives may be there too, and they wait a week to be resumed.
	aWeekAgo := time.Now().AddDate(0, 0, -7)
	return errors.Join(refusal, errors.Join(errs...), location.Tidy(ctx, aWeekAgo))
}

// ownRecords returns the records of this installation's snapshots in a location, up to the present snapshot, the newest first. With an
// error, it returns those that it could list.
func (s *snapshot) ownRecords(ctx context.Context, location offsite.Location) (records []offsite.Record, err error) {
	files, listErr := location.Files(ctx)
	for file := range files {
		at, takenBy, ok := ParseName(file)
		isOwn := ok && takenBy == s.record.Name
		if !isOwn || at.After(s.record.Snapshot.Time) {
			continue
		}

		// Without a record, nothing proves that the file is still alsbot's.
		if record, err := location.Read(ctx, file); err == nil && record.Snapshot != nil {
			records = append(records, record)
		}
	}

	slices.SortFunc(records, func(a, b offsite.Record) int { return strings.Compare(b.File, a.File) })
	return records, listErr
}
