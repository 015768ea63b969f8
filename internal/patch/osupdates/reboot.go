package osupdates

import (
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// nodeHelp describes --node, which takes an IP address on ALS.
const nodeHelp = "only this node; on plain hosts, names with commas or role:NAME, and --skip leaves hosts out"

// idleLimit is longer than the script's own wait for dpkg's lock, so that the script can name the holder.
const idleLimit = 30 * time.Minute

var stepIdle = model.StepID{Key: "os-idle", Label: "check that dpkg isn't at work"}

// Reboot is `os reboot`. A new boot ID of each node proves success.
var Reboot = model.Both(rebootOperation(model.NodeFlag(nodeHelp)), rebootOperation(model.HostsFlags()))

// rebootOperation defines `os reboot` for one kind of cluster. nodeFlags are the flags that choose the nodes on that kind of cluster.
func rebootOperation(nodeFlags []model.Flag) model.Operation {
	return model.Operation{
		Name: "os reboot", Also: "reboot", Family: family, Effect: model.FixedEffect(model.Restart),
		Survey: true, Overridable: true,
		Summary: "reboot the nodes that need it, one after the other",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 66, Text: "reboot where it is needed"},
		Detail: "alsbot stops at the first failure. It never reboots a node that is listed in os.never_reboot, " +
			"and it reboots the alsbot host only with os.reboot_self.\n" +
			"The nodes must run Debian or Ubuntu, and the login user needs sudo without a password.",
		Proof:      "each node has a new boot ID, and is healthy. A plain host has its services, ports and mounts back.",
		Example:    "os reboot @prod",
		Asks:       "Reboot {what} of {@}",
		Flags:      append([]model.Flag{{Name: flagAll, Help: "also reboot the nodes that don't need it"}}, nodeFlags...),
		Shows:      model.FixedShows("os status", "status"),
		Checks:     rebootChecks,
		Changelogs: changelogNeeds,
		Plan:       planReboot,
		Judge:      judgeReboot,
	}
}

// rebootChecks returns the reads that planReboot needs.
func rebootChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return nil, err
	}

	reads := readsOf(c, stepRead, choice.Nodes, apt.State)
	return slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, choice.Nodes), reads), nil
}

// planReboot plans `os reboot`, which reboots one node after the other. It takes the chosen nodes that need a reboot, unless their last
// reboot didn't remove the same reason. With --all, it takes all chosen nodes.
func planReboot(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return p, err
	}

	var inOrder []string
	for _, name := range roll.Order(c) {
		if slices.Contains(choice.Nodes, name) {
			inOrder = append(inOrder, name)
		}
	}

	nodes := readNodes(c, rs, stepRead, inOrder)
	choice, nodes = withoutUnfit(&p, c, rs, choice, nodes)
	checkNodes(&p, r, c, nodes)

	warnOfFutileReboots := !r.Has(flagAll)
	c = withReading(&p, c, nodes, rs, warnOfFutileReboots)
	// The checks of a reboot don't list the updates, so the reading says nothing about them.
	for i := range p.OS.Nodes {
		p.OS.Nodes[i].Unlisted = true
	}

	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	var turns []roll.Turn
	resultsByNode := rs.ByNode()
	for _, n := range nodes {
		if r.Has(flagAll) || rebootHelps(c, n) {
			turns = append(turns, rebootTurn(c, resultsByNode[c.StepNode(n.listedName)], n.listedName, nil))
		}
	}

	if text, fix := undecidedClause(r, c, nodes); text != "" && !r.Has(flagAll) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "os-undecided", Volatile: true, Text: text, Fix: fix})
	}

	// Repeats makes a retry leave out the nodes that are done. With --all, no check could show which nodes those are.
	reboots := roll.Work{Choice: choice, Turns: turns, Repeats: true, Compares: true}
	prechecked := roll.ReadPrecheck(c, rs)
	applyRestartRisks(&p, c, prechecked, &reboots)
	roll.Plan(&p, c, rs, reboots)

	hasUncoveredNode := slices.ContainsFunc(turns, func(t roll.Turn) bool { return !c.Covers(t.Node) })
	switch {
	case len(p.Steps) > 0:
		p.Verify = readsOf(c, stepAfter, choice.Nodes, apt.Proof)
		p.Notes = p.DurationNote(c)
		p.Brief = withChecks(rebootBrief(c, p), prechecked.CheckLine(c, p))
	case len(turns) > 0 && !hasUncoveredNode: // An earlier cluster of the group did all these nodes.
		p.Nothing = c.AllCovered()
	case len(turns) > 0:
		p.Nothing = withExcludedReboots("no node is left that alsbot may reboot", c, p)
	case slices.ContainsFunc(nodes, needsReboot):
		p.Nothing = "no node needs a reboot that would help"
	default:
		p.Nothing = "no node asks for a reboot"
		p.Next = model.Advise("To reboot anyway, type %s.", command(r, c, "os", "reboot", "--all"))
	}

	return p, nil
}

