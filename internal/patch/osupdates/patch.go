package osupdates

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/text/prose"
)

const (
	patchName = "os patch"

	flagAll      = "all"
	flagNoReboot = "no-reboot"

	downloadLimit = 2 * time.Hour
)

var (
	stepCheck    = model.StepID{Key: "os-check", Label: "check the planned versions"}
	stepDownload = model.StepID{Key: "os-download", Label: "download the packages"}
	stepInstall  = model.StepID{Key: "os-install", Label: "install the packages"}
	stepAfter    = model.StepID{Key: "os-after", Label: "read the updates again"}
)

// Patch is `os patch`. dpkg's list of each node proves success.
var Patch = model.Both(patchOperation(model.NodeFlag(nodeHelp)), patchOperation(model.HostsFlags()))

// patchOperation defines `os patch` for one kind of cluster. nodeFlags are the flags that choose the nodes on that kind of cluster.
func patchOperation(nodeFlags []model.Flag) model.Operation {
	return model.Operation{
		Name:        patchName,
		Family:      family,
		Effect:      model.FixedEffect(model.Restart), // Packages restart their services.
		Survey:      true,
		Overridable: true,

		Summary: "install security updates node by node, and restart or reboot as needed",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 64, Text: "install security updates"},
		Detail: "alsbot updates one node at a time, or as many hosts as roll.max_unavailable allows, and stops at the first failure. " +
			"Each node gets exactly the planned versions, or no update at all. " +
			"Local config files are kept.\n" +
			"With os.remove_old_kernels, a node that gets updates first loses the kernels that apt no longer needs, " +
			"but never the running or the newest one. No other package is removed.\n" +
			"A security update comes from a security source, or has a changelog that names a CVE.\n" +
			"On plain hosts, alsbot then restarts the services that still run old code or old scripts, unless os.never_restart lists them. " +
			"If a service can't be restarted safely, the host reboots. " +
			"alsbot leaves out a restart or a reboot after which a service wouldn't start.\n" +
			"A version with which a machine has failed is held back, unless you name its package. A CVE ID releases none. " +
			"Plain hosts keep the old packages, and `os undo` puts those back. " +
			"With os.on_failure: undo, alsbot does that by itself for a host that the run breaks.\n" +
			"The nodes must run Debian or Ubuntu, and the login user needs sudo without a password.",
		Proof: "dpkg lists the planned versions as installed, each restarted service runs, each rebooted node has a new boot ID, " +
			"and each node is healthy. A plain host has its services, containers, ports, firewall and mounts back.",
		Example: "os patch @prod",
		Asks:    "Install {what} on {target}",

		Params: []model.Param{{Name: "PACKAGE", Kind: model.KindPackageOrCVE, Optional: true, Many: true,
			Help: "update only these packages and their dependencies; with an ID such as CVE-2026-1234, those whose changelogs name it"}},
		Flags: slices.Concat([]model.Flag{
			{Name: flagAll, Help: "install all updates, not only the security updates"},
			{Name: flagNoReboot, Help: "don't reboot; restart services, and report which nodes need a reboot"},
			likeFlag,
		}, model.TestedFlags, []model.Flag{untestableFlag}, nodeFlags),

		Shows:               model.FixedShows("os status", "status"),
		LeavesPartialChange: func(s model.Step) bool { return s.Key != stepDownload.Key },
		Checks:              patchChecks,
		Changelogs:          changelogNeeds,
		Rechecks:            replan,
		AlignPlan:           alignNarrowed,
		Plan:                planPatch,
		Judge:               judgePatch,
	}
}

// work contains the packages for each node of a roll. A node without packages is only there for its reboot or its restarts.
type work map[string][]apt.Package

// workOf returns the packages that a plan installs, by node, as its steps name them. A node that only restarts services or reboots is
// listed without packages.
func workOf(p model.Plan) work {
	w := work{}
	// A node that is excluded from its reboot may have no step, and still belongs to the work.
	if p.Roll != nil {
		for _, name := range p.Roll.ExcludedFromReboot {
			w[name] = nil
		}
	}

	for _, s := range p.Steps {
		if s.Key == stepInstall.Key || s.Key == stepIdle.Key {
			w[s.Turn.Node] = apt.PackagesOf(s.Argv)
		}
	}

	return w
}

// boundWork returns the packages, by node, of a run's first plan with something to do. Approvers saw those versions, or a schedule
// planned them. So when the run is planned again, for example at its start, it only checks that they can still be installed.
// bound is false if the run has no such plan yet. Hosts that changed in the config since that plan are left out.
func boundWork(c model.Cluster) (w work, bound bool) {
	if c.Planned == nil || len(c.Planned.Steps) == 0 {
		return nil, false
	}

	w = workOf(*c.Planned)
	for _, host := range c.HostChanges.All() {
		delete(w, host)
	}
	return w, true
}

