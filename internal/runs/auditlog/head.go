package auditlog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"time"

	"alsbot/store"
)

// AuditHead identifies an entry of the audit log by its number and hash. If a head is kept elsewhere, nobody can rewrite the log up
// to that entry without being noticed. The zero value identifies no entry.
type AuditHead struct {
	Seq  uint64 `json:"seq"`
	Hash string `json:"hash"`
}

// String returns the head as SEQ:HASH, which ParseHead reads.
func (h AuditHead) String() string { return fmt.Sprintf("%d:%s", h.Seq, h.Hash) }

var headForm = regexp.MustCompile(`^([1-9][0-9]{0,18}):([0-9a-f]{64})$`)

// ParseHead reads a head in the form SEQ:HASH.
func ParseHead(text string) (AuditHead, error) {
	match := headForm.FindStringSubmatch(text)
	if match == nil {
		return AuditHead{}, fmt.Errorf("%q is not the head of an audit log: write SEQ:HASH, as `alsbot audit verify` prints it", text)
	}

	seq, err := strconv.ParseUint(match[1], 10, 64)
	if err != nil {
		return AuditHead{}, err
	}
	return AuditHead{Seq: seq, Hash: match[2]}, nil
}

// LackedBy checks that the audit log contains the entry that h identifies by its number and hash. last is the log's last entry.
// It returns a clause that says why the log lacks the entry, or "" if the log contains it. The zero h is in every log.
func (h AuditHead) LackedBy(tx store.Tx, last Entry) (string, error) {
	if h.Seq > last.Seq {
		return fmt.Sprintf("the store is older. Its log ends at entry %d (%s) and doesn't have entry %d",
			last.Seq, Describe(last), h.Seq), nil
	}

	entry, _, err := Bucket.Get(tx, auditKey(h.Seq))
	if err != nil || entry.Hash == h.Hash {
		return "", err
	}
	return fmt.Sprintf("it is a different store, or it was rewritten. Entry %d of its log (%s) has another hash",
		h.Seq, Describe(entry)), nil
}

// Next checks one link of the audit log's hash chain. h is the number and hash of an entry, and key and raw are the stored entry that
// follows it. The error says how the chain is broken there. The decoded entry is returned in that case too, as far as it can be read.
func (h AuditHead) Next(key string, raw []byte) (Entry, error) {
	seq := h.Seq + 1
	var entry Entry
	if err := json.Unmarshal(raw, &entry); err != nil {
		return entry, fmt.Errorf("audit entry %d can't be read: %w", seq, err)
	}

	if entry.Seq != seq || key != auditKey(seq) {
		return entry, fmt.Errorf("audit entry %d is missing: entry %d stands in its place", seq, entry.Seq)
	}
	if entry.Prev != h.Hash {
		return entry, fmt.Errorf("audit entry %d (%s) does not follow from entry %d: one of the two was changed",
			seq, Describe(entry), seq-1)
	}

	// The hash covers the stored bytes with an empty Hash.
	unhashed := bytes.Replace(raw, []byte(`"hash":"`+entry.Hash), []byte(`"hash":"`), 1)
	if entry.Hash != HexSum(unhashed) {
		return entry, fmt.Errorf("audit entry %d (%s) was changed after it was written", seq, Describe(entry))
	}

	return entry, nil
}

// Describe returns an entry's action and time, by which error messages identify the entry.
func Describe(entry Entry) string { return entry.Action + ", " + entry.At.Format(time.RFC3339) }
