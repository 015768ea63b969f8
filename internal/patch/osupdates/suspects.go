package osupdates

import (
	"cmp"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/text/prose"
)

// This file leaves suspect versions out of a plan.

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
		v.RemarkOnWaiting("Held back as suspect: "+prose.UpToThree(held.Items()), model.Advice{})
	}
}

// goingFirst returns the hosts that have to pass with unproven versions before other hosts get those. A run keeps its first order.
func goingFirst(c model.Cluster, w work) (hosts []string) {
	if _, bound := boundWork(c); bound && c.Planned.Roll != nil {
		return c.Planned.Roll.First
	}

	for version, host := range c.Suspects.Trials {
		for _, packages := range w {
			if slices.ContainsFunc(packages, func(p apt.Package) bool { return softwareOf(p).String() == version }) {
				hosts = append(hosts, host)
				break
			}
		}
	}

	return hosts
}

// adviseOnHeld lets `os status` offer the repair of a broken host, or else the trials of updates that went back together.
// It returns a clause about those, or none.
func adviseOnHeld(v *model.Verdict, c model.Cluster, nodes []node) (clauses []string) {
	if w, isBroken := (openitem.List{Items: c.History.Open}).RollbackPlan(); isBroken {
		v.Next, v.Concern = failedhost.Advice(w, model.Advice{}), true
		return []string{"An update has failed on " + prose.NameOrCount(w.Nodes, "host")}
	}

	for _, item := range c.History.Open {
		i := slices.IndexFunc(nodes, func(n node) bool { return len(item.Together) > 0 && n.listedName == item.Node })
		if i < 0 {
			continue
		}

		var bySource groups
		for _, name := range item.Together {
			if u, _ := nodes[i].Update(name); slices.Contains(item.Subjects, softwareOf(u.Package).String()) {
				bySource.add(cmp.Or(nodes[i].Origins[name].Source, name), name)
			}
		}

		var each [][]string
		for _, source := range bySource.texts {
			each = append(each, bySource.nodes[source])
		}

		if len(each) > 0 && v.Outcome == model.Succeeded {
			v.Next, v.Concern = failedhost.TryEach(c.Name, item.Node, each), true
			return []string{"Undone together on " + item.Node + ", and possibly innocent: " + prose.Series(bySource.texts)}
		}
	}

	return nil
}
