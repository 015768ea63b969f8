// Package probe has the steps that read a cluster through kato, and the functions that read their results. An answer that is
// missing or unreadable never counts as healthy.
//
// The operating system, and kato's output of which we have real samples, count more than formats that our simulator invented. The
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

// Kato returns a probe that runs a read-only kato command on the core.
func Kato(c model.Cluster, id model.StepID, args ...string) model.Step {
	return id.Probe(model.Core, c.KatoArgv(args...))
}

// ReadStep parses the whole result of a step, or returns an error. A failure of the step takes precedence over an error of read.
func ReadStep[T any](rs model.Results, step model.StepID, read func([]byte) (T, error)) (T, error) {
	return IfComplete(ReadPart(rs, step, read))
}

// ReadPart parses the result of a step with read. It returns an error if the step has no result, failed, or can't be parsed in full.
// With an error it also returns the part that could be parsed, which is only for display.
func ReadPart[T any](rs model.Results, step model.StepID, read func([]byte) (T, error)) (T, error) {
	r, ok := rs.Of(step, model.AnyNode)
	if !ok {
		var none T
		return none, fmt.Errorf("%s: no answer", step.Label)
	}
	return ReadAnswer(r, step.Label, read)
}

// ReadAnswer parses a step's result with read. It returns an error if the step failed, its output is cut off, or read fails. With an
// error it also returns the part that could be parsed, which is only for display. Errors call the step by label.
func ReadAnswer[T any](r model.Result, label string, read func([]byte) (T, error)) (T, error) {
	value, readErr := read(r.Output)
	return value, answerError(r, label, readErr)
}

// answerError says why the result of a step isn't a complete answer of kato, or returns nil. readErr is the error of parsing its output.
// If kato never answered, the error says why, which explains more than readErr. Such an error is marked with model.Unanswered.
// That is so if the step has no exit status (Trouble), the node has no kato, or the command waited at a prompt.
func answerError(r model.Result, label string, readErr error) error {
	if r.Trouble != "" || failure.MissingKato(r) {
		why, _ := failure.Why(r, failure.CleanExit)
		return model.Unanswered(model.Refusal{Text: why.Text, Next: why.Fix})
	}

	hasFailed := readErr != nil || r.Exit != 0
	if prompt, atPrompt := kato.Prompt(r.Output); atPrompt && hasFailed {
		return model.Unanswered(model.Refusal{Text: label + " hung at a prompt: " + prompt, Next: failure.PromptFix(prompt)})
	}

	var reasons []string
	if readErr != nil {
		reasons = append(reasons, readErr.Error())
	}
	if r.Cut {
		reasons = append(reasons, label+": alsbot reads only the last 1 MiB of what kato printed")
	}

	switch {
	case r.Exit == 0 && len(reasons) == 0:
		return nil
	case len(reasons) == 0: // No other reason names the step, so this one has to.
		return fmt.Errorf("%s on %s ended with status %d", label, model.NodeName(r.Node), r.Exit)
	case r.Exit != 0:
		reasons = append(reasons, fmt.Sprintf("kato ended with status %d", r.Exit))
	}
	return errors.New(strings.Join(reasons, "; "))
}

// PartialVerdict returns the verdict on a read-only command, such as `status`, whose answer could be parsed only in part.
// It fails the run, and says first what is missing, which is err, and then what was parsed.
// read describes the parsed part in a few words, and partial contains the report on that part.
func PartialVerdict(err error, read string, partial model.Verdict) model.Verdict {
	v := UnreadVerdict(model.FindingOf(model.Stop, err))
	hasOnlyHeader := len(partial.Table) == 1
	if strings.TrimSpace(partial.Report) != "" && !hasOnlyHeader {
		v.Report = "Incomplete: " + v.Summary + "\n\n" + partial.Report
		v.Summary += " Partial result: " + read + "."
	}
	return v
}

// ShownLines counts the lines of an output that are not blank.
func ShownLines(out []byte) int {
	count := 0
	for _, line := range printed.Lines(out) {
		if strings.TrimSpace(line) != "" {
			count++
		}
	}
	return count
}

// UnreadVerdict returns the failed verdict on a read-only command whose answer is missing or can't be used. f says why.
func UnreadVerdict(f model.Finding) model.Verdict {
	return model.Verdict{Outcome: model.Failed, Summary: prose.Sentence(f.Text), Next: f.Fix.Or(model.ReadOutput)}
}
