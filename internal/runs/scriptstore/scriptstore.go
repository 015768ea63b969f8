// Package scriptstore keeps the text of each script once, for as long as a stored run has that script.
package scriptstore

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"maps"
	"slices"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

const (
	texts = "scripts"      // The key is the hash, and the value is the bare text.
	users = "scripts.runs" // The key is hash/run.
)

// ofRuns has the sorted hashes of each run that has scripts. The key is the run's ID.
var ofRuns = store.Bucket[[]string]{Name: "runs.scripts"}

// Hash returns the SHA-256 of a text, in hex.
func Hash(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// Get returns the text that has a hash. It returns "" if the stored text is missing or altered.
func Get(tx store.Tx, hash string) (string, error) {
	if len(hash) != hex.EncodedLen(sha256.Size) { // The store would refuse some other keys.
		return "", nil
	}
	text, err := tx.Get(texts, hash)
	if err != nil || Hash(text) != hash {
		return "", err
	}
	return string(text), nil
}

// Set records all scripts of a run, by their hashes. A text is "" if the caller knows only its hash.
// A script is removed when its last run no longer has it.
func Set(tx store.Tx, run string, scripts map[string]string) error {
	before, _, err := ofRuns.Get(tx, run)
	now := slices.Sorted(maps.Keys(scripts))
	for _, hash := range now {
		if text := scripts[hash]; text != "" {
			err = errors.Join(err, keep(tx, hash, text))
		}
		if !slices.Contains(before, hash) {
			err = errors.Join(err, store.Bucket[bool]{Name: users}.Put(tx, hash+"/"+run, true))
		}
	}

	for _, hash := range before {
		if !slices.Contains(now, hash) {
			err = errors.Join(err, release(tx, hash, run))
		}
	}

	switch {
	case err != nil || slices.Equal(before, now):
		return err
	case len(now) == 0:
		return ofRuns.Delete(tx, run)
	}

	return ofRuns.Put(tx, run, now)
}

// keep stores a text unless the store has it. It replaces a damaged text, so that new runs work. The audit log keeps the evidence.
func keep(tx store.Tx, hash, text string) error {
	stored, err := tx.Get(texts, hash)
	if err != nil || string(stored) == text {
		return err
	}

	used, err := isUsed(tx, hash)
	if err == nil && used {
		damage := "was missing"
		if stored != nil {
			damage = "was altered to a text with the hash " + Hash(stored)
		}
		err = auditlog.Note(tx, auditlog.Entry{By: auditlog.System, Action: auditlog.ActionRepaired,
			Detail: "the stored script " + hash + " " + damage})
	}

	return errors.Join(err, tx.Put(texts, hash, []byte(text)))
}

// release takes a run off a script's list, and removes the script if that list is then empty.
func release(tx store.Tx, hash, run string) error {
	if err := tx.Delete(users, hash+"/"+run); err != nil {
		return err
	}
	used, err := isUsed(tx, hash)
	if err != nil || used {
		return err
	}
	return tx.Delete(texts, hash)
}

func isUsed(tx store.Tx, hash string) (used bool, err error) {
	err = tx.Scan(users, hash+"/", "", false, func(string, []byte) bool {
		used = true
		return false
	})
	return used, err
}
