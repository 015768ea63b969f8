package jobs

import (
	"context"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/groupread"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file finds the clusters of a command that names none. A read covers those of its channel. A host or an ID implies its cluster.
// Any other change is answered with a choice, because alsbot never guesses between two clusters.

// placed is a parsed command, with where it is to run.
type placed struct {
	commands model.Catalogue // commands is the catalogue by which the text was read.
	req      model.Request
	op       model.Operation
	err      error // err is the parser's.

	// isChosen is true if the person has chosen the request's cluster, by its name or by one of its IDs.
	isChosen bool
	// covers has the clusters of a read that is for more than one.
	covers access.Clusters
	// unclear is the answer to a command whose cluster the person has to name.
	unclear *reply.Answer
}

func parsed(commands model.Catalogue, text string) placed {
	req, _, err := planner.Parse(commands, text)
	op, _ := commands.Find(req.Operation)
	return placed{commands: commands, req: req, op: op, err: err}
}

// place parses a text, and finds its clusters. If the request still has no cluster, the only one of the channel or the config applies.
func (e *Engine) place(ctx context.Context, a reply.Ask, text string) placed {
	p := parsed(e.commandsFor(ctx, a, text), text)
	p.isChosen = p.req.Cluster != ""
	here := e.rights.ClustersOfChannel(a.Origin.Channel)
	switch {
	case len(e.cfg.Clusters) < 2, grammar.NamedCluster(text) != "", p.op.Builtin, reply.CoversAll(p.op):
		return p
	case len(here) == 1 && p.err == nil && len(p.hosts()) == 0 && !osupdates.IsUndo(p.req):
		return p
	}

	seen, err := e.rights.Visible(ctx, a.By, access.AllClusters)
	if err != nil {
		return p // The check of the person's access reports that.
	}

	isSeen := func(f fit) bool { return seen.Has(f.in.Name) }
	isNear := func(f fit) bool { return len(here) == 0 || here.Has(f.in.Name) }
	all := e.fitsOf(text)
	near := all.where(isNear)
	own := e.withNamedID(ctx, a.By, all.where(isSeen))
	if len(own) == 1 && osupdates.IsUndo(own[0].req) {
		return own[0].chosen()
	}

	if slices.ContainsFunc(all, func(f fit) bool { return len(f.hosts()) > 0 }) {
		switch named := withNamedHosts(all.where(isSeen)); {
		case len(named.where(isNear)) > 0:
			near = named.where(isNear)
		case len(named) > 0 && named[0].onlyReads():
			near = named
		case len(named) > 0: // A change leaves the channel in which it was typed only with a press.
			return e.askWhich(ctx, a.By, named)
		case len(here) != 1 && len(near.where(isSeen)) > 0 && !slices.ContainsFunc(near.where(isSeen), fit.isALS):
			return withUnknownHost(near.where(isSeen))
		}
	}

	switch visible := near.where(isSeen); {
	case len(visible) == 0:
		return p
	case len(near) == 1, len(visible) == 1 && visible[0].onlyReads():
		return visible[0].there()
	case len(own) == 1 && slices.ContainsFunc(visible, func(f fit) bool { return f.in.Name == own[0].in.Name }):
		return own[0].chosen()
	case visible[0].err != nil:
		return visible[0].placed // A form asks for the missing argument, and for the cluster.
	case visible[0].takesGroup():
		return e.knowingArguments(ctx, visible).covered()
	default:
		return e.askWhich(ctx, a.By, visible)
	}
}

// hosts returns the hosts, nodes and roles of hosts that a command names.
func (p placed) hosts() (names []string) {
	for _, f := range p.op.Flags {
		if f.Name == model.FlagNode || f.Name == model.FlagSkip {
			names = append(names, strings.FieldsFunc(strings.Join(p.req.Flags[f.Name], ","), func(r rune) bool { return r == ',' })...)
		}
	}

	for i, param := range p.op.Params {
		if (param.Kind == model.KindHost || param.Kind == model.KindIP) && p.req.Arg(i) != "" {
			names = append(names, p.req.Arg(i))
		}
	}

	return names
}

func (p placed) onlyReads() bool { return p.req.Dry || p.op.Effect(p.req) == model.Read }

func (p placed) takesGroup() bool {
	return p.onlyReads() && p.op.Effect(p.req) != model.Destroy && groupread.WhySingle(p.req, p.op) == ""
}

// fit is a command as one cluster understands it.
type fit struct {
	placed
	in *config.Cluster
}

func (f fit) isALS() bool { return !f.in.IsHosts() }

// there returns the command for the fit's cluster.
func (f fit) there() placed {
	f.req.Cluster = f.in.Name
	return f.placed
}

func (f fit) chosen() placed {
	f.isChosen = true
	return f.there()
}

type fits []fit

func (all fits) where(keep func(fit) bool) fits {
	return slices.DeleteFunc(slices.Clone(all), func(f fit) bool { return !keep(f) })
}

// covered returns a read for all of some clusters. Plain hosts understand `patch status` of ALS, so that spelling wins.
func (all fits) covered() placed {
	if len(all) == 1 {
		return all[0].there()
	}
	p := all[max(0, slices.IndexFunc(all, fit.isALS))].placed
	for _, f := range all {
		p.covers = append(p.covers, *f.in)
	}
	return p
}

// knowingArguments leaves the ALS clusters out of a read whose argument is a service of the plain hosts, as in `logs nginx`.
func (e *Engine) knowingArguments(ctx context.Context, all fits) fits {
	plain := all.where(func(f fit) bool { return !f.isALS() })
	hasService := func(f fit) bool { return slices.Contains(e.namesOn(ctx, f.in.Name), f.req.Arg(0)+".service") }
	if len(plain) < len(all) && len(all[0].req.Args) > 0 && slices.ContainsFunc(plain, hasService) {
		return plain
	}
	return all
}

// fitsOf returns the clusters that have a command. One that only lacks an argument counts.
func (e *Engine) fitsOf(text string) (all fits) {
	type sort struct{ isHosts, hasSources bool }
	parsedOn := map[sort]placed{} // The catalogue of each sort of cluster is built only once.
	for i := range e.cfg.Clusters {
		in := &e.cfg.Clusters[i]
		its := sort{in.IsHosts(), configured.HaveSources(*in)}
		if _, isKnown := parsedOn[its]; !isKnown {
			parsedOn[its] = parsed(policy.CommandsOn(e.cfg, e.all, in.Name), text)
		}
		if p := parsedOn[its]; p.op.Name != "" && !p.op.Builtin && (len(p.op.Clusters) == 0 || slices.Contains(p.op.Clusters, in.Name)) {
			all = append(all, fit{p, in})
		}
	}

	return all
}

// withNamedHosts returns the clusters that may have all hosts which their command names. Only kato knows the nodes of ALS, and such
// clusters often have the same private addresses. So each ALS cluster that accepts the command counts.
func withNamedHosts(all fits) fits {
	return all.where(func(f fit) bool {
		known := namesOfHosts(f.in)
		isUnknown := func(name string) bool { return !slices.Contains(known, name) }
		return len(f.hosts()) > 0 && (f.isALS() && f.err == nil || !slices.ContainsFunc(f.hosts(), isUnknown))
	})
}

// namesOfHosts returns what --node may be on a cluster of plain hosts.
func namesOfHosts(in *config.Cluster) []string {
	names := in.HostNames()
	for _, h := range in.Hosts {
		for _, role := range h.Roles {
			names = append(names, model.RolePrefix+role)
		}
	}
	return names
}

// withNamedID returns the cluster of the run or the backup that a command begins with. The backups of ALS imply none, because they
// are also restored on other clusters.
func (e *Engine) withNamedID(ctx context.Context, by runs.Principal, all fits) fits {
	all = all.where(func(f fit) bool {
		takesID := len(f.op.Params) > 0 && (f.op.Params[0].Names == model.NamesBackup || f.op.Params[0].Names == model.NamesUpdate)
		return takesID && f.req.Arg(0) != "" && f.req.Arg(0) != model.Latest && (!f.op.AnyCluster || !f.isALS())
	})

	if len(all) == 0 {
		return nil
	}

	id := all[0].req.Arg(0)
	r, _, err := e.builtins.VisibleRun(ctx, by, id)
	cluster := r.Request.Cluster
	if err != nil {
		_ = e.st.View(ctx, func(tx store.Tx) error { // Without the backup, the person chooses the cluster.
			const exceptNoCluster = ""
			found, err := runs.BackupsElsewhere(tx, exceptNoCluster, []string{id})
			if len(found) == 1 {
				cluster = found[0].Cluster
			}
			return err
		})
	}

	return all.where(func(f fit) bool { return f.in.Name == cluster })
}
