package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"alsbot/internal/machine/baseline"
)

// userInfo is the user and password in a URL.
var userInfo = form(`://[^/@"\s]*@`)

// MaskURLs masks the user and password of each URL in a text.
func MaskURLs(text string) string { return userInfo().ReplaceAllString(text, "://"+masked+"@") }

// Digest identifies the whole config: the file's values, the environment's
// and the defaults, after the checks. Secrets are masked before they are
// hashed, so nobody can guess one from the digest, and a new secret alone
// doesn't change it. It is a SHA-256 in hex.
func (c *Config) Digest() (string, error) {
	// The defaults of newer keys are left out, so that a config without them has the same digest in every release. Replicas compare it.
	told := struct {
		Config
		Watch *Watch `json:",omitempty"`
	}{Config: *c}
	if c.Watch.Every != usualWatchEvery {
		told.Watch = &c.Watch
	}
	if len(c.Store.Snapshots.To) == 0 {
		told.Store.Snapshots = Snapshots{}
	}
	if !allowsPlain(c.Store.Snapshots.Encrypt) {
		told.Store.Snapshots.Encrypt = nil
	}

	told.Clusters = slices.Clone(c.Clusters)
	for i := range told.Clusters {
		if roll := &told.Clusters[i].Roll; roll.Observe == baseline.UsualObservation {
			roll.Observe = 0
		}

		if backup := &told.Clusters[i].Backup; backup.MaxPause == 0 {
			backup.MaxPause = -1 // In the digest, zero stands for the usual value.
		} else if backup.MaxPause == usualPause {
			backup.MaxPause = 0
		}

		if backup := &told.Clusters[i].Backup; !allowsPlain(backup.Encrypt) {
			backup.Encrypt = nil
		}

		limits := &told.Clusters[i].OS
		if limits.MaxAge == usualFixAge {
			limits.MaxAge = 0
		}
		if limits.UndoWithin == 0 {
			limits.UndoWithin = -1 // in the digest, zero stands for the usual value
		}
		if limits.UndoWithin == usualUndoWithin {
			limits.UndoWithin = 0
		}
		if limits.OnFailure == stopOnFailure {
			limits.OnFailure = ""
		}
		if limits.Changelogs != nil && *limits.Changelogs {
			limits.Changelogs = nil
		}
	}

	told.Path = ""
	told.Warnings = nil
	told.Broken = nil
	b, err := json.Marshal(told)
	if err != nil {
		return "", fmt.Errorf("digesting the config: %w", err)
	}

	sum := sha256.Sum256([]byte(MaskURLs(string(b))))
	return hex.EncodeToString(sum[:]), nil
}
