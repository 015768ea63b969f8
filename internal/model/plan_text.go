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
	same := func(s string) string { return s }
	return p.Shown(same, same)
}

// Shown is like Whole, with two filters: said for text from nodes and people, and command for commands.
func (p Plan) Shown(said, command func(string) string) string {
	var b strings.Builder
	head := func(format string, args ...any) { fmt.Fprintf(&b, "\n"+format+"\n", args...) }
	fmt.Fprintf(&b, "Operation: %s, effect: %s\n", p.Operation, p.Effect)
	if p.Nothing != "" {
		head("Nothing to do: %s", said(p.Nothing))
	}

	b.WriteString(said(findingsAndDetails(p) + changelogsOf(p)))
	if len(p.Steps) > 0 {
		head("Commands, in this order (%d)", len(p.Steps))
	}

	scripts := shownScripts{}
	firstWith := map[string]int{} // firstWith has the number of the first step with each text.
	for i, s := range p.Steps {
		fmt.Fprintf(&b, "%d. %s, on %s\n", i+1, s.Name, NodeName(s.Node))
		text := s.whole() + scripts.show(s, fmt.Sprint("command ", i+1))
		if first := firstWith[text]; first > 0 && p.Format >= CondensedFormat { // Many hosts get the same long commands.
			fmt.Fprintf(&b, "   the same as command %d\n", first)
			continue
		}
		firstWith[text] = i + 1
		b.WriteString(command(text))
	}

	if len(p.Health) > 0 {
		head("Checks before and after each turn")
	}

	for _, s := range p.Health {
		check := s.Name + ", on " + NodeName(s.Node)
		fmt.Fprintf(&b, " - %s\n%s", check, command(s.whole()+scripts.show(s, "“"+check+"”")))
	}

	if len(p.Desired) > 0 {
		head("Afterwards")
	}

	for _, w := range p.Afterwards() {
		fmt.Fprintf(&b, " - %s\n", said(w))
	}

	if len(p.Verify) > 0 {
		head("Verification")
	}

	for _, s := range p.Verify {
		fmt.Fprintf(&b, " - %s, on %s\n", s.Name, NodeName(s.Node))
	}

	if len(p.Notes) > 0 {
		head("Notes")
	}

	for _, n := range p.Notes {
		fmt.Fprintf(&b, " - %s\n", said(n))
	}

	return strings.TrimRight(b.String(), "\n")
}

// WithoutScripts returns the plan with its scripts by name only.
func (p Plan) WithoutScripts() Plan {
	p.Steps = byName(p.Steps, Step.IsScript)
	return p
}

// WithoutOwnScripts returns a plan with alsbot's own scripts by name only. That is all that approvers have to see of them.
func (p Plan) WithoutOwnScripts() Plan {
	isOwn := func(s Step) bool { return nodescript.IsOwn(s.Argv) }
	p.Steps = byName(p.Steps, isOwn)
	p.Health = byName(p.Health, isOwn)
	return p
}

// byName returns a copy of some steps in which the chosen scripts have only their names and arguments.
func byName(steps []Step, isChosen func(Step) bool) []Step {
	steps = slices.Clone(steps)
	for i, s := range steps {
		if isChosen(s) {
			steps[i].Argv = s.Argv[3:]
		}
	}
	return steps
}

// maxNamedSubject is the length, in bytes, from which one subject is a list that the text of its finding may shorten.
const maxNamedSubject = 60

