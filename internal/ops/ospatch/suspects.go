package ospatch

import (
	"slices"
	"strings"

	"alsbot/internal/apt"
	"alsbot/internal/model"
	"alsbot/internal/planning/roll"
	"alsbot/internal/text/prose"
)

// This file leaves suspect versions out of a plan, also out of one that approvers have seen with them.

const (
	// keyNeedsSuspect is the key of the finding about the updates that stay out with a suspect version.
	keyNeedsSuspect = keptPrefix + "needs-suspect"
	// nothingSafe is why a plan has no work, if it holds updates back for the safety of services.
	nothingSafe = "no update can be installed safely"
)

func softwareOf(p apt.Package) model.Software {
	return model.Software{Name: p.Name, Version: p.Version}
}

// holdingBack returns a read that holds the cluster's suspect versions back.
func holdingBack(c model.Cluster, read []string) []string {
	if c.Suspects.Unpins {
		read = apt.Unpinned(read)
	}
	return apt.HoldingBack(read, c.Suspects.Held)
}

// suspectsSeen returns the suspect versions that a node has or is offered, and those of them that it has.
func (n node) suspectsSeen(c model.Cluster) (seen, installed []string) {
	for _, one := range slices.Concat(c.Suspects.Held, c.Suspects.Allowed) {
		has := n.Installed[one.Name].Version == one.Version
		if u, _ := n.Update(one.Name); has || u.Version == one.Version {
			seen = append(seen, one.String())
		}
		if has {
			installed = append(installed, one.String())
		}
	}
	return seen, installed
}

// heldAsSuspect returns the versions that a request asks for on some nodes, and that stay out because they or their needs are suspect.
func heldAsSuspect(r model.Request, c model.Cluster, nodes []node) (held []model.Software) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if u.Suspect && n.asksFor(r, u) && c.Like == nil {
				held = append(held, softwareOf(u.Package))
			}
		}
		for _, one := range c.Suspects.Held {
			if apt.IsSuspect(n.Proved[one.Name]) {
				held = append(held, one)
			}
		}
	}
	return model.SortedSoftware(held)
}

// noteHeldBack lists in a plan the versions that stay out. The planner names the victims of those that are suspect themselves.
func noteHeldBack(p *model.Plan, c model.Cluster, held []model.Software) {
	if len(held) == 0 {
		return
	}
	var all, others []string
	for _, one := range held {
		all = append(all, one.String())
		if !slices.Contains(c.Suspects.Held, one) {
			others = append(others, one.Name)
		}
	}
	all = prose.Unique(append(slices.DeleteFunc(p.FactByKey(model.FactHeldBack).Items(), func(s string) bool { return s == "" }), all...))
	p.Facts = slices.DeleteFunc(p.Facts, func(f model.Fact) bool { return f.Key == model.FactHeldBack })
	p.Facts = append(p.Facts, model.Fact{Key: model.FactHeldBack, Name: "held back", Value: prose.JoinAll(all)})
	if len(others) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: keyNeedsSuspect, Volatile: true,
			Text: "Left out with a version that is suspect or was undone: " + prose.UpToThree(others),
			Fix:  model.Advise("To see why, type %s.", c.Command("os", "status"))})
	}
}

// remarkOnHeldBack repeats in a result what its plan has held back, because people may take the cluster for up to date.
func remarkOnHeldBack(v *model.Verdict, p model.Plan) {
	if held := p.FactByKey(model.FactHeldBack); held.Value != "" {
		v.AddRemark("Held back as suspect: "+prose.UpToThree(held.Items()), model.Advice{})
	}
}

// hasSuspects reports whether some packages of a run have become suspect since its first plan.
func hasSuspects(c model.Cluster, packages []apt.Package) bool {
	return slices.ContainsFunc(packages, func(p apt.Package) bool { return slices.Contains(c.Suspects.Held, softwareOf(p)) })
}

// boundCheck returns the command that checks the packages to which a run is bound on a node. If some have become suspect, apt plans
// again with only the others, and so leaves out what needs a suspect version.
func boundCheck(c model.Cluster, name string, packages []apt.Package) []string {
	if !hasSuspects(c, packages) {
		return apt.InstallCommand(apt.Check, packages)
	}
	if c.Like != nil {
		return holdingBack(c, apt.LikeCommand(*c.Like, exclusionsOf(c, name)))
	}
	return apt.OnlyTested(holdingBack(c, apt.ReadCommand(apt.PlanAll, exclusionsOf(c, name))), packages)
}

// narrow takes out of bound work what boundCheck has left out, and returns those versions. A node that has no package left gets no turn.
func (w work) narrow(c model.Cluster, nodes []node) (dropped []model.Software) {
	for _, n := range nodes {
		if !hasSuspects(c, w[n.listedName]) || len(n.Problems) > 0 {
			continue
		}
		var rest []apt.Package
		for _, p := range w[n.listedName] {
			if i := slices.IndexFunc(n.Plan, func(other apt.Package) bool { return softwareOf(other) == softwareOf(p) }); i >= 0 {
				rest = append(rest, n.Plan[i])
			} else {
				dropped = append(dropped, softwareOf(p))
			}
		}
		w[n.listedName] = rest
		if len(rest) == 0 {
			delete(w, n.listedName)
		}
	}
	return model.SortedSoftware(dropped)
}

// restate gives a plan whose work was narrowed the packages and the facts of that work.
func restate(p *model.Plan, c model.Cluster, w work, old purges) {
	p.Updates = p.Updates.Only(func(node, name string) bool {
		return slices.ContainsFunc(w[node], func(one apt.Package) bool { return one.Name == name })
	})
	for node, packages := range w {
		for _, one := range p.Updates.On(node) {
			packages[slices.IndexFunc(packages, func(p apt.Package) bool { return p.Name == one.Name })].Old = one.Old
		}
	}
	others := slices.DeleteFunc(p.Facts, func(f model.Fact) bool { return isPackageFact(f) || strings.HasPrefix(f.Key, purgePrefix) })
	p.Facts = slices.Concat(packageFacts(c, w), old.facts(c, w), others)
}

// alignNarrowed lets an approval hold for a later plan that does the same without the versions that have become suspect.
func alignNarrowed(shown, later model.Plan) model.Plan {
	if shown.FactByKey(model.FactHeldBack) == later.FactByKey(model.FactHeldBack) || shown.Version != later.Version {
		return shown
	}
	type place struct{ turn, node, key string }
	was := map[place]model.Step{}
	for _, s := range shown.Steps {
		was[place{s.Turn.Node, s.Node, s.Key}] = s
	}
	for _, s := range later.Steps {
		before, existed := was[place{s.Turn.Node, s.Node, s.Key}]
		namesPackages := strings.HasPrefix(s.Key, "os-") || roll.IsRebootQuestion(s.Result())
		if !existed || !namesPackages && !model.SameCommands(model.Plan{Steps: []model.Step{before}}, model.Plan{Steps: []model.Step{s}}) {
			return shown
		}
	}
	approved := workOf(shown)
	for node, packages := range workOf(later) {
		if slices.ContainsFunc(packages, func(p apt.Package) bool { return !slices.Contains(approved[node], p) }) {
			return shown
		}
	}
	follows := func(f model.Fact) bool { return strings.HasPrefix(f.Key, keptPrefix) || f.Key == roll.FactOrder }
	shown.Facts = slices.Concat(slices.DeleteFunc(slices.Clone(shown.Facts), follows),
		slices.DeleteFunc(slices.Clone(later.Facts), func(f model.Fact) bool { return !follows(f) }))
	shown.Steps = later.Steps
	return shown
}
