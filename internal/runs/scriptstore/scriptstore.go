// Package scriptstore keeps the text of each script once, for as long as a stored run uses that script.
package scriptstore

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

const (
	textsBucket = "scripts"      // The key is the hash, and the value is the bare text.
	usersBucket = "scripts.runs" // The key is hash/run.
)

// hashesOfRuns contains the sorted hashes of the scripts of each run that has any. The key is the run's ID.
var hashesOfRuns = store.Bucket[[]string]{Name: "runs.scripts"}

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

	text, err := tx.Get(textsBucket, hash)
	if err != nil || Hash(text) != hash {
		return "", err
	}
	return string(text), nil
}

// Set records all scripts of a run, by their hashes. A text is "" if the caller knows only its hash.
// A script is removed from the store when no run uses it any more.
func Set(tx store.Tx, run string, scripts map[string]string) error {
	oldHashes, _, err := hashesOfRuns.Get(tx, run)
	if err != nil {
		return err
	}

	newHashes := slices.Sorted(maps.Keys(scripts))
	for _, hash := range newHashes {
		// The text is stored before the run is listed as its user. Otherwise storeText would report a new text as having been missing.
		if text := scripts[hash]; text != "" {
			if err := storeText(tx, hash, text); err != nil {
				return err
			}
		}
		if !slices.Contains(oldHashes, hash) {
			if err := addUser(tx, hash, run); err != nil {
				return err
			}
		}
	}

	for _, hash := range oldHashes {
		if !slices.Contains(newHashes, hash) {
			if err := release(tx, hash, run); err != nil {
				return err
			}
		}
	}

	switch {
	case slices.Equal(oldHashes, newHashes):
		return nil
	case len(newHashes) == 0:
		return hashesOfRuns.Delete(tx, run)
	default:
		return hashesOfRuns.Put(tx, run, newHashes)
	}
}

// storeText stores a script's text unless the store already contains it. It replaces a damaged text, so that new runs work, and
// records the damage in the audit log.
func storeText(tx store.Tx, hash, text string) error {
	stored, err := tx.Get(textsBucket, hash)
	if err != nil || string(stored) == text {
		return err
	}

	// If a run already uses the script, the store should have contained its text.
	wasDamaged, err := isUsed(tx, hash)
	if err != nil {
		return err
	}

	if wasDamaged {
		damage := "was missing"
		if stored != nil {
			damage = "was altered to a text with the hash " + Hash(stored)
		}

		entry := auditlog.Entry{By: auditlog.System, Action: auditlog.ActionRepaired, Detail: "the stored script " + hash + " " + damage}
		if err := auditlog.Note(tx, entry); err != nil {
			return err
		}
	}

	return tx.Put(textsBucket, hash, []byte(text))
}

// addUser puts a run on the list of the runs that use a script.
func addUser(tx store.Tx, hash, run string) error {
	return store.Bucket[bool]{Name: usersBucket}.Put(tx, hash+"/"+run, true)
}

// release takes a run off the list of the runs that use a script, and removes the script if that list is then empty.
func release(tx store.Tx, hash, run string) error {
	if err := tx.Delete(usersBucket, hash+"/"+run); err != nil {
		return err
	}

	used, err := isUsed(tx, hash)
	if err != nil || used {
		return err
	}
	return tx.Delete(textsBucket, hash)
}

// isUsed reports whether any stored run uses the script with this hash.
func isUsed(tx store.Tx, hash string) (used bool, err error) {
	err = tx.Scan(usersBucket, hash+"/", "", false, func(string, []byte) bool {
		used = true
		return false
	})
	return used, err
}
