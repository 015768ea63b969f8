package als

import (
	"errors"
	"fmt"
	"strings"

	"alsbot/als/kato"
)

// Probes are reads that change nothing. An answer that is missing or cannot be
// read never counts as good news.

// Probes of the roles, before and after.
var (
	probeRoles      = stepID{"roles", "list the roles"}
	probeRolesAfter = stepID{"roles-after", "list the roles again"}
)

// probe returns a kato command that only reads, on the core.
func (c Cluster) probe(id stepID, args ...string) Step {
	return id.probe(Core, c.kato(args...))
}

// probeRoles returns the probe of the roles before a change. It tolerates a
// failure: if kato hangs because a node is down, people must still be able to
// fix the node.
func (c Cluster) probeRoles() Step {
	return c.probe(probeRoles, "status").tolerated()
}

// readPlan returns the plan of an operation that only reads.
func readPlan(r Request, steps ...Step) Plan {
	p := newPlan(r, Read)
	p.Steps = steps
	return p
}

// readStep reads the result of a step: all of it, or it returns an error. What
// is wrong with the step itself goes before what the reader says.
func readStep[T any](rs Results, step stepID, read func([]byte) (T, error)) (T, error) {
	return whole(readPart(rs, step, read))
}

// readPart is like readStep. With an error it also returns what the reader
// could make out, for people only.
func readPart[T any](rs Results, step stepID, read func([]byte) (T, error)) (T, error) {
	r, ok := rs.find(step, "")
	if !ok {
		var none T
		return none, fmt.Errorf("%s: no answer", step.label)
	}
	return readAnswer(r, step.label, read)
}

// readAnswer is like readPart for a result that the caller has found already. Errors call the step by label.
func readAnswer[T any](r Result, label string, read func([]byte) (T, error)) (T, error) {
	v, err := read(r.Output)
	if r.Trouble != "" || missingKato(r) {
		f, _ := whyFailed(r, cleanExit)
		return v, &Refusal{Text: f.Text, Next: f.Fix}
	}
	if p, asks := kato.Prompt(r.Output); asks && (err != nil || r.Exit != 0) {
		return v, &Refusal{Text: label + " hung at a prompt: " + p, Next: promptFix(p)}
	}
	var why []string
	if err != nil {
		why = append(why, err.Error())
	}
	if r.Cut {
		why = append(why, label+": alsbot reads only the last 1 MiB of what kato printed")
	}
	if r.Exit != 0 {
		why = append(why, fmt.Sprintf("kato ended with status %d", r.Exit))
	}
	if len(why) == 0 {
		return v, nil
	}
	if err == nil && len(why) == 1 && r.Exit != 0 {
		why[0] = fmt.Sprintf("%s on %s ended with status %d", label, nodeWords(r.Node), r.Exit)
	}
	return v, errors.New(strings.Join(why, "; "))
}

// partRead returns the verdict on a read that is not whole: what is missing,
// and then what was read. read says what that is; v has the report on it.
func partRead(err error, read string, v Verdict) Verdict {
	part := nothingRead(findingOf(Stop, err))
	if strings.TrimSpace(v.Report) != "" && len(v.Table) != 1 { // the heads alone are no result
		part.Report = "Incomplete: " + part.Summary + "\n\n" + v.Report
		part.Summary += " Partial result: " + read + "."
	}
	return part
}

// findingOf turns a reader's error into a finding.
func findingOf(level Level, err error) Finding {
	if r, ok := err.(*Refusal); ok { //nolint:errorlint // readStep returns it as it is
		return Finding{Level: level, Text: r.Text, Fix: r.Next}
	}
	return Finding{Level: level, Text: err.Error()}
}

// shownLines counts the lines of an output that are not blank.
func shownLines(out []byte) int {
	n := 0
	for _, l := range kato.Lines(out) {
		if strings.TrimSpace(l) != "" {
			n++
		}
	}
	return n
}

// nothingRead returns the verdict on a read whose result is missing or can't be used.
func nothingRead(f Finding) Verdict {
	return Verdict{Outcome: Failed, Summary: fullSentence(f.Text), Next: f.Fix.Or(ReadOutput)}
}
