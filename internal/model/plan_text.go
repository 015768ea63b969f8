package model

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model/turn"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// Whole returns the complete text of a plan: every finding, fact, step, script and note, with nothing shortened. It must include
// everything that the digest covers, so that an approver can check it.
func (p Plan) Whole() string {
	unchanged := func(s string) string { return s }
	return p.Shown(unchanged, unchanged)
}

// Shown returns the complete text of a plan for approvers: its findings, facts, commands, scripts, checks and notes. It passes text from
// nodes and people through filterText, and commands through filterCommand, so that the caller can mask secrets.
func (p Plan) Shown(filterText, filterCommand func(string) string) string {
	var b strings.Builder
	heading := func(format string, args ...any) { fmt.Fprintf(&b, "\n"+format+"\n", args...) }

	fmt.Fprintf(&b, "Operation: %s, effect: %s\n", p.Operation, p.Effect)
	// Nothing says why there is nothing to do.
	if p.Nothing != "" {
		heading("Nothing to do: %s", filterText(p.Nothing))
	}
	b.WriteString(filterText(findingsAndDetails(p) + changelogsOf(p)))

	scripts := shownScripts{}
	if len(p.Steps) > 0 {
		heading("Commands, in this order (%d)", len(p.Steps))
	}
	p.writeSteps(&b, scripts, filterCommand)

	if len(p.Health) > 0 {
		heading("Checks before and after each turn")
	}
	for _, s := range p.Health {
		check := s.Name + ", on " + NodeName(s.Node)
		text := s.fullText() + scripts.show(s, "“"+check+"”")
		fmt.Fprintf(&b, " - %s\n%s", check, filterCommand(text))
	}

	if len(p.Desired) > 0 {
		heading("Afterwards")
	}
	for _, line := range p.Afterwards() {
		fmt.Fprintf(&b, " - %s\n", filterText(line))
	}

	if len(p.Verify) > 0 {
		heading("Verification")
	}
	for _, s := range p.Verify {
		fmt.Fprintf(&b, " - %s, on %s\n", s.Name, NodeName(s.Node))
	}

	if len(p.Notes) > 0 {
		heading("Notes")
	}
	for _, note := range p.Notes {
		fmt.Fprintf(&b, " - %s\n", filterText(note))
	}

	return strings.TrimRight(b.String(), "\n")
}

// writeSteps writes the plan's numbered steps with their commands and scripts, and records in scripts which scripts it showed.
// On a large cluster many hosts get the same long commands, so a repeated command only refers to the first step that has it.
func (p Plan) writeSteps(b *strings.Builder, scripts shownScripts, filterCommand func(string) string) {
	firstNumberOfText := map[string]int{}
	for i, s := range p.Steps {
		number := i + 1
		fmt.Fprintf(b, "%d. %s, on %s\n", number, s.Name, NodeName(s.Node))

		text := s.fullText() + scripts.show(s, fmt.Sprint("command ", number))
		firstNumber, isRepeated := firstNumberOfText[text]
		// Only the plans of large clusters have this format.
		if isRepeated && p.Format >= CondensedFormat {
			fmt.Fprintf(b, "   the same as command %d\n", firstNumber)
			continue
		}
		firstNumberOfText[text] = number
		b.WriteString(filterCommand(text))
	}
}

// WithoutScripts returns a copy of the plan in which the scripts of the steps have only their names and arguments.
func (p Plan) WithoutScripts() Plan {
	p.Steps = withoutScriptTexts(p.Steps, Step.IsScript)
	return p
}

// WithoutOwnScripts returns a copy of the plan in which alsbot's own scripts have only their names and arguments. Approvers need no more.
func (p Plan) WithoutOwnScripts() Plan {
	isOwn := func(s Step) bool { return nodescript.IsOwn(s.Argv) }
	p.Steps = withoutScriptTexts(p.Steps, isOwn)
	p.Health = withoutScriptTexts(p.Health, isOwn)
	return p
}

