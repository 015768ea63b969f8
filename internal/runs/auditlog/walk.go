package auditlog

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"alsbot/store"
)

// Chain is what Walk has found of the hash chain.
type Chain struct {
	Entries uint64    // Entries counts all stored entries, also those behind a break.
	Head    AuditHead // Head is the end of the intact part.
	Broken  error     // Broken names the first entry that was changed, removed or inserted. It is nil if the chain is intact.
}

// walkAtOnce is how many bytes Walk reads in one transaction.
const walkAtOnce = 2 << 20

// Walk checks the hash chain, and calls fn with each entry, oldest first. It goes on behind a break, with the entries that can be
// read. Its memory doesn't grow with the log, and it keeps no transaction open for long.
func Walk(ctx context.Context, st store.Store, fn func(Entry)) (c Chain, err error) {
	from := ""
	for {
		read := 0
		err = st.View(ctx, func(tx store.Tx) error {
			defer store.ReleasePages(tx)

			return tx.Scan(Bucket.Name, "", from, false, func(key string, raw []byte) bool {
				en, broken := c.Head.Next(key, raw)
				c.Entries++
				if c.Broken == nil {
					c.Broken = broken
				}
				if c.Broken == nil {
					c.Head = en.Head()
				}

				if seq, bad := strconv.ParseUint(key, 16, 64); bad == nil && key == auditKey(seq) && (broken == nil || readable(raw)) {
					en.Seq = seq // In a forged entry, the number may differ from the key by which EntryAt finds it.
					fn(en)
				}

				from = key + "\x00"
				read += len(raw)
				return read < walkAtOnce
			})
		})
		if err != nil || read < walkAtOnce {
			return c, err
		}
	}
}

func readable(raw []byte) bool { return json.Unmarshal(raw, new(Entry)) == nil }

// EntryAt returns the entry with a sequence number that Walk has given.
func EntryAt(tx store.Tx, seq uint64) (Entry, error) {
	en, ok, err := Bucket.Get(tx, auditKey(seq))
	if err == nil && !ok {
		err = fmt.Errorf("the audit log has no entry %d", seq)
	}
	return en, err
}
