package groupread

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/model"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/jobs/driver"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reach"
	"alsbot/jobs/reader"
	"alsbot/jobs/screens"
)

// This file gets the answer of one cluster, and divides it into a row and its details.

const (
	maxRow     = 300 // how many characters a cluster's summary may have in its row
	maxOneLine = 100 // Output of a single line with up to this many bytes is shown in the row.
)

// answer is all that one cluster answered.
type answer struct {
	verdict   model.Verdict
	results   model.Results
	installed []string // see runs.Member.Installed
	guarded   bool     // Only some people may read the output, so it stays out of the row.
}

// ask runs a group's read-only command on cluster i of the run r, and stores the details of that cluster's answer. It returns the cluster's
// row and step for the run's record. A failure on the cluster becomes the row's verdict. The result's err is set only if the command was
// interrupted, or if the store failed.
func (p *Poller) ask(ctx context.Context, r runs.Run, i int) arrival {
	result := arrival{index: i, member: r.Members[i], step: r.Steps[i]}
	result.step.Started = time.Now().UTC().Round(0)
	ans, err := p.answerOf(ctx, r, result.member)
	if driver.WaitsForStore(err) || ctx.Err() != nil {
		result.err = errors.Join(err, ctx.Err()) // Either of the two may be nil.
		return result
	}
	// The command failed before there was anything to judge.
	if err != nil && ans.verdict.Outcome == "" {
		ans.verdict = failure(r.ID, err)
	}

	details := ans.details()
	result.member.Verdict = ans.row()
	result.member.Installed = ans.installed
	result.step.Size = int64(len(details))
	result.step.Ended = time.Now().UTC().Round(0)
	if err == nil {
		result.step.Exit = new(0)
	} else {
		result.step.Trouble = result.member.Verdict.Summary
	}

	result.err = p.storeDetails(ctx, result.step.Blob, details)
	return result
}

// storeDetails writes the details of an answer into a blob. It replaces whatever an attempt before a restart left there.
func (p *Poller) storeDetails(ctx context.Context, blob string, details []byte) error {
	oldSize, err := p.Store.BlobSize(ctx, blob)
	if err != nil {
		return err
	}
	if oldSize > 0 {
		if err := p.Store.DeleteBlob(ctx, blob); err != nil {
			return err
		}
	}
	return p.Store.WriteBlob(ctx, blob, 0, details)
}

// answerOf runs a group's read-only command or dry run on one of its clusters, member. The answer may contain a verdict even if there is
// an error. A panic fails only this cluster's row.
func (p *Poller) answerOf(ctx context.Context, r runs.Run, member runs.Member) (ans answer, err error) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			p.Log.Error("panic", "run", r.ID, "cluster", member.Cluster, "panic", panicValue, "stack", string(debug.Stack()))
			ans = answer{}
			err = &model.Refusal{Text: "alsbot stopped this read because of an internal error",
				Next: model.Advise("Report it with the log lines that name run %s", r.ID)}
		}
	}()

	req, op, err := p.requestOf(r, member)
	switch {
	case err != nil:
		return ans, err
	case req.Dry:
		return p.forecast(ctx, r, req, op)
	case req.Operation == groupresult.PatchStatus:
		return p.readPatches(ctx, r, req)
	}

	reading, err := p.read(ctx, r, req)
	// Who lists the only people who may request the command, so its output stays out of the group's table.
	return answer{verdict: reading.Verdict, results: reading.Results, guarded: len(op.Who) > 0}, err
}

// read runs a read-only command on one cluster of a group. It then adds to the verdict what the store knows, such as the cluster's open
// problems for `status`. The caller shows the verdict even if that addition fails.
func (p *Poller) read(ctx context.Context, r runs.Run, req model.Request) (reader.Result, error) {
	reading, err := p.Reader.Read(ctx, r, req)
	// Without a plan, there was nothing to do.
	if err != nil || reading.Run.Plan == nil {
		return reading, err
	}

	err = screens.Writer{Config: p.Config, Store: p.Store}.CompleteRow(ctx, reading.Run, reading.Results, &reading.Verdict)
	reading.Verdict.Screen = groupresult.ScreenToKeep(r, reading.Verdict.Screen)
	return reading, err
}

// requestOf parses the command that a run on a group has for one of its clusters, member. The config may have been reloaded since the run
// was requested.
func (p *Poller) requestOf(r runs.Run, member runs.Member) (model.Request, model.Operation, error) {
	cluster, ok := p.Config.Cluster(member.Cluster)
	if !ok {
		return model.Request{}, model.Operation{}, &model.Refusal{Text: "No longer in alsbot's config"}
	}

	req, op, err := planner.Parse(policy.CommandsOn(p.Config, p.Commands, cluster.Name), member.Command)
	req.Cluster = cluster.Name
	req.Definition = r.Request.Definition // The planner refuses a procedure whose definition changed.
	return req, op, err
}

