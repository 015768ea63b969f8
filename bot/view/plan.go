package view

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/planning/impact"
	"alsbot/internal/text/prose"
)

// An approval request shows a plan in three parts. First come the warnings of the checks, the worst first (addWarnings). A folded
// section then says which roles stop on which nodes (addImpact), and lists the facts, the commands and their expected results
// (addPlan). Each part has a share of the room. A part that needs more is abbreviated, and the card is marked as truncated.

const (
	maxImpact      = 1200
	maxNamed       = 120 // the length of the list of nodes in one line
	minFinding     = 40  // No finding is cut shorter than this.
	omissionLength = 70  // the length of the line that says how much was left out
	maxListed      = 800 // A longer list is abbreviated, because nobody would read it.
	maxCounted     = 400 // the length of an abbreviated list
	maxNotes       = 600 // the length of the notes, if the plan doesn't fit

	maxAdvised      = 3  // Only this many warnings come with advice, so that all warnings stay in sight.
	findingsPercent = 45 // the share of the room that warnings may take
)

// addWarnings adds the warnings, which no approver may miss. It returns how much of the plan's room they take.
func addWarnings(c *card, p model.Plan) (space int) {
	warnings := p.Warnings()
	for i, f := range warnings {
		// The result offers the command that skips the test. A request has no room for it on a phone.
		if i >= maxAdvised || skipped.IsAboutUntested(f) && len(p.Steps) > 0 {
			warnings[i].Fix = model.Advice{}
		}
	}

	found := findingTexts(c, warnings)
	space = min(phrase.TotalLength(found), planLength*findingsPercent/100)
	c.lines(c.fitFindings(found, space)...)
	return space
}

// addPlan adds the facts, steps, expected results and notes of a plan, in at most room code points.
func addPlan(c *card, p model.Plan, space int) {
	steps := stepTexts(c, p, space)
	var desired, notes []string
	for _, w := range p.Afterwards() {
		desired = append(desired, c.oneLine(" - "+w))
	}

	for _, n := range p.Notes {
		// The note on how long the last run took belongs to the plan's impact, and isn't repeated here.
		if n != impact.Of(p).Last {
			notes = append(notes, c.oneLine(n))
		}
	}

	rows := factRows(c, p.Bound())
	needs := []int{phrase.TotalLength(rows), phrase.TotalLength(steps), phrase.TotalLength(desired), phrase.TotalLength(notes)}
	space -= omissionLength
	if needs[0]+needs[1]+needs[2]+needs[3] > space {
		needs[3] = min(needs[3], maxNotes) // The approval doesn't cover the notes, so they give way first.
	}

	share := phrase.DivideSpace(needs, space)
	text := c.fitLines(rows, share[0], "more fact", "more facts")
	text = append(text, c.fitLines(steps, share[1], "more command", "more commands")...)
	if len(desired) > 0 {
		text = append(append(text, "Afterwards:"), c.fitLines(desired, share[2], "more", "more")...)
	}

	text = append(text, c.fitLines(notes, share[3], "more note", "more notes")...)
	c.monospaced(strings.Join(text, "\n"), space, phrase.Cut)
}

// addImpact adds which roles stop on which nodes. The plan repeats this further down, so leaving something out here doesn't mark
// the card as truncated.
func addImpact(c *card, p model.Plan) {
	wasTruncated := c.truncated
	affected := impact.Of(p)
	c.within(maxImpact, func() {
		var lines [][]span
		for _, stop := range affected.Stops {
			words := "• " + stop.Role + " on " + phrase.AbbreviateList(stop.Nodes, "nodes", maxNamed)
			if stop.For != "" {
				words += ": " + stop.For
			}
			lines = append(lines, []span{c.text(words)})
		}

		if len(affected.Nodes) > 0 {
			lines = append(lines, []span{c.bold(nodesHead), c.text(" " + phrase.AbbreviateList(affected.Nodes, "nodes", maxNamed))})
		}

		c.lines(lines...)
	})

	c.truncated = wasTruncated
}

