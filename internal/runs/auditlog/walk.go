package auditlog

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"alsbot/store"
)

// Chain is what Walk found out about the hash chain.
type Chain struct {
	Entries uint64    // Entries counts all stored entries, also those after a break.
	Head    AuditHead // Head is the end of the intact part.
	Broken  error     // Broken names the first entry that was changed, removed or inserted. It is nil if the chain is intact.
}

// walkAtOnce is how many bytes Walk reads in one transaction.
const walkAtOnce = 2 << 20

// Walk checks the hash chain, and calls fn with each entry, oldest first. After a break in the chain, it continues with the entries
// that can be read. Its memory doesn't grow with the log, and it keeps no transaction open for long.
func Walk(ctx context.Context, st store.Store, fn func(Entry)) (chain Chain, err error) {
	from := ""
	for {
		bytesRead := 0
		err = st.View(ctx, func(tx store.Tx) error {
			defer store.ReleasePages(tx)

			return tx.Scan(Bucket.Name, "", from, false, func(key string, raw []byte) bool {
				if entry, isUsable := chain.add(key, raw); isUsable {
					fn(entry)
				}

				from = keyAfter(key)
				bytesRead += len(raw)
				return bytesRead < walkAtOnce
			})
		})

		reachedEnd := bytesRead < walkAtOnce
		if err != nil || reachedEnd {
			return chain, err
		}
	}
}

// add checks the next stored entry against the chain, and returns it. isUsable is false if the entry can't be decoded, or if its key
// is no sequence number.
func (c *Chain) add(key string, raw []byte) (entry Entry, isUsable bool) {
	entry, linkErr := c.Head.Next(key, raw)
	c.Entries++
	if c.Broken == nil { // Only the first break is recorded, and Head stays before it.
		c.Broken = linkErr
		if linkErr == nil {
			c.Head = entry.Head()
		}
	}

	seq, err := strconv.ParseUint(key, 16, 64)
	if err != nil || key != auditKey(seq) {
		return Entry{}, false
	}
	if linkErr != nil && !isReadable(raw) {
		return Entry{}, false
	}

	entry.Seq = seq // In a forged entry, the number may differ from the key by which EntryAt finds the entry.
	return entry, true
}

// isReadable reports whether stored bytes can be decoded as an entry.
func isReadable(raw []byte) bool { return json.Unmarshal(raw, new(Entry)) == nil }

// EntryAt returns the entry with a sequence number that Walk reported. It is an error if the log has no such entry.
func EntryAt(tx store.Tx, seq uint64) (Entry, error) {
	entry, ok, err := Bucket.Get(tx, auditKey(seq))
	if err != nil {
		return entry, err
	}
	if !ok {
		return entry, fmt.Errorf("the audit log has no entry %d", seq)
	}
	return entry, nil
}