// failure returns the verdict on a cluster that gave no answer to judge, because of err. run is the ID of the run on the group.
func failure(run string, err error) model.Verdict {
	verdict := model.Verdict{Outcome: model.Failed, Whole: true}
	verdict.Summary, verdict.Next = reach.Explain(err)
	if unreachable, ok := errors.AsType[*reach.UnreachableError](err); ok {
		verdict.Summary, verdict.Next = prose.Capitalized(unreachable.Clause), unreachable.NextStep(run)
	} else if nodeErr, ok := errors.AsType[*executor.Error](err); ok && nodeErr.Node != "" {
		verdict.Summary = reach.NodeName(nodeErr) + ": " + verdict.Summary
	}

	verdict.Summary = sentence(verdict.Summary)
	verdict.Next = verdict.Next.AsSentence()
	return verdict
}

// sentence adds a period to a text, unless the text already ends with one.
func sentence(text string) string { return strings.TrimSuffix(text, ".") + "." }

// row shortens one cluster's answer to its row in the table of a group's results. The row is small, because the run's record contains the
// rows of all clusters. Its field Whole is true if the row answers the question, so that nobody needs the cluster's detailed output.
func (a answer) row() *model.Verdict {
	verdict := a.verdict
	data := verdict.Data
	hasFigures := data.Roles != nil || data.Patches != nil || data.OS != nil || data.Maintenance != "" || data.Version != ""
	data.OS, data.Images = nil, nil // They have an entry for each node.
	if data.CVE != nil {
		hasFigures = namesEachNode(*data.CVE) && len(verdict.Summary) <= maxRow
		data.CVE = &model.CVEReading{ID: data.CVE.ID, Counts: data.CVE.Counts, RunsIn: data.CVE.RunsIn}
	}

	row := &model.Verdict{Outcome: model.Failed, Summary: printed.Printable(verdict.Summary, maxRow), Concern: verdict.Concern,
		Next: verdict.Next, Data: data, Whole: true}
	if verdict.Outcome != model.Succeeded {
		return row
	}

	row.Outcome = model.Succeeded
	row.Screen = verdict.Screen
	summarySaysAll := verdict.Whole && verdict.ReportForPeople() == ""
	row.Whole = hasFigures || summarySaysAll

	// A single short line of output replaces the summary, unless the verdict already has the whole answer or a warning.
	summaryMustStay := row.Whole || verdict.Whole || verdict.Concern
	if summaryMustStay || a.guarded {
		return row
	}
	if line := a.onlyLine(); line != "" {
		row.Summary = line
		row.Whole = true
	}
	return row
}

// namesEachNode reports whether the summary of a check for one CVE lets a reader tell the result of every node. reading.Nodes groups the
// nodes by their result. The summary names the nodes of a small group, but only counts those of a large one. If at most one group is
// counted, its nodes are all that aren't named.
func namesEachNode(reading model.CVEReading) bool {
	counted := 0
	for _, nodes := range reading.Nodes {
		if prose.AreCounted(nodes) {
			counted++
		}
	}
	return counted <= 1
}

// onlyLine returns the output in quotation marks if a single command printed a single short line, and otherwise "".
func (a answer) onlyLine() string {
	if len(a.results) != 1 {
		return ""
	}
	result := a.results[0]
	if len(result.Output) > maxOneLine || result.Cut {
		return ""
	}

	line := strings.TrimSpace(string(result.Output))
	if strings.ContainsAny(line, "\r\n") {
		return ""
	}
	return printed.Quotation(line, maxOneLine)
}

// details returns the full text of one cluster's answer within a group: what the command would have shown for this cluster alone.
func (a answer) details() []byte {
	verdict := a.verdict
	text := bytes.NewBufferString(verdict.Summary + "\n")
	for _, part := range []string{verdict.ReportForPeople(), verdict.Next.Specific().Text} {
		if part != "" {
			text.WriteString(strings.TrimRight(part, "\n") + "\n")
		}
	}

	if verdict.Whole && verdict.Outcome == model.Succeeded { // The verdict contains all that the output says.
		return text.Bytes()
	}

	for _, res := range a.results {
		if len(res.Output) == 0 {
			continue
		}

		output := res.Output
		if res.Cut { // The first line is incomplete, and masking wouldn't recognize half a secret.
			_, output, _ = bytes.Cut(output, []byte("\n"))
			output = append([]byte("[only the end of the output]\n"), output...)
		}
		fmt.Fprintf(text, "%q on %s:\n", res.Step, res.Node)
		for line := range bytes.Lines(output) { // The indentation keeps a node from printing a line that passes for a heading.
			fmt.Fprintf(text, "  %s\n", bytes.TrimRight(line, "\n"))
		}
	}

	return text.Bytes()
}
