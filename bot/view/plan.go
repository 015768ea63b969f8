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
// (addPlan). Each part has a share of the space. A part that needs more is abbreviated, and the card is marked as truncated.

const (
	maxImpact      = 1200
	maxNamed       = 120 // the length of the list of nodes in one line
	minFinding     = 40  // No finding is cut shorter than this.
	omissionLength = 70  // the length of the line that says how much was left out
	maxListed      = 800 // A longer list is abbreviated, because nobody would read it.
	maxCounted     = 400 // the length of an abbreviated list
	maxNotes       = 600 // the length of the notes, if the plan doesn't fit

	maxAdvised      = 3  // Only this many warnings come with advice, so that all warnings stay visible.
	findingsPercent = 45 // the share of planLength that warnings may take
)

// addWarnings adds the warnings of a plan, which no approver may miss. It returns how much of planLength they take.
func addWarnings(card *card, plan model.Plan) (length int) {
	warnings := plan.Warnings()
	for i, warning := range warnings {
		// A warning may name updates that haven't passed their test yet. The run's result offers the command that skips that test.
		// On a phone, a request has no space for that advice.
		isAdvisedInResult := skipped.IsAboutUntested(warning) && len(plan.Steps) > 0
		if i >= maxAdvised || isAdvisedInResult {
			warnings[i].Fix = model.Advice{}
		}
	}

	texts := findingTexts(card, warnings)
	length = min(phrase.TotalLength(texts), planLength*findingsPercent/100)
	card.lines(card.fitFindings(texts, length)...)
	return length
}

// addPlan adds a plan as monospaced text, in at most space code points. It has four sections: facts such as the last verified backup,
// the commands, the expected results, and notes. If they don't all fit, each of the four gets a fair share.
func addPlan(card *card, plan model.Plan, space int) {
	facts := factRows(card, plan.Bound())
	steps := stepTexts(card, plan, space)
	var results, notes []string
	for _, result := range plan.Afterwards() {
		results = append(results, card.oneLine(" - "+result))
	}
	for _, note := range plan.Notes {
		// The note on how long the last run took belongs to the plan's impact, and isn't repeated here.
		if note != impact.Of(plan).Last {
			notes = append(notes, card.oneLine(note))
		}
	}

	space -= omissionLength
	factsLength := phrase.TotalLength(facts)
	stepsLength := phrase.TotalLength(steps)
	resultsLength := phrase.TotalLength(results)
	notesLength := phrase.TotalLength(notes)
	if factsLength+stepsLength+resultsLength+notesLength > space {
		notesLength = min(notesLength, maxNotes) // The approval doesn't cover the notes, so they are cut first.
	}
	shares := phrase.DivideSpace([]int{factsLength, stepsLength, resultsLength, notesLength}, space)

	lines := card.fitLines(facts, shares[0], "more fact", "more facts")
	lines = append(lines, card.fitLines(steps, shares[1], "more command", "more commands")...)
	if len(results) > 0 {
		lines = append(lines, "Afterwards:")
		lines = append(lines, card.fitLines(results, shares[2], "more", "more")...)
	}
	lines = append(lines, card.fitLines(notes, shares[3], "more note", "more notes")...)

	card.monospaced(strings.Join(lines, "\n"), space, phrase.Cut)
}

// addImpact adds which roles (services of an ALS cluster) a plan stops, on which nodes, and for how long. The plan repeats this further
// down, so leaving something out here doesn't mark the card as truncated. That mark would hold back the Approve button.
func addImpact(card *card, plan model.Plan) {
	wasTruncated := card.truncated
	affected := impact.Of(plan)
	card.within(maxImpact, func() {
		var lines [][]span
		for _, stop := range affected.Stops {
			text := "• " + stop.Role + " on " + phrase.AbbreviateList(stop.Nodes, "nodes", maxNamed)
			if stop.For != "" {
				text += ": " + stop.For
			}
			lines = append(lines, []span{card.text(text)})
		}

		if len(affected.Nodes) > 0 {
			lines = append(lines, []span{card.bold(nodesHead), card.text(" " + phrase.AbbreviateList(affected.Nodes, "nodes", maxNamed))})
		}

		card.lines(lines...)
	})

	card.truncated = wasTruncated
}

// findingTexts returns a line for each finding, which is a warning or an obstacle that the checks before a run found. The line has an icon,
// the text, and the advice if there is any. Secrets are masked.
func findingTexts(card *card, findings []model.Finding) []string {
	var texts []string
	for _, finding := range findings {
		text := levelIcon(finding.Level) + " " + finding.Text
		if !finding.Fix.Empty() {
			text += " → " + finding.Fix.Text
		}
		texts = append(texts, card.Cleaner.Line(text))
	}
	return texts
}

