package hostbackup

import (
	"cmp"
	"path"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// This file says which backup a restore means by `latest`.

// chooseLatest replaces `latest` by the last verified backup of the only series with data. Accounts come with their databases.
// A backup that lacks the path which --of names doesn't count. With --file, only the run's search can choose, and --missing takes many.
func chooseLatest(r model.Request, c model.Cluster) (model.Request, error) {
	if searchesAll(r) || r.Has(flagMissing) {
		return r, nil
	}

	name := r.Flag(archives.FlagOf)
	c.History.Archives = slices.DeleteFunc(slices.Clone(c.History.Archives), func(a backups.Archive) bool {
		if r.Has(flagReplace) && !isForReplacing(a, name) {
			return true
		}
		departed, _ := a.Notes.Of(source.Departed)
		return a.Source != nil && a.Source.Layout.HasOnlyLosses() || nearest(append(a.Notes.AbsentPaths(), departed.Subjects...), name) != ""
	})

	all := slices.DeleteFunc(archives.NewestUsable(c), func(a backups.Archive) bool {
		return a.Source == nil || isEmpty(a) || (a.Source.Accounts && !archives.IsNamed(a, name))
	})
	all = archives.PreferHost(c, withPath(archives.Of(all, name), name), r.Flag(model.FlagNode))
	all = preferPresent(r, c, all)

	switch err := c.RequireNode(r.Flag(model.FlagNode)); {
	case err != nil:
		return r, err
	case len(all) == 0:
		if why := whyEmpty(c, name); why != "" {
			return r, model.Refuse(archives.SeeBackups(c), "%s", why)
		}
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
		if hosts := hostsToChoose(c, all); hosts != nil && !r.Has(model.FlagNode) {
			return r, model.Refuse(chooseHost(r, c, hosts), "%d hosts have a backup of %s", len(hosts), all[0].File)
		}

		what := "NAME"
		if slices.ContainsFunc(all, func(a backups.Archive) bool { return a.Source.Container() != "" }) {
			what = "CONTAINER/DATABASE"
		}

		return r, model.Refuse(model.Advise("Choose with --of %s and --node HOST, or write an ID in the place of latest: %s.", what,
			archives.Choices(c, all)).NeedingOtherWords(),
			"`latest` could mean %d different backups", len(all))
	case leavesContainerUnnamed(r, *all[0].Source):
		part := all[0].Source
		flag := model.Typed("--of " + model.Quote(part.Container()+"/"+part.Database))
		return r, model.Refuse(model.Advise("If you mean that one, write %s.", flag).NeedingOtherWords(),
			"the only backup that fits is from another server: %s", part.Name())
	}

	r.Args = []string{all[0].Run}
	return r, nil
}

// isForReplacing reports whether `latest --replace` may mean a backup. Unless a folder is named, that is no backup from after a loss,
// such as the first one of a stack that was started without its data.
func isForReplacing(a backups.Archive, name string) bool {
	if a.Source == nil || a.Source.Kind.HasServers() {
		return false
	}

	_, isHalf := a.Notes.Of(source.Unfinished)
	hasLost := slices.ContainsFunc(a.Source.Layout.Lost(), func(p source.Subtree) bool { return p.Lost.NeedsYou })
	return path.IsAbs(name) || !isHalf && !hasLost
}

// withPath leaves out the archives that have left a path to another series.
func withPath(all []backups.Archive, name string) []backups.Archive {
	return slices.DeleteFunc(all, func(a backups.Archive) bool { return nearest(a.Source.Layout.Apart, name) != "" })
}

// hostsToChoose returns the hosts of some backups that differ only in their host. It returns nil if --node can't choose each of them.
func hostsToChoose(c model.Cluster, all []backups.Archive) (hosts []string) {
	for _, a := range all {
		if a.File != all[0].File || slices.Contains(hosts, a.Node) || c.RequireNode(a.Node) != nil {
			return nil
		}
		hosts = append(hosts, a.Node)
	}
	return hosts
}

// whyEmpty says that the backups which fit a name have no data. It returns "" if the newest usable one has some, or if there is none.
func whyEmpty(c model.Cluster, name string) string {
	for _, a := range archives.Of(archives.NewestUsable(c), name) {
		if a.Source == nil || a.Source.Accounts || !isEmpty(a) {
			continue
		}
		which := "only"
		if slices.ContainsFunc(c.History.Archives, func(b backups.Archive) bool { return b.Run != a.Run && b.File == a.File }) {
			which = "last verified"
		}
		return "the " + which + " backup of " + cmp.Or(name, a.File) + " has no " + a.Source.Unit() + "s"
	}

	return ""
}

// leavesContainerUnnamed reports whether a request would move a database out of a container that it doesn't name. Two stacks may
// use one name for their databases.
func leavesContainerUnnamed(r model.Request, part source.Part) bool {
	of, from := r.Flag(archives.FlagOf), part.Container()
	isNamed := of == from || of == from+"/"+part.Database || of == part.Name()
	return from != "" && !isNamed && containerFor(part, r.Flag(flagServer)) != from
}

// succeeds reports whether a present series has taken the place of an ended one on its host. With a container, that needs a change of
// the config, and a series that had no backups while the old one ran.
func succeeds(c model.Cluster, present, ended backups.Archive) bool {
	if present.Source.Container() == "" && ended.Source.Container() == "" {
		return true
	}
	return !archives.IsConfigured(c, ended) && !slices.ContainsFunc(c.History.Archives, func(a backups.Archive) bool {
		return a.Series() == present.Series() && (a.Of == ended.Of || a.At.Before(ended.At))
	})
}

// preferPresent leaves out the backups of ended series where a present one fits too. A host or a container that has lost its data is
// why people restore, so the series of another one never wins over one that the request could restore.
func preferPresent(r model.Request, c model.Cluster, all []backups.Archive) []backups.Archive {
	present := map[string]bool{}
	byHost := map[string][]backups.Archive{}
	for _, a := range archives.OfPresentSeries(c, all) {
		present[a.Run] = true
		byHost[a.Node] = append(byHost[a.Node], a)
	}

	return slices.DeleteFunc(all, func(a backups.Archive) bool {
		lacksTarget := archives.HasLeft(c, a) && !r.Has(model.FlagNode) && a.AdoptedFrom == ""
		replaces := func(other backups.Archive) bool { return succeeds(c, other, a) }
		return !present[a.Run] && (slices.ContainsFunc(byHost[a.Node], replaces) || (lacksTarget && len(present) > 0))
	})
}
