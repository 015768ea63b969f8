package problem

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/records/problemstore"
)

// This file finds what runs and people left behind.

// findLostRuns adds a problem for each run whose outcome is unknown.
func findLostRuns(s *search) {
	for _, r := range s.Lost {
		p := s.add(LostRun, "", r.ID, Words{Text: "nobody knows how run " + r.ID + " ended, so changes wait", Next: model.Typed("run " + r.ID)})
		p.Run, p.Since = r.ID, r.Since
	}
}

// findSilentNode adds a problem if a run waits for a node that doesn't answer.
// Otherwise it adds one if alsbot's hourly probe found the same of the node of a run that somebody gave up on.
func findSilentNode(s *search) {
	if r := s.Unresponsive; r.ID != "" {
		p := s.add(SilentNode, "", "", Words{Text: "the node of run " + r.ID + " doesn't answer", Next: model.Typed("run " + r.ID)})
		p.Since = r.Since
	} else if s.AbandonedNode.Text != "" {
		s.addFinding(SilentNode, s.AbandonedNode)
	}
}

// addFinding adds a stored finding of the hourly probes as a problem of the whole cluster.
func (s *search) addFinding(kind Kind, finding problemstore.Finding) {
	p := s.add(kind, "", "", Words{Text: finding.Text, Next: finding.Next})
	p.Since = finding.Since
}

// findUnreviewed adds a problem for each run that started without an approval, and that nobody has acknowledged yet.
func findUnreviewed(s *search) {
	for _, r := range s.Unreviewed {
		review := "An approver should read it"
		if r.IsOwn {
			review = "Read it"
		}
		s.add(Unreviewed, "", r.ID, Words{
			Text: fmt.Sprintf("%s started `%s` alone. %s, then type `acknowledge %s`", r.By, r.Command, review, r.ID),
			Next: model.Typed("run " + r.ID),
		})
	}
}

func findFreeze(s *search) {
	if s.Freeze != "" {
		s.add(Frozen, "", "", Words{Text: s.Freeze})
	}
}

// findBrokenSchedules adds a problem for each schedule that doesn't run because of a mistake in the config.
func findBrokenSchedules(s *search) {
	for _, mistake := range s.Broken {
		brief := "the schedule " + mistake.Schedule + " doesn't run"
		s.add(BrokenSchedule, "", mistake.Schedule, Words{
			Text:   brief + ": " + mistake.Text,
			Brief:  brief,
			Next:   s.command("schedule", "list"),
			ByHand: "Correct the config, then run `alsbot reload` on the alsbot host.",
		})
	}
}

// findMaintenance adds a problem if ALS's maintenance mode is on. The mode counts as intended (the level Chosen), and needs nobody,
// until alsbot's hourly probe finds that it was left on although no run needs it.
func findMaintenance(s *search) {
	if s.MaintenanceLeft.Text != "" {
		s.addFinding(Maintenance, s.MaintenanceLeft)
	} else if s.Maintenance {
		p := s.add(Maintenance, "", "", Words{Text: "maintenance mode is on", Next: s.command("maintenance", "status")})
		p.Level = Chosen
	}
}

// itemsOf returns what the machines still need of one kind, such as reboots. It omits what a run is working on right now.
func (s *search) itemsOf(kind machine.Kind) (items []machine.ShownItem) {
	for _, item := range s.items {
		if item.Kind == kind && !item.AtWork {
			items = append(items, item)
		}
	}
	return items
}

// wordsOf converts a statement about open items to the words of a problem.
func wordsOf(s openitem.Statement) Words {
	return Words{Text: s.Text, Brief: s.Brief, Next: s.Do, ByHand: s.ByHand, IsAboutUpdates: s.Installable}
}

// addItem adds a problem for something that a machine still needs (an open item), such as a reboot. If a schedule will do that in time,
// the problem is OnPlan, and suggests no command. The returned pointer is valid until the next problem is added.
func (s *search) addItem(kind Kind, name string, item machine.ShownItem) *Problem {
	// The description of the item depends only on the other items of its own node.
	nodeItems := s.Items
	nodeItems.Items = s.itemsByNode[item.Node]
	statement := nodeItems.StatementsOf(item)[0]

	p := s.add(kind, item.Node, name, wordsOf(statement))
	p.Since = item.Since
	p.Run = item.Run
	p.item = &item
	// If a schedule failed to do this work, its own message already told people.
	p.Reported = s.leftBySchedule[itemKey{item.Node, item.Kind}]

	if item.Forecast.Plan != "" {
		p.Level = OnPlan
		p.Text = p.Text + "; " + item.Forecast.Plan
		p.Brief = ""
		p.Next = ""
		p.ByHand = ""
	}

	return p
}

// joinItems describes in one line what several machines still need (their open items). Hosts with the same item, such as a pending reboot,
// share a clause. Problems without an item, and those that a schedule will solve in time, keep their own clauses at the end.
func joinItems(l List, problems []Problem) Words {
	var items []machine.ShownItem
	var others []Words
	for _, p := range problems {
		last := len(items) - 1
		isOnSameHost := last >= 0 && items[last].Node == p.Host
		switch {
		case p.item == nil || p.Level == OnPlan:
			others = append(others, p.Words)
		case p.Kind == ServiceDown && isOnSameHost: // The services of one host become one item again.
			items[last].Subjects = slices.Concat(items[last].Subjects, p.item.Subjects)
		default:
			items = append(items, *p.item)
		}
	}

	var words []Words
	for _, statement := range l.Facts.Items.StatementsOf(items...) {
		words = append(words, wordsOf(statement))
	}

	w := joinWords(append(words, others...))
	w.Also, w.IsAlwaysShown = problems[0].Also, problems[0].IsAlwaysShown
	hasUnreported := slices.ContainsFunc(problems, func(p Problem) bool { return !p.Reported })
	w.Reported = !hasUnreported
	return w
}

