package openitem

import (
	"cmp"
	"fmt"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/statewords"
)

// This file describes each kind of item, and names its next step.

// group contains the items of one statement, and the parts from which the statement's texts are made.
type group struct {
	items []machine.ShownItem
	first machine.ShownItem
	// names contains the name of each node, and subjects the packages, services or roles of all items.
	names, subjects []string
	// nodes lists the nodes for a sentence. fewNodes does the same, but only counts the nodes of ALS, whose names are addresses.
	nodes, fewNodes string
	// count is the highest number of security updates on one node.
	count int
}

// offer makes a command the next step of a statement. lead begins the sentence that offers it, as in "After the reboot".
func (s *Statement) offer(lead string, command model.Typed) {
	s.Do = command
	s.Advice = model.Offer(lead+", type %s.", command)
}

// offerTo is like offer, with a sentence that a button can replace. purpose follows "To", as in "reboot".
func (s *Statement) offerTo(purpose string, command model.Typed) {
	s.Do = command
	s.Advice = model.OfferTo(purpose, command)
}

// offerToShow is like offerTo, for a command that only shows or accepts the item, and is no step of a repair.
func (s *Statement) offerToShow(purpose string, command model.Typed) {
	s.offerTo(purpose, command)
	s.OnlyShows = true
}

func (l List) command(words ...string) model.Typed {
	return model.Cluster{Name: l.Cluster}.Command(words...)
}

// offerFinish offers the command that finishes the work which an item's run left halfway on a node. For an undo that failed, it offers
// the output instead, because that undo would fail again. condition, such as "When web1 is healthy", may be empty.
func (l List) offerFinish(s *Statement, item machine.ShownItem, condition string) {
	switch {
	case item.OfUndo && item.RunState == "failed":
		s.offerToShow("see why the undo has failed", model.Typed("output "+item.Run))
	case condition != "":
		s.offer(condition, l.finishCommand(item))
	default:
		s.offerTo("finish it", l.finishCommand(item))
	}
}

// describeWork fills in s, a line of a status screen, for a run that is still at work. It names the nodes that are rebooting, or else
// those that are drained, or else all the run's nodes.
func (l List) describeWork(s *Statement, g group) {
	items := List{Items: g.items}
	rebooting := items.Rebooting()
	drained := items.Where(isDrained).Nodes()
	run := describeRun(g.first)
	switch {
	case len(rebooting) > 0:
		s.Label = "rebooting"
		s.beginsWithName = rebooting[0] != model.Core
		s.Text = fmt.Sprintf("%s %s rebooting for %s", prose.UpToThree(nodeNames(rebooting)), prose.IsOrAre(len(rebooting)), run)
	case len(drained) > 0:
		s.Label = "drained, in progress"
		s.beginsWithName = drained[0] != model.Core
		s.Text = fmt.Sprintf("%s %s drained while %s is at work", prose.UpToThree(nodeNames(drained)), prose.IsOrAre(len(drained)), run)
	default:
		s.Label = "in progress"
		s.Text = fmt.Sprintf("%s is at work on %s", run, g.nodes)
	}

	s.offerToShow("follow it", model.Typed("run "+g.first.Run))
}

// describeDrained fills in s, a line of a status screen, for nodes that a run left drained. It offers to put the first back in service.
func (l List) describeDrained(s *Statement, g group) {
	s.Label = "drained"
	s.beginsWithName = g.first.Node != model.Core
	s.Text = fmt.Sprintf("%s %s still drained", g.nodes, prose.IsOrAre(len(g.names)))

	// A retry also finishes the change that drained the node, so it is preferred until somebody has acknowledged that run.
	prefersRetry := l.awaitsRetry(g.first) && !g.first.Abandoned
	if g.first.ByHand || prefersRetry {
		l.offerFinish(s, g.first, "When "+g.names[0]+" is healthy")
	} else {
		s.offerTo("put "+g.names[0]+" back in service", l.undrainCommand(g.first))
	}
}

