package runs

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"alsbot/store"
)

var audit = store.Bucket[Entry]{Name: "audit"} // The key is the sequence number.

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
	// Form is digestForm. It is 0 in entries that name no run, and in those of the first release, which had no digests.
	Form int    `json:"form,omitempty"`
	Prev string `json:"prev"` // Prev is the Hash of the previous entry, or "" in the first entry.
	Hash string `json:"hash"` // Hash is the hex SHA-256 of this entry's JSON with an empty Hash.
}

// Head returns the head of a log that ends with this entry.
func (en Entry) Head() AuditHead { return AuditHead{en.Seq, en.Hash} }

// The actions that this package looks for in the log.
const (
	actionAsked   = "asked"   // This is the first entry of every run.
	actionChanged = "changed" // The record's digest changed without a recorded decision.
	actionRefused = "refused" // A command or a button press was refused, and nothing changed.
	actionRemoved = "removed" // Retention removed the record.
	actionRenamed = "renamed" // The run's cluster was renamed.

	actionRestored = "restored" // alsbot started with an older or empty store.
)

// ActionSnapshot is the action of the last entry that a snapshot holds.
const ActionSnapshot = "snapshot"

// Record appends a decision about a run to the audit log, in the transaction that makes the decision. Within a transition of that
// run, the entry covers everything that the transition changes.
func Record(tx store.Tx, by Principal, action, run, detail string) error {
	en := Entry{By: by, Action: action, Detail: detail}
	if rev, ok := tx.(*revision); ok && rev.run == run {
		rev.decisions = append(rev.decisions, en)
		return nil
	}
	return (&revision{Tx: tx, run: run, decisions: []Entry{en}}).close(by)
}

// recordAsked appends the first entry of a run that has just been stored. The digest covers the stored form. A bare request has
// that form already, unless storing has replaced invalid UTF-8, so it needn't be decoded again.
func recordAsked(tx store.Tx, r *Run) error {
	raw, err := tx.Get(records.Name, r.ID)
	if err != nil {
		return err
	}
	bare := r.Plan == nil && r.Verdict == nil && len(r.Steps) == 0
	if !bare || bytes.Contains(raw, []byte(`\ufffd`)) || bytes.ContainsRune(raw, utf8.RuneError) {
		return Record(tx, r.By, actionAsked, r.ID, r.Text)
	}
	rev := revision{Tx: tx, run: r.ID, decisions: []Entry{{By: r.By, Action: actionAsked, Detail: r.Text}}}
	return rev.closeWith(*r, r.By)
}

// Note appends an entry that decides nothing about a run, though it may name
// one. The caller sets By, Action, Run, Cluster and Detail.
func Note(tx store.Tx, en Entry) error {
	en.Detail = cut(en.Detail, maxDetailBytes)
	return appendEntry(tx, en)
}

// maxDetailBytes is the maximum length of a note's detail, in bytes.
const maxDetailBytes = 2000

func cut(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}

// revision is a transaction that changes one run. It holds the decisions back until the record is written.
type revision struct {
	store.Tx
	run       string
	was       string // was is the run's digest before the change.
	decisions []Entry
}

// revise lets fn change the stored run r and its approval, and then writes the entries that fn has recorded. If the digest changes
// and fn has recorded nothing, revise writes an entry of its own.
func revise(tx store.Tx, r Run, by Principal, fn func(tx store.Tx) error) error {
	was, err := digestOf(tx, r)
	if err != nil {
		return err
	}
	rev := &revision{Tx: tx, run: r.ID, was: was}
	if err := fn(rev); err != nil {
		return err
	}
	return rev.close(by)
}

func (rev *revision) close(by Principal) error {
	r, err := must(rev.Tx, rev.run)
	if err != nil {
		return err
	}
	return rev.closeWith(r, by)
}

// closeWith is close for a caller that has the run as the store would return it.
func (rev *revision) closeWith(r Run, by Principal) error {
	now, err := digestOf(rev.Tx, r)
	if err != nil {
		return err
	}
	if now != rev.was && len(rev.decisions) == 0 {
		rev.decisions = []Entry{{By: by, Action: actionChanged}}
	}
	for _, en := range rev.decisions {
		en.Run, en.Cluster, en.Was, en.Covers = r.ID, r.Request.Cluster, rev.was, now
		if err := appendEntry(rev.Tx, en); err != nil {
			return err
		}
		rev.was = now
	}
	return nil
}

// appendEntry adds an entry to the chain.
func appendEntry(tx store.Tx, en Entry) error {
	head, err := lastHead(tx)
	if err != nil {
		return err
	}
	en.Seq, en.Prev, en.At = head.Seq+1, head.Hash, time.Now().UTC().Round(0)
	for _, s := range []*string{&en.By.ID, &en.By.Handle, &en.Action, &en.Run, &en.Cluster, &en.Detail} {
		// With valid UTF-8, an exported entry keeps its hash when it is decoded and encoded again.
		*s = strings.ToValidUTF8(*s, "\uFFFD")
	}
	if en.Run != "" {
		en.Form = digestForm
	}
	unhashed, err := json.Marshal(en)
	if err != nil {
		return fmt.Errorf("hashing audit entry %d: %w", en.Seq, err)
	}
	return tx.Put(audit.Name, auditKey(en.Seq), bytes.Replace(unhashed, []byte(`"hash":"`), []byte(`"hash":"`+hexSum(unhashed)), 1))
}

// lastHead returns the head of the log without decoding its last entry, unless that entry is unlike those that alsbot writes.
func lastHead(tx store.Tx) (head AuditHead, err error) {
	err = tx.Scan(audit.Name, "", "", true, func(key string, raw []byte) bool {
		if seq, bad := strconv.ParseUint(key, 16, 64); bad == nil && bytes.HasPrefix(raw, fmt.Appendf(nil, `{"seq":%d,`, seq)) {
			head = AuditHead{seq, field(raw, "hash")}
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