// fitFindings returns a line for each of the texts, which are the warnings of a plan's checks, in at most space code points. It shortens
// long texts, so that as many as possible get a line. From the first text that would become too short to understand, they are only counted.
func (c *card) fitFindings(texts []string, space int) [][]span {
	lengths := make([]int, len(texts))
	for i, text := range texts {
		lengths[i] = utf8.RuneCountInString(text) + 1 // with its line break
	}

	shares := phrase.DivideSpace(lengths, space)
	var lines [][]span
	for i, text := range texts {
		if shares[i] < min(lengths[i], minFinding) {
			c.truncated = true
			return append(lines, []span{c.text("… and " + prose.Count(len(texts)-i, "more finding"))})
		}

		short := phrase.Shorten(text, shares[i]-1)
		c.truncated = c.truncated || short != text
		lines = append(lines, []span{c.text(short)})
	}

	return lines
}

// stepTexts returns a text for each step of a plan, and then for each of its health checks. Once the texts exceed space code points,
// each further step gets only a placeholder, because it will be counted and not shown.
func stepTexts(card *card, plan model.Plan, space int) (texts []string) {
	steps := plan.SharedSteps()
	for i, step := range slices.Concat(steps, joinedChecks(plan.Health)) {
		var text string
		switch {
		case space < 0:
			text = "…"
		case i < len(steps):
			text = fmt.Sprintf("%d. %s", i+1, stepText(card, step))
		default:
			text = "Before and after each turn: " + stepText(card, step)
		}

		space -= utf8.RuneCountInString(text)
		texts = append(texts, text)
	}

	return texts
}

// joinedChecks merges the health checks of a plan that differ only in their node into one step, whose Node lists all those nodes.
// A rolling update checks every host, so even a plan for one host of a large cluster would be long otherwise.
func joinedChecks(checks []model.Step) (joined []model.Step) {
	indexOf := map[string]int{}
	for _, check := range checks {
		key := fmt.Sprintf("%q %q %q", check.Name, check.Argv, check.TermLines())
		if i, known := indexOf[key]; known {
			joined[i].Node += ", " + check.Node
			continue
		}
		indexOf[key] = len(joined)
		joined = append(joined, check)
	}

	return joined
}

// stepText returns what a step of a plan runs, where, and under which conditions. Of a script, it shows only the name and the arguments.
// That is enough for alsbot's own scripts. Approvers have to read any other script, so the card is marked as truncated. The whole plan
// is then posted in the thread before anybody can approve.
func stepText(card *card, step model.Step) string {
	if step.IsScript() && !nodescript.IsOwn(step.Argv) {
		card.truncated = true
	}

	command := strings.ReplaceAll(card.Cleaner.Command(step.LineInLists()), "\n", "⏎")
	text := card.oneLine(step.Name+", on "+step.Node) + "\n   " + command
	for _, term := range step.TermLines() {
		text += "\n   " + card.oneLine(term)
	}
	return text
}

// oneLine cleans text for a monospaced line. It keeps all blanks, because they matter in a command.
func (c *card) oneLine(s string) string {
	return strings.ReplaceAll(c.Cleaner.Text(s), "\n", "⏎")
}

// factRows returns the facts of a plan, such as the packages to update, in two columns: name and value. A list that is too long is
// abbreviated. That marks the card as truncated, so that approvers also get the whole plan.
func factRows(card *card, facts []model.Fact) (rows []string) {
	nameWidth := 0
	for _, fact := range facts {
		nameWidth = max(nameWidth, utf8.RuneCountInString(fact.Name))
	}
	nameWidth = min(nameWidth, maxButton)

	for _, fact := range facts {
		value := fact.Value
		isLongList := utf8.RuneCountInString(value) > maxListed && strings.Contains(value, ", ")
		if isLongList {
			value = abbreviatedValue(fact, min(maxCounted, maxListed/len(facts)))
			card.truncated = true
		}

		if strings.Contains(value, " → ") { // Changes of versions are easier to compare with a line each.
			rows = append(rows, card.oneLine(fact.Name)+":\n  "+strings.ReplaceAll(card.oneLine(value), ", ", "\n  "))
			continue
		}

		rows = append(rows, fmt.Sprintf("%-*s  %s", nameWidth, card.oneLine(fact.Name), card.oneLine(value)))
	}

	return rows
}

// abbreviatedValue shortens the list in a fact to maxLength code points. An item such as "dea on a, b, c" becomes "dea on 3 nodes".
func abbreviatedValue(fact model.Fact, maxLength int) string {
	items := fact.Items()
	for i, item := range items {
		role, nodes, _ := strings.Cut(item, " on ")
		if nodeCount := strings.Count(nodes, ", ") + 1; nodeCount > 1 {
			items[i] = fmt.Sprintf("%s on %d nodes", role, nodeCount)
		}
	}

	return phrase.AbbreviateList(items, fact.Name, maxLength)
}
