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

// This file words each kind of item, and names its next step.

// group has the items of one statement, and their words.
type group struct {
	items           []machine.ShownItem
	first           machine.ShownItem
	names, subjects []string
	// nodes names the nodes for a sentence, and fewNodes does so without addresses.
	nodes, fewNodes string
	count           int
}

// next gives a statement its next step.
func (s *Statement) next(purpose string, command model.Typed) {
	s.Do = command
	s.Advice = model.Offer(purpose+", type %s.", command)
}

// show is next for a command that is no step of a repair.
func (s *Statement) show(purpose string, command model.Typed) {
	s.next(purpose, command)
	s.OnlyShows = true
}

func (l List) command(words ...string) model.Typed {
	return model.Cluster{Name: l.Cluster}.Command(words...)
}

// offerFinish offers to complete the turn of an item's run. An undo that has failed would fail again.
func (l List) offerFinish(s *Statement, item machine.ShownItem, purpose string) {
	if item.OfUndo && item.RunState == "failed" {
		s.show("To see why the undo has failed", model.Typed("output "+item.Run))
	} else {
		s.next(purpose, l.finish(item))
	}
}

func (l List) wordWork(s *Statement, g group) {
	s.Label = "in progress"
	s.Text = fmt.Sprintf("%s is at work on %s", runWords(g.first), g.nodes)
	if rebooting := (List{Items: g.items}).Rebooting(); len(rebooting) > 0 {
		s.Label = "rebooting"
		s.beginsWithName = rebooting[0] != model.Core
		s.Text = fmt.Sprintf("%s %s rebooting for %s", prose.UpToThree(nodeNames(rebooting)), prose.IsOrAre(len(rebooting)), runWords(g.first))
	} else if drained := (List{Items: g.items}).Where(isDrained).Nodes(); len(drained) > 0 {
		s.Label = "drained, in progress"
		s.beginsWithName = drained[0] != model.Core
		s.Text = fmt.Sprintf("%s %s drained while %s is at work", prose.UpToThree(nodeNames(drained)), prose.IsOrAre(len(drained)),
			runWords(g.first))
	}

	s.show("To follow it", model.Typed("run "+g.first.Run))
}

func (l List) wordDrained(s *Statement, g group) {
	s.Label = "drained"
	s.beginsWithName = g.first.Node != model.Core
	s.Text = fmt.Sprintf("%s %s still drained", g.nodes, prose.IsOrAre(len(g.names)))
	// A retry also finishes the change that has drained the node, so it comes first until somebody has acknowledged that run.
	if g.first.ByHand || (l.awaitsRetry(g.first) && !g.first.Abandoned) {
		l.offerFinish(s, g.first, "When "+g.names[0]+" is healthy")
	} else {
		s.next("To put "+g.names[0]+" back in service", l.undrain(g.first))
	}
}

func (l List) wordFailedService(s *Statement, g group) {
	s.Label = failedLabel(g.subjects, g.first.Item)
	s.beginsWithName = slices.ContainsFunc(g.subjects, func(name string) bool { return baseline.Plain(name) == name })
	s.Text = s.Label + " on " + g.nodes
	s.ByHand = "Read the log, remove the cause, and start " + printed.Printable(baseline.Plain(g.subjects[0]), maxCommand) + " again."
	if baseline.IsSite(g.subjects[0]) {
		s.ByHand = "Read the log, and repair the site."
	}
	s.show("To read the log", l.command("logs", g.subjects[0], "--"+model.FlagNode, g.first.Node))
}

func (l List) wordUnfinished(s *Statement, g group) {
	command := printed.Printable(cmp.Or(g.first.Command, g.first.RunText, "a run"), maxCommand)
	switch {
	case g.first.Node == "":
		s.Text = runWords(g.first) + " " + statewords.Of(g.first.RunState).Halfway
		s.Brief = command + " " + statewords.Of(g.first.RunState).Halfway
		s.show("To see what it did", model.Typed("run "+g.first.Run))

	case g.first.Kind == machine.LeftOut:
		s.Label = "left out of " + cmp.Or(g.first.Procedure, "a run")
		s.Text = fmt.Sprintf("%s has left out %s", runWords(g.first), g.nodes)
		s.Brief = fmt.Sprintf("%s has left out %s", command, g.fewNodes)
		if g.first.CatchUp == "" {
			s.show("To see that run", model.Typed("run "+g.first.Run))
		} else {
			s.next("To catch up", l.catchUp(g.first, s.Nodes...))
		}

	case g.first.Kind == machine.Unfinished:
		s.Label = "unfinished change"
		s.Text = fmt.Sprintf("%s %s on %s", runWords(g.first), statewords.Of(g.first.RunState).Halfway, g.nodes)
		s.Brief = fmt.Sprintf("%s %s on %s", command, statewords.Of(g.first.RunState).Halfway, g.fewNodes)
		switch {
		case g.first.Acknowledged:
			s.next("When "+g.names[0]+" is repaired", l.command("status"))
		case g.first.ALS != nil, g.first.RunState == "lost":
			s.show("To see what it did", model.Typed("run "+g.first.Run))
		default:
			l.offerFinish(s, g.first, "To finish it")
		}
	}
}

