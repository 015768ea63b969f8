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

// unconfirmedStatus is the exit status for a run whose steps ended, but whose effect couldn't be confirmed.
const unconfirmedStatus = 5

const (
	maxResultRows = 12 // In the result of a roll on more hosts, hosts with the same outcome share a row.
	failureLines  = 12 // This many of the last lines of a failed step are shown.
	// maxStrippedLine is the longest line whose escape sequences are removed in one piece.
	maxStrippedLine = 64 << 10
	outputMark      = "| "
)

// printOutcome prints the result of a run that ended, and returns the command's exit status as an error.
func printOutcome(ctx context.Context, client *botClient, r runs.Run, out io.Writer) error {
	printer := resultForPipe
	if isTerminal(out) {
		printer = resultForTerminal
	}

	if err := printer(ctx, client, r, out); err != nil {
		return err
	}

	if r.Verdict != nil {
		show(out, r.Verdict.LastResort)
	}

	showPromotion(ctx, client, r, out)
	switch r.State {
	case runs.Succeeded:
		return nil
	case runs.Unconfirmed:
		return exitError(unconfirmedStatus)
	default:
		return exitError(1)
	}
}

// resultForPipe prints the result of a run for a pipe or a file: its summary, its report, what went wrong, and the next step.
// It adds what the commands printed on the nodes, unless the report covers all of that.
func resultForPipe(ctx context.Context, client *botClient, r runs.Run, out io.Writer) error {
	view := runview.Of(r)
	if r.Verdict != nil {
		// Outcome is set only after an automatic undo, and then replaces the summary. Sheet is the full table of a large cluster's hosts.
		show(out, cmp.Or(view.Outcome, view.Summary.Recorded))
		showRaw(out, cmp.Or(r.Verdict.Sheet, r.Verdict.ReportForPeople()))
	}

	show(out, view.Trouble.Recorded)
	if reportLacksOutput(r) {
		if err := printOutputForPipe(ctx, client, r, out); err != nil {
			return err
		}
	}

	show(out, view.Next.Text)
	return nil
}

// printOutputForPipe prints the nodes' output below a result. It removes the escape sequences from the output of a failed installation,
// because people read that in a mail of cron or in a CI job. `alsbot output` prints every byte.
func printOutputForPipe(ctx context.Context, client *botClient, r runs.Run, out io.Writer) error {
	if r.State == runs.Succeeded || !ops.InstallsSoftware(r.Request) {
		return printOutput(ctx, client, r.ID, out, outputMark)
	}

	body, err := client.ask(ctx, http.MethodGet, "/runs/"+url.PathEscape(r.ID)+"/output?plain", nil)
	if err != nil {
		return err
	}
	defer body.Close()

	lines := bufio.NewReaderSize(body, maxStrippedLine)
	for {
		// ReadSlice can return text together with an error.
		text, readErr := lines.ReadSlice('\n')
		if _, err := io.WriteString(out, printed.StripANSI(string(text))); err != nil {
			return err
		}

		if errors.Is(readErr, io.EOF) {
			return nil
		}
		if readErr != nil && !errors.Is(readErr, bufio.ErrBufferFull) {
			return readErr
		}
	}
}

// reportLacksOutput reports whether a run's output has to be printed too, because no verdict covers all of it.
func reportLacksOutput(r runs.Run) bool { return r.Verdict == nil || !r.Verdict.Whole }

