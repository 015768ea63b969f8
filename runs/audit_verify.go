package runs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/store"
)

// AuditHead identifies an entry of the audit log by its number and hash. If a head is kept elsewhere, nobody can rewrite the log up
// to that entry without being noticed. The zero value identifies no entry.
type AuditHead struct {
	Seq  uint64 `json:"seq"`
	Hash string `json:"hash"`
}

func (h AuditHead) String() string { return fmt.Sprintf("%d:%s", h.Seq, h.Hash) }

var headForm = regexp.MustCompile(`^([1-9][0-9]{0,18}):([0-9a-f]{64})$`)

// ParseHead reads SEQ:HASH.
func ParseHead(text string) (AuditHead, error) {
	m := headForm.FindStringSubmatch(text)
	if m == nil {
		return AuditHead{}, fmt.Errorf("%q is not the head of an audit log: write SEQ:HASH, as `alsbot audit verify` prints it", text)
	}
	seq, err := strconv.ParseUint(m[1], 10, 64)
	return AuditHead{seq, m[2]}, err
}

// lackedBy says why a log that ends with last doesn't have the entry that h names; "" if it does.
func (h AuditHead) lackedBy(tx store.Tx, last Entry) (string, error) {
	if h.Seq > last.Seq {
		return fmt.Sprintf("the store is older. Its log ends at entry %d (%s) and doesn't have entry %d", last.Seq, at(last), h.Seq), nil
	}
	en, _, err := audit.Get(tx, auditKey(h.Seq))
	if err != nil || en.Hash == h.Hash {
		return "", err
	}
	return fmt.Sprintf("it is a different store, or it was rewritten. Entry %d of its log (%s) has another hash", h.Seq, at(en)), nil
}

// Verified describes what VerifyAudit has found intact.
type Verified struct {
	Entries uint64    `json:"entries"`
	Head    AuditHead `json:"head"`    // Head is the newest entry.
	Runs    int       `json:"runs"`    // Runs counts the records that match their newest entries.
	Earlier int       `json:"earlier"` // Earlier counts the runs whose entries come from a version without digests.
}

// VerifyAudit checks the hash chain of the audit log, and compares the records of runs and approvals with it. The error names the
// first entry that was changed, removed or inserted. If the chain is intact, it names the runs whose records were tampered with. If
// head is not zero, the log must contain exactly that entry.
func VerifyAudit(ctx context.Context, st store.Store, head AuditHead) (Verified, error) {
	v := verifier{newest: map[string]Entry{}}
	err := st.View(ctx, func(tx store.Tx) error {
		if err := tx.Scan(audit.Name, "", "", false, v.link); err != nil || v.broken {
			return err // After a break in the chain, nothing can be verified.
		}
		why, err := head.lackedBy(tx, v.last)
		if why != "" {
			v.complain("the log doesn't have the given head: %s", why)
		}
		return errors.Join(err, v.records(tx))
	})
	v.Entries, v.Head = v.last.Seq, v.last.Head()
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
	last       Entry            // last is the end of the intact part of the chain.
	broken     bool             // broken is true if the entry after last is damaged.
	newest     map[string]Entry // newest has the newest decision about each run.
	complaints []string
}

func (v *verifier) complain(format string, args ...any) {
	v.complaints = append(v.complaints, fmt.Sprintf(format, args...))
}

// link checks the next entry byte by byte, and reports whether the chain is still intact.
func (v *verifier) link(key string, raw []byte) bool {
	var en Entry
	switch n, err := v.last.Seq+1, json.Unmarshal(raw, &en); {
	case err != nil:
		v.complain("audit entry %d can't be read: %v", n, err)
	case en.Seq != n || key != auditKey(n):
		v.complain("audit entry %d is missing: entry %d stands in its place", n, en.Seq)
	case en.Prev != v.last.Hash:
		v.complain("audit entry %d (%s) does not follow from entry %d: one of the two was changed", n, at(en), n-1)
	case en.Hash != hexSum(bytes.Replace(raw, []byte(`"hash":"`+en.Hash), []byte(`"hash":"`), 1)):
		v.complain("audit entry %d (%s) was changed after it was written", n, at(en))
	default:
		v.last = en
		v.decision(en)
		return true
	}
	v.broken = true
	return false
}

// decision follows the digest of a run from one entry to the next.
func (v *verifier) decision(en Entry) {
	if en.Run == "" || en.Form != 0 && en.Covers == "" {
		return // A note has no digest.
	}
	if before := v.newest[en.Run]; before.Covers != "" && en.Covers != "" && en.Was != before.Covers {
		v.complain("run %s: its record was changed between audit entry %d (%s) and entry %d (%s)", en.Run, before.Seq, at(before), en.Seq, at(en))
	}
	v.newest[en.Run] = Entry{Seq: en.Seq, At: en.At, Action: en.Action, Covers: en.Covers}
	if en.Action == actionRemoved {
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
			v.complain("run %s: its record is gone since audit entry %d (%s), and retention didn't remove it", id, en.Seq, at(en))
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
	var r Run
	if err := json.Unmarshal(raw, &r); err != nil {
		return fmt.Errorf("its record can't be read: %w", err)
	}
	en, logged := v.newest[id]
	switch digest, err := digestOf(tx, r); {
	case err != nil:
		return err
	case !logged:
		return errors.New("its record exists, but the audit log has no entry for it, or says that retention removed it")
	case en.Covers == "" && r.ID == id:
		v.Earlier++
	case en.Covers == digest:
		v.Runs++
	default:
		return fmt.Errorf("its record was changed after audit entry %d (%s)", en.Seq, at(en))
	}
	return nil
}

// at says which decision an entry is, and when it was made.
func at(en Entry) string { return en.Action + ", " + en.At.Format(time.RFC3339) }
