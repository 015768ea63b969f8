package jobs

import (
	"context"
	"slices"
	"strings"

	"alsbot/internal/backup"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/groupread"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file finds the clusters of a command that names none. A read covers the clusters of its channel. A host or an ID implies its
// cluster. Any other change is answered with a choice, because alsbot never guesses between two clusters.

// placed is a parsed command, together with the clusters on which it is to run.
type placed struct {
	commands model.Catalogue // commands is the catalogue with which the text was parsed.
	req      model.Request
	op       model.Operation
	err      error // err is the parser's error.

	// isChosen is true if the person chose the request's cluster, by its name or by the ID of one of its runs or backups.
	isChosen bool
	// covers contains the clusters of a read that is for more than one.
	covers access.Clusters
	// unclear is the answer to a command whose cluster the person has to name.
	unclear *reply.Answer
}

// parsed parses a text without finding its clusters. If only an argument is missing, the result has an operation as well as an error.
func parsed(commands model.Catalogue, text string) placed {
	req, _, err := planner.Parse(commands, text)
	op, _ := commands.Find(req.Operation)
	return placed{commands: commands, req: req, op: op, err: err}
}

// place parses a text, and finds the clusters that it is for. If it names none, a host or the ID of a run or backup in it may imply one.
// Otherwise a read-only command covers the clusters of its channel, and a change asks the person to choose.
// If the request still has no cluster, the only one of the channel or the config applies.
func (e *Engine) place(ctx context.Context, ask reply.Ask, text string) placed {
	command := parsed(e.commandsFor(ctx, ask, text), text)
	command.isChosen = command.req.Cluster != ""
	if len(e.cfg.Clusters) < 2 {
		return command
	}
	if grammar.NamedCluster(text) != "" {
		return e.redirectRestore(ctx, ask, text, command)
	}
	if command.op.Builtin || reply.CoversAll(command.op) { // These commands need no cluster.
		return command
	}

	ofChannel := e.rights.ClustersOfChannel(ask.Origin.Channel)
	mayImplyAnotherCluster := len(command.hosts()) > 0 || ops.IsUndo(command.req)
	if len(ofChannel) == 1 && command.err == nil && !mayImplyAnotherCluster {
		return command
	}

	visibleClusters, err := e.rights.Visible(ctx, ask.By, access.AllClusters)
	if err != nil {
		return command // The check of the person's access reports the error.
	}

	// The candidates are the clusters that have this command. One is near if it belongs to the channel, or if the channel has no clusters.
	isVisible := func(c candidate) bool { return visibleClusters.Has(c.cluster.Name) }
	isNear := func(c candidate) bool { return len(ofChannel) == 0 || ofChannel.Has(c.cluster.Name) }
	candidates := e.candidatesFor(text)
	near := candidates.where(isNear)

	// An undo belongs to the cluster of the run that it names, in whichever channel it is typed.
	withID := e.withNamedID(ctx, ask.By, candidates.where(isVisible))
	if len(withID) == 1 && ops.IsUndo(withID[0].req) {
		return withID[0].asChosen()
	}

	// A command that names hosts goes to the clusters that have those hosts.
	if slices.ContainsFunc(candidates, candidate.namesHosts) {
		withHosts := withNamedHosts(candidates.where(isVisible))
		nearWithHosts := withHosts.where(isNear)
		visibleNear := near.where(isVisible)
		areAllPlainHosts := len(visibleNear) > 0 && !slices.ContainsFunc(visibleNear, candidate.isALS)
		switch {
		case len(nearWithHosts) > 0:
			near = nearWithHosts
		case len(withHosts) > 0 && withHosts[0].onlyReads():
			near = withHosts
		case len(withHosts) > 0: // A change goes to a cluster of another channel only if the person presses a button.
			return e.askWhich(ctx, ask.By, withOrigin(withHosts, ofChannel))
		case len(ofChannel) != 1 && areAllPlainHosts:
			return withUnknownHost(visibleNear)
		}
	}

	visible := near.where(isVisible)
	if len(visible) == 0 {
		return command
	}
	isReadOfOnlyVisible := len(visible) == 1 && visible[0].onlyReads()
	if len(near) == 1 || isReadOfOnlyVisible {
		return visible[0].onItsCluster()
	}
	return e.chooseAmongClusters(ctx, ask.By, visible, withID)
}

// chooseAmongClusters finds the cluster of a command that names none, and that fits several clusters which the person may see. withID
// contains the cluster of the run or the backup that the command names, if any, and that cluster wins. Otherwise a read-only command such
// as `status` covers all the clusters, and a change asks the person.
func (e *Engine) chooseAmongClusters(ctx context.Context, by runs.Principal, visible, withID candidateList) placed {
	switch {
	case len(withID) == 1 && visible.has(withID[0].cluster.Name):
		return withID[0].asChosen()
	case visible[0].err != nil:
		return visible[0].placed // A form asks for the missing argument, and for the cluster.
	case visible[0].takesGroup():
		return e.withoutStaging(e.withNamedService(ctx, visible)).asReadOfAll()
	default:
		return e.askWhich(ctx, by, visible)
	}
}

// hosts returns the hosts, nodes and roles of hosts that a command names.
func (p placed) hosts() (names []string) {
	isComma := func(r rune) bool { return r == ',' }
	for _, flag := range p.op.Flags {
		if flag.Name != model.FlagNode && flag.Name != model.FlagSkip {
			continue
		}
		for _, list := range p.req.Flags[flag.Name] {
			names = append(names, strings.FieldsFunc(list, isComma)...)
		}
	}

	for i, param := range p.op.Params {
		takesHost := param.Kind == model.KindHost || param.Kind == model.KindIP
		if takesHost && p.req.Arg(i) != "" {
			names = append(names, p.req.Arg(i))
		}
	}

	return names
}

func (p placed) namesHosts() bool { return len(p.hosts()) > 0 }

func (p placed) onlyReads() bool { return p.req.Dry || p.op.Effect(p.req) == model.Read }

// takesGroup reports whether a command only reads, and can do so on several clusters at once. The dry run of a destructive command can't.
func (p placed) takesGroup() bool {
	return p.onlyReads() && p.op.Effect(p.req) != model.Destroy && groupread.WhySingle(p.req, p.op) == ""
}

// candidate is a cluster that a command may be meant for, with the command as that cluster understands it.
type candidate struct {
	placed
	cluster *config.Cluster
}

func (c candidate) isALS() bool { return !c.cluster.IsHosts() }

// onItsCluster returns the command, addressed to the candidate's cluster.
func (c candidate) onItsCluster() placed {
	c.req.Cluster = c.cluster.Name
	return c.placed
}

// asChosen is onItsCluster for a cluster that the person chose by naming one of its runs or backups.
func (c candidate) asChosen() placed {
	c.isChosen = true
	return c.onItsCluster()
}

// candidateList contains candidates for one command, in the order of the config's clusters.
type candidateList []candidate

// where returns a new list with the candidates for which keep is true.
func (list candidateList) where(keep func(candidate) bool) (kept candidateList) {
	for _, c := range list {
		if keep(c) {
			kept = append(kept, c)
		}
	}
	return kept
}

// has reports whether the list contains the cluster with the given name.
func (list candidateList) has(cluster string) bool {
	return slices.ContainsFunc(list, func(c candidate) bool { return c.cluster.Name == cluster })
}

// asReadOfAll returns one read-only command, such as `status`, that covers all clusters in the list. Each entry has the command as its
// cluster parsed it.
func (list candidateList) asReadOfAll() placed {
	if len(list) == 1 {
		return list[0].onItsCluster()
	}

	// Plain hosts understand `patch status` of ALS, so the spelling of ALS wins.
	read := list[0].placed
	if i := slices.IndexFunc(list, candidate.isALS); i >= 0 {
		read = list[i].placed
	}
	for _, c := range list {
		read.covers = append(read.covers, *c.cluster)
	}
	return read
}

// withNamedService leaves the ALS clusters out of a read whose argument is a service of the plain hosts, as in `logs nginx`.
func (e *Engine) withNamedService(ctx context.Context, candidates candidateList) candidateList {
	plainHosts := candidates.where(func(c candidate) bool { return !c.isALS() })
	includesALS := len(plainHosts) < len(candidates)
	if !includesALS || len(candidates[0].req.Args) == 0 {
		return candidates
	}

	for _, c := range plainHosts {
		if slices.Contains(e.knownNamesOfCluster(ctx, c.cluster.Name), c.req.Arg(0)+".service") {
			return plainHosts
		}
	}
	return candidates
}

// withoutStaging leaves the staging clusters out of a list of backups, unless there are no others. They have no backups on purpose.
func (e *Engine) withoutStaging(candidates candidateList) candidateList {
	others := candidates.where(func(c candidate) bool {
		return c.op.Name != backup.List.Name || !configured.IsStaging(e.cfg, *c.cluster)
	})
	if len(others) == 0 {
		return candidates
	}
	return others
}

// candidatesFor returns a candidate for each cluster that has the command of a text. A command that only lacks an argument counts.
func (e *Engine) candidatesFor(text string) (candidates candidateList) {
	type clusterKind struct{ isHosts, hasSources bool }
	parsedByKind := map[clusterKind]placed{} // The catalogue of each kind of cluster is built only once.
	for i := range e.cfg.Clusters {
		cluster := &e.cfg.Clusters[i]
		kind := clusterKind{cluster.IsHosts(), configured.HaveSources(*cluster)}
		command, isParsed := parsedByKind[kind]
		if !isParsed {
			command = parsed(policy.CommandsOn(e.cfg, e.commands, cluster.Name), text)
			parsedByKind[kind] = command
		}

		isClusterCommand := command.op.Name != "" && !command.op.Builtin
		// A cluster without sources has a restore only for the data of another cluster, so the command has to point there.
		pointsElsewhere := command.namesHosts() || command.req.Has(model.FlagFrom)
		hasNothingToRestore := kind.isHosts && !kind.hasSources && command.op.NeedsSources && !pointsElsewhere
		if isClusterCommand && !hasNothingToRestore && allowsCluster(command.op, cluster.Name) {
			candidates = append(candidates, candidate{command, cluster})
		}
	}

	return candidates
}

// withNamedHosts returns those of the candidate clusters that may have all hosts that the command names, as with `--node web1`. The config
// doesn't list the nodes of an ALS cluster: only its tool kato knows them. Such clusters also often have the same private addresses.
// So each ALS cluster that accepts the command counts.
func withNamedHosts(candidates candidateList) candidateList {
	return candidates.where(func(c candidate) bool {
		if !c.namesHosts() {
			return false
		}
		if c.isALS() && c.err == nil {
			return true
		}

		known := namesOfHosts(c.cluster)
		for _, name := range c.hosts() {
			if !slices.Contains(known, name) {
				return false
			}
		}
		return true
	})
}

// namesOfHosts returns the values that --node may have on a cluster of plain hosts: the names of its hosts, and their roles.
func namesOfHosts(cluster *config.Cluster) []string {
	names := cluster.HostNames()
	for _, host := range cluster.Hosts {
		for _, role := range host.Roles {
			names = append(names, model.RolePrefix+role)
		}
	}
	return names
}

// withNamedID returns the candidate cluster that has the run or the backup whose ID is the command's first argument, as in
// `os undo k3v9t2`. The result is empty if there is no such cluster.
func (e *Engine) withNamedID(ctx context.Context, by runs.Principal, candidates candidateList) candidateList {
	candidates = candidates.where(candidate.beginsWithOwnID)
	if len(candidates) == 0 {
		return nil
	}

	cluster := e.clusterOfID(ctx, by, candidates[0].req.Arg(0))
	return candidates.where(func(c candidate) bool { return c.cluster.Name == cluster })
}

// beginsWithOwnID reports whether the command's first argument is the ID of a run or a backup that has to belong to the candidate's
// cluster. That isn't so for the backups of ALS, which are also restored on other clusters.
func (c candidate) beginsWithOwnID() bool {
	if len(c.op.Params) == 0 {
		return false
	}
	takesID := slices.Contains([]model.Named{model.NamesBackup, model.NamesUpdate, model.NamesImageUpdate}, c.op.Params[0].Names)
	hasID := c.req.Arg(0) != "" && c.req.Arg(0) != model.Latest
	takesForeignBackup := c.op.AnyCluster && c.isALS()
	return takesID && hasID && !takesForeignBackup
}

// clusterOfID returns the cluster of the visible run with an ID, or else of the backup with that ID. It returns "" if it finds neither.
func (e *Engine) clusterOfID(ctx context.Context, by runs.Principal, id string) string {
	r, _, err := e.builtins.VisibleRun(ctx, by, id)
	cluster := r.Request.Cluster
	if err == nil {
		return cluster
	}

	_ = e.st.View(ctx, func(tx store.Tx) error { // Without the backup, the person chooses the cluster.
		const exceptNoCluster = ""
		matches, err := runs.BackupsElsewhere(tx, exceptNoCluster, []string{id})
		if len(matches) == 1 {
			cluster = matches[0].Cluster
		}
		return err
	})
	return cluster
}
