package config

import "slices"

// This file says what a config has chosen about the encryption of copies and snapshots.

// HasChosenEncryption reports whether the config has a key for the copies, or allows unencrypted copies.
func (b Backup) HasChosenEncryption() bool { return hasKeyOrAllowsPlain(b.AgeRecipients, b.Encrypt) }

// HasChosenEncryption reports whether the config has a key for the snapshots, or allows unencrypted snapshots.
func (s Snapshots) HasChosenEncryption() bool { return hasKeyOrAllowsPlain(s.AgeRecipients, s.Encrypt) }

func hasKeyOrAllowsPlain(recipients []string, encrypt *bool) bool {
	return len(recipients) > 0 || allowsPlain(encrypt)
}

// allowsPlain reports whether the key `encrypt` is set to false, which allows unencrypted files.
func allowsPlain(encrypt *bool) bool { return encrypt != nil && !*encrypt }

// Undecided is a location for which the config has chosen neither a key nor plain files.
type Undecided struct {
	Location string
	// Clusters names the clusters whose copies go there. It is empty for the snapshots of the store.
	Clusters []string
}

// IsForSnapshots reports whether the choice is missing in store.snapshots.
func (u Undecided) IsForSnapshots() bool { return len(u.Clusters) == 0 }

// Undecided returns the directories and buckets for which the config has neither an encryption key nor `encrypt: false`. Those for the
// copies of backups come first, and those for the snapshots of alsbot's own store last.
func (c *Config) Undecided() (undecided []Undecided) {
	for _, cl := range c.Clusters {
		mayHaveBackups := !cl.IsHosts() || len(cl.Backup.Sources) > 0 || slices.ContainsFunc(c.Procedures, Procedure.producesFiles)
		if cl.Backup.HasChosenEncryption() || !mayHaveBackups {
			continue
		}

		for _, location := range cl.Backup.Fetch {
			i := slices.IndexFunc(undecided, func(u Undecided) bool { return u.Location == location })
			if i < 0 {
				i = len(undecided)
				undecided = append(undecided, Undecided{Location: location})
			}
			undecided[i].Clusters = append(undecided[i].Clusters, cl.Name)
		}
	}

	if !c.Store.Snapshots.HasChosenEncryption() {
		for _, location := range c.Store.Snapshots.To {
			undecided = append(undecided, Undecided{Location: location})
		}
	}
	return undecided
}

func (p Procedure) producesFiles() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Produces != "" })
}

// checkEncrypt refuses `encrypt: false` beside age_recipients. A cluster may still have recipients if it only inherits `encrypt: false`
// from `defaults`.
func (r *report) checkEncrypt(key string, recipients []string, encrypt *bool) {
	if allowsPlain(encrypt) && len(recipients) > 0 && !r.isInherited(key+".encrypt") {
		r.add(key+".encrypt", "is false, but age_recipients has a key: remove this line, or write `age_recipients: []` beside it")
	}
}
