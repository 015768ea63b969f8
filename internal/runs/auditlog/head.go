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

// LackedBy says why a log that ends with last doesn't have the entry that h names; "" if it does.
func (h AuditHead) LackedBy(tx store.Tx, last Entry) (string, error) {
	if h.Seq > last.Seq {
		return fmt.Sprintf("the store is older. Its log ends at entry %d (%s) and doesn't have entry %d",
			last.Seq, Describe(last), h.Seq), nil
	}
	en, _, err := Bucket.Get(tx, auditKey(h.Seq))
	if err != nil || en.Hash == h.Hash {
		return "", err
	}
	return fmt.Sprintf("it is a different store, or it was rewritten. Entry %d of its log (%s) has another hash", h.Seq, Describe(en)), nil
}

// Next decodes the stored entry that comes after this head, and checks it byte by byte. The error says how the chain is broken there.
// The entry is returned in that case too, as far as it can be read.
func (h AuditHead) Next(key string, raw []byte) (en Entry, _ error) {
	n := h.Seq + 1
	err := json.Unmarshal(raw, &en)
	switch {
	case err != nil:
		return en, fmt.Errorf("audit entry %d can't be read: %w", n, err)
	case en.Seq != n || key != auditKey(n):
		return en, fmt.Errorf("audit entry %d is missing: entry %d stands in its place", n, en.Seq)
	case en.Prev != h.Hash:
		return en, fmt.Errorf("audit entry %d (%s) does not follow from entry %d: one of the two was changed", n, Describe(en), n-1)
	case en.Hash != HexSum(bytes.Replace(raw, []byte(`"hash":"`+en.Hash), []byte(`"hash":"`), 1)):
		return en, fmt.Errorf("audit entry %d (%s) was changed after it was written", n, Describe(en))
	}

	return en, nil
}

// Describe says which decision an entry is, and when it was made.
func Describe(en Entry) string { return en.Action + ", " + en.At.Format(time.RFC3339) }
