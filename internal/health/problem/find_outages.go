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

// This file finds what is down, and the other things that the periodic check sees.

// findLostContact adds a problem if the whole cluster is unreachable.
func findLostContact(s *search) {
	contact := s.Contact
	// The cluster is reachable.
	if contact.Clause == "" {
		return
	}

	p := s.add(Unreachable, "", "", Words{
		Text:   contact.Clause,
		Brief:  contact.Headline,
		Cause:  contact.Detail,
		Next:   s.command("status"),
		ByHand: cmp.Or(contact.Fix, "Check the machines, the network and the login."),
	})
	p.Since = contact.Since
}

// checkResultsOf returns the results of the last periodic check that are of one kind.
func (s *search) checkResultsOf(kind machine.CheckResultKind) (results []machine.CheckResult) {
	for _, result := range s.CheckResults {
		if result.What == kind {
			results = append(results, result)
		}
	}
	return results
}

// outageWords describes all hosts or roles that are down, in one clause. f.Roles must not be nil.
func (f Facts) outageWords() Words {
	w := Words{
		Text:   strings.TrimSuffix(f.Roles.Text, "."),
		Brief:  f.Roles.Brief,
		Next:   model.Cluster{Name: f.Cluster}.Command("status"),
		ByHand: "Find out what has stopped the roles, and start them.",
	}
	if f.IsHosts() {
		w.ByHand = "Start or repair the hosts that are down."
	}
	return w
}

// findOutages adds a problem if the cluster's status can't be read, and one for each host, check or role that is down.
func findOutages(s *search) {
	for _, result := range s.checkResultsOf(machine.Unreadable) {
		prefix := "its roles can't be read: "
		if s.IsHosts() {
			prefix = "its hosts can't be checked: "
		}
		p := s.add(Unreadable, "", "", Words{Text: prefix + result.Cause, Next: s.command("status")})
		p.Since = result.Since
	}

	areRolesKnown := s.Roles != nil && s.Roles.WhyUncertain == ""
	if !areRolesKnown || s.Roles.Down == 0 {
		return
	}

	outages := s.outages()
	if len(outages) == 0 { // Only `status` saw what is down, and no periodic check did. One problem stands for all of it.
		s.add(RoleDown, "", "", s.outageWords())
	}
	for _, outage := range outages {
		s.addOutage(outage)
	}
}

// outages returns the hosts, checks and roles that are down. All roles of an unresponsive ALS node count as one unresponsive host.
func (f Facts) outages() (outages []machine.CheckResult) {
	isListed := map[string]bool{}
	for _, result := range f.CheckResults {
		if !result.IsOutage() {
			continue
		}

		isRoleOfSilentNode := result.What == machine.RoleDown && kato.Condition(result.Cause).Silent()
		if !isRoleOfSilentNode {
			outages = append(outages, result)
		} else if !isListed[result.Host] {
			isListed[result.Host] = true
			outages = append(outages, machine.CheckResult{What: machine.Silent, Host: result.Host, Since: result.Since})
		}
	}

	return outages
}

// addOutage adds the problem of one unreachable host, failed check, or role that is down.
func (s *search) addOutage(outage machine.CheckResult) {
	w := s.outageWords()
	w.Brief = ""
	kind, name := RoleDown, outage.Name

	switch outage.What {
	// The host doesn't answer.
	case machine.Silent:
		kind, name = HostDown, ""
		w.Text = outage.Host + " is unreachable"
		w.ByHand = "Start or repair that node."
		if s.IsHosts() {
			w.ByHand = model.AdviseOnDeadHost(outage.Host).Text
		}
	case machine.FailedCheck:
		kind = CheckFails
		w.Text = fmt.Sprintf("%s fails the check %q", outage.Host, outage.Name)
		w.ByHand = "Repair what the check tests."
	default:
		w.Text = outage.Name + " on " + outage.Host + " is " + outage.Cause
	}

	if kind != RoleDown && outage.Cause != "" { // The text about a role already contains the cause.
		w.Cause = prose.Sentence("On " + outage.Host + ": " + outage.Cause)
	}

	p := s.add(kind, outage.Host, name, w)
	p.Since, p.service = outage.Since, outage.Service
}

// joinOutages describes several hosts, checks or roles that are down, in one line.
// If nothing else is down in the cluster, the line is the summary from `status`.
func joinOutages(l List, problems []Problem) Words {
	w := joinTexts(l, problems)
	if len(problems) >= len(l.Facts.outages()) {
		summary := l.Facts.outageWords()
		w.Text, w.Brief = summary.Text, summary.Brief
	}
	return w
}

