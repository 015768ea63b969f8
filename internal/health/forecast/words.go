package forecast

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// This file describes the work that is on plan.

// Plan says when schedules and requests will do the waiting work, as in "2 fixes go out today; web1 will reboot on Friday".
// It covers only work that will be done in time, and names up to maxNames of the fixes that come first.
// It returns "" if there is no such work, or if the forecast is nil.
func (f *Forecast) Plan(maxNames int) string {
	if f == nil {
		return ""
	}

	planned := func(kind Kind) []Decision {
		decisions := f.where(func(d Decision) bool { return d.Cause == OnPlan && d.Kind == kind })
		slices.SortStableFunc(decisions, compareAt)
		return decisions
	}
	lastDay := func(sorted []Decision) string { return day(sorted[len(sorted)-1].At, f.now) }

	var clauses []string
	if fixes := planned(Fix); len(fixes) > 0 {
		clauses = append(clauses, f.fixesClause(fixes, maxNames))
	}
	if reboots := planned(Reboot); len(reboots) > 0 {
		clauses = append(clauses, prose.NameOrCount(nodesOf(reboots), "host")+" will reboot "+lastDay(reboots))
	}
	if restarts := planned(Restart); len(restarts) > 0 {
		clauses = append(clauses, "what runs old code restarts "+lastDay(restarts))
	}

	// A trial installs a suspect version that is probably innocent once more, on the host that failed with it.
	trials := planned(Trial)
	if len(trials) > 0 {
		clauses = append(clauses, prose.Series(namesOf(trials))+" will be tried again "+lastDay(trials))
	}

	tried := namesOf(trials)
	held := slices.DeleteFunc(namesOf(planned(Held)), func(name string) bool { return slices.Contains(tried, name) })
	if len(held) > 0 {
		clauses = append(clauses, prose.Series(held)+" "+prose.IsOrAre(len(held))+" held back until a good version comes")
	}

	return strings.Join(clauses, "; ")
}

// fixesClause says when some fixes go out: "2 fixes go out today (curl, openssl), and 3 by Friday".
// The fixes are sorted by their times. It names up to maxNames of those that go out on the first day.
func (f *Forecast) fixesClause(fixes []Decision, maxNames int) string {
	firstDay, lastDay := day(fixes[0].At, f.now), day(fixes[len(fixes)-1].At, f.now)
	split := len(fixes)
	if firstDay != lastDay {
		split = slices.IndexFunc(fixes, func(d Decision) bool { return !d.At.Equal(fixes[0].At) && day(d.At, f.now) != firstDay })
	}
	soon, later := fixes[:split], fixes[split:]

	count := countOf(soon)
	text := fmt.Sprintf("%d fixes go out %s", count, firstDay)
	if count == 1 {
		text = "1 fix goes out " + firstDay
	}
	if fixes[0].isAtWork() {
		text = prose.CountIs(count, "fix") + " being installed"
	}
	if fixes[0].change.AwaitsApproval {
		text += " if somebody approves"
	}

	if maxNames > 0 {
		names := namesOf(soon)
		text += " (" + prose.FirstNames(names, len(names), maxNames, ", ") + ")"
	}
	if laterCount := countOf(later); laterCount > 0 {
		text += fmt.Sprintf(", and %d by %s", laterCount, strings.TrimPrefix(lastDay, "on "))
	}
	return text
}

// day names a coming day in the zone of now: "today", "on Friday" or "on Friday 2 Jan". A past day counts as today.
// The weekday alone is unambiguous for the next six days.
func day(t, now time.Time) string {
	t = t.In(now.Location())
	switch date := t.Format(time.DateOnly); {
	case date <= now.Format(time.DateOnly):
		return "today"
	case date <= now.AddDate(0, 0, 6).Format(time.DateOnly):
		return "on " + t.Weekday().String()
	}
	return "on " + t.Format("Monday 2 Jan")
}

// countOf counts security updates as `status` and `os status` do: one for each binary package, however many hosts need it.
func countOf(fixes []Decision) int {
	packages := map[string]bool{}
	for _, d := range fixes {
		for _, software := range d.Software {
			packages[software.Name] = true
		}
		// The binary packages are unknown, so the source package counts once.
		if len(d.Software) == 0 {
			packages[d.Name] = true
		}
	}
	return len(packages)
}

// namesOf returns the source packages or patches of some decisions, each once.
func namesOf(decisions []Decision) (names []string) {
	for _, d := range decisions {
		names = append(names, d.Name)
	}
	return prose.Unique(names)
}

// nodesOf returns the nodes of some decisions, each once.
func nodesOf(decisions []Decision) (nodes []string) {
	for _, d := range decisions {
		if d.Node != "" {
			nodes = append(nodes, d.Node)
		}
	}
	return prose.Unique(nodes)
}

// OfHost says when the security updates that wait on one host will be installed, as in "2 fixes go out today".
// If some won't be installed in time, it only counts them. It is "" if none waits.
func (f *Forecast) OfHost(host string) string {
	if f == nil {
		return ""
	}

	fixes := f.where(func(d Decision) bool { return d.Node == host && d.Item == machine.Updates })
	ofHost := Forecast{cluster: f.cluster, now: f.now, Decisions: fixes}
	if !ofHost.IsOnPlan() {
		return prose.CountIs(countOf(fixes), "fix") + " waiting"
	}
	return ofHost.Plan(0)
}
