package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"alsbot/internal/machine/baseline"
)

// userInfo matches the user and password in a URL.
var userInfo = form(`://[^/@"\s]*@`)

// MaskURLs masks the user and password of each URL in a text.
func MaskURLs(text string) string { return userInfo().ReplaceAllString(text, "://"+masked+"@") }

// Digest identifies the whole config: the file's values, the environment's
// and the defaults, after the checks. Secrets are masked before they are
// hashed, so nobody can guess one from the digest, and a new secret alone
// doesn't change it. It is a SHA-256 in hex.
func (c *Config) Digest() (string, error) {
	// The defaults of newer keys are left out, so that a config without them has the same digest in every release. Replicas compare it.
	digested := struct {
		Config
		Watch *Watch `json:",omitempty"`
	}{Config: *c}
	if c.Watch.Every != usualWatchEvery {
		digested.Watch = &c.Watch
	}
	if len(c.Store.Snapshots.To) == 0 {
		digested.Store.Snapshots = Snapshots{}
	}
	if !allowsPlain(c.Store.Snapshots.Encrypt) {
		digested.Store.Snapshots.Encrypt = nil
	}

	digested.Clusters = slices.Clone(c.Clusters)
	for i := range digested.Clusters {
		omitNewerDefaults(&digested.Clusters[i])
	}

	digested.Path = ""
	digested.Warnings = nil
	digested.Broken = nil

	encoded, err := json.Marshal(digested)
	if err != nil {
		return "", fmt.Errorf("digesting the config: %w", err)
	}

	sum := sha256.Sum256([]byte(MaskURLs(string(encoded))))
	return hex.EncodeToString(sum[:]), nil
}

// omitNewerDefaults prepares a copy of a cluster for the config's hash, which must not change when a release adds a key. It sets each
// newer key that has its default to the zero value, which JSON omits.
// Where 0 is a real setting, -1 takes its place, so that the setting still differs from the default.
func omitNewerDefaults(cl *Cluster) {
	const explicitZero = -1

	if cl.Roll.Observe == baseline.UsualObservation {
		cl.Roll.Observe = 0
	}

	switch cl.Backup.MaxPause {
	case 0:
		cl.Backup.MaxPause = explicitZero
	case usualPause:
		cl.Backup.MaxPause = 0
	default: // Any other value counts as it is.
	}
	if !allowsPlain(cl.Backup.Encrypt) {
		cl.Backup.Encrypt = nil
	}

	switch cl.OS.UndoWithin {
	case 0:
		cl.OS.UndoWithin = explicitZero
	case usualUndoWithin:
		cl.OS.UndoWithin = 0
	default: // Any other value counts as it is.
	}
	if cl.OS.MaxAge == usualFixAge {
		cl.OS.MaxAge = 0
	}
	if cl.OS.OnFailure == stopOnFailure {
		cl.OS.OnFailure = ""
	}
	if cl.OS.Changelogs != nil && *cl.OS.Changelogs {
		cl.OS.Changelogs = nil
	}
}