// resultForTerminal prints a run's result on a terminal: the nodes' output if it matters, a row for each host, the verdict, and the next
// step. It prints what may be long first, so that the verdict and the next step stay visible.
func resultForTerminal(ctx context.Context, client *botClient, r runs.Run, out io.Writer) error {
	if !client.verbose && showOwnLayout(out, client, r) {
		return nil
	}

	var hosts []row
	if !r.Started.IsZero() {
		hosts = hostRows(r)
	}

	// What an installer prints is only of interest if it failed. The output of other commands may be their answer.
	runsInstaller := len(hosts) > 0 || r.IsSequence() || ops.InstallsSoftware(r.Request)
	isNoisy := runsInstaller && !r.Request.Dry
	switch {
	case client.verbose, !isNoisy && reportLacksOutput(r):
		if err := printOutput(ctx, client, r.ID, out, outputMark); err != nil {
			return err
		}
	case isNoisy && r.State != runs.Succeeded:
		if err := printFailure(ctx, client, r.ID, out); err != nil {
			return err
		}
	}

	if !client.verbose {
		hosts = condensed(hosts, maxResultRows, nodeNoun(r))
	}
	if len(hosts) > 0 {
		_, _ = io.WriteString(out, strings.Join(screenOf(out).rows(hosts, r.Ended), "\n")+"\n\n")
	}

	showVerdict(out, r, client.verbose)
	showNext(out, client.advisor, r)
	return nil
}

// showOwnLayout prints a result that has a layout of its own on a terminal. That is the plan of a dry run, the daily report, or the
// screen of one or several clusters. A screen is a summary with a headline and rows, as `status` shows it.
// For any other result, showOwnLayout prints nothing and returns false.
func showOwnLayout(out io.Writer, client *botClient, r runs.Run) bool {
	switch {
	case isPlanOfChange(r):
		showPlan(out, client.advisor, r)
		return true
	case groupresult.HasScreens(r) && r.Verdict != nil && client.cfg != nil:
		showClusters(out, client, r)
		return true
	case hasSections(r):
		showSections(out, client.advisor, r)
		return true
	}

	lines := runview.ScreenOf(r)
	// A Sheet is the full table of a large cluster's hosts, which the usual layout prints.
	if lines == nil || r.Verdict.Sheet != "" {
		return false
	}
	showScreen(out, client.advisor, lines, r.Cluster.Zone)
	showNext(out, client.advisor, r)
	return true
}

// isPlanOfChange reports whether a run is a successful dry run of a change that has something to do.
func isPlanOfChange(r runs.Run) bool {
	// Nothing says why there is nothing to do, and is "" if the plan has work.
	hasWork := r.Plan != nil && r.Plan.Nothing == ""
	isSuccessfulDryRun := r.Request.Dry && r.State == runs.Succeeded
	return isSuccessfulDryRun && hasWork && r.Effect != model.Read
}

// showPlan prints the steps of a dry run, and below them all that an approver would read.
func showPlan(out io.Writer, a advisor, r runs.Run) {
	plan := *r.Plan
	plan.Steps = plan.SharedSteps()
	showRaw(out, prose.InZone(plan.Text(), r.Cluster.Zone))
	_, _ = io.WriteString(out, "\n")

	headline, lines := runview.Request(r)
	showRequest(out, a, headline, lines)
	_, _ = io.WriteString(out, "\n")

	show(out, prose.InZone(r.Verdict.Summary, r.Cluster.Zone))
}

// showClusters prints the result of a query on a group of clusters, such as `status @all`, the worst cluster first. A cluster gets its
// screen, which is a summary with a headline and rows, or one line if it has none.
func showClusters(out io.Writer, client *botClient, r runs.Run) {
	s := screenOf(out)
	clusters := groupresult.Rows(r)
	for i, cluster := range clusters {
		// An empty line sets each screen apart from its neighbors.
		hasScreen := len(cluster.Lines()) > 0
		if i > 0 && (hasScreen || len(clusters[i-1].Lines()) > 0) {
			_, _ = io.WriteString(out, "\n")
		}

		headline := cluster.Cluster + ": " + cluster.Headline()
		if !hasScreen {
			text := wrap(s.oneLine(headline), s.columns-len(rowIndent), len(rowIndent))
			printLine(out, s.mark(markOfCluster(cluster.State))+" "+text)
			continue
		}

		lines := append([]model.Line{{Text: headline}}, cluster.Lines()...)
		showScreen(out, client.advisor, lines, zoneOf(client.cfg, strings.TrimPrefix(cluster.Cluster, "@")))
	}

	showNext(out, client.advisor, r)
}