// describeFailedService describes services, containers and sites that failed, and offers the log of the first.
func (l List) describeFailedService(s *Statement, g group) {
	s.Label = failedLabel(g.subjects, g.first.Item)
	// If a service is among the subjects, the label begins with its name. Only containers and sites have a suffix here.
	s.beginsWithName = slices.ContainsFunc(g.subjects, func(name string) bool { return baseline.Plain(name) == name })
	s.Text = s.Label + " on " + g.nodes

	s.ByHand = "Read the log, remove the cause, and start " + printed.Printable(baseline.Plain(g.subjects[0]), maxCommand) + " again."
	if baseline.IsSite(g.subjects[0]) {
		s.ByHand = "Read the log, and repair the site."
	}
	s.offerToShow("read the log", l.command("logs", g.subjects[0], "--"+model.FlagNode, g.first.Node))
}

// describeUnfinished fills in s, a line of a status screen, and its next step. The line is about a run that didn't finish on the cluster
// as a whole, that left nodes out, or that stopped halfway on nodes.
func (l List) describeUnfinished(s *Statement, g group) {
	command := printed.Printable(cmp.Or(g.first.Command, g.first.RunText, "a run"), maxCommand)
	switch {
	// The item is about the whole cluster.
	case g.first.Node == "":
		howItEnded := statewords.Of(g.first.RunState).Halfway
		s.Text = describeRun(g.first) + " " + howItEnded
		s.Brief = command + " " + howItEnded
		s.offerToShow("see what it did", model.Typed("run "+g.first.Run))

	case g.first.Kind == machine.LeftOut:
		s.Label = "left out of " + cmp.Or(g.first.Procedure, "a run")
		s.Text = fmt.Sprintf("%s has left out %s", describeRun(g.first), g.nodes)
		s.Brief = fmt.Sprintf("%s has left out %s", command, g.fewNodes)
		// CatchUp is the command with which the procedure last succeeded on other hosts.
		if g.first.CatchUp == "" {
			s.offerToShow("see that run", model.Typed("run "+g.first.Run))
		} else {
			s.offerTo("catch up", l.catchUpCommand(g.first, s.Nodes...))
		}

	case g.first.Kind == machine.Unfinished:
		howItEnded := statewords.Of(g.first.RunState).Halfway
		s.Label = "unfinished change"
		s.Text = fmt.Sprintf("%s %s on %s", describeRun(g.first), howItEnded, g.nodes)
		s.Brief = fmt.Sprintf("%s %s on %s", command, howItEnded, g.fewNodes)
		if g.first.Repair != "" && g.first.RunState == "failed" {
			describeBrokenByImages(s, g)
		}

		switch {
		case g.first.Acknowledged:
			s.offer("When "+g.names[0]+" is repaired", l.command("status"))
		case g.first.ALS != nil, g.first.RunState == "lost":
			s.offerToShow("see what it did", model.Typed("run "+g.first.Run))
		default:
			l.offerFinish(s, g.first, "")
		}
	}
}

// describeBrokenByImages fills in the texts for hosts that failed after an update of their images, or after its undo.
func describeBrokenByImages(s *Statement, g group) {
	s.Label = "broken by new images"
	s.Brief = "an update of images broke " + g.nodes
	if g.first.OfUndo {
		s.Label = "broken with the old images too"
		s.Brief = "the old images didn't repair " + g.nodes
	}
	s.Text = s.Brief + " in run " + g.first.Run
}

// runsAlsbot says why a reboot of the alsbot host is left to a person.
const runsAlsbot = "alsbot runs there, and reboots it only with os.reboot_self: true"

