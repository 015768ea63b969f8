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

// checkNodes stops a plan for each node that has a problem, and warns of each node on which a process holds dpkg's lock.
func checkNodes(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	skip := roll.OfferSkip(r, c, namesOf(nodes, hasAptProblem))
	for _, n := range nodes {
		switch {
		case len(n.Problems) > 0:
			clause, fix := explain(c, n.Problems[0], n.name())
			p.Findings.Add(model.Finding{Level: model.Stop, Key: keyOfProblem(n.Problems[0]), Nodes: []string{n.listedName}, Text: clause,
				Fix: fix.And(skip)})
			skip = model.Advice{} // Only the first finding offers --skip.
		// Lock names the process that holds the lock.
		case n.Lock != "":
			p.Findings.Add(model.Finding{Level: model.Warn, Key: "os-lock", Subjects: []string{n.listedName}, Volatile: true,
				Text: n.Lock + " holds dpkg's lock on " + n.name(), Fix: model.Advise("alsbot waits a few minutes for it, then stops.")})
		}
	}
}

// keyOfProblem returns the key by which other code recognizes a plan's finding about an apt problem: package lists that couldn't be
// refreshed, or a node or an archive that didn't answer. For other problems it returns "", and the finding is identified by its text.
func keyOfProblem(problem apt.Blocker) string {
	switch {
	case problem.IsRefreshFailure():
		return keyNoLists
	case problem.MayPass():
		return keyUnanswered
	}
	return ""
}

// The keys of the findings about a problem that may pass, and about package lists that couldn't be refreshed.
const (
	keyUnanswered = keptPrefix + "unanswered"
	keyNoLists    = keptPrefix + "no-lists"
)

// LacksLists reports whether a run failed only because hosts couldn't refresh their package lists. It takes the run's plan, and
// the verdict as it was made. Each may be nil.
func LacksLists(p *model.Plan, v *model.Verdict) bool {
	lacksLists := false
	if p != nil {
		for _, f := range p.Findings {
			if f.Level != model.Stop {
				continue
			}
			if f.Key != keyNoLists {
				return false
			}
			lacksLists = true
		}
	}

	if v != nil && v.Data.OS != nil {
		for _, n := range v.Data.OS.Nodes {
			// The node's updates were read.
			if n.Unknown == "" {
				continue
			}
			if !n.LacksLists {
				return false
			}
			lacksLists = true
		}
	}

	return lacksLists
}

// Unanswered says, as a clause, on which node a plan couldn't read the updates for a reason that may pass; "" if on none.
func Unanswered(p model.Plan) string {
	for _, f := range p.Findings {
		if f.Key == keyUnanswered || f.Key == keyNoLists {
			return f.Text
		}
	}
	return ""
}

// checkFirstPlan checks a request of `os patch` against what apt answered on the nodes, when the run is planned for the first time.
// It adds the reasons to stop, such as a package that isn't installed, and then the warnings.
func checkFirstPlan(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	if clause, fix := misplacedNodes(r, c, nodes); clause != "" {
		p.Findings.Stop(clause, fix)
	}

	checkNodes(p, r, c, nodes)
	heldClause := leftOutClause(r, nodes)
	// With --like, the versions come from an earlier run, and count only on the releases that the earlier run patched.
	if c.Like != nil {
		checkReleases(p, c, nodes)
		heldClause = heldBackLikeClause(nodes)
	} else if wantsSecurityUpdates(r, c) {
		// The request is only for security updates, so apt must be able to distinguish them from the others. If the node has a problem,
		// checkNodes already reported it.
		i := slices.IndexFunc(nodes, isUnknown)
		if i >= 0 && len(nodes[i].Problems) == 0 {
			p.Findings.Stop(nodes[i].unknown())
		}
	}

	checkNamed(p, r, c, nodes)
	warnInFirstPlan(p, r, c, nodes, heldClause)
}

