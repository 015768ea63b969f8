package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// List contains the problems of a cluster, or of alsbot itself, in the order of their ranks.
type List struct {
	All   []Problem
	Facts Facts
}

// Line is what a screen says of some problems with the same kind and level.
type Line struct {
	// Problem is the first problem of the line, but its words describe all of them.
	Problem
	All []Problem
}

// Where returns the list with only the problems for which keep is true.
func (l List) Where(keep func(Problem) bool) List {
	var kept []Problem
	for _, p := range l.All {
		if keep(p) {
			kept = append(kept, p)
		}
	}

	l.All = kept
	return l
}

// In returns the problems of some parts of a cluster's health.
func (l List) In(parts ...Part) List {
	return l.Where(func(p Problem) bool { return slices.Contains(parts, p.Kind.Part()) })
}

// Count returns the number of problems, as every answer counts them. Problems with the same ID (Subject) count once.
func Count(problems []Problem) int {
	subjects := map[string]bool{}
	for _, p := range problems {
		subjects[p.Subject] = true
	}
	return len(subjects)
}

// At returns the list with only the problems that have one of the given levels.
func (l List) At(levels ...Level) List {
	return l.Where(func(p Problem) bool { return slices.Contains(levels, p.Level) })
}

// Needy returns the part of the list that needs a person.
func (l List) Needy() List { return l.At(Urgent, NeedsYou) }

// WithoutConsequences returns the list for a screen with little space. For an unreachable cluster, the result contains only the lost
// contact. If that is muted, the result contains all problems that don't follow from another. Any other list is returned unchanged.
func (l List) WithoutConsequences() List {
	isUnreachable := len(l.All) > 0 && l.All[0].Kind == Unreachable
	if !isUnreachable {
		return l
	}
	// Known is the level of a muted problem.
	if l.All[0].Level == Known {
		return l.Where(func(p Problem) bool { return p.Follows == "" })
	}

	l.All = l.All[:1]
	return l
}

// lineKey is the same for all problems that may share a line.
type lineKey struct {
	group   Kind
	level   Level
	variant string
}

// lineKeyOf returns a key that is equal for the problems that may share a line on a screen: those with a similar kind and the same level.
// Reboots that need different steps get different keys, and so do muted problems (the level Known) whose mutes end on different days.
func (l List) lineKeyOf(p Problem) lineKey {
	key := lineKey{group: p.Kind.Group(), level: p.Level}
	if p.Kind == Reboot {
		key.variant = fmt.Sprint(p.item.ByHand, p.item.Futile, p.item.RunsAlsbot, p.item.Blockers, p.item.RestartRisk != nil)
	}
	if p.Level == Known {
		key.variant += l.Facts.describeMuteEnd(p.Mute)
	}
	return key
}

// Lines returns the problems as lines for a screen. Similar problems, such as several full disks, share a line,
// if their kind has a function that joins their texts.
func (l List) Lines() (lines []Line) {
	indexOfLine := map[lineKey]int{}
	for _, p := range l.All {
		key := l.lineKeyOf(p)
		canShare := kinds[p.Kind].join != nil
		if i, ok := indexOfLine[key]; ok && canShare {
			lines[i].All = append(lines[i].All, p)
			continue
		}

		indexOfLine[key] = len(lines)
		lines = append(lines, Line{Problem: p, All: []Problem{p}})
	}

	for i := range lines {
		lines[i].join(l)
	}
	return lines
}

// join gives a line of a screen one text and one suggested command for all its problems, if their kind has a function that joins them.
func (line *Line) join(l List) {
	first := line.Problem
	join := kinds[first.Kind].join
	if join == nil {
		return
	}

	line.Words = l.Facts.withPossibleSteps(first, join(l, line.All))
	line.Rank = first.Rank
	// No other problem causes the first one.
	if first.Follows == "" {
		return
	}

	// The first problem is a consequence, so its own next step would fail again. Take the steps of the first problem without a cause.
	for _, p := range line.All {
		if p.Follows == "" {
			line.Next, line.Also = p.Next, p.Also
			return
		}
	}

	// All problems are consequences. The first one already carries the steps of its cause.
	line.Next, line.Also = first.Next, first.Also
}