// rebootTurn returns a turn that only reboots the named node, and never while dpkg is at work. If the command needed isn't nil, the node
// reboots only if that command says so.
func rebootTurn(c model.Cluster, rs model.Results, name string, needed []string) roll.Turn {
	t := roll.Turn{Node: name, Reboot: true, Needed: needed}
	// A node that is excluded from reboots gets no step, because any step would drain it for nothing.
	if roll.WhyNeverRebooted(c, rs, name) == "" {
		t.Steps = []model.Step{idleStep(c, name)}
	}
	return t
}

// idleStep returns the step that makes sure that dpkg is neither running nor interrupted on a node.
func idleStep(c model.Cluster, name string) model.Step {
	return stepIdle.Probe(c.StepNode(name), apt.InstallCommand(apt.Download, nil)).WithLimit(idleLimit)
}

// undecidedClause says for which nodes it is unknown whether they need a reboot, and what to do. The text is "" if there are none.
func undecidedClause(r model.Request, c model.Cluster, nodes []node) (text string, fix model.Advice) {
	// A node that wasn't read at all is reported for that, and not here.
	isUndecided := func(n node) bool { return n.Described && n.Reboot == model.RebootUnknown }
	names := namesOf(nodes, isUndecided)
	if len(names) == 0 {
		return "", model.Advice{}
	}

	text = "It is unknown whether " + prose.NameOrCount(names, "node") + agree(names, " needs", " need") + " a reboot"
	rebootAll := model.Advise("To be sure, type %s.", command(r, c, "os", "reboot", "--all"))
	return text, adviseRebootByHand(c, nodes, isUndecided).Or(rebootAll)
}

// rebootAdvice says how to reboot the nodes that need a reboot: with `os reboot`, or by hand if alsbot may reboot none of them.
func rebootAdvice(r model.Request, c model.Cluster, nodes []node) model.Advice {
	return adviseRebootByHand(c, nodes, needsReboot).Or(model.OfferTo("reboot", command(r, c, "os", "reboot")))
}

// rebootAnyway says how to reboot a node that doesn't ask for it.
func rebootAnyway(c model.Cluster, n node) model.Advice {
	return adviseRebootByHand(c, []node{n}, anyNode).
		Or(model.Advise("To be sure, type %s.", c.Command("os", "reboot", "--all", "--"+model.FlagNode, n.listedName)))
}

// adviseRebootByHand advises a reboot by hand if alsbot may reboot none of the nodes that match isDue. Otherwise it returns no advice.
func adviseRebootByHand(c model.Cluster, nodes []node, isDue func(node) bool) model.Advice {
	var due []node
	for _, n := range nodes {
		if !isDue(n) {
			continue
		}
		if roll.MayReboot(c, n.listedName, n.BootID) {
			return model.Advice{}
		}
		due = append(due, n)
	}

	if len(due) == 1 {
		n := due[0]
		return model.Advise("Reboot %s by hand, because %s.", n.name(),
			roll.WhyNoReboot(c, n.listedName)).And(roll.AllowSelf(c, n.listedName))
	}
	return model.Advise("Reboot %s by hand, because alsbot must not reboot them.", prose.NameOrCount(namesOf(due, anyNode), "node"))
}