// findingTexts returns a line for each finding.
func findingTexts(c *card, found []model.Finding) []string {
	var out []string
	for _, f := range found {
		s := levelIcon(f.Level) + " " + f.Text
		if !f.Fix.Empty() {
			s += " → " + f.Fix.Text
		}
		out = append(out, c.Cleaner.Line(s))
	}
	return out
}

// fitFindings shortens long findings, so that as many as possible get a line.
func (c *card) fitFindings(found []string, space int) [][]span {
	needs := make([]int, len(found))
	for i, f := range found {
		needs[i] = utf8.RuneCountInString(f) + 1
	}

	share := phrase.DivideSpace(needs, space)
	var lines [][]span
	for i, f := range found {
		if share[i] < min(needs[i], minFinding) {
			c.truncated = true
			return append(lines, []span{c.text("… and " + prose.Count(len(found)-i, "more finding"))})
		}
		short := phrase.Shorten(f, share[i]-1)
		c.truncated = c.truncated || short != f
		lines = append(lines, []span{c.text(short)})
	}

	return lines
}

// stepTexts returns a text for each step of a plan, and then for each of its checks of health.
func stepTexts(c *card, p model.Plan, space int) (texts []string) {
	steps := p.SharedSteps()
	for i, s := range slices.Concat(steps, joinedChecks(p.Health)) {
		text := "…" // A step beyond the room is only counted.
		switch {
		case space < 0:
		case i < len(steps):
			text = fmt.Sprintf("%d. %s", i+1, stepText(c, s))
		default:
			text = "Before and after each turn: " + stepText(c, s)
		}
		space -= utf8.RuneCountInString(text)
		texts = append(texts, text)
	}

	return texts
}

// joinedChecks returns one step for the checks that differ only in their node. Its Node lists all those nodes.
// A roll checks every host, so even a plan for one host of a large cluster would be long otherwise.
func joinedChecks(checks []model.Step) (joined []model.Step) {
	indexOf := map[string]int{}
	for _, s := range checks {
		what := fmt.Sprintf("%q %q %q", s.Name, s.Argv, s.TermLines())
		if i, known := indexOf[what]; known {
			joined[i].Node += ", " + s.Node
			continue
		}
		indexOf[what] = len(joined)
		joined = append(joined, s)
	}

	return joined
}

// stepText returns what a step runs, and where. Of a script it has only the name and the arguments, which is enough for alsbot's own.
func stepText(c *card, s model.Step) string {
	if s.IsScript() && !nodescript.IsOwn(s.Argv) {
		c.truncated = true
	}
	command := strings.ReplaceAll(c.Cleaner.Command(s.LineInLists()), "\n", "⏎")
	text := c.oneLine(s.Name+", on "+s.Node) + "\n   " + command
	for _, term := range s.TermLines() {
		text += "\n   " + c.oneLine(term)
	}
	return text
}

// oneLine cleans text for a monospaced line. It keeps all blanks, because they matter in a command.
func (c *card) oneLine(s string) string {
	return strings.ReplaceAll(c.Cleaner.Text(s), "\n", "⏎")
}

// factRows returns the facts of a plan in two columns. A list that is too long is abbreviated.
func factRows(c *card, facts []model.Fact) (rows []string) {
	width := 0
	for _, f := range facts {
		width = max(width, utf8.RuneCountInString(f.Name))
	}

	for _, f := range facts {
		if items := f.Items(); utf8.RuneCountInString(f.Value) > maxListed && strings.Contains(f.Value, ", ") {
			for i, item := range items {
				if role, nodes, _ := strings.Cut(item, " on "); strings.Contains(nodes, ", ") {
					items[i] = fmt.Sprintf("%s on %d nodes", role, strings.Count(nodes, ", ")+1)
				}
			}
			f.Value = phrase.AbbreviateList(items, f.Name, min(maxCounted, maxListed/len(facts)))
			c.truncated = true
		}

		if strings.Contains(f.Value, " → ") { // Changes of versions are easier to compare with a line each.
			rows = append(rows, c.oneLine(f.Name)+":\n  "+strings.ReplaceAll(c.oneLine(f.Value), ", ", "\n  "))
			continue
		}

		rows = append(rows, fmt.Sprintf("%-*s  %s", min(width, maxButton), c.oneLine(f.Name), c.oneLine(f.Value)))
	}

	return rows
}
