package problem

import (
	"slices"
	"time"

	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// This file finds the patches and updates that wait, and sets those that are on plan apart.

func findUpdates(s *search) {
	first := len(s.all)
	if s.IsHosts() {
		s.findOSUpdates()
	} else {
		s.findPatches()
	}

	if late := s.Late; late != nil { // It takes the place of the problem with the same next step.
		s.removeFrom(first, func(p Problem) bool { return p.Critical && p.Next == late.Next })
		p := s.add(Updates, "", "", *late)
		p.Rank, p.Stage = RankLate, 1
	}

	if s.Forecast != nil {
		s.explainByForecast(first)
	}
}

// removeFrom removes some of the problems from a position on.
func (s *search) removeFrom(first int, remove func(Problem) bool) {
	s.all = s.all[:first+len(slices.DeleteFunc(s.all[first:], remove))]
}

// unplanned returns the hosts on which some kind of work needs a person. The patches of ALS have the host "".
func (s *search) unplanned(kind forecast.Kind) map[string]bool {
	hosts := map[string]bool{}
	for _, f := range s.Forecast.Decisions {
		if f.Kind == kind && f.Cause != forecast.OnPlan && !f.CanWait {
			hosts[f.Node] = true
		}
	}
	return hosts
}

func (s *search) findPatches() {
	n, read := s.Patches, s.command("patch", "status")
	switch {
	case n == nil:
	case n.Urgent > 0 && (s.Forecast == nil || len(n.Names) != n.Waiting || s.unplanned(forecast.Fix)[""]):
		urgent := prose.Count(n.Urgent, "urgent patch")
		s.add(Updates, "", "", Words{Text: urgent + " missing", Brief: urgent, Next: read, Critical: true, IsAboutUpdates: true})
	case n.WhyUncertain != "": // kato's own count differs from its list.
		s.add(Updates, "", "count", Words{Text: n.WhyUncertain, Next: read, Rank: RankRest})
	}
}

func (s *search) findOSUpdates() {
	var lacksFixes, isExcluded map[string]bool
	if s.Forecast != nil {
		lacksFixes, isExcluded = s.unplanned(forecast.Fix), s.unplanned(forecast.Excluded)
	}

	isSilent := map[string]bool{}
	for _, one := range s.checkResultsOf(machine.Silent) {
		isSilent[one.Host] = true
	}

	missing := s.OS.Items.Unplanned().Where(func(item machine.ShownItem) bool {
		isAway := item.Unread && isSilent[item.Node] // The host's absence says as much.
		return item.Kind == machine.Updates && !item.AtWork && !isAway && (lacksFixes[item.Node] || !isExcluded[item.Node])
	})

	for _, one := range s.OS.Items.Say(missing.Items...) {
		w := wordsOf(one)
		w.Critical = true
		s.add(Updates, "", "", w).Since = one.Since
	}

	read := s.command("os", "status")
	for _, host := range s.OS.Unsupported {
		s.add(Unsupported, host, "", Words{Text: noSupport([]string{host}), Next: read, Critical: true,
			ByHand: "Upgrade to a supported release."})
	}

	if held := s.OS.Held; len(held) > 0 {
		s.add(UpdatesHeld, "", "", Words{Text: "security updates are held back on " + FewNames(held), Next: read,
			ByHand: "Lift the hold, or install the updates by hand."})
	}

	for _, item := range s.OS.Items.Items {
		if item.Kind == machine.NeedsReboot && !item.AtWork {
			s.addItem(Reboot, "", item)
		}
	}
}

func noSupport(hosts []string) string {
	return "the release on " + FewNames(hosts) + " is no longer supported"
}

func joinUnsupported(_ List, all []Problem) Words {
	var hosts []string
	for _, p := range all {
		hosts = append(hosts, p.Host)
	}
	w := all[0].Words
	w.Text = noSupport(hosts)
	return w
}

// explainByForecast says why the schedules won't install the updates, or when they will. The problems about updates begin at first.
func (s *search) explainByForecast(first int) {
	isMissing := func(p Problem) bool { return p.Late || p.IsAboutUpdates }
	i := slices.IndexFunc(s.all, func(p Problem) bool { return p.Late })
	if i < 0 {
		i = slices.IndexFunc(s.all, isMissing)
	}

	need, isNeeded := s.Forecast.Need()
	switch plan := s.Forecast.Plan(0); {
	case !isNeeded && i >= 0 && !s.IsHosts():
		s.all[i].Next = s.command("patch", "install")
	case !isNeeded && i < 0 && plan != "":
		s.add(Updates, "", "", Words{Text: plan}).Level = OnPlan
	}

	if !isNeeded {
		return
	}

	w := Words{Text: need.Why, Why: need.Why, Next: need.Do, ByHand: need.ByHand, Critical: true, Reported: need.IsReported()}
	stage := 0
	if i >= 0 {
		w.Text, w.Brief = s.all[i].Text+"; "+need.Why, need.Why
	}

	if i >= 0 && s.all[i].Late {
		w.Late = true
		w.Rank = RankLate
		stage = 1
		if need.Cause != forecast.Uncorrected { // That clause has the age already.
			w.Brief = s.all[i].Briefly() + "; " + need.Why
		}
	}

	// The host that was left out is probably still down.
	cause := ""
	if at := slices.IndexFunc(s.all, func(p Problem) bool { return p.Kind.Group() == RoleDown }); need.Cause == forecast.LeftOut && at >= 0 {
		w.Next, cause = "", s.all[at].Subject
	}

	s.removeFrom(first, isMissing)
	p := s.add(Updates, "", "", w)
	p.Stage, p.Follows = stage, cause
}

// findUnrated gives each vendor's archive a problem. What is on plan goes without saying beside updates of the same archive that aren't.
func findUnrated(s *search) {
	for _, v := range s.Unrated {
		what := prose.Series(v.Sources) + " from " + v.Archive
		has := "has an unrated update"
		if len(v.Sources) > 1 {
			has = "have unrated updates"
		}

		w := Words{Text: what + " " + has + ", which no schedule will install", Cause: "No changelog names a CVE, but vendors often leave those out."}
		level := Noted
		switch {
		case v.Plan != "" && slices.ContainsFunc(s.Unrated, func(o forecast.Vendor) bool { return o.Archive == v.Archive && o.Plan == "" }):
			continue
		case v.Plan != "":
			level = OnPlan
			w.Text = what + " " + has + ", which will go out " + v.Plan
		case v.IsDue:
			level = NeedsYou
			w.Text = what + " " + has + " on " + FewNames(v.Hosts) + ", which no schedule has installed in " + prose.Age(s.Now, v.Since)
			w.Why = "no schedule installs " + what
			w.Next, w.ByHand = v.Do, v.ByHand
		}

		p := s.add(Unrated, "", v.Archive, w)
		p.Level, p.Since = level, v.Since
	}
}

// supportNotice is how long before the end of a release's support people hear of it.
const supportNotice = 90 * 24 * time.Hour

func findReleases(s *search) {
	for _, host := range s.Hosts {
		if r := s.SupportEnds[host]; r.End.After(s.Now) && r.End.Sub(s.Now) <= supportNotice {
			lastDay := r.End.AddDate(0, 0, -1).Format("2 Jan")
			s.add(SupportEnds, host, "", Words{Text: "the support of " + r.Name + " on " + host + " ends on " + lastDay,
				ByHand: "Upgrade to a newer release by then."})
		}
	}
}

// Clauses says what is wrong with the operating system, also of nodes for which that is no problem.
func (os OS) Clauses() (clauses []string) {
	s := newSearch(Facts{Cluster: os.Items.Cluster, Items: os.Items, OS: os})
	s.findOSUpdates()
	for _, line := range s.finish().Lines() {
		clauses = append(clauses, line.Text)
	}
	return clauses
}