// describeReboot fills in s, a line of a status screen, for nodes that need a reboot. It offers the reboot, or says why alsbot doesn't
// order it.
func (l List) describeReboot(s *Statement, g group) {
	s.Label = "needs a reboot"
	s.Text = "a reboot is needed on " + g.nodes
	// A pending reboot counts against the health of plain hosts, but not against that of an ALS cluster.
	s.Problem = l.Hosts

	switch {
	case g.first.Futile:
		s.Label = "a reboot didn't help"
		s.Text = "a reboot didn't help on " + g.nodes + ", and is still needed"
		s.ByHand = "Check which kernel the boot loader starts."
		s.offer("Check which kernel the boot loader starts. Afterwards", l.command("os", "status"))
	case g.first.ByHand:
		s.Label = "needs a reboot by hand"
		why := "os.never_reboot leaves that to you"
		if g.first.RunsAlsbot {
			why = runsAlsbot
		}
		s.Text += " (" + why + ")"
		s.ByHand = "Reboot " + g.nodes + " by hand."
		s.offer("After you have rebooted "+g.nodes, l.command("os", "status"))
	case len(g.first.Blockers) > 0:
		s.Label = "reboot left out"
		s.Text += " (left out, because " + prose.Series(g.first.Blockers) + " wouldn't come back)"
		s.ByHand = "Make sure that a boot brings " + prose.Series(g.first.Blockers) + " back."
		s.offer("To see the cure, or to go on after it", l.patchCommand(g.first))
	default:
		s.offerTo("reboot", l.command("os", "reboot"))
	}
}

// describeOldRoles describes ALS roles that a run patched and didn't restart.
func (l List) describeOldRoles(s *Statement, g group) {
	s.Label = "old code in " + prose.UpToThree(g.subjects)
	s.beginsWithName = true
	s.Text = oldcode.Describe(oldRoles(g.items))
	s.Brief = fmt.Sprintf("%s may still run old code on %s", prose.Series(g.subjects), g.fewNodes)
	s.offerToShow("see what was patched", model.Typed("run "+g.first.Run))
}

// describeOldCode fills in s, a line of a status screen, for services that still run the code from before an update. It offers the
// restart or reboot that ends that.
func (l List) describeOldCode(s *Statement, g group) {
	services := cmp.Or(printed.Printable(prose.UpToThree(g.subjects), 2*maxCommand), "services")
	s.Label = "old code in " + services
	s.Text = fmt.Sprintf("old code still runs in %s on %s", services, g.nodes)
	// This counts against the health of plain hosts, but not against that of an ALS cluster.
	s.Problem = l.Hosts

	switch {
	case g.first.Remedy == machine.ByReboot && !g.first.ByHand:
		s.offerTo("reboot", l.command("os", "reboot"))
	case g.first.Remedy == machine.ByReboot:
		why := "alsbot leaves that to you"
		if g.first.RunsAlsbot {
			why = runsAlsbot
		}
		s.Text += " (" + why + ")"
		s.ByHand = "Reboot " + g.nodes + " by hand."
		s.offer("After the reboot", l.command("os", "status"))
	// Any other remedy is a restart that alsbot leaves to a person.
	case g.first.Remedy != "":
		s.Text += " (alsbot leaves that to you)"
		s.ByHand = "Restart " + services + " by hand."
		s.offer("After you have restarted "+services, l.command("os", "status"))
	default:
		s.offerTo("run the new code", l.patchCommand(g.first))
	}
}

// describeUpdates fills in s, a line of a status screen, for security updates that may be missing, are held back, or are waiting.
// They count as a problem only on plain hosts, and not on ALS.
func (l List) describeUpdates(s *Statement, g group) {
	switch {
	// A patch left the nodes out, and nothing has read their updates since.
	case g.first.Unread:
		s.Label = "left out of os patch"
		s.beginsWithName = true
		s.Text = fmt.Sprintf("%s may lack security updates, because os patch has left %s out", g.nodes, itOrThem(len(g.names)))
		s.Problem = l.Hosts
		s.offerTo("find out", l.command("os", "status"))

	case g.first.ByHand:
		s.Label = "security updates held back"
		s.Text = "security updates are held back on " + g.nodes
		s.Problem = l.Hosts
		s.offerTo("see why", l.command("os", "status"))

	default:
		missing := "security updates"
		if g.count > 0 {
			missing = prose.Count(g.count, "security update")
		}
		s.Label = missing + " missing"
		s.Text = s.Label + " on " + g.nodes
		s.Brief = "security updates are waiting"
		s.Installable = true
		s.Problem = l.Hosts
		s.offerTo("install the updates", l.patchCommand(g.first))
	}
}
