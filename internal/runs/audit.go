package runs

import (
	"bytes"
	"unicode/utf8"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Record appends a decision about a run, such as an approval, to the audit log. Call it in the transaction that makes the decision.
// The entry contains a digest of the run's record, so that later edits can be detected. Inside Ledger.Transition of the same run,
// the entry is written last, so its digest includes everything that the transition changes.
func Record(tx store.Tx, by Principal, action, run, detail string) error {
	entry := auditlog.Entry{By: by, Action: action, Detail: detail}
	// A transition wraps its transaction in a revision, which writes the entries once the record is stored.
	if rev, ok := tx.(*revision); ok && rev.run == run {
		rev.decisions = append(rev.decisions, entry)
		return nil
	}

	rev := &revision{Tx: tx, run: run, decisions: []auditlog.Entry{entry}}
	return rev.close(by)
}

// recordAsked appends the first audit entry of a run that was just stored, which says who requested what. The entry contains a digest
// of the run in its stored form, so Record reads the run back. A run that has no plan or steps yet equals its stored form, and so
// needn't be decoded again, unless the JSON encoder replaced invalid UTF-8 in it.
func recordAsked(tx store.Tx, r *Run) error {
	raw, err := tx.Get(records.Name, r.ID)
	if err != nil {
		return err
	}

	isOnlyRequest := r.Plan == nil && r.Verdict == nil && len(r.Steps) == 0
	hasReplacedText := bytes.Contains(raw, []byte(`\ufffd`)) || bytes.ContainsRune(raw, utf8.RuneError)
	if !isOnlyRequest || hasReplacedText {
		return Record(tx, r.By, auditlog.ActionAsked, r.ID, r.Text)
	}

	rev := revision{Tx: tx, run: r.ID, decisions: []auditlog.Entry{{By: r.By, Action: auditlog.ActionAsked, Detail: r.Text}}}
	return rev.closeWith(*r, r.By)
}

// revision is a transaction that changes one run. It collects the run's audit entries, and appends them after the record is written.
type revision struct {
	store.Tx
	run          string
	digestBefore string // digestBefore is the run's digest before the change.
	decisions    []auditlog.Entry
}

// revise lets fn change the stored run r and its approval, and then writes the audit entries that fn recorded. If the run's digest
// changed and fn recorded nothing, revise writes an entry of its own, in the name of by.
func revise(tx store.Tx, r Run, by Principal, fn func(tx store.Tx) error) error {
	digestBefore, err := digestOf(tx, r)
	if err != nil {
		return err
	}

	rev := &revision{Tx: tx, run: r.ID, digestBefore: digestBefore}
	if err := fn(rev); err != nil {
		return err
	}
	return rev.close(by)
}

// close reads the run from the store, and appends the collected entries to the audit log. See closeWith.
func (rev *revision) close(by Principal) error {
	r, err := getExisting(rev.Tx, rev.run)
	if err != nil {
		return err
	}
	return rev.closeWith(r, by)
}

// closeWith appends the collected entries to the audit log, each with the run's digest before and after. r must be the run as the
// store would return it. If the digest changed without any entry, closeWith adds one in the name of by.
func (rev *revision) closeWith(r Run, by Principal) error {
	digest, err := digestOf(rev.Tx, r)
	if err != nil {
		return err
	}

	if digest != rev.digestBefore && len(rev.decisions) == 0 {
		rev.decisions = []auditlog.Entry{{By: by, Action: auditlog.ActionChanged}}
	}

	for _, entry := range rev.decisions {
		entry.Run = r.ID
		entry.Cluster = r.Request.Cluster
		entry.Was = rev.digestBefore
		entry.Covers = digest
		// The entries for a run's start and end also get details, such as the command and its approvers.
		if entry.Change, err = auditDetails(rev.Tx, r, entry.Action); err != nil {
			return err
		}

		// The entry for a new state has that state as its action.
		isEndOfRun := r.State.Final() && entry.Action == string(r.State)
		// The entries about removed kernels and installed packages come just before the entry of the run's end.
		if isEndOfRun {
			if err := notePurged(rev.Tx, r); err != nil {
				return err
			}
			if err := noteInstalled(rev.Tx, r); err != nil {
				return err
			}
		}

		if err := auditlog.Append(rev.Tx, entry); err != nil {
			return err
		}

		rev.digestBefore = digest
	}

	return nil
}
