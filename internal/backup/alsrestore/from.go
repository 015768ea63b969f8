package alsrestore

import (
	"maps"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file chooses the backup of another cluster, which --from names. The history has only backups of clusters that the requester
// operates, so a hidden cluster gets the same refusal as one that doesn't exist.

const fromLabel = "Cluster of the backup"

var importFrom = model.Flag{Name: model.FlagFrom, Label: fromLabel, Kind: model.KindCluster,
	Help: "the other cluster whose `latest` backup to import"}

// chooseImport returns an import of `latest` as the import of that backup's ID. The result has no --from, so that both ways to
// request it are the same work, and a later change of the cluster's name doesn't matter.
func chooseImport(r model.Request, c model.Cluster) (model.Request, error) {
	if !r.Has(model.FlagFrom) {
		id, err := archives.LatestBackupOr(r, c, model.Advise("To use the backup of another cluster, add --from and that cluster's name."))
		if err == nil {
			r.Args = []string{id}
		}
		return r, err
	}

	if err := checkFrom(r, c); err != nil {
		return r, err
	}

	r, err := withLatestElsewhere(r, c)
	if err == nil {
		r.Flags = maps.Clone(r.Flags)
		delete(r.Flags, model.FlagFrom)
	}

	return r, err
}

// checkFrom refuses an import whose --from contradicts its source or its cluster.
func checkFrom(r model.Request, c model.Cluster) error {
	from := r.Flag(model.FlagFrom)
	isNamed := func(a backups.Archive) bool { return a.Run == r.Arg(0) && a.Cluster == from }
	switch {
	case from == "", isRehearsal(r):
		return nil
	case from == c.Name: // In the old cluster's channel, a move without its target would wipe the old cluster.
		return model.Refuse(model.Advise("Add the cluster that is to get the data, with @. To restore @%s itself, leave out --from.", from),
			"--from names @%s, which this import would wipe", from)
	case r.Arg(0) == model.Latest, slices.ContainsFunc(c.History.Archives, isNamed):
		return nil
	}

	return model.Refuse(model.Advise("Leave out --from, or write latest in place of %s.", r.Arg(0)),
		"%s isn't the ID of a backup of @%s, or you aren't an operator there", r.Arg(0), from)
}

// withLatestElsewhere returns the request with the ID of the last verified backup of the cluster in --from. Without that flag,
// exactly one other cluster must have such a backup.
func withLatestElsewhere(r model.Request, c model.Cluster) (model.Request, error) {
	last := map[string]backups.Archive{}
	for _, a := range c.History.Archives {
		from := r.Flag(model.FlagFrom)
		if a.Cluster != c.Name && (from == "" || a.Cluster == from) && a.Whole() && a.Good() && a.At.After(last[a.Cluster].At) {
			last[a.Cluster] = a
		}
	}

	clusters := slices.Sorted(maps.Keys(last))
	switch {
	case len(clusters) > 1:
		return r, model.Refuse(model.Advise("Name one: %s.", model.Typed("--from "+clusters[0])),
			"more than one cluster has a verified backup: %s", prose.List(clusters))
	case len(clusters) == 0 && r.Has(model.FlagFrom):
		return r, model.Refuse(model.Advise("To see the backups, type %s.", model.Typed("backups @"+r.Flag(model.FlagFrom))),
			"there is no verified backup of @%s, or you aren't an operator there", r.Flag(model.FlagFrom))
	case len(clusters) == 0:
		return r, model.Refuse(model.Advise("To take one, type %s.", model.Typed("export cluster")),
			"there is no verified backup of another cluster")
	}

	r.Args = []string{last[clusters[0]].Run}
	return r, nil
}
