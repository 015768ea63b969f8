package hostbackup

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/backups"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
)

// This file says which backup a restore means by `latest`.

// chooseLatest replaces `latest` by the last verified backup of the only series with data. Accounts come with their databases.
// A backup that lacks the path which --of names doesn't count. With --file, only the run's search can choose.
func chooseLatest(r model.Request, c model.Cluster) (model.Request, error) {
	if searchesAll(r) {
		return r, nil
	}
	name := r.Flag(archives.FlagOf)
	c.History.Archives = slices.DeleteFunc(slices.Clone(c.History.Archives), func(a backups.Archive) bool {
		return slices.ContainsFunc(a.Notes.AbsentPaths(), func(dir string) bool { return strings.HasPrefix(name+"/", dir+"/") })
	})
	all := slices.DeleteFunc(archives.NewestUsable(c), func(a backups.Archive) bool {
		return a.Source == nil || isEmpty(a) || (a.Source.Accounts && !archives.IsNamed(a, name))
	})
	all = archives.PreferHost(c, archives.Of(all, name), r.Flag(model.FlagNode))
	all = preferPresent(r, c, preferServer(all, r.Flag(flagServer)))
	switch err := c.RequireNode(r.Flag(model.FlagNode)); {
	case err != nil:
		return r, err
	case len(all) == 0:
		next := archives.SeeBackups(c)
		if name != "" {
			next = model.Advise("--of takes a database or a path. For one table, name its database, and add --beside.").And(next)
		}
		return r, model.Refuse(next, "@%s has no verified backup of %s", c.Name, cmp.Or(name, "a source"))
	case len(all) == 1 && all[0].Node == archives.UnknownHost:
		next := model.Advise("Write an ID in the place of latest, and name the host with --node.").And(archives.SeeBackups(c))
		return r, model.Refuse(next.NeedingOtherWords(), "nothing shows which host the backups of %s are from", all[0].File)
	case len(all) > 1:
		slices.SortFunc(all, func(a, b backups.Archive) int {
			return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.File, b.File))
		})
		return r, model.Refuse(model.Advise("Choose with --of NAME and --node HOST, or write an ID in the place of latest: %s.",
			archives.Choices(c, all)).NeedingOtherWords(),
			"`latest` fits %d series, and a restore takes one", len(all))
	}
	r.Args = []string{all[0].Run}
	return r, nil
}

// preferServer leaves only the backups from the container that --server names, if it has any. Two stacks may use one name for
// their databases.
func preferServer(all []backups.Archive, named string) []backups.Archive {
	own := slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool {
		return a.Source.Container() == "" || a.Source.Container() != containerFor(*a.Source, named)
	})
	if named == "" || len(own) == 0 {
		return all
	}
	return own
}

// preferPresent leaves out the backups of ended series where a present one fits too. A host or a container that has lost its data is
// why people restore, so the series of another one never wins over one that the request could restore.
func preferPresent(r model.Request, c model.Cluster, all []backups.Archive) []backups.Archive {
	present, hosts := map[string]bool{}, map[string]bool{}
	containers := map[[2]string]bool{}
	for _, a := range archives.OfPresentSeries(c, all) {
		present[a.Run] = true
		hosts[a.Node] = true
		containers[[2]string{a.Node, a.Source.Container()}] = true
	}
	return slices.DeleteFunc(all, func(a backups.Archive) bool {
		lacksTarget := archives.HasLeft(c, a) && !r.Has(model.FlagNode) && a.AdoptedFrom == ""
		isReplaced := containers[[2]string{a.Node, a.Source.Container()}] || hosts[a.Node] && !archives.IsConfigured(c, a)
		return !present[a.Run] && (isReplaced || (lacksTarget && len(present) > 0))
	})
}