// withoutScriptTexts returns a copy of some steps in which the chosen scripts have only their names and arguments.
func withoutScriptTexts(steps []Step, isChosen func(Step) bool) []Step {
	steps = slices.Clone(steps)
	for i, s := range steps {
		if isChosen(s) {
			steps[i].Argv = s.Argv[3:] // The first three words are the shell, -c and the script's text.
		}
	}
	return steps
}

// maxNamedSubject is a length in bytes. A longer subject is itself a list, which the text of its finding may have shortened.
const maxNamedSubject = 60

// findingsAndDetails returns two sections of a plan's complete text. "Findings" has the warnings and blockers that the checks found.
// "Details" has what else an approval covers, such as the last backup and how nodes are reached. An empty section is left out.
func findingsAndDetails(p Plan) string {
	var b strings.Builder
	if len(p.Findings) > 0 {
		fmt.Fprintf(&b, "\nFindings, worst first (%d)\n", len(p.Findings))
	}
	for _, f := range p.WorstFirst() {
		fmt.Fprintf(&b, " - %s: %s\n", f.Level, f.Text)
		// An approval covers the subjects of a finding, such as its hosts. So they are listed if the finding's text may only count
		// or shorten them.
		isOneLongSubject := len(f.Subjects) == 1 && len(f.Subjects[0]) > maxNamedSubject
		if prose.AreCounted(f.Subjects) || isOneLongSubject {
			fmt.Fprintf(&b, "   about: %s\n", strings.Join(f.Subjects, ", "))
		}
		if !f.Fix.Empty() {
			fmt.Fprintf(&b, "   %s\n", f.Fix)
		}
	}

	if len(p.Bound()) > 0 {
		b.WriteString("\nDetails\n")
	}
	for _, f := range p.Bound() {
		b.WriteString(f.fullText())
	}

	return b.String()
}

// changelogsOf returns the section "Changelogs" of a plan's complete text, with all CVE IDs. It returns "" if no changelog is known.
func changelogsOf(p Plan) string {
	if p.Updates == nil {
		return ""
	}

	const idsPerLine = 6
	var b strings.Builder
	for _, source := range p.Updates.Sources {
		// Nothing is known of this source package's changelog.
		if source.Fixes == nil {
			continue
		}
		// Describe(0) names no CVE IDs, because all of them follow below.
		fmt.Fprintf(&b, " - %s %s (%s): the changelog %s\n", source.Name, source.Version, prose.JoinAll(source.Packages),
			source.Fixes.Describe(0))
		for ids := range slices.Chunk(source.Fixes.CVEs, idsPerLine) {
			b.WriteString("   " + strings.Join(ids, " ") + "\n")
		}
	}

	if b.Len() == 0 {
		return ""
	}
	return "\nChangelogs\n" + b.String()
}

// fullText describes how alsbot reaches a node, with all settings.
func (t Target) fullText() string {
	login := t.User
	if t.RunAs != "" {
		login += " running as " + t.RunAs
	}
	if t.Via != "" {
		login += " via " + t.Via
	}
	if t.Kato != "" { // Plain hosts have no kato.
		login += ", kato command “" + t.Kato + "”"
	}

	return fmt.Sprintf("%s at %s as %s, run records in %s, host keys %s", NodeName(t.Node), t.Addr, login, t.RunsDir,
		prose.TextOrNone(strings.Join(t.HostKeys, " ")))
}

// Bound returns everything that an approval covers besides the steps: the plan's facts, the last verified backup, and how the
// nodes are reached.
func (p Plan) Bound() []Fact {
	facts := slices.Clone(p.Facts)
	if p.Backup != "" {
		facts = append(facts, Fact{Key: "backup", Name: "last verified backup", Value: "run " + p.Backup})
	}

	if len(p.Targets) == 0 {
		return facts
	}

	targets := make([]string, len(p.Targets))
	for i, t := range p.Targets {
		targets[i] = t.fullText()
	}

	return append(facts, Fact{Key: "targets", Name: "reached", Value: strings.Join(targets, "; ")})
}

// fullText returns a fact for a plan's complete text. A list is shown with its length, and with one item on each line.
func (f Fact) fullText() string {
	items := f.Items()
	if len(items) < 2 {
		return fmt.Sprintf(" %s: %s\n", f.Name, f.Value)
	}
	return fmt.Sprintf(" %s (%d):\n   %s\n", f.Name, len(items), strings.Join(items, "\n   "))
}

