package auditlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/google/renameio/v2"

	"alsbot/store"
)

// ErrHead means that the store isn't the one whose head was kept beside it.
var ErrHead = errors.New("the store does not match the head of its audit log that is kept beside it")

// HeadFile keeps the head of the audit log in a file beside the store. While alsbot runs, the file may be a second behind the log,
// but it is never ahead. A store that lacks the file's entry was therefore replaced by an older store.
type HeadFile struct {
	Path  string
	Store string // Store is the path of the database, whose owner the file gets.
	// Shared is true if other replicas write to the store too. Each replica has its own head file.
	Shared bool
}

// keepEvery is the shortest time between two writes of Follow.
const keepEvery = time.Second / 2

// Read returns the head in the file, which is the number and hash of the last audit entry that alsbot noted outside the store.
// It returns the zero head if there is no file, which means that an earlier version wrote the store, or that the store was copied here.
// The error wraps ErrHead if the file's content is damaged.
func (f HeadFile) Read() (AuditHead, error) {
	raw, err := os.ReadFile(f.Path)
	if errors.Is(err, os.ErrNotExist) {
		return AuditHead{}, nil
	}
	if err != nil {
		return AuditHead{}, fmt.Errorf("reading the head of the audit log: %w", err)
	}

	head, err := ParseHead(strings.TrimSpace(string(raw)))
	if err != nil {
		return head, fmt.Errorf("%w: %s cannot be read: %w", ErrHead, f.Path, err)
	}
	return head, nil
}

// Check returns an error that wraps ErrHead if the log lacks the entry that the file names.
func (f HeadFile) Check(ctx context.Context, st store.Store) error {
	_, _, err := f.compare(ctx, st)
	return err
}

// Keep writes the number and hash of the last audit entry to the file, so that alsbot notices if an older store replaces this one.
// It writes nothing if the log lacks the entry that the file names. It reads the log in a write transaction: a read transaction may
// see entries that aren't on disk yet, and the file must never be ahead of the store.
func (f HeadFile) Keep(ctx context.Context, st store.Store) error {
	kept, last, err := f.compare(ctx, st)
	if err != nil || last == kept {
		return err
	}
	return f.write(last)
}

// write replaces the file's content by a head.
func (f HeadFile) write(head AuditHead) error {
	if err := f.replace([]byte(head.String() + "\n")); err != nil {
		return fmt.Errorf("keeping the head of the audit log in %s: %w", f.Path, err)
	}
	return nil
}

// replace writes text to the file atomically.
func (f HeadFile) replace(text []byte) error {
	file, err := renameio.NewPendingFile(f.Path, renameio.WithTempDir(filepath.Dir(f.Path)), renameio.WithStaticPermissions(0o600))
	if err != nil {
		return err
	}
	defer file.Cleanup() //nolint:errcheck // only removes the temporary file

	if err := f.giveToStoreOwner(file); err != nil {
		return err
	}

	if _, err := file.Write(text); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}

// giveToStoreOwner gives a new file the owner of the store, if alsbot runs as root. Root may use the store while the bot is down,
// and the bot must still be able to read the file afterwards. If the store's owner is unknown, the file keeps its owner.
func (f HeadFile) giveToStoreOwner(file *renameio.PendingFile) error {
	if info, err := os.Stat(f.Store); err == nil && os.Getuid() == 0 {
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			return file.Chown(int(stat.Uid), int(stat.Gid))
		}
	}
	return nil
}

// compare detects a store that was replaced by an older one. It returns the audit entry that the file beside the store names, kept, and
// the log's last entry. The error wraps ErrHead if the file is damaged or the log lacks its entry, unless the log recorded a restore
// since the file was written.
func (f HeadFile) compare(ctx context.Context, st store.Store) (kept, last AuditHead, err error) {
	// A damaged file is reported only after the log was read, because a recorded restore excuses it.
	kept, readErr := f.Read()
	if readErr != nil && !errors.Is(readErr, ErrHead) {
		return kept, last, readErr
	}

	err = st.Update(ctx, func(tx store.Tx) error {
		lastEntry, err := LastEntry(tx)
		if err != nil {
			return err
		}
		last = lastEntry.Head()

		mismatch := cmp.Or(f.checkLog(tx, kept, lastEntry), readErr)
		if !errors.Is(mismatch, ErrHead) { // There is no mismatch, or the store failed.
			return mismatch
		}

		isExcused, err := f.isRestoreRecorded(tx)
		if err != nil || isExcused {
			return err
		}
		return mismatch
	})

	return kept, last, err
}

