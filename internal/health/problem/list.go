package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// List has the problems of a cluster, or of alsbot itself, in the order of their ranks.
type List struct {
	All   []Problem
	Facts Facts
}

// Line is what a screen says of some problems with the same kind and level.
type Line struct {
	// Problem is the first of them, with the words for all.
	Problem
	All []Problem
}

// Where returns the list with only the problems for which keep is true.
func (l List) Where(keep func(Problem) bool) List {
	l.All = slices.DeleteFunc(slices.Clone(l.All), func(p Problem) bool { return !keep(p) })
	return l
}

// In returns the problems of some parts of a cluster's health.
func (l List) In(parts ...Part) List {
	return l.Where(func(p Problem) bool { return slices.Contains(parts, p.Kind.Part()) })
}

// Count returns the number of problems, as every answer counts them: one for each subject.
func Count(all []Problem) int {
	subjects := map[string]bool{}
	for _, p := range all {
		subjects[p.Subject] = true
	}
	return len(subjects)
}

// At returns the part of the list with some levels.
func (l List) At(levels ...Level) List {
	return l.Where(func(p Problem) bool { return slices.Contains(levels, p.Level) })
}

// Needy returns the part of the list that needs a person.
func (l List) Needy() List { return l.At(Urgent, NeedsYou) }

// WithoutConsequences returns what a screen with little room shows. For an unreachable cluster, that is the lost contact alone.
func (l List) WithoutConsequences() List {
	switch {
	case len(l.All) == 0 || l.All[0].Kind != Unreachable:
	case l.All[0].Level == Known:
		return l.Where(func(p Problem) bool { return p.Follows == "" })
	default:
		l.All = l.All[:1]
	}
	return l
}

// Lines returns the list as people read it.
func (l List) Lines() (lines []Line) {
	type sameness struct {
		group Kind
		level Level
		part  string
	}
	at := map[sameness]int{}

	for _, p := range l.All {
		key := sameness{group: p.Kind.Group(), level: p.Level}
		if p.Kind == Reboot { // Reboots that need different steps don't share a line.
			key.part = fmt.Sprint(p.item.ByHand, p.item.Futile, p.item.RunsAlsbot, p.item.Blockers, p.item.RestartRisk != nil)
		}
		if p.Level == Known {
			key.part += l.Facts.until(p.Mute)
		}

		if i, has := at[key]; has && kinds[p.Kind].join != nil {
			lines[i].All = append(lines[i].All, p)
			continue
		}

		at[key] = len(lines)
		lines = append(lines, Line{Problem: p, All: []Problem{p}})
	}

	for i := range lines {
		lines[i].join(l)
	}

	return lines
}

// join gives a line its words. The next step of consequences is that of their cause, because their own would fail again.
func (line *Line) join(l List) {
	first := line.Problem
	join := kinds[first.Kind].join
	if join == nil {
		return
	}

	line.Words = l.Facts.withPossibleSteps(first.Kind, join(l, line.All))
	line.Rank = first.Rank
	if i := slices.IndexFunc(line.All, func(p Problem) bool { return p.Follows == "" }); i < 0 {
		line.Next, line.Also = first.Next, first.Also
	} else if first.Follows != "" {
		line.Next, line.Also = line.All[i].Next, line.All[i].Also
	}
}

// Plain returns a line for what is noted or known, and for unrated updates that are on plan. The consequences of what is muted go
// without saying.
func (l List) Plain() (lines []string) {
	const maxText = 240
	rest := l.At(OnPlan, Noted, Known).Where(func(p Problem) bool {
		_, isMuted := l.Facts.Mutes[p.Subject]
		return (p.Level != OnPlan || p.Kind == Unrated) && (p.Follows == "" || isMuted)
	})
	for _, line := range rest.Lines() {
		lines = append(lines, printed.Within(line.Plainly(l), maxText))
	}
	return lines
}

// Plainly returns the plain line about problems that need nobody.
func (line Line) Plainly(l List) string {
	if line.Level == Known {
		return prose.Capitalized(l.KnownUntil(line.Problem)) + ": " + line.Briefly()
	}
	return prose.Capitalized(line.Level.String()) + ": " + line.Briefly()
}

// KnownUntil says in a clause for how long a problem is muted.
func (l List) KnownUntil(p Problem) string { return "known " + l.Facts.until(p.Mute) }

// Over says in a clause what is true once some problems have ended. It is "" if nobody needs to hear that.
func Over(all []Problem) string {
	var overs, clauses []string
	names := map[string][]string{}
	for _, p := range all {
		over := kinds[p.Kind].over
		overs = append(overs, over)
		names[over] = append(names[over], p.called())
	}

	for _, over := range prose.Unique(overs) {
		if over != "" {
			clauses = append(clauses, strings.Replace(over, "%s", prose.Series(prose.Unique(names[over])), 1))
		}
	}

	return strings.Join(clauses, ", and ")
}

// called returns the name of the thing that has a problem.
func (p Problem) called() string {
	if p.Name == "" || p.Host == "" {
		return cmp.Or(p.Name, p.Host, "every role")
	}
	return plainName(p.Name) + " on " + p.Host
}

// Some joins the first three clauses, and counts the others.
func Some(clauses []string) string {
	const most = 3
	if more := len(clauses) - most; more > 0 {
		clauses = append(slices.Clone(clauses[:most]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(clauses, "; ")
}

// joinWords returns the first words, with the texts of the others too.
func joinWords(all []Words) Words {
	var texts, briefs []string
	for _, w := range all {
		texts, briefs = append(texts, w.Text), append(briefs, w.Briefly())
	}
	w := all[0]
	w.Text, w.Brief = Some(texts), Some(briefs)
	return w
}

func joinTexts(_ List, all []Problem) Words {
	var words []Words
	for _, p := range all {
		words = append(words, p.Words)
	}
	return joinWords(words)
}

// FewNames joins the first three names, and counts the others.
func FewNames(names []string) string {
	const most = 3
	text := strings.Join(names[:min(len(names), most)], ", ")
	if more := len(names) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
