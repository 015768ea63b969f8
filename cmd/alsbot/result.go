package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// unconfirmedStatus is the exit status of do for a run whose steps ended and
// whose effect could not be seen.
const unconfirmedStatus = 5

const (
	maxResultRows = 12 // The result of a roll on more hosts counts those that are alike.
	failureLines  = 12 // So many of the last lines of a failed step are shown.
	// maxStrippedLine is the longest line that loses its escape sequences in one piece.
	maxStrippedLine = 64 << 10
	outputMark      = "| "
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

// resultForPipe prints the same result as a terminal gets, with a table in the place of a screen, and with the raw output.
func resultForPipe(ctx context.Context, l *local, r runs.Run, out io.Writer) error {
	said := runview.Of(r)
	if r.Verdict != nil {
		show(out, cmp.Or(said.Outcome, said.Summary.Recorded))
		showRaw(out, cmp.Or(r.Verdict.Sheet, r.Verdict.ReportForPeople()))
	}

	show(out, said.Trouble.Recorded)
	if reportLacksOutput(r) {
		if err := printOutputForPipe(ctx, l, r, out); err != nil {
			return err
		}
	}

	show(out, said.Next.Text)
	return nil
}

// printOutputForPipe prints the output below a result. That of a failed installation loses its escape sequences, because it is for
// people, who get it from cron or from a CI job. `alsbot output` has every byte.
func printOutputForPipe(ctx context.Context, l *local, r runs.Run, out io.Writer) error {
	if r.State == runs.Succeeded || !ops.InstallsSoftware(r.Request) {
		return printOutput(ctx, l, r.ID, out, outputMark)
	}

	body, err := l.ask(ctx, http.MethodGet, "/runs/"+url.PathEscape(r.ID)+"/output?plain", nil)
	if err != nil {
		return err
	}
	defer body.Close()

	for lines := bufio.NewReaderSize(body, maxStrippedLine); ; {
		text, unread := lines.ReadSlice('\n')
		if _, err := io.WriteString(out, printed.StripANSI(string(text))); err != nil || errors.Is(unread, io.EOF) {
			return err
		}
		if unread != nil && !errors.Is(unread, bufio.ErrBufferFull) {
			return unread
		}
	}
}

func reportLacksOutput(r runs.Run) bool { return r.Verdict == nil || !r.Verdict.Whole }

// resultForTerminal prints what may be long first, so that the result and the next step stay in sight.
func resultForTerminal(ctx context.Context, l *local, r runs.Run, out io.Writer) error {
	if r.Request.Dry && r.State == runs.Succeeded && r.Plan != nil && r.Plan.Nothing == "" && r.Effect != model.Read && !l.verbose {
		showPlan(out, l.advisor, r)
		return nil
	}

	if groupresult.HasScreens(r) && r.Verdict != nil && l.cfg != nil && !l.verbose {
		showClusters(out, l, r)
		return nil
	}

	if hasSections(r) && !l.verbose {
		showSections(out, l.advisor, r)
		return nil
	}

	if lines := runview.ScreenOf(r); lines != nil && !l.verbose && r.Verdict.Sheet == "" {
		showScreen(out, l.advisor, lines, r.Cluster.Zone)
		showNext(out, l.advisor, r)
		return nil
	}

	s := screenOf(out)
	hosts := hostRows(r)
	if r.Started.IsZero() {
		hosts = nil
	}

	// What an installer prints is only of interest if it has failed. The output of other commands may be their answer.
	noisy := !r.Request.Dry && (len(hosts) > 0 || r.IsSequence() || ops.InstallsSoftware(r.Request))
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
	showNext(out, l.advisor, r)
	return nil
}

// showPlan prints the steps of a dry run, and below them all that an approver would read.
func showPlan(out io.Writer, a advisor, r runs.Run) {
	p := *r.Plan
	p.Steps = p.SharedSteps()
	showRaw(out, prose.InZone(p.Text(), r.Cluster.Zone))
	_, _ = io.WriteString(out, "\n")
	headline, lines := runview.Request(r)
	showRequest(out, a, headline, lines)
	_, _ = io.WriteString(out, "\n")
	show(out, prose.InZone(r.Verdict.Summary, r.Cluster.Zone))
}

// showClusters prints the screen of each cluster that a read has covered, the worst first.
func showClusters(out io.Writer, l *local, r runs.Run) {
	s := screenOf(out)
	rows := groupresult.Rows(r)
	for i, row := range rows {
		if i > 0 && len(row.Lines())+len(rows[i-1].Lines()) > 0 {
			_, _ = io.WriteString(out, "\n")
		}
		icon := map[groupresult.State]string{groupresult.Fine: model.IconGood, groupresult.Failed: model.IconBad}[row.State]
		head := model.Line{Text: row.Cluster + ": " + row.Headline()}
		if len(row.Lines()) == 0 {
			line(out, s.mark(marksOfIcons[cmp.Or(icon, model.IconWarn)])+" "+wrap(s.oneLine(head.Text), s.columns-len(rowIndent), len(rowIndent)))
			continue
		}
		showScreen(out, l.advisor, append([]model.Line{head}, row.Lines()...), zoneOf(l.cfg, strings.TrimPrefix(row.Cluster, "@")))
	}

	showNext(out, l.advisor, r)
}

func showNext(out io.Writer, a advisor, r runs.Run) {
	if next := runview.Of(r).Next; next.Text != "" {
		_, _ = io.WriteString(out, "\n")
		a.showAdvice(out, next)
	}
}

// showVerdict lays out on a terminal how a run went: the sentences of its result, and its report.
func showVerdict(out io.Writer, r runs.Run, verbose bool) {
	s := screenOf(out)
	said := runview.Of(r)
	result := prose.InZone(cmp.Or(said.Outcome, strings.TrimSpace(said.Summary.Sentence+" "+said.Trouble.Sentence)), r.Cluster.Zone)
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

	report := cmp.Or(r.Verdict.Sheet, r.Verdict.ReportForPeople())
	// The sheet of a roll has a table of all hosts, which the rows have summed up.
	if r.Plan != nil && r.Plan.Roll != nil && !r.Started.IsZero() && !verbose {
		report = r.Verdict.ReportForPeople()
	}

	if r.Request.Dry { // A plan has commands for the nodes, which people may copy.
		showRaw(out, prose.InZone(report, r.Cluster.Zone))
		return
	}

	showReport(out, report, r.Verdict.Table)
}

// printFailure prints the last lines of the steps that have failed, and how to get all output.
func printFailure(ctx context.Context, l *local, id string, out io.Writer) error {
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
	for l := range strings.Lines(printed.WithoutDpkgProgress(output)) {
		if l = strings.TrimRight(l, "\r\n"); l != "" {
			lines = append(lines, l[strings.LastIndexByte(l, '\r')+1:])
		}
	}
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
