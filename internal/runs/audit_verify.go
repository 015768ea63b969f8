package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Verified describes what VerifyAudit found intact.
type Verified struct {
	Entries uint64             `json:"entries"`
	Head    auditlog.AuditHead `json:"head"`    // Head is the newest entry.
	Runs    int                `json:"runs"`    // Runs counts the records that match their newest entries.
	Earlier int                `json:"earlier"` // Earlier counts the runs whose entries come from a version without digests.
}

// VerifyAudit checks the hash chain of the audit log, and compares the records of runs and approvals with it. The error names the
// first entry that was changed, removed or inserted. If the chain is intact, it names the runs whose records were tampered with. If
// head is not zero, the log must contain exactly that entry.
func VerifyAudit(ctx context.Context, st store.Store, head auditlog.AuditHead) (Verified, error) {
	v := verifier{newest: map[string]auditlog.Entry{}}
	err := st.View(ctx, func(tx store.Tx) error {
		if err := tx.Scan(auditlog.Bucket.Name, "", "", false, v.checkLink); err != nil {
			return err
		}
		if v.broken { // After a break in the chain, nothing can be verified.
			return nil
		}

		// why is empty if the log contains the entry that head identifies.
		why, err := head.LackedBy(tx, v.last)
		if why != "" {
			v.complain("the log doesn't have the given head: %s", why)
		}
		// The records are checked even if the head can't be read, so that the operator sees every problem at once.
		return errors.Join(err, v.checkRecords(tx))
	})

	v.Entries = v.last.Seq
	v.Head = v.last.Head()
	if len(v.complaints) == 0 {
		return v.Verified, err
	}

	if more := len(v.complaints) - maxComplaints; more > 0 {
		v.complaints = append(v.complaints[:maxComplaints], fmt.Sprintf("and %d more", more))
	}

	v.complain("Keep the store as it is (`alsbot snapshot FILE`), and compare it with an earlier snapshot or export")
	return v.Verified, errors.Join(err, errors.New(strings.Join(v.complaints, "\n")))
}

// maxComplaints is how many complaints are printed.
const maxComplaints = 20

// verifier is the state of one check of the audit log and of the records.
type verifier struct {
	Verified
	last       auditlog.Entry            // last is the end of the intact part of the chain.
	broken     bool                      // broken is true if the entry after last is damaged.
	newest     map[string]auditlog.Entry // newest contains the newest decision about each run.
	complaints []string
}

func (v *verifier) complain(format string, args ...any) {
	v.complaints = append(v.complaints, fmt.Sprintf(format, args...))
}

// checkLink checks the next entry of the audit log byte by byte, and reports whether the hash chain is still intact.
// It is a callback for Tx.Scan.
func (v *verifier) checkLink(key string, raw []byte) bool {
	entry, err := v.last.Head().Next(key, raw)
	if err != nil {
		v.broken = true
		v.complain("%v", err)
		return false
	}

	v.last = entry
	v.followDigest(entry)
	return true
}

// followDigest detects an edit of a run's record between two audit entries. Each entry has the digest of the record before it (Was)
// and after it (Covers). Was must equal Covers of the previous entry about the same run. The entry then becomes the run's newest.
func (v *verifier) followDigest(entry auditlog.Entry) {
	// A note decides nothing, and has no digest. The first release, whose entries have Form 0, also recorded decisions without one.
	isNote := entry.Form != 0 && entry.Covers == ""
	if entry.Run == "" || isNote {
		return
	}

	before := v.newest[entry.Run]
	bothHaveDigests := before.Covers != "" && entry.Covers != ""
	if bothHaveDigests && entry.Was != before.Covers {
		v.complain("run %s: its record was changed between audit entry %d (%s) and entry %d (%s)",
			entry.Run, before.Seq, auditlog.Describe(before), entry.Seq, auditlog.Describe(entry))
	}

	v.newest[entry.Run] = auditlog.Entry{Seq: entry.Seq, At: entry.At, Action: entry.Action, Covers: entry.Covers}
	if entry.Action == auditlog.ActionRemoved {
		delete(v.newest, entry.Run)
	}
}

// checkRecords compares the record of every run with the newest audit entry about it. It also complains about entries whose record
// is gone, and about approvals without a run.
func (v *verifier) checkRecords(tx store.Tx) error {
	err := tx.Scan(records.Name, "", "", false, func(id string, raw []byte) bool {
		if err := v.checkRecord(tx, id, raw); err != nil {
			v.complain("run %s: %v", id, err)
		}
		delete(v.newest, id)
		return true
	})
	if err != nil {
		return err
	}

	// The scan removed each run that has a record from v.newest.
	for _, id := range slices.Sorted(maps.Keys(v.newest)) {
		// Covers is the record's digest. The entries of the first release have none, and don't count here.
		if entry := v.newest[id]; entry.Covers != "" {
			v.complain("run %s: its record is gone since audit entry %d (%s), and retention didn't remove it",
				id, entry.Seq, auditlog.Describe(entry))
		}
	}

	return tx.Scan(approvals.Name, "", "", false, func(id string, _ []byte) bool {
		if run, err := tx.Get(records.Name, id); run == nil || err != nil {
			v.complain("run %s: it has an approval request and no record", id)
		}
		return true
	})
}

// checkRecord compares one stored run with its newest audit entry. It counts an intact record, or returns what is wrong with it.
func (v *verifier) checkRecord(tx store.Tx, id string, raw []byte) error {
	var outline packedRun
	if err := json.Unmarshal(raw, &outline); err != nil {
		return fmt.Errorf("its record can't be read: %w", err)
	}

	r, err := complete(tx, outline)
	if err != nil {
		return fmt.Errorf("its record can't be read: %w", err)
	}

	digest, err := digestOf(tx, r)
	if err != nil {
		return err
	}

	entry, isLogged := v.newest[id]
	switch {
	case !isLogged:
		return errors.New("its record exists, but the audit log has no entry for it, or says that retention removed it")
	case r.damagedScript() != "":
		return errors.New(r.damagedScript())
	case entry.Covers == "" && r.ID == id: // The entry comes from a release without digests.
		v.Earlier++
	case entry.Covers == digest:
		v.Runs++
	default:
		return fmt.Errorf("its record was changed after audit entry %d (%s)", entry.Seq, auditlog.Describe(entry))
	}

	return nil
}
