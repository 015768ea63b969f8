// Package probe has the steps that read a cluster through kato, and the functions that read their results. An answer that is
// missing or unreadable never counts as good news.
package probe

import (
	"errors"
	"fmt"
	"strings"

	"alsbot/als/internal/failure"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/prose"
	"alsbot/als/kato"
)

// Probes are reads that change nothing. An answer that is missing or cannot be
// read never counts as good news.

// Kato returns a kato command that only reads, on the core.
func Kato(c kernel.Cluster, id kernel.StepID, args ...string) kernel.Step {
	return id.Probe(kernel.Core, c.KatoArgv(args...))
}

// ReadStep reads the result of a step: all of it, or it returns an error. What
// is wrong with the step itself goes before what the reader says.
func ReadStep[T any](rs kernel.Results, step kernel.StepID, read func([]byte) (T, error)) (T, error) {
	return IfComplete(ReadPart(rs, step, read))
}

// ReadPart is like ReadStep. With an error it also returns what the reader
// could make out, for people only.
func ReadPart[T any](rs kernel.Results, step kernel.StepID, read func([]byte) (T, error)) (T, error) {
	r, ok := rs.Of(step, "")
	if !ok {
		var none T
		return none, fmt.Errorf("%s: no answer", step.Label)
	}
	return ReadAnswer(r, step.Label, read)
}

// ReadAnswer is like ReadPart for a result that the caller has found already. Errors call the step by label.
func ReadAnswer[T any](r kernel.Result, label string, read func([]byte) (T, error)) (T, error) {
	v, err := read(r.Output)
	if r.Trouble != "" || failure.MissingKato(r) {
		f, _ := failure.Why(r, failure.CleanExit)
		return v, &kernel.Refusal{Text: f.Text, Next: f.Fix}
	}
	if p, asks := kato.Prompt(r.Output); asks && (err != nil || r.Exit != 0) {
		return v, &kernel.Refusal{Text: label + " hung at a prompt: " + p, Next: failure.PromptFix(p)}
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
		why[0] = fmt.Sprintf("%s on %s ended with status %d", label, kernel.NodeName(r.Node), r.Exit)
	}
	return v, errors.New(strings.Join(why, "; "))
}

// PartialVerdict returns the verdict on a read that is not whole: what is missing,
// and then what was read. read says what that is; v has the report on it.
func PartialVerdict(err error, read string, v kernel.Verdict) kernel.Verdict {
	part := UnreadVerdict(kernel.FindingOf(kernel.Stop, err))
	if strings.TrimSpace(v.Report) != "" && len(v.Table) != 1 { // the heads alone are no result
		part.Report = "Incomplete: " + part.Summary + "\n\n" + v.Report
		part.Summary += " Partial result: " + read + "."
	}
	return part
}

// ShownLines counts the lines of an output that are not blank.
func ShownLines(out []byte) int {
	n := 0
	for _, l := range kato.Lines(out) {
		if strings.TrimSpace(l) != "" {
			n++
		}
	}
	return n
}

// UnreadVerdict returns the verdict on a read whose result is missing or can't be used.
func UnreadVerdict(f kernel.Finding) kernel.Verdict {
	return kernel.Verdict{Outcome: kernel.Failed, Summary: prose.Sentence(f.Text), Next: f.Fix.Or(kernel.ReadOutput)}
}