// runsAlsbot says why a reboot of the alsbot host is left to a person.
const runsAlsbot = "alsbot runs there, and reboots it only with os.reboot_self: true"

func (l List) wordReboot(s *Statement, g group) {
	s.Label = "needs a reboot"
	s.Text = "a reboot is needed on " + g.nodes
	s.Problem = l.Hosts
	switch {
	case g.first.Futile:
		s.Label = "a reboot didn't help"
		s.Text = "a reboot didn't help on " + g.nodes + ", and is still needed"
		s.ByHand = "Check which kernel the boot loader starts."
		s.next("Check which kernel the boot loader starts. Afterwards", l.command("os", "status"))
	case g.first.ByHand:
		s.Label = "needs a reboot by hand"
		why := "os.never_reboot leaves that to you"
		if g.first.RunsAlsbot {
			why = runsAlsbot
		}
		s.Text += " (" + why + ")"
		s.ByHand = "Reboot " + g.nodes + " by hand."
		s.next("After you have rebooted "+g.nodes, l.command("os", "status"))
	case len(g.first.Blockers) > 0:
		s.Label = "reboot left out"
		s.Text += " (left out, because " + prose.Series(g.first.Blockers) + " wouldn't come back)"
		s.ByHand = "Make sure that a boot brings " + prose.Series(g.first.Blockers) + " back."
		s.next("To see the cure, or to go on after it", l.patch(g.first))
	default:
		s.next("To reboot", l.command("os", "reboot"))
	}
}

func (l List) wordOldRoles(s *Statement, g group) {
	s.Label = "old code in " + prose.UpToThree(g.subjects)
	s.beginsWithName = true
	s.Text = oldcode.Describe(oldRoles(g.items))
	s.Brief = fmt.Sprintf("%s may still run old code on %s", prose.Series(g.subjects), g.fewNodes)
	s.show("To see what was patched", model.Typed("run "+g.first.Run))
}

func (l List) wordOldCode(s *Statement, g group) {
	services := cmp.Or(printed.Printable(prose.UpToThree(g.subjects), 2*maxCommand), "services")
	s.Label = "old code in " + services
	s.Text = fmt.Sprintf("old code still runs in %s on %s", services, g.nodes)
	s.Problem = l.Hosts

	switch {
	case g.first.Remedy == machine.ByReboot && !g.first.ByHand:
		s.next("To reboot", l.command("os", "reboot"))
	case g.first.Remedy == machine.ByReboot:
		why := "alsbot leaves that to you"
		if g.first.RunsAlsbot {
			why = runsAlsbot
		}
		s.Text += " (" + why + ")"
		s.ByHand = "Reboot " + g.nodes + " by hand."
		s.next("After the reboot", l.command("os", "status"))
	case g.first.Remedy != "":
		s.Text += " (alsbot leaves that to you)"
		s.ByHand = "Restart " + services + " by hand."
		s.next("After you have restarted "+services, l.command("os", "status"))
	default:
		s.next("To run the new code", l.patch(g.first))
	}
}

func (l List) wordUpdates(s *Statement, g group) {
	switch {
	case g.first.Unread:
		s.Label = "left out of os patch"
		s.beginsWithName = true
		s.Text = fmt.Sprintf("%s may lack security updates, because os patch has left %s out", g.nodes, itOrThem(len(g.names)))
		s.Problem = l.Hosts
		s.next("To find out", l.command("os", "status"))

	case g.first.ByHand:
		s.Label = "security updates held back"
		s.Text = "security updates are held back on " + g.nodes
		s.Problem = l.Hosts
		s.next("To see why", l.command("os", "status"))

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
		s.next("To install the updates", l.patch(g.first))
	}
}
