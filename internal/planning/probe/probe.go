// Package probe has the steps that read a cluster through kato, and the functions that read their results. An answer that is
// missing or unreadable never counts as good news.
//
// The operating system, and kato's output of which we have real samples, count more than formats that our simulator has invented. The
// simulator prints each invented format in two styles, and the tests use both.
package probe

import (
	"errors"
	"fmt"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Kato returns a kato command that only reads, on the core.
func Kato(c model.Cluster, id model.StepID, args ...string) model.Step {
	return id.Probe(model.Core, c.KatoArgv(args...))
}

// ReadStep parses the whole result of a step, or returns an error. A failure of the step takes precedence over an error of read.
func ReadStep[T any](rs model.Results, step model.StepID, read func([]byte) (T, error)) (T, error) {
	return IfComplete(ReadPart(rs, step, read))
}

// ReadPart is like ReadStep. With an error it also returns the part that could be parsed, which is only for display.
func ReadPart[T any](rs model.Results, step model.StepID, read func([]byte) (T, error)) (T, error) {
	r, ok := rs.Of(step, model.AnyNode)
	if !ok {
		var none T
		return none, fmt.Errorf("%s: no answer", step.Label)
	}
	return ReadAnswer(r, step.Label, read)
}

// ReadAnswer is like ReadPart for a result that the caller has found already. Errors call the step by label.
func ReadAnswer[T any](r model.Result, label string, read func([]byte) (T, error)) (T, error) {
	v, err := read(r.Output)
	if r.Trouble != "" || failure.MissingKato(r) {
		f, _ := failure.Why(r, failure.CleanExit)
		return v, model.Unanswered(model.Refusal{Text: f.Text, Next: f.Fix})
	}

	if p, asks := kato.Prompt(r.Output); asks && (err != nil || r.Exit != 0) {
		return v, model.Unanswered(model.Refusal{Text: label + " hung at a prompt: " + p, Next: failure.PromptFix(p)})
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
		why[0] = fmt.Sprintf("%s on %s ended with status %d", label, model.NodeName(r.Node), r.Exit)
	}

	return v, errors.New(strings.Join(why, "; "))
}

// PartialVerdict returns the verdict on an incomplete read: first what is missing, then what was read. read describes the part
// that was read, and v has the report on it.
func PartialVerdict(err error, read string, v model.Verdict) model.Verdict {
	part := UnreadVerdict(model.FindingOf(model.Stop, err))
	if strings.TrimSpace(v.Report) != "" && len(v.Table) != 1 { // A table with only its header is no result.
		part.Report = "Incomplete: " + part.Summary + "\n\n" + v.Report
		part.Summary += " Partial result: " + read + "."
	}
	return part
}

// ShownLines counts the lines of an output that are not blank.
func ShownLines(out []byte) int {
	n := 0
	for _, l := range printed.Lines(out) {
		if strings.TrimSpace(l) != "" {
			n++
		}
	}
	return n
}

// UnreadVerdict returns the verdict on a read whose result is missing or can't be used.
func UnreadVerdict(f model.Finding) model.Verdict {
	return model.Verdict{Outcome: model.Failed, Summary: prose.Sentence(f.Text), Next: f.Fix.Or(model.ReadOutput)}
}
