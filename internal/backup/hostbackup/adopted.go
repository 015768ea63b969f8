package hostbackup

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Adopted returns the adopted backups that a restore or a rehearsal may load. Those are the files that `alsbot recover` found, and whose
// author is unknown. A request that loads several backups still contains `latest` instead of a backup's ID.
func Adopted(r model.Request, c model.Cluster) (loaded []backups.Archive) {
	if r.Has(flagUndo) || !slices.ContainsFunc(c.History.Archives, isAdopted) {
		return nil
	}

	candidates := backupsLoadedBy(r, c)
	for _, a := range candidates {
		// A database's backup may bring its server's accounts from a second backup, which may be an adopted one.
		loadsAccounts := a.Source != nil && !isAdopted(a) && !r.Has(flagBeside)
		if loadsAccounts {
			candidates = append(candidates, AccountsOf(c.History.Archives, a)...)
		}
	}

	for _, a := range candidates {
		if isAdopted(a) {
			loaded = append(loaded, a)
		}
	}
	return loaded
}

func isAdopted(a backups.Archive) bool { return a.AdoptedFrom != "" }

// backupsLoadedBy returns the backups that a restore or a rehearsal may load, apart from the database accounts that go with them.
// A rehearsal is a test restore. The request names backups by their own IDs, by the ID of the run that made them, or as `latest`.
func backupsLoadedBy(r model.Request, c model.Cluster) (loaded []backups.Archive) {
	for _, a := range c.History.Archives {
		isNamed := slices.Contains(r.Args, a.Run)
		isOfNamedRun := a.Of != "" && slices.Contains(r.Args, a.Of)
		if isNamed || isOfNamedRun {
			loaded = append(loaded, a)
		}
	}

	rehearsesLatest := r.Operation == rehearseName && r.Arg(0) == model.Latest
	if rehearsesLatest && c.IsHosts() && !c.Scheduled { // A scheduled rehearsal skips adopted backups by itself.
		loaded = nil
		for _, a := range archives.OfPresentSeries(c, archives.NewestUsable(c)) {
			isOfOtherHost := r.Has(model.FlagNode) && a.Node != r.Flag(model.FlagNode)
			if a.Source != nil && !isOfOtherHost {
				loaded = append(loaded, a)
			}
		}
	}

	// This is `restore latest --file PATH`, which may open many backups to find one file.
	if searchesAll(r) {
		candidates, _, _ := backupsToSearch(r, c) // A request that is refused loads nothing.
		loaded = limitSearch(candidates)
	}

	if r.Has(flagMissing) {
		missing, _ := expectedDataOfHost(r, c, snapshotList{}) // A request that is refused loads nothing.
		loaded = missing.backups()
	}

	if r.Has(flagReplace) {
		replaced, _ := replacementOf(r, c) // A request that is refused loads nothing.
		loaded = append(loaded, replaced.databases...)
	}

	return loaded
}