// markOfCluster returns the sign before a cluster's answer in the result of a query on a group of clusters, such as `status @all`.
func markOfCluster(state groupresult.State) mark {
	switch state {
	case groupresult.Fine:
		return markGood
	case groupresult.Failed:
		return markBad
	default:
		return markWarning
	}
}

// showNext prints the next step after a run, if there is one.
func showNext(out io.Writer, a advisor, r runs.Run) {
	if next := runview.Of(r).Next; next.Text != "" {
		_, _ = io.WriteString(out, "\n")
		a.showAdvice(out, next)
	}
}

// showVerdict lays out on a terminal how a run went: the sentences of its result, and its report.
func showVerdict(out io.Writer, r runs.Run, verbose bool) {
	s := screenOf(out)
	view := runview.Of(r)
	// Outcome is set only after an automatic undo, and then replaces the summary.
	sentences := cmp.Or(view.Outcome, strings.TrimSpace(view.Summary.Sentence+" "+view.Trouble.Sentence))
	result := prose.InZone(sentences, r.Cluster.Zone)
	// Headline is "" if the sentences can't stand alone. The label of the run's state then comes first.
	if view.Headline == "" && !r.Request.Dry {
		result = strings.TrimSpace(view.Label + ". " + result)
	}

	// A successful query or dry run answers a question, and needs no sign of success before it.
	isAnswer := r.Effect == model.Read || r.Request.Dry
	if isAnswer && r.State == runs.Succeeded {
		show(out, result)
	} else {
		sign := s.mark(markOf(r.State, view.Icon == runview.Concern))
		text := wrap(rowIndent+s.plain(result), s.columns, len(rowIndent))
		printLine(out, sign+" "+s.formatSentence(strings.TrimPrefix(text, rowIndent)))
	}

	if r.Verdict == nil {
		return
	}

	report := cmp.Or(r.Verdict.Sheet, r.Verdict.ReportForPeople())
	// The sheet of a rolling patch or reboot is a table of all hosts, which the rows printed above already sum up.
	isStartedRoll := r.Plan != nil && r.Plan.Roll != nil && !r.Started.IsZero()
	if isStartedRoll && !verbose {
		report = r.Verdict.ReportForPeople()
	}

	if r.Request.Dry { // A plan contains commands for the nodes, which people may copy.
		showRaw(out, prose.InZone(report, r.Cluster.Zone))
		return
	}

	showReport(out, report, r.Verdict.Table)
}

// printFailure prints the last lines of the steps that failed, and how to get all output.
func printFailure(ctx context.Context, client *botClient, id string, out io.Writer) error {
	body, err := client.ask(ctx, http.MethodGet, "/runs/"+url.PathEscape(id)+"/output?marked&failed", nil)
	if err != nil {
		return err
	}
	defer body.Close()

	// The output that arrived before an error is still shown.
	output, err := io.ReadAll(io.LimitReader(body, maxShownOutput))
	if tail := lastLines(string(output), failureLines); tail != "" {
		showRaw(out, withMark(sanitize(tail), outputMark))
		_, _ = io.WriteString(out, "All output: "+client.advisor.toPaste(screenOf(out), "alsbot output "+id)+"\n\n")
	}

	return err
}

// lastLines returns the last n lines of an output that aren't empty. Of a line that overwrites itself, as apt's progress does, it keeps
// the last state.
func lastLines(output string, n int) string {
	var lines []string
	for text := range strings.Lines(printed.WithoutDpkgProgress(output)) {
		text = strings.TrimRight(text, "\r\n")
		if text == "" {
			continue
		}
		lastState := text[strings.LastIndexByte(text, '\r')+1:]
		lines = append(lines, lastState)
	}
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
