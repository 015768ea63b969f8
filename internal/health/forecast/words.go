package forecast

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// This file words the work that is on plan.

// Plan says when the work that is on plan will be done, and names up to most of the fixes that come first. It is "" without such work.
func (o *Forecast) Plan(most int) string {
	if o == nil {
		return ""
	}

	planned := func(kinds ...Kind) []Decision {
		some := o.where(func(f Decision) bool { return f.Cause == OnPlan && slices.Contains(kinds, f.Kind) })
		slices.SortStableFunc(some, func(a, b Decision) int { return a.At.Compare(b.At) })
		return some
	}

	var clauses []string
	if fixes := planned(Fix); len(fixes) > 0 {
		clauses = append(clauses, o.fixesClause(fixes, most))
	}
	if hosts := planned(Reboot); len(hosts) > 0 {
		clauses = append(clauses, prose.NameOrCount(nodesOf(hosts), "host")+" will reboot "+day(hosts[len(hosts)-1].At, o.now))
	}
	if old := planned(Restart); len(old) > 0 {
		clauses = append(clauses, "what runs old code restarts "+day(old[len(old)-1].At, o.now))
	}

	trials := planned(Trial)
	if len(trials) > 0 {
		clauses = append(clauses, prose.Series(namesOf(trials))+" will be tried again "+day(trials[len(trials)-1].At, o.now))
	}

	tried := namesOf(trials)
	held := slices.DeleteFunc(namesOf(planned(Held)), func(name string) bool { return slices.Contains(tried, name) })
	if len(held) > 0 {
		clauses = append(clauses, prose.Series(held)+" "+prose.IsOrAre(len(held))+" held back until a good version comes")
	}

	return strings.Join(clauses, "; ")
}

// fixesClause words some fixes, which are in the order of their times.
func (o *Forecast) fixesClause(fixes []Decision, most int) string {
	first, last := day(fixes[0].At, o.now), day(fixes[len(fixes)-1].At, o.now)
	split := len(fixes)
	if first != last {
		split = slices.IndexFunc(fixes, func(f Decision) bool { return !f.At.Equal(fixes[0].At) && day(f.At, o.now) != first })
	}

	soon, count := namesOf(fixes[:split]), countOf(fixes[:split])
	text := fmt.Sprintf("%d fixes go out %s", count, first)
	if count == 1 {
		text = "1 fix goes out " + first
	}
	if fixes[0].isAtWork() {
		text = prose.CountIs(count, "fix") + " being installed"
	}
	if fixes[0].by.AwaitsApproval {
		text += " if somebody approves"
	}

	if named := strings.Join(soon[:min(len(soon), most)], ", "); len(soon) > most && most > 0 {
		text += fmt.Sprintf(" (%s and %d more)", named, len(soon)-most)
	} else if most > 0 {
		text += " (" + named + ")"
	}
	if later := countOf(fixes[split:]); later > 0 {
		text += fmt.Sprintf(", and %d by %s", later, strings.TrimPrefix(last, "on "))
	}
	return text
}

// day names a coming day in the zone of now. The name of the weekday is clear for six days.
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

// countOf counts fixes as `status` and `os status` do: one for each binary package.
func countOf(fixes []Decision) int {
	packages := map[string]bool{}
	for _, f := range fixes {
		for _, one := range f.Software {
			packages[one.Name] = true
		}
		if len(f.Software) == 0 {
			packages[f.Name] = true
		}
	}
	return len(packages)
}

func namesOf(decisions []Decision) (names []string) {
	for _, f := range decisions {
		names = append(names, f.Name)
	}
	return prose.Unique(names)
}

func nodesOf(decisions []Decision) (nodes []string) {
	for _, f := range decisions {
		if f.Node != "" {
			nodes = append(nodes, f.Node)
		}
	}
	return prose.Unique(nodes)
}

// OfHost says what becomes of the fixes that wait on one host. It is "" if there is none.
func (o *Forecast) OfHost(host string) string {
	if o == nil {
		return ""
	}

	fixes := o.where(func(f Decision) bool { return f.Node == host && f.Item == machine.Updates })
	own := Forecast{cluster: o.cluster, now: o.now, Decisions: fixes}
	if !own.IsOnPlan() {
		return prose.CountIs(countOf(fixes), "fix") + " waiting"
	}
	return own.Plan(0)
}