// findLeftByRuns adds problems for what runs left behind: drained or skipped hosts, unfinished changes, versions with which a host failed,
// and apt pins that no longer keep a version out. While an update has a host broken, the daily report must show all but the drained hosts,
// however little space it has.
func findLeftByRuns(s *search) {
	for _, item := range s.itemsOf(machine.Drained) {
		// The messages of a repair in this cluster already said that the host is drained.
		awaitsRollback := item.Rollback != nil && item.Rollback.Cluster == s.Cluster
		isDrainedByUndo := item.OfUndo && !item.Foreign
		p := s.addItem(Drained, "", item)
		p.Reported = awaitsRollback || isDrainedByUndo || item.Repair != ""
	}

	_, hasRollbackPlan := s.Items.RollbackPlan()
	hasBrokenHost := hasRollbackPlan || s.Items.RepairOf(openitem.AnyHost) != ""
	runHasProblem := map[string]bool{}
	for _, kind := range []machine.Kind{machine.Unfinished, machine.LeftOut, machine.Suspect} {
		for _, item := range s.itemsOf(kind) {
			// The problem of the missing updates already says why this version waits.
			isCoveredByUpdates := kind == machine.Suspect && item.Forecast.Why != ""
			// A run's item about the whole cluster adds nothing to that run's items about single nodes.
			isCoveredByNodes := kind == machine.Unfinished && item.Node == "" && runHasProblem[item.Run]
			if isCoveredByUpdates || isCoveredByNodes {
				continue
			}

			runHasProblem[item.Run] = true
			p := s.addItem(Unfinished, item.Run, item)
			p.IsAlwaysShown = hasBrokenHost
		}
	}

	for _, item := range s.itemsOf(machine.LeakingPin) {
		p := s.addItem(LeakingPin, "", item)
		p.IsAlwaysShown = hasBrokenHost
	}
}

// withPossibleSteps returns w, the words of p or of its line, with suggested commands that can work now. If an update broke a host,
// the first command of its repair replaces w.Next for each kind of problem that the repair would end, such as a service that is down.
// A command that a freeze would refuse is no longer offered, and moves into the advice.
func (f Facts) withPossibleSteps(p Problem, w Words) Words {
	if kinds[p.Kind].isOfRepair {
		w = f.withRepairOfImages(p.Host, w)
	}
	if f.Rollback != nil && kinds[p.Kind].isOfRepair {
		w.Next = failedhost.Next(*f.Rollback).Command()
		if !f.Rollback.Silent {
			w.ByHand = failedhost.ToDo(*f.Rollback)
		}
	}

	// Next comes last, so that the advice names it if the freeze refuses both steps.
	for _, step := range []*model.Typed{&w.Also, &w.Next} {
		if f.IsFrozenOut != nil && f.IsFrozenOut(*step) {
			w.ByHand = "Lift the freeze, or wait for its end. Then type " + step.String() + "."
			*step = ""
		}
	}
	return w
}

// withRepairOfImages returns w with the command that a host needs after an update of its images broke it, if it needs one.
// The host "" stands for the whole cluster.
func (f Facts) withRepairOfImages(host string, w Words) Words {
	repair := f.Items.RepairOf(host)
	if repair == "" {
		return w
	}

	isSilent := func(result machine.CheckResult) bool { return result.What == machine.Silent && result.Host == host }
	if slices.ContainsFunc(f.CheckResults, isSilent) { // No repair can work before the host answers.
		w.Next = model.Cluster{Name: f.Cluster}.Command("status")
		return w
	}

	w.Next = repair
	w.Also, w.ByHand = "", ""
	if !strings.HasPrefix(string(repair), stacks.Undo.Name) {
		w.ByHand = "Restore the backup from just before the update. That replaces the stack's data."
	}
	return w
}

// findOldCode adds problems for services and ALS roles that weren't restarted after an update, and so still run the replaced code.
func findOldCode(s *search) {
	for _, item := range s.itemsOf(machine.OldCode) {
		// On ALS nodes, the operating system's services are no problem of the cluster, unless their restart failed on another host.
		isALSOrRisky := item.ALS != nil || item.RestartRisk != nil
		if !s.IsHosts() && !isALSOrRisky {
			continue
		}

		p := s.addItem(OldCode, "", item)
		p.Reported = p.Reported || isALSOrRisky
		if item.RestartRisk != nil {
			p.Rank = RankLoss
		}
	}

	// An earlier release of alsbot recorded roles with old code only in s.OldCode, without an open item.
	var withoutItem []model.OldCode
	for _, old := range s.OldCode {
		isSameRecord := func(item machine.ShownItem) bool { return item.Run == old.Run && item.Kind == machine.OldCode }
		if !slices.ContainsFunc(s.items, isSameRecord) {
			withoutItem = append(withoutItem, old)
		}
	}
	if text, run := oldcode.Summary(withoutItem); text != "" {
		s.add(OldCode, "", "", Words{Text: text, Next: model.Typed("run " + run), Reported: true})
	}
}
