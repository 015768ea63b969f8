package config

import "slices"

// This file says what a config has chosen about the encryption of copies and snapshots.

// HasChosenEncryption reports whether the config has a key for the copies, or allows plain ones.
func (b Backup) HasChosenEncryption() bool { return hasChosen(b.AgeRecipients, b.Encrypt) }

// HasChosenEncryption reports whether the config has a key for the snapshots, or allows plain ones.
func (s Snapshots) HasChosenEncryption() bool { return hasChosen(s.AgeRecipients, s.Encrypt) }

func hasChosen(recipients []string, encrypt *bool) bool {
	return len(recipients) > 0 || allowsPlain(encrypt)
}

func allowsPlain(encrypt *bool) bool { return encrypt != nil && !*encrypt }

// Undecided is a location for which the config has chosen neither a key nor plain files.
type Undecided struct {
	Location string
	// Clusters names the clusters whose copies go there. It is empty for the snapshots of the store.
	Clusters []string
}

// IsForSnapshots reports whether the choice is missing in store.snapshots.
func (u Undecided) IsForSnapshots() bool { return len(u.Clusters) == 0 }

// Undecided returns the locations that wait for a choice about encryption, those of copies first.
func (c *Config) Undecided() (all []Undecided) {
	for _, cl := range c.Clusters {
		mayHaveBackups := !cl.IsHosts() || len(cl.Backup.Sources) > 0 || slices.ContainsFunc(c.Procedures, Procedure.producesFiles)
		if cl.Backup.HasChosenEncryption() || !mayHaveBackups {
			continue
		}

		for _, location := range cl.Backup.Fetch {
			i := slices.IndexFunc(all, func(u Undecided) bool { return u.Location == location })
			if i < 0 {
				i = len(all)
				all = append(all, Undecided{Location: location})
			}
			all[i].Clusters = append(all[i].Clusters, cl.Name)
		}
	}

	if !c.Store.Snapshots.HasChosenEncryption() {
		for _, location := range c.Store.Snapshots.To {
			all = append(all, Undecided{Location: location})
		}
	}
	return all
}

func (p Procedure) producesFiles() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Produces != "" })
}

// checkEncrypt refuses `encrypt: false` beside a key. A cluster's own key may replace the `encrypt: false` of the defaults.
func (r *report) checkEncrypt(p string, recipients []string, encrypt *bool) {
	if allowsPlain(encrypt) && len(recipients) > 0 && !r.isInherited(p+".encrypt") {
		r.add(p+".encrypt", "is false, but age_recipients has a key: remove this line, or write `age_recipients: []` beside it")
	}
}