// warnInFirstPlan adds the warnings that only the first plan of an `os patch` run can make, because only that plan reads all updates.
// When the run is planned again, it copies them by their keptPrefix. heldClause names the requested updates that are held back, and
// is "" if there are none. A warning that is Volatile may change without a new approval.
func warnInFirstPlan(p *model.Plan, r model.Request, c model.Cluster, nodes []node, heldClause string) {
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

	if heldClause != "" {
		fix := model.Advise("To see all that is held back, type %s.", command(r, c, "os", "status"))
		// `os status` tests no configs, so it wouldn't show an update that is held back because its service wouldn't restart.
		// The warning about that service contains the fix.
		if slices.ContainsFunc(nodes, node.holdsBack) {
			fix = model.Advice{}
		}
		warn("held", heldClause, fix)
	}

	// With --like, some installed packages may be newer than the versions of the earlier run.
	if newer := newerThanProved(nodes); newer != "" {
		warn("newer", newer, model.Advice{})
	}

	// Where logind ends a session's processes with the session, an installation doesn't outlive its connection.
	killedAtLogout := namesOf(nodes, func(n node) bool { return n.LogoutKills && len(n.Plan) > 0 })
	if len(killedAtLogout) > 0 {
		warn("logout", "A lost connection would end dpkg on "+prose.NameOrCount(killedAtLogout, "node"),
			model.Advise("Set KillUserProcesses=no in /etc/systemd/logind.conf."))
	}

	unattended := namesOf(nodes, func(n node) bool { return n.Unattended && len(n.Plan) > 0 })
	if len(unattended) > 0 {
		warn("unattended", "unattended-upgrades also installs updates on "+prose.NameOrCount(unattended, "node")+", without approval",
			model.Advice{})
	}
}

// notInstalled explains that no node has a package with the given name. People may have taken the name from `os status`, which shows
// source packages. For a source package, the fix is the same request with the names of its packages.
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

	var args []string
	for _, arg := range r.Args {
		if arg != name {
			args = append(args, arg)
		}
	}

	corrected := r
	corrected.Cluster = c.Name
	corrected.Args = prose.Unique(append(args, packages...))
	return name + " is a source package", model.OfferTo("update its packages", model.Typed(corrected.Command()))
}

// checkNamed checks the packages in a request such as `os patch curl`. It stops the plan if no node has one of them installed, or if
// one is held back and can be updated on no node. A package that is up to date stops nothing.
func checkNamed(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	for _, name := range r.Args {
		// A host name or a CVE ID among the arguments is checked elsewhere.
		if isMisplacedNode(r, c, nodes, name) || !r.NamesPackages() {
			continue
		}

		// A node whose installed packages weren't read may have the package.
		mayBeInstalled := slices.ContainsFunc(nodes, func(n node) bool { return n.Has(name) || !n.Described })
		if !mayBeInstalled {
			clause, fix := notInstalled(r, c, nodes, name)
			p.Findings.Stop(clause, fix.NeedingOtherWords())
			continue
		}

		canUpdate := func(n node) bool {
			u, waits := n.Update(n.NameOf(name))
			return waits && !isHeldOnNode(u) && !isUnknown(n)
		}
		if slices.ContainsFunc(nodes, canUpdate) {
			continue
		}

		for _, n := range nodes {
			if u, waits := n.Update(n.NameOf(name)); waits && u.Held != "" {
				p.Findings.Stop(name+" is held back on "+n.name()+": "+u.Held, model.Advise("Change that first, or update it by hand."))
				break
			}
		}
	}
}

// isHeldOnNode reports whether an update is held back for another reason than that it is untested or suspect, such as os.exclude.
func isHeldOnNode(u apt.Update) bool {
	isUntestedOrSuspect := u.Untested || u.Suspect
	return u.Held != "" && !isUntestedOrSuspect
}

// asksFor reports whether a request chooses the node's update u: by a CVE ID, by the package's name, or else as a security update or
// with --all.
func (n node) asksFor(r model.Request, u apt.Update) bool {
	if ids := cvesOf(r); len(ids) > 0 {
		return n.fixesAny(ids, u)
	}
	if len(r.Args) > 0 {
		return slices.ContainsFunc(r.Args, func(typed string) bool { return n.NameOf(typed) == u.Name })
	}
	return u.Security || r.Has(flagAll)
}

// leftOutClause names the updates that a request asks for, and that are held back. It returns "" if there are none.
func leftOutClause(r model.Request, nodes []node) string {
	var names, reasons []string
	for _, n := range nodes {
		for _, u := range n.Updates {
			isLeftOut := isHeldOnNode(u) && !containsPackage(n.Plan, u.Name)
			if isLeftOut && n.asksFor(r, u) {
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

// checkLaterPlan checks a run that is planned again, for example at its start, and that keeps the packages w of its first plan.
// It stops the plan if os.exclude now names one of them, and copies the first plan's facts and warnings about the updates.
func checkLaterPlan(p *model.Plan, c model.Cluster, w work, rs model.Results) {
	checkNewExclusions(p, c, w, rs)

	// Only the first plan read the updates, so its facts and findings about them are taken over.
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
