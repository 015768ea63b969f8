package bot

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"alsbot/als"
)

// The plan on an approval request: first what the checks found, the worst first
// (warningsOn); then, folded, what stops, for whom, on which nodes, and how long it
// took last time (impactOn); what it is about, the commands, and what they are to
// bring about (planOn). Each part has a share of the room. A part that takes more is counted, so that the others keep
// their place, and the card knows that it was cut.

const (
	maxImpact  = 1200
	maxNamed   = 120 // code points of the nodes that one line names
	minFinding = 40  // a finding that is longer is never cut below that
	roomForCut = 70  // for the line that says how much was left out
	maxListed  = 800 // a longer list is counted, because nobody reads it
	maxCounted = 400 // code points of a list that is counted
	maxNotes   = 600 // notes, if not all fits

	advisedMost  = 3  // warnings that say what to do; the others stay in sight, since each could change a mind
	findingsPart = 45 // percent of the room that warnings may take
)

// warningsOn draws the warnings that no approver may miss, and returns what they take of
// the plan's room.
func warningsOn(c *card, p als.Plan) (room int) {
	warnings := p.Warnings()
	for i := advisedMost; i < len(warnings); i++ {
		warnings[i].Fix = als.Advice{}
	}
	found := findingTexts(c, warnings)
	room = min(lengths(found), planRoom*findingsPart/100)
	c.lines(c.fittingFindings(found, room)...)
	return room
}

// planOn draws a plan in at most room code points.
func planOn(c *card, p als.Plan, room int) {
	var steps, wants, notes []string
	for i, s := range p.Steps {
		steps = append(steps, stepText(c, i, s))
		if _, script := s.Script(); script {
			c.cut = true // the line has its name only
		}
	}
	for _, w := range p.Afterwards() {
		wants = append(wants, c.oneLine(" - "+w))
	}
	for _, n := range p.Notes {
		if n != p.Impact().Last {
			notes = append(notes, c.oneLine(n))
		}
	}
	rows := factRows(c, p.Bound())
	needs := []int{lengths(rows), lengths(steps), lengths(wants), lengths(notes)}
	room -= roomForCut
	if needs[0]+needs[1]+needs[2]+needs[3] > room {
		needs[3] = min(needs[3], maxNotes) // they are not bound
	}
	share := shares(needs, room)
	text := c.fitting(rows, share[0], "more fact", "more facts")
	text = append(text, c.fitting(steps, share[1], "more command", "more commands")...)
	if len(wants) > 0 {
		text = append(append(text, "Afterwards:"), c.fitting(wants, share[2], "more", "more")...)
	}
	text = append(text, c.fitting(notes, share[3], "more note", "more notes")...)
	c.monospaced(strings.Join(text, "\n"), room, cut)
}

// impactOn draws what stops. It repeats what the plan has below, so what it
// leaves out is not lost.
func impactOn(c *card, p als.Plan) {
	was, i := c.cut, p.Impact()
	c.within(maxImpact, func() {
		var lines [][]part
		for _, o := range i.Stops {
			words := "• " + o.Role + " on " + counted(o.Nodes, "nodes", maxNamed)
			if o.For != "" {
				words += ": " + o.For
			}
			lines = append(lines, []part{c.say(words)})
		}
		if len(i.Nodes) > 0 {
			lines = append(lines, []part{c.bold(nodesHead), c.say(" " + counted(i.Nodes, "nodes", maxNamed))})
		}
		c.lines(lines...)
	})
	c.cut = was
}

// findingTexts returns a line for each finding.
func findingTexts(c *card, found []als.Finding) []string {
	var out []string
	for _, f := range found {
		s := levelIcon(f.Level) + " " + f.Text
		if !f.Fix.Empty() {
			s += " → " + f.Fix.Text
		}
		out = append(out, c.cleaner.line(s))
	}
	return out
}

// fittingFindings cuts long findings, so that every one has its line.
func (c *card) fittingFindings(found []string, room int) [][]part {
	needs := make([]int, len(found))
	for i, f := range found {
		needs[i] = utf8.RuneCountInString(f) + 1
	}
	share := shares(needs, room)
	var lines [][]part
	for i, f := range found {
		if share[i] < min(needs[i], minFinding) {
			c.cut = true
			return append(lines, []part{c.say("… and " + plural(len(found)-i, "more finding", "more findings"))})
		}
		short := shorten(f, share[i]-1)
		c.cut = c.cut || short != f
		lines = append(lines, []part{c.say(short)})
	}
	return lines
}

// stepText returns what a step runs, and where.
func stepText(c *card, i int, s als.Step) string {
	text := fmt.Sprintf("%d. %s\n   %s", i+1, c.oneLine(fmt.Sprintf("%s, on %s", s.Name, s.Node)), strings.ReplaceAll(c.cleaner.command(s.Line()), "\n", "⏎"))
	if s.Always {
		text += evenAfterFailure
	}
	if s.Secret != "" {
		text += "\n   " + c.oneLine("with "+s.Secret+fromConfigOnStdin)
	}
	return text
}

// oneLine cleans text for a monospaced line. It keeps blanks: in a command,
// they count.
func (c *card) oneLine(s string) string {
	return strings.ReplaceAll(c.cleaner.text(s), "\n", "⏎")
}

// factRows returns a plan's facts in two columns. A list that is too long is counted.
func factRows(c *card, facts []als.Fact) (rows []string) {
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
			f.Value, c.cut = counted(items, f.Name, min(maxCounted, maxListed/len(facts))), true
		}
		rows = append(rows, fmt.Sprintf("%-*s  %s", min(width, maxButton), c.oneLine(f.Name), c.oneLine(f.Value)))
	}
	return rows
}
