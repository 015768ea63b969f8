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

// Verified describes what VerifyAudit has found intact.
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
		if err := tx.Scan(auditlog.Bucket.Name, "", "", false, v.link); err != nil || v.broken {
			return err // After a break in the chain, nothing can be verified.
		}
		why, err := head.LackedBy(tx, v.last)
		if why != "" {
			v.complain("the log doesn't have the given head: %s", why)
		}
		return errors.Join(err, v.records(tx))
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

// verifier is one reading of the log and of the records.
type verifier struct {
	Verified
	last       auditlog.Entry            // last is the end of the intact part of the chain.
	broken     bool                      // broken is true if the entry after last is damaged.
	newest     map[string]auditlog.Entry // newest has the newest decision about each run.
	complaints []string
}

func (v *verifier) complain(format string, args ...any) {
	v.complaints = append(v.complaints, fmt.Sprintf(format, args...))
}

// link checks the next entry byte by byte, and reports whether the chain is still intact.
func (v *verifier) link(key string, raw []byte) bool {
	en, err := v.last.Head().Next(key, raw)
	v.broken = err != nil
	if v.broken {
		v.complain("%v", err)
		return false
	}
	v.last = en
	v.decision(en)
	return true
}

// decision follows the digest of a run from one entry to the next.
func (v *verifier) decision(en auditlog.Entry) {
	// Covers is the run's digest. The first release, whose entries have Form 0, recorded decisions without it.
	if en.Run == "" || en.Form != 0 && en.Covers == "" {
		return // A note has no digest.
	}
	if before := v.newest[en.Run]; before.Covers != "" && en.Covers != "" && en.Was != before.Covers {
		v.complain("run %s: its record was changed between audit entry %d (%s) and entry %d (%s)",
			en.Run, before.Seq, auditlog.Describe(before), en.Seq, auditlog.Describe(en))
	}

	v.newest[en.Run] = auditlog.Entry{Seq: en.Seq, At: en.At, Action: en.Action, Covers: en.Covers}
	if en.Action == auditlog.ActionRemoved {
		delete(v.newest, en.Run)
	}
}

// records compares every record with the newest entry about it.
func (v *verifier) records(tx store.Tx) error {
	err := tx.Scan(records.Name, "", "", false, func(id string, raw []byte) bool {
		if err := v.record(tx, id, raw); err != nil {
			v.complain("run %s: %v", id, err)
		}
		delete(v.newest, id)
		return true
	})
	if err != nil {
		return err
	}

	for _, id := range slices.Sorted(maps.Keys(v.newest)) {
		if en := v.newest[id]; en.Covers != "" {
			v.complain("run %s: its record is gone since audit entry %d (%s), and retention didn't remove it",
				id, en.Seq, auditlog.Describe(en))
		}
	}

	return tx.Scan(approvals.Name, "", "", false, func(id string, _ []byte) bool {
		if run, err := tx.Get(records.Name, id); run == nil || err != nil {
			v.complain("run %s: it has an approval request and no record", id)
		}
		return true
	})
}

// record counts a record, or returns what is wrong with it.
func (v *verifier) record(tx store.Tx, id string, raw []byte) error {
	var outline packedRun
	if err := json.Unmarshal(raw, &outline); err != nil {
		return fmt.Errorf("its record can't be read: %w", err)
	}

	r, err := complete(tx, outline)
	if err != nil {
		return fmt.Errorf("its record can't be read: %w", err)
	}

	en, logged := v.newest[id]
	switch digest, err := digestOf(tx, r); {
	case err != nil:
		return err
	case !logged:
		return errors.New("its record exists, but the audit log has no entry for it, or says that retention removed it")
	case r.damagedScript() != "":
		return errors.New(r.damagedScript())
	case en.Covers == "" && r.ID == id: // The entry comes from a release without digests.
		v.Earlier++
	case en.Covers == digest:
		v.Runs++
	default:
		return fmt.Errorf("its record was changed after audit entry %d (%s)", en.Seq, auditlog.Describe(en))
	}

	return nil
}