// checkLog returns an error that wraps ErrHead if the audit log lacks the entry kept, which the file beside the store names. The store
// was then replaced or rewritten. last is the log's last entry. Without a kept entry, checkLog still recognizes a restored snapshot:
// only a snapshot's log ends with the entry about taking that snapshot.
func (f HeadFile) checkLog(tx store.Tx, kept AuditHead, last Entry) error {
	hasNoHead := kept == AuditHead{}
	// In a shared store, a replica may just have no head file yet, while another replica took a snapshot.
	if hasNoHead && last.Action == ActionSnapshot && !f.Shared {
		return fmt.Errorf("%w: the store is a snapshot of %s", ErrHead, Describe(last))
	}

	why, err := kept.LackedBy(tx, last)
	if err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf("%w (%s): %s", ErrHead, f.Path, why)
	}
	return nil
}

// isRestoreRecorded reports whether the audit log recorded a restore of the store since the file was written, which explains a mismatch
// between them. That happens if alsbot was killed before it updated the file, or if the file belongs to a replica that was on standby.
func (f HeadFile) isRestoreRecorded(tx store.Tx) (bool, error) {
	info, err := os.Stat(f.Path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return RestoredSince(tx, info.ModTime())
}

// Restored records in the audit log that alsbot continues with a store that lacks the entry which the file names, such as a restored
// snapshot. It then writes the log's new last entry to the file. detail describes the mismatch. notify runs in the same transaction,
// and gets the time of the store's last entry, which is zero for an empty store.
func (f HeadFile) Restored(ctx context.Context, st store.Store, detail string, notify func(tx store.Tx, last time.Time) error) error {
	var last Entry
	err := st.Update(ctx, func(tx store.Tx) error {
		before, err := LastEntry(tx)
		if err != nil {
			return err
		}
		if err := Note(tx, Entry{By: System, Action: ActionRestored, Detail: detail}); err != nil {
			return err
		}
		if last, err = LastEntry(tx); err != nil {
			return err
		}

		return notify(tx, before.At)
	})
	if err != nil {
		return fmt.Errorf("recording that the store was restored: %w", err)
	}

	return f.write(last.Head())
}

// RestoredSince reports whether the store was replaced by an earlier one after a time.
func RestoredSince(tx store.Tx, since time.Time) (restored bool, err error) {
	var parseErr error
	if err := tx.Scan(Bucket.Name, "", "", newestFirst, func(_ string, raw []byte) bool {
		at, err := time.Parse(time.RFC3339, Field(raw, "at"))
		if err != nil {
			parseErr = err
			return false
		}
		if !at.After(since) {
			return false
		}

		restored = Field(raw, "action") == ActionRestored
		return !restored
	}); err != nil {
		return false, err
	}
	return restored, parseErr
}

// Forgotten returns the period of which alsbot has no records, because its store was restored from a snapshot after since. The period
// reaches from the last entry before the oldest of those restores to the newest restore. Both times are zero if there was no restore.
func Forgotten(tx store.Tx, since time.Time) (from, to time.Time, err error) {
	// The entries come newest first, so the entry before a restore is the next one that the callback gets.
	precedesRestore := false
	err = EachEntry(tx, func(entry Entry) bool {
		if precedesRestore {
			from = entry.At
		}

		isRestore := entry.Action == ActionRestored
		if isRestore && to.IsZero() {
			from, to = entry.At, entry.At
		}

		precedesRestore = isRestore
		return isRestore || entry.At.After(since)
	})

	return from, to, err
}

// Follow keeps the number and hash of the last audit entry in the file, until ctx ends. It writes at once and after each change of the
// log, and retries after a failure. It calls report with the error when writing starts to fail, and with nil when writing works again.
func (f HeadFile) Follow(ctx context.Context, st store.Store, report func(error)) error {
	changed := st.Watch(ctx, Bucket.Name)
	isFailing := false
	for ctx.Err() == nil {
		err := f.Keep(ctx, st)
		failedNow := err != nil
		if ctx.Err() == nil && failedNow != isFailing {
			isFailing = failedNow
			report(err)
		}

		select {
		case <-time.After(keepEvery):
		case <-ctx.Done():
		}

		if isFailing { // The retry doesn't wait for a change.
			continue
		}
		if _, isOpen := <-changed; !isOpen {
			return nil
		}
	}

	return nil
}
