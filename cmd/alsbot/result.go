package main

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	"alsbot/als"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/runs"
)

// unconfirmedStatus is the exit status of do for a run whose steps ended and
// whose effect could not be seen.
const unconfirmedStatus = 5

const (
	maxResultRows = 12 // The result of a roll on more hosts counts those that are alike.
	failureLines  = 12 // So many of the last lines of a failed step are shown.
	outputMark    = "| "
)

// ended prints the result of a run that has ended, and returns the command's exit status as an error.
func ended(ctx context.Context, l *local, r runs.Run, out io.Writer) error {
	printResult := resultForPipe
	if isTerminal(out) {
		printResult = resultForTerminal
	}
	if err := printResult(ctx, l, r, out); err != nil {
		return err
	}
	showPromotion(ctx, l, r, out)
	switch r.State {
	case runs.Succeeded:
		return nil
	case runs.Unconfirmed:
		return exitError(unconfirmedStatus)
	default:
		return exitError(1)
	}
}

// resultForPipe prints what scripts read. Its order and its raw output must not change.
func resultForPipe(ctx context.Context, l *local, r runs.Run, out io.Writer) error {
	said := runview.Of(r)
	if r.Verdict != nil {
		show(out, said.Summary.Recorded)
		showRaw(out, cmp.Or(r.Verdict.Sheet, runview.ReportForPipes(*r.Verdict, r.Request.Operation)))
	}
	show(out, said.Trouble.Recorded)
	if reportLacksOutput(r) {
		if err := printOutput(ctx, l, r.ID, out, outputMark); err != nil {
			return err
		}
	}
	show(out, said.Next.Text)
	return nil
}

func reportLacksOutput(r runs.Run) bool { return r.Verdict == nil || !r.Verdict.Whole }

// resultForTerminal prints what may be long first, so that the result and the next step stay in sight.
func resultForTerminal(ctx context.Context, l *local, r runs.Run, out io.Writer) error {
	if hasSections(r) && !l.verbose {
		showSections(out, l.advisor, r)
		return nil
	}
	s := screenOf(out)
	hosts := hostRows(r)
	if r.Started.IsZero() {
		hosts = nil
	}
	// What an installer prints is only of interest if it has failed. The output of other commands may be their answer.
	noisy := !r.Request.Dry && (len(hosts) > 0 || r.IsSequence() || als.InstallsSoftware(r.Request))
	var err error
	switch {
	case l.verbose, !noisy && reportLacksOutput(r):
		err = printOutput(ctx, l, r.ID, out, outputMark)
	case noisy && r.State != runs.Succeeded:
		err = printFailure(ctx, l, r.ID, out)
	}
	if err != nil {
		return err
	}
	if !l.verbose {
		hosts = condensed(hosts, maxResultRows, nodeNoun(r))
	}
	if len(hosts) > 0 {
		_, _ = io.WriteString(out, strings.Join(s.rows(hosts, r.Ended), "\n")+"\n\n")
	}
	showVerdict(out, r, l.verbose)
	if next := runview.Of(r).Next; next.Text != "" {
		_, _ = io.WriteString(out, "\n")
		l.advisor.advise(out, next)
	}
	return nil
}

// showVerdict lays out on a terminal how a run went: the sentences of its result, and its report.
func showVerdict(out io.Writer, r runs.Run, verbose bool) {
	s := screenOf(out)
	said := runview.Of(r)
	result := strings.TrimSpace(said.Summary.Sentence + " " + said.Trouble.Sentence)
	if said.Headline == "" && !r.Request.Dry {
		result = strings.TrimSpace(said.Label + ". " + result)
	}
	if isAnswer := r.Effect == model.Read || r.Request.Dry; isAnswer && r.State == runs.Succeeded {
		show(out, result)
	} else {
		sign := s.mark(markOf(r.State, said.Icon == runview.Concern))
		text := wrap(rowIndent+s.plain(result), s.columns, len(rowIndent))
		line(out, sign+" "+s.words(strings.TrimPrefix(text, rowIndent)))
	}
	if r.Verdict == nil {
		return
	}
	report := cmp.Or(r.Verdict.Sheet, model.ReportForPeople(*r.Verdict))
	// The sheet of a roll has a table of all hosts, which the rows have summed up.
	if r.Plan != nil && r.Plan.Roll != nil && !r.Started.IsZero() && !verbose {
		report = model.ReportForPeople(*r.Verdict)
	}
	if r.Request.Dry { // A plan has commands for the nodes, which people may copy.
		showRaw(out, report)
		return
	}
	showReport(out, report, r.Verdict.Table)
}

// printFailure prints the last lines of the steps that have failed, and how to get all output.
func printFailure(ctx context.Context, l *local, id string, out io.Writer) error {
	// An older bot ignores "failed". It sends the output of all steps, which usually ends with that of the failed step.
	body, err := l.ask(ctx, http.MethodGet, "/runs/"+url.PathEscape(id)+"/output?marked&failed", nil)
	if err != nil {
		return err
	}
	defer body.Close()
	all, err := io.ReadAll(io.LimitReader(body, maxShownOutput))
	if tail := lastLines(string(all), failureLines); tail != "" {
		showRaw(out, marked(inert(tail), outputMark))
		s := screenOf(out)
		_, _ = io.WriteString(out, "All output: "+s.styled(bold, s.plain(l.advisor.forShell("alsbot output "+id)))+"\n\n")
	}
	return err
}

// lastLines returns the end of an output. Of a line that overwrites itself, as apt's progress does, it keeps the last state.
func lastLines(output string, n int) string {
	var lines []string
	for l := range strings.Lines(output) {
		if l = strings.TrimRight(l, "\r\n"); l != "" {
			lines = append(lines, l[strings.LastIndexByte(l, '\r')+1:])
		}
	}
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