// plainName returns the name of a service or a web site in the form that people read.
func plainName(name string) string {
	if baseline.IsSite(name) {
		return baseline.CalledSites([]string{name})
	}
	return baseline.Plain(name)
}

// findServices adds the problems of services: those that are down, those that didn't start after a reboot, and other failed units.
func findServices(s *search) {
	s.findDownServices()
	s.findMissingServices()
	s.findFailedUnits()
}

// findDownServices adds a problem for each service or web site that a host's record lists as failed.
// Where a restart may help, the problem also offers that command.
func (s *search) findDownServices() {
	for _, item := range s.itemsOf(machine.FailedService) {
		// A service that keeps restarting, or that an update broke, would only fail again after a restart.
		isBrokenByUpdate := item.Rollback != nil || s.Rollback != nil
		restartMayHelp := !item.Looping && !isBrokenByUpdate

		for _, name := range item.Subjects {
			single := item
			single.Subjects = []string{name}
			p := s.addItem(ServiceDown, name, single)

			// If the name is that of a web site, remember its web server, whose failure would explain this one.
			if sites := s.Sites[item.Node].Named(name); len(sites) > 0 {
				p.service = sites[0].Server
			}
			isPlainService := baseline.Plain(name) == name
			if restartMayHelp && isPlainService {
				p.Also = s.command("restart", name, "--"+model.FlagNode, item.Node)
			}
		}
	}
}

// findMissingServices adds a problem for each service that didn't start after the reboot of its host.
// It skips the hosts that a run left out of service, because that run's own comparison covers them.
func (s *search) findMissingServices() {
	for _, result := range s.checkResultsOf(machine.Missing) {
		if slices.ContainsFunc(s.itemsByNode[result.Host], machine.ShownItem.OutOfService) {
			continue
		}

		p := s.add(ServiceMissing, result.Host, result.Name, Words{
			Text:   result.Name + " hasn't started on " + result.Host + " since its reboot",
			Label:  result.Name + " hasn't started since the reboot",
			Next:   s.command("restart", result.Name, "--"+model.FlagNode, result.Host),
			ByHand: "Enable " + result.Name + " there, so that the next reboot starts it. If it is retired, add it to roll.ignore.",
		})
		// The problem gets no alert until a second check finds the same.
		p.Since, p.IsEarly = result.Since, !result.Again
	}
}

// findFailedUnits adds a problem for each failed unit that the periodic check saw.
func (s *search) findFailedUnits() {
	for _, result := range s.checkResultsOf(machine.FailedUnit) {
		p := s.add(FailedUnit, result.Host, result.Name, Words{
			Text:  result.Name + " is a failed unit on " + result.Host,
			Label: result.Name + " is a failed unit",
			Next:  s.command("logs", result.Name, "--"+model.FlagNode, result.Host),
		})
		p.Since = result.Since
	}
}

// findDisks adds a problem for each full disk. The problem is early, and so not announced, until a second check sees the disk full.
func findDisks(s *search) {
	for _, disk := range s.checkResultsOf(machine.FullDisk) {
		w := Words{
			Text:   fmt.Sprintf("the disk %s on %s is %d %% full", disk.Name, disk.Host, disk.Percent),
			Label:  fmt.Sprintf("%s is %d %% full", disk.Name, disk.Percent),
			Next:   s.command("status"),
			ByHand: "Make room there, or enlarge the disk.",
		}
		if disk.LacksSpace {
			const suffix = ", and has no room for the next backup"
			w.Text += suffix
			w.Label += suffix
		}

		p := s.add(DiskFull, disk.Host, disk.Name, w)
		p.Since = disk.Since
		p.IsEarly = !disk.Again
		p.hasBackups = disk.HasBackups
	}
}

// findUnknowns adds one problem for all that is unknown about the cluster, such as updates that weren't read for too long.
// If a run in progress is the only reason, the problem gets the level Chosen, which needs nobody.
func findUnknowns(s *search) {
	if len(s.Unknowns) == 0 {
		return
	}

	p := s.add(UnknownState, "", "", Words{Text: Some(s.Unknowns), Next: s.Check, IsAboutUpdates: s.UpdatesUnknown})
	if s.IsAtWork {
		p.Level = Chosen
	}
}