// nodes returns the nodes of the work, in the order of a roll.
func (w work) nodes(c model.Cluster) []string {
	var names []string
	for _, name := range roll.Order(c) {
		if _, hasWork := w[name]; hasWork {
			names = append(names, name)
		}
	}
	return names
}

// patchChecks returns the probes whose answers `os patch` needs for its plan. A run's first plan asks apt what it would install.
// When the run is planned again (bound), the probes only check that the planned versions can still be installed.
func patchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return nil, err
	}

	names := choice.Nodes
	checks := slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, names), kernelProbes(c, names))
	if w, bound := boundWork(c); bound {
		for _, name := range w.nodes(c) {
			checks = append(checks, probes(c, stepCheck, []string{name}, boundCheck(c, name, w[name]))...)
		}
		// An earlier release of alsbot made the first plan, and didn't store the installed versions.
		if lacksOldVersions(*c.Planned) {
			checks = append(checks, readsOf(c, stepRead, w.nodes(c), apt.List)...)
		}
		return append(checks, architectureProbes(c, w)...), nil
	}

	namesPackagesWithAll := len(r.Args) > 0 && r.Has(flagAll)
	if namesPackagesWithAll && c.Like == nil {
		if named := nodesAmongArgs(r, c); len(named) == len(r.Args) {
			return nil, model.Refuse(offerNodeFlag(r, c, named), "--all takes no packages, and %s", areNodes(c, named))
		}
		return nil, model.Refuse(model.Advise("Leave out --all, or the names."), "--all installs every update, so it takes no packages")
	}

	if err := refuseCVEs(r, c); err != nil {
		return nil, err
	}

	for _, name := range names {
		checks = append(checks, firstPlanningRead(r, c, name)...)
	}

	return checks, nil
}

// firstPlanningRead is planningRead for a node of which nothing is known yet.
func firstPlanningRead(r model.Request, c model.Cluster, name string) []model.Step {
	return planningRead(r, c, name, nil, nil, nil)
}

// planningRead returns the probe that asks apt what it would install on the named node. held lists packages that must stay as they are,
// besides those of os.exclude. security lists further versions that count as security updates. first is the result of the node's first
// planning read, or nil if this is the first.
func planningRead(r model.Request, c model.Cluster, name string, held, security []string, first *node) []model.Step {
	exclude := append(exclusionsOf(c, name), held...)

	var read []string
	switch {
	case c.Like != nil:
		read = apt.LikeCommand(*c.Like, exclude)
	// With --tested-on, the first read finds all that apt could install. The second keeps only the tested versions.
	case c.Tested != nil && first == nil:
		read = apt.ReadCommand(apt.PlanAll, exclude)
	case len(r.Args) > 0 && first != nil:
		read = apt.ReadCommand(apt.PlanNamed, exclude, first.packagesFor(r)...)
	case len(r.Args) > 0:
		read = apt.ReadCommand(apt.PlanNamed, exclude, r.Args...)
	case r.Has(flagAll):
		read = apt.ReadCommand(apt.PlanAll, exclude)
	default:
		read = apt.ReadCommand(apt.PlanSecurity, exclude, security...)
	}

	if c.Tested != nil && first != nil {
		read = apt.OnlyTested(read, first.testedVersions(c.Tested))
	}
	read = holdingBack(c, read)
	read = apt.WithNeverRestart(read, roll.NeverRestarted(c, name))
	return probes(c, stepRead, []string{name}, read)
}

