package hostbackup

import (
	"maps"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file brings the backup of another cluster to this one, as from production to staging. The planner passes only clusters and backups
// that the requester operates, so a hidden cluster gets the same refusal as one that doesn't exist.

var fromFlag = model.Flag{Name: model.FlagFrom, Kind: model.KindCluster, Label: "Cluster of the backup",
	Help: "with `latest`, the other cluster whose backup to restore here"}

var probeOrigin = model.StepID{Key: "origin-contact", Label: "check that the backup's host answers"}

// WantsOrigin reports whether the planner should pass another cluster in Cluster.Origins: the one that --from names, or any other if
// `latest` can't mean a backup of the request's own cluster, so that the refusal can offer --from.
func WantsOrigin(r model.Request, c model.Cluster, other string) bool {
	isLatest := r.Operation == archives.RestoreSource && r.Arg(0) == model.Latest
	if !isLatest || other == c.Name || r.Has(flagMissing) {
		return false
	}
	if r.Has(model.FlagFrom) {
		return r.Flag(model.FlagFrom) == other
	}
	return len(archives.Of(archives.Listed(c), r.Flag(archives.FlagOf))) == 0
}

// chooseLatestOfAnyCluster replaces `latest` in a restore request by the ID of a backup: this cluster's, or that of the cluster in --from.
func chooseLatestOfAnyCluster(r model.Request, c model.Cluster) (model.Request, error) {
	if r.Has(model.FlagFrom) {
		return chooseLatestFrom(r, c)
	}

	var offers []model.Typed
	for _, origin := range c.Origins {
		withFrom := copyWithFlag(r, model.FlagFrom, origin.Name)
		if _, err := latestOn(origin, withFrom); err == nil {
			offers = append(offers, model.Typed(withFrom.Command()))
		}
	}
	if len(offers) > 0 {
		return r, model.Refuse(model.Offer("To bring the data of another cluster here, type %s.", offers...).NeedingOtherWords(),
			"@%s has no such backup of its own", c.Name)
	}

	if len(c.Sources) == 0 && len(c.History.Archives) == 0 {
		next := model.Advise("To bring the data of another cluster here, add --of NAME and --from CLUSTER.")
		return r, model.Refuse(next.NeedingOtherWords(), "@%s has no backups of its own", c.Name)
	}
	return chooseLatest(r, c)
}

// chooseLatestFrom returns a request with the ID of the last verified backup of the cluster in --from, and with the host that gets it.
// The result has no --from, so it equals a request that gives the ID.
func chooseLatestFrom(r model.Request, c model.Cluster) (model.Request, error) {
	if err := checkFrom(r, c); err != nil {
		return r, err
	}
	if len(c.Origins) == 0 {
		next := model.Advise("To see the clusters, type %s. Or ask somebody who is an operator of both.", model.Typed("clusters"))
		return r, model.Refuse(next.NeedingOtherWords(), "there is no backup of @%s, or you aren't an operator there",
			r.Flag(model.FlagFrom))
	}

	chosen, err := latestOn(c.Origins[0], r)
	if err != nil {
		return r, err
	}

	host := r.Flag(model.FlagNode)
	if host == "" && len(c.Nodes) != 1 {
		return r, model.Refuse(offerEachHost(r, c), "@%s has %s, and one has to get the data", c.Name, prose.Count(len(c.Nodes), "host"))
	}
	if host == "" {
		host = c.Nodes[0].IP
	}

	chosen = copyWithFlag(chosen, model.FlagNode, host)
	delete(chosen.Flags, model.FlagFrom)
	return chosen, c.RequireNode(host)
}

// latestOn returns a request that has --from, with the ID that its `latest` has on the cluster origin. The result has no --node, because
// that flag names no host of origin.
func latestOn(origin model.Cluster, r model.Request) (model.Request, error) {
	if searchesAll(r) {
		next := model.Advise("Write an ID in the place of latest, and name the host with --node. To see the IDs, type %s.",
			listBackupsCommand(origin.Name, r.Flag(flagFile)))
		return r, model.Refuse(next.NeedingOtherWords(), "`latest --file` searches only the backups of its own cluster")
	}

	r.Flags = maps.Clone(r.Flags)
	delete(r.Flags, model.FlagNode)
	return chooseLatest(r, origin)
}

// checkFrom refuses a --from that names the request's own cluster, that comes with --missing, or that doesn't have the named backup.
func checkFrom(r model.Request, c model.Cluster) error {
	from := r.Flag(model.FlagFrom)
	isNamedBackup := func(a backups.Archive) bool { return a.Run == r.Arg(0) && a.Cluster == from }
	switch {
	case from == "":
		return nil
	// Somebody may type the command in production's channel, and forget the target.
	case from == c.Name:
		next := model.Advise("Add the cluster that is to get the data, with @. To restore @%s itself, leave out --from.", from)
		return model.Refuse(next.NeedingOtherWords(), "--from names @%s, whose data this restore would replace", from)
	case r.Has(flagMissing):
		next := model.Advise("Bring each database with --of NAME, and each stack or folder with --of NAME --replace.")
		return model.Refuse(next.NeedingOtherWords(), "--missing puts back only a host's own data, and takes no --from")
	case r.Arg(0) != model.Latest && !slices.ContainsFunc(c.History.Archives, isNamedBackup):
		next := model.Advise("Leave out --from, or write latest in the place of %s.", r.Arg(0))
		return model.Refuse(next.NeedingOtherWords(), "%s isn't the ID of a backup of @%s, or you aren't an operator there", r.Arg(0), from)
	}
	return nil
}

// originOfOnlyFile returns the backup that a request loads, and its host as a step names it, if the backup goes to another host and
// has no copy. Otherwise the host is "".
func originOfOnlyFile(r model.Request, c model.Cluster) (a backups.Archive, host string) {
	a, err := archives.Recorded(c, r.Arg(0))
	if err != nil || r.Has(flagUndo) {
		return a, ""
	}

	goesToOtherHost := r.Has(model.FlagNode) && r.Flag(model.FlagNode) != a.Node
	switch {
	case archives.HasSnapshot(a), len(a.GoodCopies()) > 0:
		return a, ""
	case a.Cluster != c.Name:
		return a, model.OfCluster(a.Node, a.Cluster)
	case goesToOtherHost && !archives.HasLeft(c, a):
		return a, a.Node
	default:
		return a, ""
	}
}

// checksWithOrigin returns the probes of any restore. If the file has to come from another host, one more asks whether that host answers.
func checksWithOrigin(r model.Request, c model.Cluster) ([]model.Step, error) {
	probes, err := checksOfRestore(r, c)
	if err != nil {
		return nil, err
	}

	if _, host := originOfOnlyFile(r, c); host != "" {
		probes = append(probes, probeOrigin.Probe(host, []string{"true"}).Tolerated())
	}
	return probes, nil
}

// planWithOrigin plans any restore. It stops the plan if the file has to come from another host, and that host doesn't answer.
// The transfer would otherwise wait for that host long after the approval.
func planWithOrigin(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p, err := planRestore(r, c, rs)
	a, host := originOfOnlyFile(r, c)
	if err != nil || host == "" {
		return p, err
	}

	answer, _ := rs.Of(probeOrigin, model.AnyNode)
	isTransferred := slices.ContainsFunc(p.Steps, func(step model.Step) bool { return step.Load != nil })
	if isTransferred && !answer.OK() {
		p.Findings.Stop("Backup "+a.Run+" has no copy, and "+archives.HostOf(c, a)+", which has its file, doesn't answer",
			model.Advise("Bring that host back. With backup.fetch in @%s, later backups don't depend on their host.", a.Cluster))
	}
	return p, nil
}

// offerEachHost advises a request's command once for each host of its cluster.
func offerEachHost(r model.Request, c model.Cluster) model.Advice {
	if len(c.Nodes) > model.MaxOffers {
		return model.Advise("Choose a host with --node: %s.", prose.List(c.NodeNames())).NeedingOtherWords()
	}

	var commands []model.Typed
	for _, host := range c.NodeNames() {
		commands = append(commands, withFlag(r, model.FlagNode, host))
	}
	return model.Offer("Choose a host with --node: %s.", commands...).NeedingOtherWords()
}

// LoadedWith returns the other backups that a restore of a backup may load: the dumps of a stack from the same run, and the accounts of
// each database. recorded contains the backups of that backup's cluster.
func LoadedWith(recorded []backups.Archive, backup backups.Archive) (others []backups.Archive) {
	others = dumpsOfStack(recorded, backup)
	for _, database := range append(slices.Clone(others), backup) {
		for _, accounts := range AccountsOf(recorded, database) {
			if !slices.ContainsFunc(others, func(a backups.Archive) bool { return a.Run == accounts.Run }) {
				others = append(others, accounts)
			}
		}
	}
	return others
}

// warnOfForeignKeys warns approvers if a restore gives a host the keys of another cluster's restic repository.
func warnOfForeignKeys(p *model.Plan, c model.Cluster, a backups.Archive, host string) {
	if a.Cluster != c.Name && archives.HasSnapshot(a) {
		p.Findings.Warn(host+" gets the password and the keys of @"+a.Cluster+"'s repository, and has to reach "+repositoryOf(a).address,
			model.Advise("Do not go on unless you trust that host with all backups there."))
	}
}

// adviseMissing advises the command that puts back what a backup's host has lost. format has a %s for that command. The advice is empty for
// the backup of another cluster, which a restore here must not lead people to change.
func adviseMissing(format string, c model.Cluster, a backups.Archive) model.Advice {
	if a.Cluster != c.Name {
		return model.Advice{}
	}
	return model.Advise(format, RestoreMissing(a.Cluster, a.Node))
}
