package hostbackup

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// This file says which backup a restore means by `latest`.

// chooseLatest replaces `latest` in a restore request by the ID of the last verified backup. Exactly one database or set of files must fit
// the request, or it is refused. With --file, only the run's search can choose, and --missing takes many backups, so those keep `latest`.
func chooseLatest(r model.Request, c model.Cluster) (model.Request, error) {
	if searchesAll(r) || r.Has(flagMissing) {
		return r, nil
	}
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return r, err
	}

	var eligible []backups.Archive
	for _, a := range c.History.Archives {
		if canBeLatest(r, a) {
			eligible = append(eligible, a)
		}
	}
	c.History.Archives = eligible

	c, err := asItWasBefore(r, c)
	if err != nil {
		return r, err
	}

	candidates := latestCandidates(r, c)
	if len(candidates) == 0 {
		return r, refuseNoCandidate(c, r.Flag(archives.FlagOf))
	}
	if len(candidates) > 1 {
		return r, refuseAmbiguous(r, c, candidates)
	}

	chosen := candidates[0]
	if chosen.Node == archives.UnknownHost {
		next := model.Advise("Write an ID in the place of latest, and name the host with --node.").And(archives.SeeBackups(c))
		return r, model.Refuse(next.NeedingOtherWords(), "nothing shows which host the backups of %s are from", chosen.File)
	}
	if part := *chosen.Source; leavesContainerUnnamed(r, part) {
		flag := model.Typed("--of " + model.Quote(part.Container()+"/"+part.Database))
		return r, model.Refuse(model.Advise("If you mean that one, write %s.", flag).NeedingOtherWords(),
			"the only backup that fits is from another server: %s", part.Name())
	}

	r.Args = []string{chosen.Run}
	return r, nil
}

// asItWasBefore returns a cluster whose history ends at the request's --before. It refuses the request if all backups that fit --of and
// --node are newer, so that no backup of another host takes their place.
func asItWasBefore(r model.Request, c model.Cluster) (_ model.Cluster, err error) {
	if !r.Has(model.FlagBefore) {
		return c, nil
	}

	var usable []backups.Archive
	for _, a := range archives.Of(archives.Listed(c), r.Flag(archives.FlagOf)) {
		if a.Source != nil && archives.IsUsable(a) {
			usable = append(usable, a)
		}
	}
	if _, err := archives.TakenBefore(r, c, archives.PreferHost(c, usable, r.Flag(model.FlagNode))); err != nil {
		return c, err
	}

	c.History.Archives, err = archives.TakenBefore(r, c, c.History.Archives)
	return c, err
}

// canBeLatest reports whether a request's `latest` may mean a backup, as far as its contents go. A backup doesn't count if it lost
// all its data, or if it lacks the path that --of names.
func canBeLatest(r model.Request, a backups.Archive) bool {
	name := r.Flag(archives.FlagOf)
	if r.Has(flagReplace) && !isForReplacing(a, name) {
		return false
	}
	if a.Source != nil && a.Source.Layout.HasOnlyLosses() {
		return false
	}

	departed, _ := a.Notes.Of(source.Departed)
	lackedPaths := append(a.Notes.AbsentPaths(), departed.Subjects...)
	return nearestEnclosing(lackedPaths, name) == ""
}

// latestCandidates returns the backups that `restore latest` could mean: the newest usable one of each database or set of files that fits
// --of and --node, unless it is empty. Accounts come with their databases, so their backups count only if --of names them.
func latestCandidates(r model.Request, c model.Cluster) []backups.Archive {
	name := r.Flag(archives.FlagOf)
	var candidates []backups.Archive
	for _, a := range archives.NewestUsable(c) {
		if a.Source == nil || isEmpty(a) {
			continue
		}
		if !a.Source.Accounts || archives.IsNamed(a, name) {
			candidates = append(candidates, a)
		}
	}

	candidates = archives.Of(candidates, name)
	// Apart names the paths that an archive leaves out, because they have backups of their own.
	leavesPathToOtherSeries := func(a backups.Archive) bool { return nearestEnclosing(a.Source.Layout.Apart, name) != "" }
	candidates = slices.DeleteFunc(candidates, leavesPathToOtherSeries)
	candidates = archives.PreferHost(c, candidates, r.Flag(model.FlagNode))
	return preferPresent(r, c, candidates)
}

// refuseNoCandidate returns the refusal of a `latest` that fits no backup. name is the value of --of, or "".
func refuseNoCandidate(c model.Cluster, name string) error {
	if why := whyEmpty(c, name); why != "" {
		return model.Refuse(archives.SeeBackups(c), "%s", why)
	}

	next := archives.SeeBackups(c)
	if name != "" {
		next = model.Advise("--of takes a database or a path. For one table, name its database, and add --beside.").And(next)
	}

	mayBePartOfName := name != "" && !strings.Contains(name, "/") && len(c.Sources) > 0
	if mayBePartOfName {
		next = model.AdviseTo("find a file with that name", archives.FindCommand(c.Name, name)).And(next)
	}
	return model.Refuse(next, "@%s has no verified backup of %s", c.Name, cmp.Or(name, "a source"))
}

