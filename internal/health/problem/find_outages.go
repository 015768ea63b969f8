package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file finds what is down, and what the periodic check sees beside that.

func findLostContact(s *search) {
	if c := s.Contact; c.Clause != "" {
		s.add(Unreachable, "", "", Words{Text: c.Clause, Brief: c.Headline, Cause: c.Detail, Next: s.command("status"),
			ByHand: cmp.Or(c.Fix, "Check the machines, the network and the login.")}).Since = c.Since
	}
}

func (s *search) checkResultsOf(what ...machine.CheckResultKind) []machine.CheckResult {
	return slices.DeleteFunc(slices.Clone(s.CheckResults), func(one machine.CheckResult) bool { return !slices.Contains(what, one.What) })
}

// outageWords returns the words for all hosts or roles that are down.
func (f Facts) outageWords() Words {
	w := Words{Text: strings.TrimSuffix(f.Roles.Text, "."), Brief: f.Roles.Brief, Next: model.Cluster{Name: f.Cluster}.Command("status"),
		ByHand: "Find out what has stopped the roles, and start them."}
	if f.IsHosts() {
		w.ByHand = "Start or repair the host. If it is gone, remove it from the config."
	}
	return w
}

func findOutages(s *search) {
	for _, one := range s.checkResultsOf(machine.Unreadable) {
		what := "its roles can't be read: "
		if s.IsHosts() {
			what = "its hosts can't be checked: "
		}
		s.add(Unreadable, "", "", Words{Text: what + one.Cause, Next: s.command("status")}).Since = one.Since
	}
	if s.Roles == nil || s.Roles.Down == 0 || s.Roles.WhyUncertain != "" {
		return
	}

	outages := s.outages()
	if len(outages) == 0 { // Only `status` says which they are.
		s.add(RoleDown, "", "", s.outageWords())
	}
	for _, one := range outages {
		s.addOutage(one)
	}
}

// outages returns the hosts, checks and roles that are down. The roles of a silent node of ALS count as one silent host.
func (f Facts) outages() (all []machine.CheckResult) {
	isSilent := map[string]bool{}
	for _, one := range f.CheckResults {
		switch {
		case !one.IsOutage():
		case one.What != machine.RoleDown || !kato.Condition(one.Cause).Silent():
			all = append(all, one)
		case !isSilent[one.Host]:
			isSilent[one.Host] = true
			all = append(all, machine.CheckResult{What: machine.Silent, Host: one.Host, Since: one.Since})
		}
	}

	return all
}

func (s *search) addOutage(one machine.CheckResult) {
	w := s.outageWords()
	w.Brief = ""
	kind, name := RoleDown, one.Name

	switch one.What {
	case machine.Silent:
		kind, name = HostDown, ""
		w.Text = one.Host + " is unreachable"
		if !s.IsHosts() {
			w.ByHand = "Start or repair that node."
		}
	case machine.FailedCheck:
		kind, w.Text = CheckFails, fmt.Sprintf("%s fails the check %q", one.Host, one.Name)
		w.ByHand = "Repair what the check tests."
	default:
		w.Text = one.Name + " on " + one.Host + " is " + one.Cause
	}
	if kind != RoleDown && one.Cause != "" {
		w.Cause = prose.Sentence("On " + one.Host + ": " + one.Cause)
	}

	p := s.add(kind, one.Host, name, w)
	p.Since, p.service = one.Since, one.Service
}

func joinOutages(l List, all []Problem) Words {
	w := joinTexts(l, all)
	if len(all) >= len(l.Facts.outages()) {
		whole := l.Facts.outageWords()
		w.Text, w.Brief = whole.Text, whole.Brief
	}
	return w
}

func plainName(name string) string {
	if baseline.IsSite(name) {
		return baseline.CalledSites([]string{name})
	}
	return baseline.Plain(name)
}

func findServices(s *search) {
	for _, item := range s.itemsOf(machine.FailedService) {
		for _, name := range item.Subjects {
			one := item
			one.Subjects = []string{name}
			p := s.addItem(ServiceDown, name, one)
			if sites := s.Sites[item.Node].Named(name); len(sites) > 0 {
				p.service = sites[0].Server
			}
			// A service that keeps restarting, or that an update has broken, would only fail again.
			if !item.Looping && item.Rollback == nil && s.Rollback == nil && baseline.Plain(name) == name {
				p.Also = s.command("restart", name, "--"+model.FlagNode, item.Node)
			}
		}
	}

	for _, one := range s.checkResultsOf(machine.Missing) {
		if slices.ContainsFunc(s.ofNode[one.Host], machine.ShownItem.OutOfService) { // The run's own comparison speaks for the host.
			continue
		}
		p := s.add(ServiceMissing, one.Host, one.Name, Words{Text: one.Name + " hasn't started on " + one.Host + " since its reboot",
			Label:  one.Name + " hasn't started since the reboot",
			Next:   s.command("restart", one.Name, "--"+model.FlagNode, one.Host),
			ByHand: "Enable " + one.Name + " there, so that the next reboot starts it. If it is retired, add it to roll.ignore."})
		p.Since, p.IsEarly = one.Since, !one.Again
	}

	for _, one := range s.checkResultsOf(machine.FailedUnit) {
		s.add(FailedUnit, one.Host, one.Name, Words{Text: one.Name + " is a failed unit on " + one.Host, Label: one.Name + " is a failed unit",
			Next: s.command("logs", one.Name, "--"+model.FlagNode, one.Host)}).Since = one.Since
	}
}

func findDisks(s *search) {
	for _, one := range s.checkResultsOf(machine.FullDisk) {
		w := Words{Text: fmt.Sprintf("the disk %s on %s is %d %% full", one.Name, one.Host, one.Percent), Next: s.command("status"),
			Label: fmt.Sprintf("%s is %d %% full", one.Name, one.Percent), ByHand: "Make room there, or enlarge the disk."}
		if one.LacksSpace {
			const more = ", and has no room for the next backup"
			w.Text, w.Label = w.Text+more, w.Label+more
		}
		p := s.add(DiskFull, one.Host, one.Name, w)
		p.Since = one.Since
		p.IsEarly = !one.Again
		p.hasBackups = one.HasBackups
	}
}

func findUnknowns(s *search) {
	if len(s.Unknowns) == 0 {
		return
	}
	p := s.add(UnknownState, "", "", Words{Text: Some(s.Unknowns), Next: s.Check, IsAboutUpdates: s.UpdatesUnknown})
	if s.IsAtWork {
		p.Level = Chosen
	}
}