// planPatch plans `os patch`: the downloads, and then the installation and reboot of one node after the other. A run's first plan
// takes its packages from apt's answers in rs. When the run is planned again, for example at its start, it is bound to those packages
// (w), and can only drop some.
func planPatch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return p, err
	}

	w, bound := boundWork(c)
	readStep, readNames := stepRead, choice.Nodes
	if bound {
		readStep, readNames = stepCheck, w.nodes(c)
	}

	nodes := readNodes(c, rs, readStep, readNames)
	kernels := planPurges(&p, c, rs, nodes)
	choice, nodes = withoutUnfit(&p, c, rs, choice, nodes)
	names := choice.Nodes
	for _, name := range choice.LeftOut {
		delete(w, name)
	}

	var restarts []string // restarts contains the nodes with services to restart even if they get no packages.
	var whyNothing string
	keepsBrief := false
	prechecked := roll.ReadPrecheck(c, rs)

	if bound {
		restarts = restartsOf(*c.Planned)
		isNarrowed, err := fillLaterPlan(&p, r, c, rs, choice, nodes, w, kernels)
		if err != nil {
			return p, err
		}
		hasSameHosts := len(c.HostChanges.All()) == 0
		keepsBrief = hasSameHosts && !isNarrowed && !lacksOldVersions(*c.Planned)
	} else {
		nodes = withRestartRisks(c, nodes, prechecked)
		checkFirstPlan(&p, r, c, nodes)
		stopIfDown(&p, c, nodes)
		warnOfFutileReboots := !r.Has(flagNoReboot)
		c = withReading(&p, c, nodes, rs, warnOfFutileReboots)

		restarts = dueForRestart(r, c, nodes)
		w = freshWork(r, c, nodes, restarts)
		fillFirstPlan(&p, r, c, nodes, w, kernels)
		whyNothing = explainCVEs(&p, r, c, nodes, w, rs)
	}

	// A retry has nothing to do if another retry already completed its roll.
	done := model.NewPlan(r, model.Restart)
	if roll.EndIfCompleted(&done, c) {
		done.OS = p.OS
		done.Next = model.OfferTo("see what waits now", c.Command("os", "status"))
		return done, nil
	}

	warnOfRestartRisks(&p, r, c, prechecked, nodes, names, w)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	addRoll(&p, r, c, rs, choice, w, kernels, restarts)
	prechecked.StopIfBlocked(&p)
	// This fact lists the nodes in the order in which they are patched.
	if hasTurns := p.FactByKey(roll.FactOrder).Value != ""; !hasTurns {
		p.Steps = nil // A download is of no use to a host that gets no turn.
		p.Updates = nil
		whyNothing = cmp.Or(whyNothing, nothingToInstall(r, c, p, nodes))
		p.Nothing = withExcludedReboots(whyNothing, c, p)
		warnOfOldCode(&p, r, c, nodes)
		return p, nil
	}

	p.Verify = append(readsOf(c, stepAfter, names, apt.Proof), moduleProbes(c, w)...)
	p.Notes = p.DurationNote(c)
	brief := patchBrief(r, c, p, w, expect(r, c, p, w, nodes, rs))
	p.Brief = withChecks(withPurges(brief, c, p), prechecked.CheckLine(c, p))
	if keepsBrief && hasSameRoll(p, *c.Planned) {
		p.Brief = c.Planned.Brief // Only the first plan read the versions that were installed before.
	}

	return p, nil
}

// hasSameRoll reports whether the rolls of two plans leave out the same hosts, and take the same number of hosts at once.
func hasSameRoll(a, b model.Plan) bool {
	return slices.Equal(a.Roll.LeftOut, b.Roll.LeftOut) && a.Roll.AtOnce() == b.Roll.AtOnce()
}

// fillFirstPlan gives the first plan of an `os patch` run its list of updates and its lines for approvers (facts). It also notes which
// updates are left out as untested or suspect. w contains the packages to install by node, and kernels the old kernels to purge.
func fillFirstPlan(p *model.Plan, r model.Request, c model.Cluster, nodes []node, w work, kernels purges) {
	// alsbot requested this patch by itself, to put back what an automatic undo took off.
	if c.Undoable.Automatic {
		stopAtOtherVersions(p, c, w)
	}

	p.Facts = slices.Concat(packageFacts(c, w), kernels.facts(c, w), skippedFacts(nodes), undoFact(c, w), untestableFact(c, w))
	untestedOf(r, c.Tested, nodes).Note(p, c, installer(r, c))
	noteHeldBack(p, c, heldAsSuspect(r, c, nodes))
	p.Updates = plannedUpdates(c, w, nodes)
}

// fillLaterPlan checks a run of `os patch` that is planned again, and gives the new plan the facts and the updates of the first plan.
// It removes from w, the first plan's packages by node, the versions that can no longer be installed. isNarrowed is true if the plan
// therefore lists fewer updates than the first.
func fillLaterPlan(p *model.Plan, r model.Request, c model.Cluster, rs model.Results, choice roll.Choice, nodes []node, w work,
	kernels purges) (isNarrowed bool, err error) {
	checkNodes(p, r, c, nodes)
	checkLaterPlan(p, c, w, rs)

	p.Updates = c.Planned.Updates
	if lacksOldVersions(*c.Planned) {
		p.Updates = completeUpdates(c, w, rs)
	}

	dropped := w.narrow(c, nodes)
	isNarrowed = !dropped.isEmpty() || hasUpdatesForExcluded(*p, choice)
	if isNarrowed {
		restate(p, c, w, kernels)
	}

	if err := dropped.note(p, r, c); err != nil {
		return false, err
	}
	return isNarrowed, nil
}