// refuseAmbiguous returns the refusal of a `latest` that fits several backups, with advice on how to choose. It sorts the candidates.
func refuseAmbiguous(r model.Request, c model.Cluster, candidates []backups.Archive) error {
	slices.SortFunc(candidates, func(a, b backups.Archive) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.File, b.File))
	})
	if r.Has(model.FlagFrom) { // --node then names the host that gets the data, and can't choose.
		next := model.Advise("Choose with --of NAME, or write an ID in the place of latest: %s.", archives.Choices(c, candidates))
		return model.Refuse(next.NeedingOtherWords(), "`latest` could mean %d different backups", len(candidates))
	}
	if hosts := hostsToChoose(c, candidates); hosts != nil && !r.Has(model.FlagNode) {
		return model.Refuse(chooseHost(r, c, hosts), "%d hosts have a backup of %s", len(hosts), candidates[0].File)
	}

	placeholder := "NAME"
	anyInContainer := slices.ContainsFunc(candidates, func(a backups.Archive) bool { return a.Source.Container() != "" })
	if anyInContainer {
		placeholder = "CONTAINER/DATABASE"
	}

	next := model.Advise("Choose with --of %s and --node HOST, or write an ID in the place of latest: %s.", placeholder,
		archives.Choices(c, candidates))
	return model.Refuse(next.NeedingOtherWords(), "`latest` could mean %d different backups", len(candidates))
}

// isForReplacing reports whether `restore latest --replace` may mean a backup, which must be of files. name is the value of --of. Unless
// that names a folder, a backup doesn't count if it was taken after a serious loss of files or during an unfinished restore.
// An example is the first backup of a Compose stack that was started without its data.
func isForReplacing(a backups.Archive, name string) bool {
	if a.Source == nil || a.Source.Kind.HasServers() {
		return false
	}
	if path.IsAbs(name) {
		return true
	}

	_, hasUnfinishedRestore := a.Notes.Of(source.Unfinished)
	hasSeriousLoss := slices.ContainsFunc(a.Source.Layout.Lost(), func(p source.Subtree) bool { return p.Lost.NeedsYou })
	return !hasUnfinishedRestore && !hasSeriousLoss
}

// hostsToChoose returns the hosts of some backups that differ only in their host. It returns nil if --node can't choose each of them.
func hostsToChoose(c model.Cluster, candidates []backups.Archive) (hosts []string) {
	for _, a := range candidates {
		differsOnlyInHost := a.File == candidates[0].File && !slices.Contains(hosts, a.Node)
		if !differsOnlyInHost || c.RequireNode(a.Node) != nil {
			return nil
		}
		hosts = append(hosts, a.Node)
	}
	return hosts
}

// whyEmpty explains why `restore latest` found nothing, if the newest usable backup that fits has no tables or files.
// Otherwise it returns "". name is the value of --of, or "".
func whyEmpty(c model.Cluster, name string) string {
	for _, a := range archives.Of(archives.NewestUsable(c), name) {
		isOfData := a.Source != nil && !a.Source.Accounts
		if !isOfData || !isEmpty(a) {
			continue
		}

		which := "only"
		hasOthers := slices.ContainsFunc(c.History.Archives, func(other backups.Archive) bool {
			return other.Run != a.Run && other.File == a.File
		})
		if hasOthers {
			which = "last verified"
		}
		return "the " + which + " backup of " + cmp.Or(name, a.File) + " has no " + a.Source.Unit() + "s"
	}

	return ""
}

// leavesContainerUnnamed reports whether a request would move a database out of a container that it doesn't name. Two stacks may
// use one name for their databases.
func leavesContainerUnnamed(r model.Request, part source.Part) bool {
	origin := part.Container()
	if origin == "" {
		return false
	}

	name := r.Flag(archives.FlagOf)
	namesOrigin := name == origin || name == origin+"/"+part.Database || name == part.Name()
	leavesOrigin := containerFor(part, r.Flag(flagServer)) != origin
	return leavesOrigin && !namesOrigin
}

// isSuccessor reports whether data that is still backed up (present) took the place of data on the same host that no longer is (ended).
// An example is a database after an upgrade of PostgreSQL. Outside of containers, that is always assumed. Otherwise the ended data must
// have left the config, and the present data must have had no backups while the ended data still got them.
func isSuccessor(c model.Cluster, present, ended backups.Archive) bool {
	if present.Source.Container() == "" && ended.Source.Container() == "" {
		return true
	}
	if archives.IsConfigured(c, ended) {
		return false
	}

	overlapsEnded := slices.ContainsFunc(c.History.Archives, func(a backups.Archive) bool {
		isNotLater := a.Of == ended.Of || a.At.Before(ended.At)
		return isNotLater && a.Series() == present.Series()
	})
	return !overlapsEnded
}

// preferPresent narrows the backups that `restore latest` could mean. It drops one of data that is no longer backed up, if a successor on
// the same host fits too. It also drops one whose host left the config, if the request names no other host and present data fits.
// But another host or container never wins over a backup that the request could restore, because lost data is why people restore.
func preferPresent(r model.Request, c model.Cluster, candidates []backups.Archive) []backups.Archive {
	isPresent := map[string]bool{}
	presentByHost := map[string][]backups.Archive{}
	for _, a := range archives.OfPresentSeries(c, candidates) {
		isPresent[a.Run] = true
		presentByHost[a.Node] = append(presentByHost[a.Node], a)
	}
	anyPresent := len(isPresent) > 0

	return slices.DeleteFunc(candidates, func(a backups.Archive) bool {
		if isPresent[a.Run] {
			return false
		}

		hasSuccessor := slices.ContainsFunc(presentByHost[a.Node], func(present backups.Archive) bool { return isSuccessor(c, present, a) })
		hasNowhereToGo := archives.HasLeft(c, a) && !r.Has(model.FlagNode) && !isAdopted(a)
		yieldsToOtherHost := hasNowhereToGo && anyPresent
		return hasSuccessor || yieldsToOtherHost
	})
}
