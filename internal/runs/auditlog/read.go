package auditlog

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"unicode"

	"alsbot/store"
)

// EachEntry calls fn with the entries of the audit log, newest first, until fn returns false.
func EachEntry(tx store.Tx, fn func(Entry) bool) error {
	return Bucket.Scan(tx, store.Range{Reverse: true}, func(_ string, entry Entry) bool { return fn(entry) })
}

// Field returns the first field with this name of a stored record, without decoding the others. The value must be a string that
// needs no escapes. Free text can't be mistaken for a field, because JSON escapes its quotes.
func Field(raw []byte, name string) string {
	_, value, _ := bytes.Cut(raw, []byte(`"`+name+`":"`))
	value, _, _ = bytes.Cut(value, []byte(`"`))
	return string(value)
}

// OfRenaming reports whether an entry records that one run was changed because its cluster was renamed. Besides those entries, a
// single entry without a run records the rename itself.
func (e Entry) OfRenaming() bool { return e.Action == ActionRenamed && e.Run != "" }

// EntriesOf returns the newest entries about a run, oldest first, and at most `most` of them. hasOlder is true if there are more.
func EntriesOf(tx store.Tx, run string, most int) (entries []Entry, hasOlder bool, err error) {
	needle := []byte(`"run":"` + run + `"`) // Searching the raw bytes avoids decoding the entries of other runs.
	var decodeErr error
	if err := tx.Scan(Bucket.Name, "", "", newestFirst, func(_ string, raw []byte) bool {
		if !bytes.Contains(raw, needle) {
			return true
		}

		var entry Entry
		if decodeErr = json.Unmarshal(raw, &entry); decodeErr != nil {
			return false
		}
		if len(entries) == most {
			hasOlder = true
			return false
		}

		entries = slices.Insert(entries, 0, entry)
		return entry.Action != ActionAsked // ActionAsked is the first entry of a run.
	}); err != nil {
		return nil, false, err
	}

	return entries, hasOlder, decodeErr
}

// exportAtOnce is how many bytes ExportAudit reads in one transaction, so that a slow reader doesn't keep a transaction open.
const exportAtOnce = 256 << 10

// ExportAudit writes the audit log as JSON Lines. Each entry contains its hash, so the chain can be checked elsewhere. Entries that are
// added during the export may be missing.
func ExportAudit(ctx context.Context, st store.Store, w io.Writer) error {
	from := ""
	for {
		var page bytes.Buffer
		err := st.View(ctx, func(tx store.Tx) error {
			return tx.Scan(Bucket.Name, "", from, false, func(key string, raw []byte) bool {
				page.Write(append(oneLine(raw), '\n'))
				from = keyAfter(key)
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

// keyAfter returns the smallest key that sorts after key, from which the next scan continues.
func keyAfter(key string) string { return key + "\x00" }

// oneLine returns a stored entry as one line that is harmless on a terminal, and decodes to the same entry. Control characters can
// occur only in the entry's strings, where an escape means the same. A line feed can occur only in a damaged entry.
func oneLine(raw []byte) []byte {
	var line bytes.Buffer
	for _, r := range string(raw) {
		isControl := r >= 0x7f && r < 0xa0                      // JSON already escapes the control characters below the space.
		isInvisible := r < 0x10000 && unicode.Is(unicode.Cf, r) // A higher character wouldn't fit into the four digits of an escape.
		switch {
		case r == '\n':
			line.WriteByte(' ')
		case isControl || isInvisible:
			_, _ = fmt.Fprintf(&line, `\u%04x`, r)
		default:
			line.WriteRune(r)
		}
	}

	return line.Bytes()
}

// HeadOf returns the number and hash of the last entry of an exported audit log. line is the export's last line.
func HeadOf(line []byte) (AuditHead, error) {
	var entry Entry
	if err := json.Unmarshal(line, &entry); err != nil {
		return AuditHead{}, fmt.Errorf("the last entry of the audit log can't be read: %w", err)
	}
	return entry.Head(), nil
}
