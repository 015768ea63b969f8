package hostbackup

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Adopted returns the adopted files that a request may load. A request that takes several backups still has `latest`.
func Adopted(r model.Request, c model.Cluster) (loaded []backups.Archive) {
	isAdopted := func(a backups.Archive) bool { return a.AdoptedFrom != "" }
	if r.Has(flagUndo) || !slices.ContainsFunc(c.History.Archives, isAdopted) {
		return nil
	}

	for _, a := range c.History.Archives {
		if slices.Contains(r.Args, a.Run) || (a.Of != "" && slices.Contains(r.Args, a.Of)) {
			loaded = append(loaded, a)
		}
	}

	if r.Operation == rehearseName && r.Arg(0) == model.Latest && c.IsHosts() && !c.Scheduled { // A schedule leaves them out itself.
		loaded = slices.DeleteFunc(archives.OfPresentSeries(c, archives.NewestUsable(c)), func(a backups.Archive) bool {
			return a.Source == nil || (r.Has(model.FlagNode) && a.Node != r.Flag(model.FlagNode))
		})
	}

	if searchesAll(r) {
		all, _, _ := toSearch(r, c) // A request that is refused loads nothing.
		loaded = forOneRun(all)
	}

	if r.Has(flagMissing) {
		w, _ := wantedOn(r, c, listed{}) // A request that is refused loads nothing.
		loaded = w.backups()
	}

	if r.Has(flagReplace) {
		w, _ := replacementOf(r, c) // A request that is refused loads nothing.
		loaded = append(loaded, w.databases...)
	}

	for _, a := range loaded {
		if a.Source != nil && !isAdopted(a) && !r.Has(flagBeside) {
			loaded = append(loaded, AccountsOf(c.History.Archives, a)...)
		}
	}

	return slices.DeleteFunc(loaded, func(a backups.Archive) bool { return !isAdopted(a) })
}
