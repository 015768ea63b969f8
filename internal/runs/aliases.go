package runs

import (
	"context"
	"io"
	"time"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// The names in this file belong to the audit log. Package auditlog documents them in full.
type (
	// Source is the way by which a request comes in.
	Source = auditlog.Source
	// Principal is the author of a request or a decision.
	Principal = auditlog.Principal
	// Entry is one link in the hash chain of the audit log.
	Entry = auditlog.Entry
	// AuditHead identifies an entry of the audit log by its number and hash.
	AuditHead = auditlog.AuditHead
	// HeadFile keeps the head of the audit log in a file beside the store.
	HeadFile = auditlog.HeadFile
)

// The sources.
const (
	FromSlack    = auditlog.FromSlack
	FromSchedule = auditlog.FromSchedule
	FromLocal    = auditlog.FromLocal
)

// UnknownAccount is the ID of a command-line user whom the operating system can't identify. The config refuses to map it to a
// person.
const UnknownAccount = "(unknown account)"

// ActionSnapshot is the action of the last entry that a snapshot holds.
const ActionSnapshot = auditlog.ActionSnapshot

// System is the author of what alsbot does by itself.
var System = auditlog.System

// ErrHead means that the store isn't the one whose head was kept beside it.
var ErrHead = auditlog.ErrHead

// Note appends an entry that decides nothing about a run, though it may name one. The caller sets By, Action, Run, Cluster and Detail.
func Note(tx store.Tx, en Entry) error { return auditlog.Note(tx, en) }

// LastEntry returns the newest entry, the zero Entry if there is none.
func LastEntry(tx store.Tx) (Entry, error) { return auditlog.LastEntry(tx) }

// EachEntry calls fn with the entries of the audit log, newest first, until fn returns false.
func EachEntry(tx store.Tx, fn func(Entry) bool) error { return auditlog.EachEntry(tx, fn) }

// EntriesOf returns up to most of the newest entries about a run, oldest first. older reports that there are more.
func EntriesOf(tx store.Tx, run string, most int) (list []Entry, older bool, err error) {
	return auditlog.EntriesOf(tx, run, most)
}

// ExportAudit writes the audit log as JSON Lines. Each entry has its hash, so the chain can be checked elsewhere.
func ExportAudit(ctx context.Context, st store.Store, w io.Writer) error {
	return auditlog.ExportAudit(ctx, st, w)
}

// HeadOf returns the head of an exported log from its last line.
func HeadOf(line []byte) (AuditHead, error) { return auditlog.HeadOf(line) }

// ParseHead reads SEQ:HASH.
func ParseHead(text string) (AuditHead, error) { return auditlog.ParseHead(text) }

// RestoredSince reports whether the store was replaced by an earlier one after a time.
func RestoredSince(tx store.Tx, since time.Time) (bool, error) {
	return auditlog.RestoredSince(tx, since)
}

// Forgotten returns the period whose records were lost by restores after since. Both times are zero if there was no restore.
func Forgotten(tx store.Tx, since time.Time) (from, to time.Time, err error) {
	return auditlog.Forgotten(tx, since)
}