// freshWork returns the work of a first plan, which is what apt would install on each node. It adds the nodes that only need a reboot,
// and the nodes in restarts, which have services to restart.
func freshWork(r model.Request, c model.Cluster, nodes []node, restarts []string) work {
	w := work{}
	for _, n := range nodes {
		mayReboot := !r.Has(flagNoReboot) && finishesEarlierUpdates(r, c, n) && len(n.rebootBlockers()) == 0
		isDueForReboot := mayReboot && rebootHelps(c, n)
		isDueForRestart := slices.Contains(restarts, n.listedName)
		if len(n.Plan) > 0 || isDueForReboot || isDueForRestart {
			w[n.listedName] = n.Plan
		}
	}
	return w
}

// addRoll adds the steps of `os patch` to a plan: the downloads, and then a turn for each node of w, in which it installs, reboots and
// restarts services. All downloads come first, so that no node is touched unless every node has its packages. kernels is what the
// nodes purge before their installation. restarts contains the nodes that have services to restart even if they get no packages.
func addRoll(p *model.Plan, r model.Request, c model.Cluster, rs model.Results, choice roll.Choice, w work, kernels purges,
	restarts []string) {
	var turns []roll.Turn
	resultsByNode := rs.ByNode()
	keptForUndo := keepable(c, p.Updates)

	for _, name := range w.nodes(c) {
		packages := w[name]
		stepNode := c.StepNode(name)
		limits := limitsOf(r, c, name, packages)
		needsOnlyReboot := len(packages) == 0 && !slices.Contains(restarts, name)
		if needsOnlyReboot {
			turns = append(turns, rebootTurn(c, resultsByNode[stepNode], name, apt.RebootNeedCommand(limits)))
			continue
		}

		steps := []model.Step{idleStep(c, name)}
		if len(packages) > 0 {
			downloadCommand := apt.Keeping(kernels.downloadCommand(name, packages), keptForUndo[name])
			download := stepDownload.Step(stepNode, downloadCommand).WithLimit(downloadLimit)
			download.Parallel = c.IsHosts()
			p.Steps = append(p.Steps, download)

			install := stepInstall.Step(stepNode, apt.InstallCommand(apt.Install, packages))
			// dpkg must not be interrupted, so a cancel or a time limit waits for its end.
			install.Finishes = true
			// The turn fails before the installation if that would take a service down.
			install.Guard = turn.StopsTurn
			steps = append(kernels.steps(c, name), install)
		}

		turns = append(turns, roll.Turn{Node: name, Steps: steps, Reboot: !r.Has(flagNoReboot),
			Needed: rebootQuestion(c, name, packages, limits), After: restartSteps(c, name, limits)})
	}

	roll.Plan(p, c, rs, roll.Work{Choice: choice, Turns: turns, Compares: true, First: goingFirst(c, w)})
	// The hosts that the roll left out need no download.
	p.Steps = slices.DeleteFunc(p.Steps, func(s model.Step) bool { return s.Parallel && slices.Contains(p.Roll.LeftOut, s.Node) })
}

// nothingToInstall says why a request of `os patch` has nothing to install. The most specific reason comes first.
func nothingToInstall(r model.Request, c model.Cluster, p model.Plan, nodes []node) string {
	_, bound := boundWork(c)
	omitsUpdates := len(skipped.Of(p)) > 0
	switch {
	// The run was planned before, and all its updates were dropped since.
	case omitsUpdates && bound:
		return skipped.NothingLeft
	// A first plan skips updates only with --tested-on.
	case omitsUpdates:
		return c.Tested.Nothing()
	// The updates would take a service down, or a host failed with them.
	case slices.ContainsFunc(nodes, node.holdsBack), p.FactByKey(model.FactHeldBack).Value != "":
		return nothingSafe
	case leavesOutUnfitHosts(p):
		return "apt has none of these updates for the hosts that can have a turn"
	case c.Like != nil: // With --like, only the versions of another run count.
		return nothingLike(c, p.Facts)
	case len(r.Args) > 0:
		return "apt has no update for " + prose.UpToThree(r.Args)
	case r.Has(flagAll):
		return "apt has no updates to install"
	}

	text := "apt has no security updates to install. " + unratedClause(nodes)
	return strings.TrimSuffix(text, ". ")
}

// leavesOutUnfitHosts reports whether a plan's roll gives no turn to a host because that host is unfit or unreachable, or because it is
// the last that works in the role of an unreachable host. A host that a person skipped doesn't count.
func leavesOutUnfitHosts(p model.Plan) bool {
	if len(p.Roll.SkippedAs(turn.Down)) > 0 || len(p.Roll.SkippedAs(turn.LastOfRole)) > 0 {
		return true
	}
	return slices.ContainsFunc(p.Roll.LeftOut, func(host string) bool { return !slices.Contains(p.Roll.Skipped, host) })
}
