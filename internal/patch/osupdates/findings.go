package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// keptPrefix begins the keys of the facts and findings that only a run's first plan can make. Later plans take them over.
const keptPrefix = "os-first:"

// checkNodes stops a plan for each node that has a problem, and warns of a held lock.
func checkNodes(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	skip := roll.OfferSkip(r, c, namesOf(nodes, hasSickApt))
	for _, n := range nodes {
		switch {
		case len(n.Problems) > 0:
			clause, fix := explain(c, n.Problems[0], n.name())
			p.Findings.Add(model.Finding{Level: model.Stop, Key: keyOfProblem(n.Problems[0]), Nodes: []string{n.listedName}, Text: clause,
				Fix: fix.And(skip)})
			skip = model.Advice{}
		case n.Lock != "":
			p.Findings.Add(model.Finding{Level: model.Warn, Key: "os-lock", Subjects: []string{n.listedName}, Volatile: true,
				Text: n.Lock + " holds dpkg's lock on " + n.name(), Fix: model.Advise("alsbot waits a few minutes for it, then stops.")})
		}
	}
}

// keyOfProblem returns the key of the finding about a node's problem. Without a key, a finding is known by its text.
func keyOfProblem(problem apt.Blocker) string {
	switch {
	case problem.IsOfTheMirror():
		return keyNoLists
	case problem.MayPass():
		return keyUnanswered
	}
	return ""
}

const keyUnanswered, keyNoLists = keptPrefix + "unanswered", keptPrefix + "no-lists"

// LacksLists reports whether a run has failed only because hosts couldn't refresh their package lists. It takes the run's plan, and
// the verdict as it was made. Each may be nil.
func LacksLists(p *model.Plan, v *model.Verdict) bool {
	var isOfLists []bool
	if p != nil {
		for _, f := range p.Findings {
			if f.Level == model.Stop {
				isOfLists = append(isOfLists, f.Key == keyNoLists)
			}
		}
	}

	if v != nil && v.Data.OS != nil {
		for _, n := range v.Data.OS.Nodes {
			if n.Unknown != "" {
				isOfLists = append(isOfLists, n.LacksLists)
			}
		}
	}

	return len(isOfLists) > 0 && !slices.Contains(isOfLists, false)
}

// Unanswered says, as a clause, on which node a plan couldn't read the updates for a reason that may pass; "" if on none.
func Unanswered(p model.Plan) string {
	if i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == keyUnanswered || f.Key == keyNoLists }); i >= 0 {
		return p.Findings[i].Text
	}
	return ""
}

// checkFresh adds the findings of a run's first plan, the worst first.
func checkFresh(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	if clause, fix := misplacedNodes(r, c, nodes); clause != "" {
		p.Findings.Stop(clause, fix)
	}

	checkNodes(p, r, c, nodes)
	held := leftOut(r, nodes)
	// With --like, the versions come from an earlier run, and count only on the releases that it has patched.
	if c.Like != nil {
		checkReleases(p, c, nodes)
		held = heldOfProved(nodes)
	} else if wantsSecurityUpdates(r, c) {
		// Only security updates are wanted, so apt must be able to tell them from the others. checkNodes has reported any problem.
		i := slices.IndexFunc(nodes, isUnknown)
		if i >= 0 && len(nodes[i].Problems) == 0 {
			p.Findings.Stop(nodes[i].unknown())
		}
	}

	checkNamed(p, r, c, nodes)
	warn := func(key, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: keptPrefix + key, Text: text, Fix: fix})
	}
	p.Findings.Add(unmatchedExclusions(c, nodes)...)
	if ended := endedClause(c, nodes); ended != "" {
		warn("unsupported", ended, model.Advice{})
	}
	if clause, fix := failedSourceClause(nodes); clause != "" {
		warn("unrefreshed", clause, fix)
	}

	// The warning is volatile because the changelogs may arrive at any moment, and the plan's versions are what is approved.
	if unread := unreadClause(c, nodes); unread != "" && wantsSecurityUpdates(r, c) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: keptPrefix + "unread", Volatile: true, Text: unread,
			Fix: model.Advise("Such an update is left out. To see why, type %s.", command(r, c, "os", "status"))})
	}

	if held != "" {
		fix := model.Advise("To see all that is held back, type %s.", command(r, c, "os", "status"))
		if slices.ContainsFunc(nodes, node.holdsBack) { // `os status` tests no configs, and another warning has the cure.
			fix = model.Advice{}
		}
		warn("held", held, fix)
	}

	if newer := newerThanProved(nodes); newer != "" {
		warn("newer", newer, model.Advice{})
	}

	// Where logind ends a session's processes with the session, an installation doesn't outlive its connection.
	if on := namesOf(nodes, func(n node) bool { return n.LogoutKills && len(n.Plan) > 0 }); len(on) > 0 {
		warn("logout", "A lost connection would end dpkg on "+prose.NameOrCount(on, "node"),
			model.Advise("Set KillUserProcesses=no in /etc/systemd/logind.conf."))
	}
	if on := namesOf(nodes, func(n node) bool { return n.Unattended && len(n.Plan) > 0 }); len(on) > 0 {
		warn("unattended", "unattended-upgrades also installs updates on "+prose.NameOrCount(on, "node")+", without approval", model.Advice{})
	}
}