// Plain returns the lines about problems that need nobody: mere notes, muted problems, and vendors' updates that a schedule will install.
// It omits other work that schedules will do, and the consequences of other problems unless they have a mute of their own.
// It also omits the images that nobody has muted, because ImagesSummary covers those.
func (l List) Plain() (lines []string) {
	const maxText = 240

	mentioned := l.At(OnPlan, Noted, Known).Where(func(p Problem) bool {
		_, hasOwnMute := l.Facts.Mutes[p.Subject]
		isPlannedWork := p.Level == OnPlan && p.Kind != Unrated
		isMereConsequence := p.Follows != "" && !hasOwnMute
		isInImagesSummary := p.IsAboutImages() && p.Level != Known
		return !isPlannedWork && !isMereConsequence && !isInImagesSummary
	})

	for _, line := range mentioned.Lines() {
		lines = append(lines, printed.Within(line.Plainly(l), maxText))
	}
	return lines
}

// Plainly returns the text of a line whose problems need nobody. It begins with their level, as in "Known until 3 May: …".
func (line Line) Plainly(l List) string {
	if line.Level == Known {
		return prose.Capitalized(l.KnownUntil(line.Problem)) + ": " + line.Briefly()
	}
	return prose.Capitalized(line.Level.String()) + ": " + line.Briefly()
}

// KnownUntil says in a clause for how long a problem is muted.
func (l List) KnownUntil(p Problem) string { return "known " + l.Facts.describeMuteEnd(p.Mute) }

// Over returns a clause that says what is true once some problems have ended, such as "web1 came back".
// It returns "" if none of their kinds announces its end.
func Over(problems []Problem) string {
	var templates []string
	namesByTemplate := map[string][]string{}
	for _, p := range problems {
		template := kinds[p.Kind].over
		templates = append(templates, template)
		namesByTemplate[template] = append(namesByTemplate[template], p.displayName())
	}

	var clauses []string
	for _, template := range prose.Unique(templates) {
		if template != "" {
			names := prose.Series(prose.Unique(namesByTemplate[template]))
			clauses = append(clauses, strings.Replace(template, "%s", names, 1))
		}
	}
	return strings.Join(clauses, ", and ")
}

// displayName returns the name of the thing that has the problem, such as "nginx on web1".
func (p Problem) displayName() string {
	if p.Name == "" || p.Host == "" {
		return cmp.Or(p.Name, p.Host, "every role")
	}
	return plainName(p.Name) + " on " + p.Host
}

// Some joins the first three clauses, and counts the others.
func Some(clauses []string) string {
	const maxShown = 3
	if more := len(clauses) - maxShown; more > 0 {
		clauses = append(slices.Clone(clauses[:maxShown]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(clauses, "; ")
}

// joinWords returns the first of some words, but with a text and a brief text that cover all of them.
func joinWords(words []Words) Words {
	var texts, briefs []string
	for _, w := range words {
		texts = append(texts, w.Text)
		briefs = append(briefs, w.Briefly())
	}

	joined := words[0]
	joined.Text, joined.Brief = Some(texts), Some(briefs)
	return joined
}

// joinTexts describes several problems in one line by listing their texts. The other words are those of the first problem.
func joinTexts(_ List, problems []Problem) Words {
	var words []Words
	for _, p := range problems {
		words = append(words, p.Words)
	}
	return joinWords(words)
}

// FewNames joins the first three names, and counts the others.
func FewNames(names []string) string {
	const maxShown = 3
	text := strings.Join(names[:min(len(names), maxShown)], ", ")
	if more := len(names) - maxShown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
