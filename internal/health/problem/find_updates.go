package problem

import (
	"slices"
	"time"

	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// This file finds the patches and updates that wait, and sets those that are on plan apart.

// findUpdates adds the problems of waiting patches or updates. It then merges them with the fix that has waited beyond os.max_age (s.Late),
// and with the forecast of what the schedules will install, so that no update is reported twice.
func findUpdates(s *search) {
	first := len(s.all)
	if s.IsHosts() {
		s.findOSUpdates()
	} else {
		s.findPatches()
	}

	if late := s.Late; late != nil { // The late fix replaces the critical problem that has the same next step.
		s.removeFrom(first, func(p Problem) bool { return p.Critical && p.Next == late.Next })
		p := s.add(Updates, "", "", *late)
		// A higher stage means that the problem got worse, which causes a new alert.
		p.Rank, p.Stage = RankLate, 1
	}

	if s.Forecast != nil {
		s.explainByForecast(first)
	}
}

// removeFrom removes the problems for which remove is true, but only among those from the index first on.
func (s *search) removeFrom(first int, remove func(Problem) bool) {
	kept := slices.DeleteFunc(s.all[first:], remove)
	s.all = s.all[:first+len(kept)]
}

// hostsWithUnplannedWork returns the hosts that have some kind of work, such as security updates, that nothing will do in time.
// Work that can wait doesn't count. The patches of ALS have the host "".
func (s *search) hostsWithUnplannedWork(kind forecast.Kind) map[string]bool {
	hosts := map[string]bool{}
	for _, decision := range s.Forecast.Decisions {
		needsPerson := decision.Cause != forecast.OnPlan && !decision.CanWait
		if decision.Kind == kind && needsPerson {
			hosts[decision.Node] = true
		}
	}
	return hosts
}

// findPatches adds a problem if urgent patches of ALS wait, and no schedule or request is known to install them in time.
// Otherwise it adds one if the number of patches is uncertain.
func (s *search) findPatches() {
	patches := s.Patches
	if patches == nil {
		return
	}

	// The forecast can judge only the patches whose names are known.
	isForecastComplete := s.Forecast != nil && len(patches.Names) == patches.Waiting
	// The patches of ALS belong to no host, so their key is "".
	areOnPlan := isForecastComplete && !s.hostsWithUnplannedWork(forecast.Fix)[""]
	status := s.command("patch", "status")

	switch {
	case patches.Urgent > 0 && !areOnPlan:
		urgent := prose.Count(patches.Urgent, "urgent patch")
		s.add(Updates, "", "", Words{Text: urgent + " missing", Brief: urgent, Next: status, Critical: true, IsAboutUpdates: true})
	case patches.WhyUncertain != "": // kato's own count differs from its list.
		s.add(Updates, "", "count", Words{Text: patches.WhyUncertain, Next: status, Rank: RankRest})
	}
}

// findOSUpdates adds the problems of the operating system: missing security updates, unsupported releases, held updates, and reboots.
func (s *search) findOSUpdates() {
	for _, statement := range s.OS.Items.StatementsOf(s.missingUpdates()...) {
		w := wordsOf(statement)
		w.Critical = true
		p := s.add(Updates, "", "", w)
		p.Since = statement.Since
	}

	status := s.command("os", "status")
	for _, host := range s.OS.Unsupported {
		s.add(Unsupported, host, "", Words{
			Text:     noSupport([]string{host}),
			Next:     status,
			ByHand:   "Upgrade to a supported release.",
			Critical: true,
		})
	}

	if held := s.OS.Held; len(held) > 0 {
		s.add(UpdatesHeld, "", "", Words{
			Text:   "security updates are held back on " + FewNames(held),
			Next:   status,
			ByHand: "Lift the hold, or install the updates by hand.",
		})
	}

	for _, item := range s.OS.Items.Items {
		if item.Kind == machine.NeedsReboot && !item.AtWork {
			s.addItem(Reboot, "", item)
		}
	}
}

// missingUpdates returns an item for each host that lacks security updates which are neither being installed nor scheduled in time.
// It omits the hosts for which another problem says the same: those that couldn't be read because they are down,
// and those whose updates a person or the config holds back.
func (s *search) missingUpdates() []machine.ShownItem {
	var lacksFixes, hasExcluded map[string]bool
	if s.Forecast != nil {
		lacksFixes, hasExcluded = s.hostsWithUnplannedWork(forecast.Fix), s.hostsWithUnplannedWork(forecast.Excluded)
	}

	isSilent := map[string]bool{}
	for _, result := range s.checkResultsOf(machine.Silent) {
		isSilent[result.Host] = true
	}

	missing := s.OS.Items.Unplanned().Where(func(item machine.ShownItem) bool {
		isWaitingUpdate := item.Kind == machine.Updates && !item.AtWork
		isUnreadBecauseDown := item.Unread && isSilent[item.Node]
		hasOnlyExcluded := hasExcluded[item.Node] && !lacksFixes[item.Node]
		return isWaitingUpdate && !isUnreadBecauseDown && !hasOnlyExcluded
	})
	return missing.Items
}

func noSupport(hosts []string) string {
	return "the release on " + FewNames(hosts) + " is no longer supported"
}

// joinUnsupported names the hosts of several unsupported releases in one line.
func joinUnsupported(_ List, problems []Problem) Words {
	var hosts []string
	for _, p := range problems {
		hosts = append(hosts, p.Host)
	}

	w := problems[0].Words
	w.Text = noSupport(hosts)
	return w
}

// explainByForecast adds to the problems about updates why the schedules won't install them in time, or else when they will.
// Those problems begin at the index first of s.all.
func (s *search) explainByForecast(first int) {
	// A fix that has waited beyond os.max_age is the most important problem about missing updates.
	worst := slices.IndexFunc(s.all, func(p Problem) bool { return p.Late })
	if worst < 0 {
		worst = slices.IndexFunc(s.all, isMissingUpdate)
	}
	areMissing := worst >= 0

	need, needsPerson := s.Forecast.Need()
	if needsPerson {
		var missing *Problem
		if areMissing {
			missing = &s.all[worst]
		}
		s.replaceByNeed(first, need, missing)
		return
	}

	plan := s.Forecast.Plan(0)
	switch {
	case areMissing && !s.IsHosts():
		s.all[worst].Next = s.command("patch", "install")
	case !areMissing && plan != "":
		p := s.add(Updates, "", "", Words{Text: plan})
		p.Level = OnPlan
	}
}

// isMissingUpdate reports whether a problem is about updates that are missing or late.
func isMissingUpdate(p Problem) bool { return p.Late || p.IsAboutUpdates }

// replaceByNeed replaces the problems about missing updates, from the index first on, by one problem that says why
// the schedules won't install them. missing is the most important of those problems, or nil. Its text is kept.
func (s *search) replaceByNeed(first int, need forecast.Need, missing *Problem) {
	w := Words{Text: need.Why, Why: need.Why, Next: need.Do, ByHand: need.ByHand, Critical: true, Reported: need.IsReported()}
	if missing != nil {
		w.Text, w.Brief = missing.Text+"; "+need.Why, need.Why
	}

	stage := 0
	// The update has waited beyond os.max_age. The higher stage marks the problem as worse, which causes a new alert.
	if missing != nil && missing.Late {
		w.Late = true
		w.Rank = RankLate
		stage = 1
		if need.Cause != forecast.Uncorrected { // The clause for that cause already contains the age.
			w.Brief = missing.Briefly() + "; " + need.Why
		}
	}

	// A host that the schedule left out is probably still down. The updates then follow from that outage, and have no step of their own.
	follows := ""
	outage := slices.IndexFunc(s.all, func(p Problem) bool { return p.Kind.Group() == RoleDown })
	if need.Cause == forecast.LeftOut && outage >= 0 {
		w.Next = ""
		follows = s.all[outage].Subject
	}

	s.removeFrom(first, isMissingUpdate)
	p := s.add(Updates, "", "", w)
	p.Stage, p.Follows = stage, follows
}

// findUnrated adds one problem for each vendor's apt archive with waiting updates that are unrated: their changelog names no CVE.
// If schedules will install only some updates of an archive, the problem is about the others.
func findUnrated(s *search) {
	hasUnplanned := map[string]bool{}
	for _, vendor := range s.Unrated {
		// Nothing will install these updates.
		if vendor.Plan == "" {
			hasUnplanned[vendor.Archive] = true
		}
	}

	for _, vendor := range s.Unrated {
		if vendor.Plan != "" && hasUnplanned[vendor.Archive] {
			continue
		}

		w, level := describeUnrated(vendor, s.Now)
		p := s.add(Unrated, "", vendor.Archive, w)
		p.Level, p.Since = level, vendor.Since
	}
}

// describeUnrated returns the text and the urgency for a vendor's updates that may or may not be security updates.
// They need a person only after they have waited too long, and no schedule will install them.
func describeUnrated(vendor forecast.Vendor, now time.Time) (Words, Level) {
	packages := prose.Series(vendor.Sources) + " from " + vendor.Archive
	verb := "has an unrated update"
	if len(vendor.Sources) > 1 {
		verb = "have unrated updates"
	}
	clause := packages + " " + verb

	w := Words{Cause: "No changelog names a CVE, but vendors often leave those out."}
	switch {
	case vendor.Plan != "":
		w.Text = clause + ", which will go out " + vendor.Plan
		return w, OnPlan
	case vendor.IsDue:
		w.Text = clause + " on " + FewNames(vendor.Hosts) + ", which no schedule has installed in " + prose.Age(now, vendor.Since)
		w.Why = "no schedule installs " + packages
		w.Next, w.ByHand = vendor.Do, vendor.ByHand
		return w, NeedsYou
	default:
		w.Text = clause + ", which no schedule will install"
		return w, Noted
	}
}

// supportNotice is how long before the end of a release's support alsbot begins to mention that end.
const supportNotice = 90 * 24 * time.Hour

// findReleases adds a problem for each host whose release loses its support within supportNotice.
func findReleases(s *search) {
	for _, host := range s.Hosts {
		release := s.SupportEnds[host]
		endsSoon := release.End.After(s.Now) && release.End.Sub(s.Now) <= supportNotice
		if !endsSoon {
			continue
		}

		lastDay := release.End.AddDate(0, 0, -1).Format("2 Jan")
		s.add(SupportEnds, host, "", Words{
			Text:   "the support of " + release.Name + " on " + host + " ends on " + lastDay,
			ByHand: "Upgrade to a newer release by then.",
		})
	}
}

// Clauses says what is wrong with the operating system, such as missing security updates or a pending reboot.
// It also covers ALS nodes, where those faults don't count as problems.
func (os OS) Clauses() (clauses []string) {
	s := newSearch(Facts{Cluster: os.Items.Cluster, Items: os.Items, OS: os})
	s.findOSUpdates()
	for _, line := range s.finish().Lines() {
		clauses = append(clauses, line.Text)
	}
	return clauses
}