// notInstalled says that no node has a package. People may have taken the name from `os status`, which shows source packages.
func notInstalled(r model.Request, c model.Cluster, nodes []node, name string) (clause string, fix model.Advice) {
	var packages []string
	for _, n := range nodes {
		for _, u := range n.updatesOf(name) {
			packages = append(packages, u.Name)
		}
	}

	if len(packages) == 0 {
		return name + " isn't installed on " + prose.NameOrCount(namesOf(nodes, anyNode), "node"),
			model.Advise("alsbot only updates installed packages. To list the updates, type %s.", command(r, c, "os", "status"))
	}

	meant := r
	meant.Cluster = c.Name
	meant.Args = prose.Unique(slices.Concat(slices.DeleteFunc(slices.Clone(r.Args), func(arg string) bool { return arg == name }), packages))
	return name + " is a source package", model.Offer("To update its packages, type %s.", model.Typed(meant.Command()))
}

// checkNamed stops a plan if a package that the request names can be updated on no node, unless it is up to date.
func checkNamed(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	for _, name := range r.Args {
		if isMisplacedNode(r, c, nodes, name) || !r.NamesPackages() {
			continue
		}

		// A node whose installed packages weren't read may have the package.
		if !slices.ContainsFunc(nodes, func(n node) bool { return n.Has(name) || !n.Described }) {
			clause, fix := notInstalled(r, c, nodes, name)
			p.Findings.Stop(clause, fix.NeedingOtherWords())
			continue
		}

		canUpdate := func(n node) bool {
			u, waits := n.Update(n.NameOf(name))
			return waits && (u.Held == "" || u.Untested || u.Suspect) && !isUnknown(n)
		}

		if slices.ContainsFunc(nodes, canUpdate) {
			continue
		}

		for _, n := range nodes {
			if u, has := n.Update(n.NameOf(name)); has && u.Held != "" {
				p.Findings.Stop(name+" is held back on "+n.name()+": "+u.Held, model.Advise("Change that first, or update it by hand."))
				break
			}
		}
	}
}

// asksFor reports whether a request is about one of the node's updates.
func (n node) asksFor(r model.Request, u apt.Update) bool {
	if ids := cvesOf(r); len(ids) > 0 {
		return n.fixesAny(ids, u)
	}
	named := slices.ContainsFunc(r.Args, func(typed string) bool { return n.NameOf(typed) == u.Name })
	return named || len(r.Args) == 0 && (u.Security || r.Has(flagAll))
}

// leftOut names the updates that a request asks for, and that are held back. It returns "" if there are none.
func leftOut(r model.Request, nodes []node) string {
	var names, reasons []string
	for _, n := range nodes {
		for _, u := range n.Updates {
			planned := slices.ContainsFunc(n.Plan, func(p apt.Package) bool { return p.Name == u.Name })
			if n.asksFor(r, u) && u.Held != "" && !u.Untested && !u.Suspect && !planned {
				names = append(names, u.Name)
				reasons = append(reasons, u.Held)
			}
		}
	}

	names = prose.Unique(names)
	reasons = prose.Unique(reasons)
	switch {
	case len(names) == 0:
		return ""
	case len(names) == 1 && len(reasons) == 1:
		return "The update of " + names[0] + " is left out: " + reasons[0]
	}

	return "Updates that are held back are left out: " + prose.UpToThree(names)
}

// checkBound adds the facts and findings of a plan that is bound to the versions of an earlier one.
func checkBound(p *model.Plan, c model.Cluster, w work, rs model.Results) {
	checkNewExclusions(p, c, w, rs)
	// Only the first plan has read the updates, so its facts and findings about them are taken over.
	for _, f := range c.Planned.Facts {
		if strings.HasPrefix(f.Key, keptPrefix) {
			p.Facts = append(p.Facts, f)
		}
	}

	for _, f := range c.Planned.Findings {
		if strings.HasPrefix(f.Key, keptPrefix) {
			p.Findings.Add(f)
		}
	}
}
