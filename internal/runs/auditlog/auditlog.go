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

// DigestForm is the version of the formula for the digest of a run.
const DigestForm = 1

// Entry is one link in the hash chain of the audit log. The hash covers the stored bytes, so fields can be added or removed without
// breaking older entries.
type Entry struct {
	Seq     uint64    `json:"seq"`
	At      time.Time `json:"at"`
	By      Principal `json:"by"`
	Action  string    `json:"action"` // asked, a state, approved, refused, paused, started, removed, …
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
func (en Entry) Head() AuditHead { return AuditHead{en.Seq, en.Hash} }

// The actions that alsbot looks for in the log.
const (
	ActionAsked   = "asked"   // This is the first entry of every run.
	ActionChanged = "changed" // The record's digest changed without a recorded decision.
	ActionRefused = "refused" // A command or a button press was refused, and nothing changed.
	ActionRemoved = "removed" // Retention removed the record.
	ActionRenamed = "renamed" // The run's cluster was renamed.

	ActionInstalled = "installed" // A run of `os patch` has installed packages on some hosts.
	ActionPurged    = "purged"    // A run of `os patch` has removed old kernels from a host. Change.Software has their packages.
	ActionRepaired  = "repaired"  // A stored script was missing or altered, and a new plan has brought its true text.
	ActionRestored  = "restored"  // alsbot started with an older or empty store.
)

// ActionSnapshot is the action of the last entry that a snapshot holds.
const ActionSnapshot = "snapshot"

// Note appends an entry that decides nothing about a run, though it may name
// one. The caller sets By, Action, Run, Cluster and Detail.
func Note(tx store.Tx, en Entry) error {
	en.Detail = Cut(en.Detail, maxDetailBytes)
	return Append(tx, en)
}

// maxDetailBytes is the maximum length of a note's detail, in bytes.
const maxDetailBytes = 2000

// Cut shortens a text to a number of bytes, and marks the cut.
func Cut(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}

// Append adds an entry to the chain.
func Append(tx store.Tx, en Entry) error {
	head, err := lastHead(tx)
	if err != nil {
		return err
	}

	en.Seq = head.Seq + 1
	en.Prev = head.Hash
	en.At = time.Now().UTC().Round(0)
	makeValid(&en.By.ID, &en.By.Handle, &en.Action, &en.Run, &en.Cluster, &en.Detail)
	if en.Change != nil {
		en.Change = en.Change.valid()
	}
	if en.Run != "" {
		en.Form = DigestForm
	}

	unhashed, err := json.Marshal(en)
	if err != nil {
		return fmt.Errorf("hashing audit entry %d: %w", en.Seq, err)
	}
	return tx.Put(Bucket.Name, auditKey(en.Seq), bytes.Replace(unhashed, []byte(`"hash":"`), []byte(`"hash":"`+HexSum(unhashed)), 1))
}

// lastHead returns the head of the log without decoding its last entry, unless that entry is unlike those that alsbot writes.
func lastHead(tx store.Tx) (head AuditHead, err error) {
	err = tx.Scan(Bucket.Name, "", "", true, func(key string, raw []byte) bool {
		if seq, bad := strconv.ParseUint(key, 16, 64); bad == nil && bytes.HasPrefix(raw, fmt.Appendf(nil, `{"seq":%d,`, seq)) {
			head = AuditHead{seq, Field(raw, "hash")}
		}
		return false
	})
	if err != nil || len(head.Hash) == 2*sha256.Size {
		return head, err
	}

	last, err := LastEntry(tx)
	return last.Head(), err
}

// LastEntry returns the newest entry, the zero Entry if there is none.
func LastEntry(tx store.Tx) (last Entry, err error) {
	err = EachEntry(tx, func(en Entry) bool {
		last = en
		return false
	})
	return last, err
}

func auditKey(seq uint64) string { return fmt.Sprintf("%016x", seq) }

// HexSum returns the SHA-256 of b in hex.
func HexSum(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
