// Package auditlog is the hash chain of the audit log: its entries, how they are appended, read and checked, and the head that is kept
// beside the store. It knows a run only by its ID. Package runs decides what is recorded, and compares its records with the log.
package auditlog

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"alsbot/store"
)

// Bucket holds the entries. The key is the sequence number.
var Bucket = store.Bucket[Entry]{Name: "audit"}

// newestFirst is the argument of Tx.Scan that reads the log backward.
const newestFirst = true

// DigestForm is the version of the formula for the digest of a run.
const DigestForm = 1

// Entry is one link in the hash chain of the audit log. The hash covers the stored bytes, so fields can be added or removed without
// breaking older entries.
type Entry struct {
	Seq     uint64    `json:"seq"`
	At      time.Time `json:"at"`
	By      Principal `json:"by"`
	Action  string    `json:"action"` // Action is "asked", a run's new state, "approved", "refused", "paused", and so on.
	Run     string    `json:"run,omitempty"`
	Detail  string    `json:"detail,omitempty"`
	Cluster string    `json:"cluster,omitempty"` // Cluster is "" if no cluster is concerned, and in entries of earlier versions.
	// Was and Covers are the digests of the run's record before and after this entry, so that a later decision can't hide an edit.
	// Both are empty in an entry that records no decision.
	Was    string `json:"was,omitempty"`
	Covers string `json:"covers,omitempty"`
	// Form is DigestForm. It is 0 in entries that name no run, and in those of the first release, which had no digests.
	Form int `json:"form,omitempty"`
	// Change is set in the entries of a run's start and end, except in those of earlier versions.
	Change *Change `json:"change,omitempty"`

	Prev string `json:"prev"` // Prev is the Hash of the previous entry, or "" in the first entry.
	Hash string `json:"hash"` // Hash is the hex SHA-256 of this entry's JSON with an empty Hash.
}

// Head returns the head of a log that ends with this entry.
func (e Entry) Head() AuditHead { return AuditHead{Seq: e.Seq, Hash: e.Hash} }

// The actions that alsbot searches for in the log.
const (
	ActionAsked   = "asked"   // This is the first entry of every run.
	ActionChanged = "changed" // The record's digest changed without a recorded decision.
	ActionRefused = "refused" // A command or a button press was refused, and nothing changed.
	ActionRemoved = "removed" // Retention removed the record.
	ActionRenamed = "renamed" // The run's cluster was renamed.

	ActionInstalled = "installed" // A run of `os patch` installed packages on some hosts.
	ActionPurged    = "purged"    // A run of `os patch` removed old kernels from a host. Change.Software lists their packages.
	ActionRepaired  = "repaired"  // A stored script was missing or altered, and a new plan brought its true text.
	ActionRestored  = "restored"  // alsbot started with an older or empty store.
)

// ActionSnapshot is the action of the last entry that a snapshot holds.
const ActionSnapshot = "snapshot"

// Note appends an entry that decides nothing about a run, though it may name one. The caller sets By, Action, Run, Cluster and
// Detail. A long Detail is cut.
func Note(tx store.Tx, entry Entry) error {
	entry.Detail = Cut(entry.Detail, maxDetailBytes)
	return Append(tx, entry)
}

// maxDetailBytes is the maximum length of a note's detail, in bytes.
const maxDetailBytes = 2000

// Cut shortens a text to at most maxBytes bytes, without splitting a character, and then marks the cut with an ellipsis.
func Cut(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}

// Append adds an entry to the hash chain. It sets the entry's number, time, form and hashes, and replaces invalid UTF-8 in its texts.
func Append(tx store.Tx, entry Entry) error {
	head, err := lastHead(tx)
	if err != nil {
		return err
	}

	entry.Seq = head.Seq + 1
	entry.Prev = head.Hash
	entry.At = time.Now().UTC().Round(0)
	makeValid(&entry.By.ID, &entry.By.Handle, &entry.Action, &entry.Run, &entry.Cluster, &entry.Detail)
	if entry.Change != nil {
		entry.Change = entry.Change.valid()
	}
	if entry.Run != "" {
		entry.Form = DigestForm
	}

	unhashed, err := json.Marshal(entry)
	if err != nil {
		return fmt.Errorf("hashing audit entry %d: %w", entry.Seq, err)
	}

	// The hash is inserted into the very bytes that it covers, which have an empty Hash.
	hashed := bytes.Replace(unhashed, []byte(`"hash":"`), []byte(`"hash":"`+HexSum(unhashed)), 1)
	return tx.Put(Bucket.Name, auditKey(entry.Seq), hashed)
}

// lastHead returns the number and the hash of the log's last entry, to which the next entry is chained. For speed, it takes the number
// from the entry's key and the hash from its bytes. It decodes the entry only if it doesn't look like those that alsbot writes.
func lastHead(tx store.Tx) (AuditHead, error) {
	var head AuditHead
	if err := tx.Scan(Bucket.Name, "", "", newestFirst, func(key string, raw []byte) bool {
		seq, err := strconv.ParseUint(key, 16, 64)
		if err == nil && bytes.HasPrefix(raw, fmt.Appendf(nil, `{"seq":%d,`, seq)) {
			head = AuditHead{Seq: seq, Hash: Field(raw, "hash")}
		}
		return false
	}); err != nil {
		return AuditHead{}, err
	}
	if len(head.Hash) == hex.EncodedLen(sha256.Size) {
		return head, nil
	}

	last, err := LastEntry(tx)
	if err != nil {
		return AuditHead{}, err
	}
	return last.Head(), nil
}

// LastEntry returns the newest entry, or the zero Entry if the log is empty.
func LastEntry(tx store.Tx) (last Entry, err error) {
	err = EachEntry(tx, func(entry Entry) bool {
		last = entry
		return false
	})
	return last, err
}

// auditKey renders a sequence number as a key that sorts by the number.
func auditKey(seq uint64) string { return fmt.Sprintf("%016x", seq) }

// HexSum returns the SHA-256 of b in hex.
func HexSum(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