// fullText returns a step's command and its TermLines as indented lines. A script appears only by its name.
func (s Step) fullText() string {
	lines := append([]string{s.Line()}, s.TermLines()...)
	return "   " + strings.Join(lines, "\n   ") + "\n"
}

// shownScripts maps the text of each script to the place where a plan's text showed it, such as "command 2".
type shownScripts map[string]string

// show returns the text of a step's script as indented lines, and remembers it. If the plan's text already contains that script, it
// only refers to it. place names the step for such references, as in "command 2". show returns "" for a step that is no script.
func (shown shownScripts) show(s Step, place string) string {
	text, ok := s.Script()
	if !ok {
		return ""
	}
	if earlierPlace, ok := shown[text]; ok {
		return "   the script is the same as in " + earlierPlace + "\n"
	}

	shown[text] = place
	indented := strings.ReplaceAll(strings.Trim(text, "\n"), "\n", "\n     | ")
	return "   the script is:\n     | " + indented + "\n"
}

// TermLines tells approvers under which conditions and how alsbot runs a step, such as "always, even after a failure".
// It returns one line for each condition. An approval covers these conditions too.
func (s Step) TermLines() (lines []string) {
	addIf := func(applies bool, line string) {
		if applies {
			lines = append(lines, line)
		}
	}

	addIf(s.Always, "always, even after a failure")
	addIf(s.Secret != "", "with "+s.Secret+" from the config on its stdin")
	addIf(s.Finishes, "a cancel or a time limit waits for its end")
	addIf(s.Reboots, "reboots the node")
	addIf(s.If != "", "only if the node says that it needs a reboot")
	addIf(s.Guard == turn.StopsTurn, "only if the services that it restarts pass the tests of their configs")
	addIf(s.Guard == turn.ExemptsUnits, "leaves out a service that fails the test of its config")
	addIf(s.Guard == turn.SkipsReboot, "not if alsbot then finds a service or a mount that wouldn't come back")
	// Expect says how the command has to end. Enforced makes the step fail at once if it ends otherwise.
	if expect := s.Expect; s.Enforced && expect != nil {
		addIf(expect.Exit != 0, fmt.Sprintf("must end with status %d", expect.Exit))
		addIf(expect.Match != "", fmt.Sprintf("its output must match %q", expect.Match))
	}

	// In the pause between two nodes, Patience is the length of the pause and not a limit.
	addIf(s.Patience > 0 && s.Turn.Phase != turn.Pause, "alsbot waits up to "+prose.Duration(s.Patience))
	return lines
}

// Script returns the text of a step's script, which Line shows by its name only. ok is false if the step is no script.
func (s Step) Script() (text string, ok bool) {
	if !s.IsScript() {
		return "", false
	}
	return s.Argv[2], true
}

// Text returns a plan for people: its facts, what would run where, what has to be true afterwards, and its notes. It does not include
// findings.
func (p Plan) Text() string {
	var b strings.Builder
	rows := make([][]string, len(p.Facts))
	for i, f := range p.Facts {
		rows[i] = []string{f.Name, f.Value}
	}
	b.WriteString(prose.Table(rows))

	for i, s := range p.Steps {
		fmt.Fprintf(&b, "%d. %s, on %s\n   %s\n", i+1, s.Name, s.Node, s.LineInLists())
		if s.If != "" {
			b.WriteString("   only if the node needs a reboot\n")
		}
		if s.Always {
			b.WriteString("   always, even after a failure\n")
		}
		if s.Secret != "" {
			fmt.Fprintf(&b, "   with %s from the config on its stdin\n", s.Secret)
		}
	}

	for i, line := range p.Afterwards() {
		if i == 0 {
			b.WriteString("Afterwards:\n")
		}
		fmt.Fprintf(&b, " - %s\n", line)
	}

	for i, note := range p.Notes {
		if i == 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s\n", note)
	}

	return strings.TrimSpace(b.String())
}
