// Package ids derives the IDs of runs and backups. They are stored, so their formula must never change.
package ids

import (
	"crypto/sha256"
	"encoding/base32"
)

// encoding lacks the characters that people confuse.
var encoding = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

// New returns the ID for a key: the first ten characters of its hash. The same key always gets the same ID.
func New(key string) string {
	sum := sha256.Sum256([]byte("run\x00" + key))
	return encoding.EncodeToString(sum[:])[:10]
}

// OfFile returns the ID of the backup that a run makes at a path of a node.
func OfFile(run, node, path string) string { return New(run + "/file/" + node + path) }
