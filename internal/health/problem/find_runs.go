package problem

import (
	"fmt"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/records/problemstore"
)

// This file finds what runs and people have left behind.

func findLostRuns(s *search) {
	for _, r := range s.Lost {
		p := s.add(LostRun, "", r.ID, Words{Text: "nobody knows how run " + r.ID + " ended, so changes wait", Next: model.Typed("run " + r.ID)})
		p.Run, p.Since = r.ID, r.Since
	}
}

func findSilentNode(s *search) {
	if r := s.Unresponsive; r.ID != "" {
		s.add(SilentNode, "", "", Words{Text: "the node of run " + r.ID + " doesn't answer", Next: model.Typed("run " + r.ID)}).Since = r.Since
	} else if s.AbandonedNode.Text != "" {
		s.addFinding(SilentNode, s.AbandonedNode)
	}
}

func (s *search) addFinding(kind Kind, found problemstore.Finding) {
	s.add(kind, "", "", Words{Text: found.Text, Next: found.Next}).Since = found.Since
}

func findUnreviewed(s *search) {
	for _, r := range s.Unreviewed {
		review := "An approver should read it"
		if r.IsOwn {
			review = "Read it"
		}
		s.add(Unreviewed, "", r.ID, Words{Next: model.Typed("run " + r.ID),
			Text: fmt.Sprintf("%s started `%s` alone. %s, then type `acknowledge %s`", r.By, r.Command, review, r.ID)})
	}
}

func findFreeze(s *search) {
	if s.Freeze != "" {
		s.add(Frozen, "", "", Words{Text: s.Freeze})
	}
}

func findBrokenSchedules(s *search) {
	for _, m := range s.Broken {
		brief := "the schedule " + m.Schedule + " doesn't run"
		s.add(BrokenSchedule, "", m.Schedule, Words{Text: brief + ": " + m.Text, Brief: brief,
			ByHand: "Correct the config, then run `alsbot reload` on the alsbot host.", Next: s.command("schedule", "list")})
	}
}

// findMaintenance takes maintenance mode for chosen, until the hourly probe has found that no run needs it.
func findMaintenance(s *search) {
	if s.MaintenanceLeft.Text != "" {
		s.addFinding(Maintenance, s.MaintenanceLeft)
	} else if s.Maintenance {
		s.add(Maintenance, "", "", Words{Text: "maintenance mode is on", Next: s.command("maintenance", "status")}).Level = Chosen
	}
}

// itemsOf returns the open items of a kind, apart from work in progress.
func (s *search) itemsOf(kind machine.Kind) (items []machine.ShownItem) {
	for _, item := range s.items {
		if item.Kind == kind && !item.AtWork {
			items = append(items, item)
		}
	}
	return items
}

func wordsOf(s openitem.Statement) Words {
	return Words{Text: s.Text, Brief: s.Brief, Next: s.Do, ByHand: s.ByHand, IsAboutUpdates: s.Installable}
}

// addItem adds the problem of an open item.
func (s *search) addItem(kind Kind, name string, item machine.ShownItem) *Problem {
	ofNode := s.Items
	ofNode.Items = s.ofNode[item.Node]
	p := s.add(kind, item.Node, name, wordsOf(ofNode.Say(item)[0]))
	p.Since = item.Since
	p.Run = item.Run
	p.item = &item
	p.Reported = s.leftBySchedule[place{item.Node, item.Kind}]

	if item.Forecast.Plan != "" {
		p.Level = OnPlan
		p.Text = p.Text + "; " + item.Forecast.Plan
		p.Brief = ""
		p.Next = ""
		p.ByHand = ""
	}

	return p
}

// joinItems words the items together, so that hosts with the same item share a clause.
func joinItems(l List, all []Problem) Words {
	var items []machine.ShownItem
	var others []Words
	for _, p := range all {
		switch last := len(items) - 1; {
		case p.item == nil || p.Level == OnPlan:
			others = append(others, p.Words)
		case p.Kind == ServiceDown && last >= 0 && items[last].Node == p.Host:
			items[last].Subjects = slices.Concat(items[last].Subjects, p.item.Subjects)
		default:
			items = append(items, *p.item)
		}
	}

	var words []Words
	for _, s := range l.Facts.Items.Say(items...) {
		words = append(words, wordsOf(s))
	}

	w := joinWords(append(words, others...))
	w.Also, w.IsAlwaysShown = all[0].Also, all[0].IsAlwaysShown
	w.Reported = !slices.ContainsFunc(all, func(p Problem) bool { return !p.Reported })
	return w
}

func findLeftByRuns(s *search) {
	for _, item := range s.itemsOf(machine.Drained) {
		isOfRepair := item.Rollback != nil && item.Rollback.Cluster == s.Cluster || item.OfUndo && !item.Foreign
		s.addItem(Drained, "", item).Reported = isOfRepair
	}
	_, isBroken := s.Items.RollbackPlan()
	onNodes := map[string]bool{}
	for _, kind := range []machine.Kind{machine.Unfinished, machine.LeftOut, machine.Suspect} {
		for _, item := range s.itemsOf(kind) {
			// The problem of the updates speaks for a suspect version that the outlook has judged.
			if kind == machine.Suspect && item.Forecast.Why != "" || item.Node == "" && kind == machine.Unfinished && onNodes[item.Run] {
				continue
			}
			onNodes[item.Run] = true
			s.addItem(Unfinished, item.Run, item).IsAlwaysShown = isBroken
		}
	}

	for _, item := range s.itemsOf(machine.LeakingPin) {
		s.addItem(LeakingPin, "", item).IsAlwaysShown = isBroken
	}
}

// withPossibleSteps gives the words about a cluster's hosts the first step of its repair, if an update has broken a host.
// It takes out a step that a freeze would refuse.
func (f Facts) withPossibleSteps(kind Kind, w Words) Words {
	if f.Rollback != nil && kinds[kind].isOfRepair {
		w.Next = failedhost.Next(*f.Rollback).Command()
		if !f.Rollback.Silent {
			w.ByHand = failedhost.ToDo(*f.Rollback)
		}
	}

	for _, step := range []*model.Typed{&w.Also, &w.Next} {
		if f.IsFrozenOut != nil && f.IsFrozenOut(*step) {
			w.ByHand = "Lift the freeze, or wait for its end. Then type " + step.String() + "."
			*step = ""
		}
	}
	return w
}

// findOldCode finds the services and roles that run old code. An earlier release has recorded those roles only in OldCode.
func findOldCode(s *search) {
	items := s.itemsOf(machine.OldCode)
	for _, item := range items {
		// The operating system of ALS nodes is no problem of the cluster.
		if !s.IsHosts() && item.ALS == nil && item.RestartRisk == nil {
			continue
		}
		p := s.addItem(OldCode, "", item)
		p.Reported = p.Reported || item.ALS != nil || item.RestartRisk != nil
		if item.RestartRisk != nil {
			p.Rank = RankLoss
		}
	}

	others := slices.DeleteFunc(slices.Clone(s.OldCode), func(old model.OldCode) bool {
		return slices.ContainsFunc(s.items, func(item machine.ShownItem) bool { return item.Run == old.Run && item.Kind == machine.OldCode })
	})
	if text, run := oldcode.Summary(others); text != "" {
		s.add(OldCode, "", "", Words{Text: text, Next: model.Typed("run " + run), Reported: true})
	}
}
