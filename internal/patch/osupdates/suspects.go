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

// holdingBack adds options to the command read, so that apt holds the cluster's suspect versions back.
func holdingBack(c model.Cluster, read []string) []string {
	if c.Suspects.Unpins {
		read = apt.Unpinned(read)
	}
	return apt.HoldingBack(read, c.Suspects.Held)
}

// suspectsSeen looks on a node for the suspect versions, with which some host failed. It returns those that the node has installed or
// is offered, and separately those that it has installed.
func (n node) suspectsSeen(c model.Cluster) (seen, installed []string) {
	for _, suspect := range slices.Concat(c.Suspects.Held, c.Suspects.Allowed) {
		update, _ := n.Update(suspect.Name)
		isOffered := update.Version == suspect.Version
		isInstalled := n.Installed[suspect.Name].Version == suspect.Version

		if isInstalled || isOffered {
			seen = append(seen, suspect.String())
		}
		if isInstalled {
			installed = append(installed, suspect.String())
		}
	}
	return seen, installed
}

// heldAsSuspect returns the versions that a request asks for on some nodes, and that are held back because a host failed with them
// (they are suspect). Versions that depend on a suspect version count too.
func heldAsSuspect(r model.Request, c model.Cluster, nodes []node) (held []model.Software) {
	for _, n := range nodes {
		// With --like, the request asks for the versions of the earlier run, and not for the node's updates.
		if c.Like == nil {
			for _, u := range n.Updates {
				if u.Suspect && n.asksFor(r, u) {
					held = append(held, softwareOf(u.Package))
				}
			}
		}

		for _, suspect := range c.Suspects.Held {
			if apt.IsSuspect(n.Proved[suspect.Name]) {
				held = append(held, suspect)
			}
		}
	}

	return model.SortedSoftware(held)
}

// noteHeldBack lists in a plan the versions in held, which stay out because a host failed with them or with a version that they need.
// It warns only of the latter. For the versions that failed themselves, the planner adds a warning that names the failed hosts.
func noteHeldBack(p *model.Plan, c model.Cluster, held []model.Software) {
	if len(held) == 0 {
		return
	}

	var versions []string
	for _, version := range p.FactByKey(model.FactHeldBack).Items() {
		if version != "" {
			versions = append(versions, version)
		}
	}

	var dependents []string
	for _, software := range held {
		versions = append(versions, software.String())
		if !slices.Contains(c.Suspects.Held, software) {
			dependents = append(dependents, software.Name)
		}
	}

	p.Facts = slices.DeleteFunc(p.Facts, func(f model.Fact) bool { return f.Key == model.FactHeldBack })
	p.Facts = append(p.Facts, model.Fact{Key: model.FactHeldBack, Name: "held back", Value: prose.JoinAll(prose.Unique(versions))})
	if len(dependents) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: keyNeedsSuspect, Volatile: true,
			Text: "Left out with a version that is suspect or was undone: " + prose.UpToThree(dependents),
			Fix:  model.Advise("To see why, type %s.", c.Command("os", "status"))})
	}
}

// remarkOnHeldBack repeats in a verdict what its plan held back, because people may think that the cluster is up to date.
func remarkOnHeldBack(v *model.Verdict, p model.Plan) {
	if held := p.FactByKey(model.FactHeldBack); held.Value != "" {
		v.RemarkOnWaiting("Held back as suspect: "+prose.UpToThree(held.Items()), model.Advice{})
	}
}

// goingFirst returns the hosts that must be patched before all others. Such a host once failed with a version in w that is probably
// innocent, and must pass with it before other hosts get it. A run that is planned again keeps the order of its first plan.
func goingFirst(c model.Cluster, w work) (hosts []string) {
	if _, bound := boundWork(c); bound && c.Planned.Roll != nil {
		return c.Planned.Roll.First
	}

	for version, host := range c.Suspects.Trials {
		if w.installs(version) {
			hosts = append(hosts, host)
		}
	}

	return hosts
}

// installs reports whether any node gets a version, which is written "NAME VERSION".
func (w work) installs(version string) bool {
	for _, packages := range w {
		if slices.ContainsFunc(packages, func(p apt.Package) bool { return softwareOf(p).String() == version }) {
			return true
		}
	}
	return false
}

// adviseOnHeld lets `os status` offer the repair of a host that an update broke. If no host is broken, it looks for updates that were
// undone together, so that it is unknown which one was bad. It offers to try those one by one. It returns a clause about the offer,
// or none.
func adviseOnHeld(v *model.Verdict, c model.Cluster, nodes []node) (clauses []string) {
	if rollback, hasBrokenHost := (openitem.List{Items: c.History.Open}).RollbackPlan(); hasBrokenHost {
		v.Next = failedhost.Advice(rollback, model.Advice{})
		v.Concern = true
		return []string{"An update has failed on " + prose.NameOrCount(rollback.Nodes, "host")}
	}

	// In each open problem (item), Together names such packages, and Subjects contains their undone versions.
	for _, item := range c.History.Open {
		if len(item.Together) == 0 {
			continue
		}
		i := slices.IndexFunc(nodes, func(n node) bool { return n.listedName == item.Node })
		if i < 0 {
			continue
		}

		// Only the packages whose undone version is still offered can be tried, one source at a time.
		n := nodes[i]
		var bySource groups
		for _, name := range item.Together {
			update, _ := n.Update(name)
			if slices.Contains(item.Subjects, softwareOf(update.Package).String()) {
				bySource.add(cmp.Or(n.Origins[name].Source, name), name)
			}
		}

		var trials [][]string
		for _, source := range bySource.texts {
			trials = append(trials, bySource.nodes[source])
		}

		if len(trials) > 0 && v.Outcome == model.Succeeded {
			v.Next = failedhost.TryEach(c.Name, item.Node, trials)
			v.Concern = true
			return []string{"Undone together on " + item.Node + ", and possibly innocent: " + prose.Series(bySource.texts)}
		}
	}

	return nil
}
