package auditlog

import (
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
// but it is never ahead. A store that lacks the file's entry has therefore been replaced by an older store.
type HeadFile struct {
	Path  string
	Store string // Store is the path of the database, whose owner the file gets.
	// Shared is true if other replicas write to the store too. Each replica has its own head file.
	Shared bool
}

// keepEvery is the shortest time between two writes of Follow.
const keepEvery = time.Second / 2

// Read returns the zero head if there is no file: an earlier version wrote
// the store, or it was copied here.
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

// Check returns an error that wraps ErrHead if the log lacks the kept entry.
func (f HeadFile) Check(ctx context.Context, st store.Store) error {
	_, _, err := f.compare(ctx, st)
	return err
}

// Keep writes the current head, unless Check would fail. It reads the head in a write transaction: a read transaction may see
// entries that aren't on disk yet, and the file must never be ahead of the store.
func (f HeadFile) Keep(ctx context.Context, st store.Store) error {
	kept, last, err := f.compare(ctx, st)
	if err != nil || last == kept {
		return err
	}
	return f.write(last)
}

func (f HeadFile) write(head AuditHead) error {
	if err := f.replace([]byte(head.String() + "\n")); err != nil {
		return fmt.Errorf("keeping the head of the audit log in %s: %w", f.Path, err)
	}
	return nil
}

// replace gives the file the store's owner: root may use the store while the
// bot is down, and the bot must be able to read the file.
func (f HeadFile) replace(text []byte) error {
	file, err := renameio.NewPendingFile(f.Path, renameio.WithTempDir(filepath.Dir(f.Path)), renameio.WithStaticPermissions(0o600))
	if err != nil {
		return err
	}
	defer file.Cleanup() //nolint:errcheck // only removes the temporary file

	if info, err := os.Stat(f.Store); err == nil && os.Getuid() == 0 {
		if of, ok := info.Sys().(*syscall.Stat_t); ok {
			if err := file.Chown(int(of.Uid), int(of.Gid)); err != nil {
				return err
			}
		}
	}

	if _, err := file.Write(text); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}

// compare returns the head in the file and the head of the log. The error wraps ErrHead if the file is damaged or the log lacks its
// entry, unless the log has recorded a restore since the file was written.
func (f HeadFile) compare(ctx context.Context, st store.Store) (kept, last AuditHead, err error) {
	kept, unread := f.Read()
	if unread != nil && !errors.Is(unread, ErrHead) {
		return kept, last, unread
	}

	err = st.Update(ctx, func(tx store.Tx) error {
		en, err := LastEntry(tx)
		if err != nil {
			return err
		}

		last = en.Head()
		err = f.agrees(tx, kept, en)
		if err == nil {
			err = unread
		}

		if !errors.Is(err, ErrHead) {
			return err
		}
		if recorded, bad := f.recorded(tx); recorded || bad != nil {
			return bad
		}
		return err
	})

	return kept, last, err
}

// agrees returns an error unless the log has the kept entry. Without a kept entry, it recognizes a restored snapshot: only a
// snapshot's log still ends with the snapshot's own entry.
func (f HeadFile) agrees(tx store.Tx, kept AuditHead, last Entry) error {
	// In a shared store, a replica may just have no head file yet, while another replica has taken a snapshot.
	if kept == (AuditHead{}) && last.Action == ActionSnapshot && !f.Shared {
		return fmt.Errorf("%w: the store is a snapshot of %s", ErrHead, Describe(last))
	}
	why, err := kept.LackedBy(tx, last)
	if why != "" {
		return fmt.Errorf("%w (%s): %s", ErrHead, f.Path, why)
	}
	return err
}

// recorded reports whether the log has recorded a restore since the file was written. That happens if alsbot was killed before it
// updated the file, or if the file belongs to a replica that has been on standby.
func (f HeadFile) recorded(tx store.Tx) (bool, error) {
	info, err := os.Stat(f.Path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return RestoredSince(tx, info.ModTime())
}

// Restored records that alsbot continues with a store that doesn't match the kept head. tell runs in the same transaction, and gets
// the time of the store's last entry, which is zero for an empty store.
func (f HeadFile) Restored(ctx context.Context, st store.Store, found string, tell func(tx store.Tx, last time.Time) error) error {
	var last Entry
	err := st.Update(ctx, func(tx store.Tx) error {
		before, err := LastEntry(tx)
		if err != nil {
			return err
		}
		if err := Note(tx, Entry{By: System, Action: ActionRestored, Detail: found}); err != nil {
			return err
		}
		if last, err = LastEntry(tx); err != nil {
			return err
		}

		return tell(tx, before.At)
	})
	if err != nil {
		return fmt.Errorf("recording that the store was restored: %w", err)
	}

	return f.write(last.Head())
}

// RestoredSince reports whether the store was replaced by an earlier one after a time.
func RestoredSince(tx store.Tx, since time.Time) (restored bool, err error) {
	var bad error
	err = tx.Scan(Bucket.Name, "", "", true, func(_ string, raw []byte) bool {
		var at time.Time
		at, bad = time.Parse(time.RFC3339, Field(raw, "at"))
		restored = at.After(since) && Field(raw, "action") == ActionRestored
		return at.After(since) && !restored
	})
	return restored, errors.Join(err, bad)
}

// Forgotten returns the period whose records were lost by restores after since. Both times are zero if there was no restore.
func Forgotten(tx store.Tx, since time.Time) (from, to time.Time, err error) {
	restored := false
	err = EachEntry(tx, func(en Entry) bool {
		if restored {
			from = en.At
		}
		restored = en.Action == ActionRestored
		if restored && to.IsZero() {
			from, to = en.At, en.At
		}
		return restored || en.At.After(since)
	})

	return from, to, err
}

// Follow writes the head at once and after each change of the log, until ctx ends. It retries after a failure. It calls report with
// the error when writing starts to fail, and with nil when writing works again.
func (f HeadFile) Follow(ctx context.Context, st store.Store, report func(error)) error {
	changed := st.Watch(ctx, Bucket.Name)
	failed := false
	for ctx.Err() == nil {
		err := f.Keep(ctx, st)
		fails := err != nil
		if ctx.Err() == nil && fails != failed {
			failed = fails
			report(err)
		}

		select {
		case <-time.After(keepEvery):
		case <-ctx.Done():
		}

		if failed {
			continue
		}
		if _, open := <-changed; !open {
			return nil
		}
	}

	return nil
}
