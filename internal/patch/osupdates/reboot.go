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

func rebootOperation(nodeFlags []model.Flag) model.Operation {
	return model.Operation{
		Name: "os reboot", Also: "reboot", Family: family, Effect: model.FixedEffect(model.Restart),
		Survey: true, Overridable: true,
		Summary: "reboot the nodes that need it, one after the other",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 66, Text: "reboot where it is needed"},
		Detail: "alsbot stops at the first failure. It never reboots a node that is listed in os.never_reboot, " +
			"and it reboots the alsbot host only with os.reboot_self.\n" +
			"The nodes must run Debian or Ubuntu, and the login user needs sudo without a password.",
		Proof:   "each node has a new boot ID, and is healthy. A plain host has its services, ports and mounts back.",
		Example: "os reboot @prod",
		Asks:    "Reboot {what} of {@}",
		Flags:   append([]model.Flag{{Name: flagAll, Help: "also reboot the nodes that don't need it"}}, nodeFlags...),
		Shows:   model.FixedShows("os status", "status"),
		Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
			choice, err := roll.ChooseForWork(r, c)
			return slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, choice.Nodes), readsOf(c, stepRead, choice.Nodes, apt.State)), err
		},
		Changelogs: changelogNeeds,
		Plan:       planReboot,
		Judge:      judgeReboot,
	}
}

func planReboot(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return p, err
	}

	inOrder := slices.DeleteFunc(roll.Order(c), func(name string) bool { return !slices.Contains(choice.Nodes, name) })
	choice, nodes := withoutUnfit(&p, c, rs, choice, readNodes(c, rs, stepRead, inOrder))
	checkNodes(&p, r, c, nodes)
	c = withReading(&p, c, nodes, rs, !r.Has(flagAll))
	for i := range p.OS.Nodes {
		p.OS.Nodes[i].Unlisted = true
	}

	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	var turns []roll.Turn
	byNode := rs.ByNode()
	for _, n := range nodes {
		if r.Has(flagAll) || rebootHelps(c, n) {
			turns = append(turns, rebootTurn(c, byNode[c.StepNode(n.listedName)], n.listedName, nil))
		}
	}

	if text, fix := undecided(r, c, nodes); text != "" && !r.Has(flagAll) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "os-undecided", Volatile: true, Text: text, Fix: fix})
	}

	// Repeats makes a retry leave out the nodes that are done, which no check could tell with --all.
	reboots := roll.Work{Choice: choice, Turns: turns, Repeats: true, Compares: true}
	prechecked := roll.ReadPrecheck(c, rs)
	applyRestartRisks(&p, c, prechecked, &reboots)
	roll.Plan(&p, c, rs, reboots)

	switch {
	case len(p.Steps) > 0:
		p.Verify = readsOf(c, stepAfter, choice.Nodes, apt.Proof)
		p.Notes = p.DurationNote(c)
		p.Brief = withChecks(rebootBrief(c, p), prechecked.CheckLine(c, p))
	case len(turns) > 0 && !slices.ContainsFunc(turns, func(t roll.Turn) bool { return !c.Covers(t.Node) }):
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

// rebootTurn returns a turn that only reboots, and never while dpkg is at work. If needed isn't nil, the node reboots only if that
// command says so.
func rebootTurn(c model.Cluster, rs model.Results, name string, needed []string) roll.Turn {
	t := roll.Turn{Node: name, Reboot: true, Needed: needed}
	if roll.WhyNeverRebooted(c, rs, name) == "" { // A spared node gets no step, because any step would drain it for nothing.
		t.Steps = []model.Step{idleStep(c, name)}
	}
	return t
}

// idleStep returns the step that makes sure that dpkg is neither running nor interrupted on a node.
func idleStep(c model.Cluster, name string) model.Step {
	return stepIdle.Probe(c.StepNode(name), apt.InstallCommand(apt.Download, nil)).WithLimit(idleLimit)
}

// undecided says which nodes can't tell whether they need a reboot; "" if all can.
func undecided(r model.Request, c model.Cluster, nodes []node) (text string, fix model.Advice) {
	// A node that wasn't read at all is reported for that, and not here.
	isUndecided := func(n node) bool { return n.Described && n.Reboot == model.RebootUnknown }
	names := namesOf(nodes, isUndecided)
	if len(names) == 0 {
		return "", fix
	}
	return "It is unknown whether " + prose.NameOrCount(names, "node") + agree(names, " needs", " need") + " a reboot",
		byHand(c, nodes, isUndecided).Or(model.Advise("To be sure, type %s.", command(r, c, "os", "reboot", "--all")))
}

// rebootAdvice says how to reboot those of some nodes that need it.
func rebootAdvice(r model.Request, c model.Cluster, nodes []node) model.Advice {
	return byHand(c, nodes, needsReboot).Or(model.Offer("To reboot, type %s.", command(r, c, "os", "reboot")))
}

// rebootAnyway says how to reboot a node that doesn't ask for it.
func rebootAnyway(c model.Cluster, n node) model.Advice {
	return byHand(c, []node{n}, anyNode).
		Or(model.Advise("To be sure, type %s.", c.Command("os", "reboot", "--all", "--"+model.FlagNode, n.listedName)))
}

// byHand advises a reboot by hand if alsbot may reboot none of the nodes that are due. Otherwise it returns no advice.
func byHand(c model.Cluster, nodes []node, isDue func(node) bool) model.Advice {
	if slices.ContainsFunc(nodes, func(n node) bool { return isDue(n) && roll.MayReboot(c, n.listedName, n.BootID) }) {
		return model.Advice{}
	}
	names := namesOf(nodes, isDue)
	if len(names) == 1 {
		due := nodes[slices.IndexFunc(nodes, isDue)].listedName
		return model.Advise("Reboot %s by hand, because %s.", names[0], roll.WhyNoReboot(c, due)).And(roll.AllowSelf(c, due))
	}
	return model.Advise("Reboot %s by hand, because alsbot must not reboot them.", prose.NameOrCount(names, "node"))
}
