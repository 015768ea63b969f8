package auditlog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode"

	"alsbot/store"
)

// EachEntry calls fn with the entries of the audit log, newest first, until fn
// returns false.
func EachEntry(tx store.Tx, fn func(Entry) bool) error {
	return Bucket.Scan(tx, store.Range{Reverse: true}, func(_ string, en Entry) bool { return fn(en) })
}

// Field returns the first field with this name of a stored record, without decoding the others. The value must be a string that
// needs no escapes. Free text can't be mistaken for a field, because JSON escapes its quotes.
func Field(raw []byte, name string) string {
	_, value, _ := bytes.Cut(raw, []byte(`"`+name+`":"`))
	value, _, _ = bytes.Cut(value, []byte(`"`))
	return string(value)
}

// OfRenaming reports whether an entry records the rename of a cluster for one run. A single entry records the same for the cluster.
func (en Entry) OfRenaming() bool { return en.Action == ActionRenamed && en.Run != "" }

// EntriesOf returns the newest entries about a run, oldest first. It returns no more than most, and older reports that there are
// more.
func EntriesOf(tx store.Tx, run string, most int) (list []Entry, older bool, err error) {
	needle := []byte(`"run":"` + run + `"`) // Searching the raw bytes avoids decoding the entries of other runs.
	var bad error
	err = tx.Scan(Bucket.Name, "", "", true, func(_ string, raw []byte) bool {
		if !bytes.Contains(raw, needle) {
			return true
		}

		var en Entry
		bad = json.Unmarshal(raw, &en)
		older = len(list) == most
		if bad != nil || older {
			return false
		}

		list = append([]Entry{en}, list...)
		return en.Action != ActionAsked
	})

	return list, older, errors.Join(err, bad)
}

// exportAtOnce is how many bytes ExportAudit reads in one transaction, so that a slow reader doesn't keep a transaction open.
const exportAtOnce = 256 << 10

// ExportAudit writes the audit log as JSON Lines. Each entry has its hash, so the chain can be checked elsewhere. Entries that are
// added during the export may be missing.
func ExportAudit(ctx context.Context, st store.Store, w io.Writer) error {
	for from := ""; ; {
		var page bytes.Buffer
		err := st.View(ctx, func(tx store.Tx) error {
			return tx.Scan(Bucket.Name, "", from, false, func(key string, raw []byte) bool {
				page.Write(append(oneLine(raw), '\n'))
				from = key + "\x00"
				return page.Len() < exportAtOnce
			})
		})
		if err != nil || page.Len() == 0 {
			return err
		}
		if _, err := page.WriteTo(w); err != nil {
			return fmt.Errorf("writing the audit log: %w", err)
		}
	}
}

// oneLine returns an entry as one line that is harmless on a terminal and
// decodes to the same. Control characters can only be in its strings; a line
// feed can only be in an entry that is damaged.
func oneLine(raw []byte) []byte {
	var b bytes.Buffer
	for _, r := range string(raw) {
		switch {
		case r == '\n':
			b.WriteByte(' ')
		case r >= 0x7f && r < 0xa0 || r < 0x10000 && unicode.Is(unicode.Cf, r):
			_, _ = fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}

	return b.Bytes()
}

// HeadOf returns the head of an exported log from its last line.
func HeadOf(line []byte) (AuditHead, error) {
	var en Entry
	if err := json.Unmarshal(line, &en); err != nil {
		return AuditHead{}, fmt.Errorf("the last entry of the audit log can't be read: %w", err)
	}
	return en.Head(), nil
}