// findingsAndDetails shows the findings and the details of a plan.
func findingsAndDetails(p Plan) string {
	var b strings.Builder
	if len(p.Findings) > 0 {
		fmt.Fprintf(&b, "\nFindings, worst first (%d)\n", len(p.Findings))
	}

	for _, f := range p.WorstFirst() {
		fmt.Fprintf(&b, " - %s: %s\n", f.Level, f.Text)
		if prose.AreCounted(f.Subjects) || (len(f.Subjects) == 1 && len(f.Subjects[0]) > maxNamedSubject) {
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
		b.WriteString(f.whole())
	}

	return b.String()
}

// changelogsOf lists all CVE IDs that the changelogs of a plan's packages name.
func changelogsOf(p Plan) string {
	if p.Updates == nil {
		return ""
	}

	const idsInALine = 6
	var b strings.Builder
	for _, source := range p.Updates.Sources {
		if source.Fixes == nil {
			continue
		}
		fmt.Fprintf(&b, " - %s %s (%s): the changelog %s\n", source.Name, source.Version, prose.JoinAll(source.Packages),
			source.Fixes.Words(0))
		for ids := range slices.Chunk(source.Fixes.CVEs, idsInALine) {
			b.WriteString("   " + strings.Join(ids, " ") + "\n")
		}
	}

	if b.Len() == 0 {
		return ""
	}
	return "\nChangelogs\n" + b.String()
}

// whole shows how a node is reached.
func (t Target) whole() string {
	as := t.User
	if t.RunAs != "" {
		as += " running as " + t.RunAs
	}
	if t.Via != "" {
		as += " via " + t.Via
	}
	if t.Kato != "" { // Plain hosts have none.
		as += ", kato command “" + t.Kato + "”"
	}

	return fmt.Sprintf("%s at %s as %s, run records in %s, host keys %s", NodeName(t.Node), t.Addr, as, t.RunsDir,
		prose.TextOrNone(strings.Join(t.HostKeys, " ")))
}

// Bound returns everything that an approval covers besides the steps: the plan's facts, the last verified backup, and how the
// nodes are reached.
func (p Plan) Bound() []Fact {
	bound := slices.Clone(p.Facts)
	if p.Backup != "" {
		bound = append(bound, Fact{Key: "backup", Name: "last verified backup", Value: "run " + p.Backup})
	}

	if len(p.Targets) == 0 {
		return bound
	}

	ways := make([]string, len(p.Targets))
	for i, t := range p.Targets {
		ways[i] = t.whole()
	}

	return append(bound, Fact{Key: "targets", Name: "reached", Value: strings.Join(ways, "; ")})
}

// whole shows a fact: a list one by one, with its length.
func (f Fact) whole() string {
	items := f.Items()
	if len(items) < 2 {
		return fmt.Sprintf(" %s: %s\n", f.Name, f.Value)
	}
	return fmt.Sprintf(" %s (%d):\n   %s\n", f.Name, len(items), strings.Join(items, "\n   "))
}

// whole shows a step's command, a script by its name.
func (s Step) whole() string {
	return "   " + strings.Join(append([]string{s.Line()}, s.TermLines()...), "\n   ") + "\n"
}

// shownScripts says, for the text of each script, where a plan has shown it.
type shownScripts map[string]string

// show returns the text of a step's script, or refers to the place that has it already. here names the step's own place.
func (shown shownScripts) show(s Step, here string) string {
	text, ok := s.Script()
	if !ok {
		return ""
	}
	if there, ok := shown[text]; ok {
		return "   the script is the same as in " + there + "\n"
	}
	shown[text] = here
	return "   the script is:\n     | " + strings.ReplaceAll(strings.Trim(text, "\n"), "\n", "\n     | ") + "\n"
}

// TermLines says when and how alsbot runs a step, a line each. An approval covers that, besides the command.
func (s Step) TermLines() (lines []string) {
	add := func(set bool, line string) {
		if set {
			lines = append(lines, line)
		}
	}

	add(s.Always, "always, even after a failure")
	add(s.Secret != "", "with "+s.Secret+" from the config on its stdin")
	add(s.Finishes, "a cancel or a time limit waits for its end")
	add(s.Reboots, "reboots the node")
	add(s.If != "", "only if the node says that it needs a reboot")
	add(s.Guard == turn.StopsTurn, "only if the services that it restarts pass the tests of their configs")
	add(s.Guard == turn.ExemptsUnits, "leaves out a service that fails the test of its config")
	add(s.Guard == turn.SkipsReboot, "not if alsbot then finds a service or a mount that wouldn't come back")
	if e := s.Expect; s.Enforced && e != nil {
		add(e.Exit != 0, fmt.Sprintf("must end with status %d", e.Exit))
		add(e.Match != "", fmt.Sprintf("its output must match %q", e.Match))
	}

	// In the pause between two nodes, Patience is the length of the pause and not a limit.
	add(s.Patience > 0 && s.Turn.Phase != turn.Pause, "alsbot waits up to "+prose.Duration(s.Patience))
	return lines
}

// Script returns the text of a script that Line shows by its name only.
func (s Step) Script() (text string, ok bool) {
	if !s.IsScript() {
		return "", false
	}
	return s.Argv[2], true
}

// Text shows people the plan: its facts, what would run where, how it is
// verified, and its notes. It does not include findings.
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

	for i, w := range p.Afterwards() {
		if i == 0 {
			b.WriteString("Afterwards:\n")
		}
		fmt.Fprintf(&b, " - %s\n", w)
	}

	for i, n := range p.Notes {
		if i == 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s\n", n)
	}

	return strings.TrimSpace(b.String())
}
