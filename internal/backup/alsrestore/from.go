package alsrestore

import (
	"maps"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file chooses the backup of another cluster, which --from names. The history contains only backups of clusters that the requester
// operates, so a hidden cluster gets the same refusal as one that doesn't exist.

const fromLabel = "Cluster of the backup"

var importFrom = model.Flag{Name: model.FlagFrom, Label: fromLabel, Kind: model.KindCluster,
	Help: "the other cluster whose `latest` backup to import"}

// chooseImport replaces `latest` in a restore request with the ID of the newest verified backup: this cluster's, or that of the cluster
// in --from. The result has no --from. So it equals a request that gives the ID, and a later change of the cluster's name doesn't matter.
func chooseImport(r model.Request, c model.Cluster) (model.Request, error) {
	if !r.Has(model.FlagFrom) {
		id, err := archives.LatestBackupOr(r, c, model.Advise("To use the backup of another cluster, add --from and that cluster's name."))
		if err != nil {
			return r, err
		}
		r.Args = []string{id}
		return r, nil
	}

	if err := checkFrom(r, c); err != nil {
		return r, err
	}
	r, err := withLatestOfOtherCluster(r, c)
	if err != nil {
		return r, err
	}

	r.Flags = maps.Clone(r.Flags)
	delete(r.Flags, model.FlagFrom)
	return r, nil
}

// checkFrom checks the flag --from of an import, which names the cluster that made the backup. It refuses the cluster that the import
// would wipe, and a backup ID that doesn't belong to the named cluster.
func checkFrom(r model.Request, c model.Cluster) error {
	from := r.Flag(model.FlagFrom)
	if from == "" || isRehearsal(r) {
		return nil
	}

	// Somebody who moves a cluster may type the command in the old cluster's channel and forget the target.
	// That would wipe the old cluster.
	if from == c.Name {
		return model.Refuse(model.Advise("Add the cluster that is to get the data, with @. To restore @%s itself, leave out --from.", from),
			"--from names @%s, which this import would wipe", from)
	}

	isRequested := func(archive backups.Archive) bool { return archive.Run == r.Arg(0) && archive.Cluster == from }
	if r.Arg(0) == model.Latest || slices.ContainsFunc(c.History.Archives, isRequested) {
		return nil
	}

	return model.Refuse(model.Advise("Leave out --from, or write latest in place of %s.", r.Arg(0)),
		"%s isn't the ID of a backup of @%s, or you aren't an operator there", r.Arg(0), from)
}

// withLatestOfOtherCluster returns the request with the ID of the last verified backup of the cluster in --from. Without that flag,
// exactly one other cluster must have such a backup.
func withLatestOfOtherCluster(r model.Request, c model.Cluster) (model.Request, error) {
	from := r.Flag(model.FlagFrom)
	if r.Has(model.FlagBefore) {
		if earlier, found, err := archives.LastExportBefore(r, c, from); found || err != nil {
			r.Args = []string{earlier.Run}
			return r, err
		}
	}

	last := map[string]backups.Archive{} // by cluster
	for _, archive := range c.History.Archives {
		matchesFrom := from == "" || archive.Cluster == from
		if archive.Cluster == c.Name || !matchesFrom {
			continue
		}

		isGoodBackup := archive.Whole() && archive.Good()
		if isGoodBackup && archive.At.After(last[archive.Cluster].At) {
			last[archive.Cluster] = archive
		}
	}

	clusters := slices.Sorted(maps.Keys(last))
	switch {
	case len(clusters) > 1:
		return r, model.Refuse(model.Advise("Name one: %s.", model.Typed("--from "+clusters[0])),
			"more than one cluster has a verified backup: %s", prose.List(clusters))
	case len(clusters) == 0 && r.Has(model.FlagFrom):
		return r, model.Refuse(model.Advise("To see the backups, type %s.", model.Typed("backups @"+from)),
			"there is no verified backup of @%s, or you aren't an operator there", from)
	case len(clusters) == 0:
		return r, model.Refuse(model.Advise("To take one, type %s.", model.Typed("export cluster")),
			"there is no verified backup of another cluster")
	}

	r.Args = []string{last[clusters[0]].Run}
	return r, nil
}
