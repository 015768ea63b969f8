package runs

import (
	"bytes"
	"unicode/utf8"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Record appends a decision about a run to the audit log, in the transaction that makes the decision. Within a transition of that
// run, the entry covers everything that the transition changes.
func Record(tx store.Tx, by Principal, action, run, detail string) error {
	en := auditlog.Entry{By: by, Action: action, Detail: detail}
	// A transition wraps its transaction in a revision, which writes the entries once the record is stored.
	if rev, ok := tx.(*revision); ok && rev.run == run {
		rev.decisions = append(rev.decisions, en)
		return nil
	}
	return (&revision{Tx: tx, run: run, decisions: []auditlog.Entry{en}}).close(by)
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
		return Record(tx, r.By, auditlog.ActionAsked, r.ID, r.Text)
	}
	rev := revision{Tx: tx, run: r.ID, decisions: []auditlog.Entry{{By: r.By, Action: auditlog.ActionAsked, Detail: r.Text}}}
	return rev.closeWith(*r, r.By)
}

// revision is a transaction that changes one run. It holds the decisions back until the record is written.
type revision struct {
	store.Tx
	run       string
	was       string // was is the run's digest before the change.
	decisions []auditlog.Entry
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
		rev.decisions = []auditlog.Entry{{By: by, Action: auditlog.ActionChanged}}
	}

	for _, en := range rev.decisions {
		en.Run = r.ID
		en.Cluster = r.Request.Cluster
		en.Was = rev.was
		en.Covers = now
		if en.Change, err = changeAt(rev.Tx, r, en.Action); err != nil {
			return err
		}

		if r.State.Final() && en.Action == string(r.State) {
			if err := notePurged(rev.Tx, r); err != nil {
				return err
			}
			if err := noteInstalled(rev.Tx, r); err != nil {
				return err
			}
		}

		if err := auditlog.Append(rev.Tx, en); err != nil {
			return err
		}

		rev.was = now
	}

	return nil
}
