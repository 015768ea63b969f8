package groupread

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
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

// answer is all that one cluster has answered.
type answer struct {
	verdict   model.Verdict
	results   model.Results
	installed []string // see runs.Member.Installed
	guarded   bool     // Only some people may read the output, so it stays out of the row.
}

// ask asks one member of a run, and stores the details of its answer.
func (p *Poller) ask(ctx context.Context, r runs.Run, i int) arrival {
	a := arrival{index: i, member: r.Members[i], step: r.Steps[i]}
	a.step.Started = time.Now().UTC().Round(0)
	got, err := p.answerOf(ctx, r, a.member)
	if driver.WaitsForStore(err) || ctx.Err() != nil {
		a.err = errors.Join(err, ctx.Err())
		return a
	}
	if err != nil && got.verdict.Outcome == "" {
		got.verdict = failure(r.ID, err)
	}

	details := got.details()
	a.member.Verdict = got.row()
	a.member.Installed = got.installed
	a.step.Size = int64(len(details))
	a.step.Ended = time.Now().UTC().Round(0)
	if err == nil {
		a.step.Exit = new(0)
	} else {
		a.step.Trouble = a.member.Verdict.Summary
	}

	a.err = p.storeDetails(ctx, a.step.Blob, details)
	return a
}

// storeDetails replaces whatever an attempt before a restart has left in a blob.
func (p *Poller) storeDetails(ctx context.Context, blob string, details []byte) error {
	left, err := p.Store.BlobSize(ctx, blob)
	if err == nil && left > 0 {
		err = p.Store.DeleteBlob(ctx, blob)
	}
	if err != nil {
		return err
	}
	return p.Store.WriteBlob(ctx, blob, 0, details)
}

// answerOf runs a member's command. A panic fails only this cluster's row.
func (p *Poller) answerOf(ctx context.Context, r runs.Run, m runs.Member) (got answer, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			p.Log.Error("panic", "run", r.ID, "cluster", m.Cluster, "panic", cause, "stack", string(debug.Stack()))
			got, err = answer{}, &model.Refusal{Text: "alsbot stopped this read because of an internal error",
				Next: model.Advise("Report it with the log lines that name run %s", r.ID)}
		}
	}()

	req, op, err := p.requestOf(r, m)
	switch {
	case err != nil:
		return got, err
	case req.Dry:
		return p.forecast(ctx, r, req, op)
	case req.Operation == groupresult.PatchStatus:
		return p.readPatches(ctx, r, req)
	}

	reading, err := p.read(ctx, r, req)
	return answer{verdict: reading.Verdict, results: reading.Results, guarded: len(op.Who) > 0}, err
}

// read reads one cluster, and gives its verdict what the list of problems says.
func (p *Poller) read(ctx context.Context, r runs.Run, req model.Request) (reader.Result, error) {
	reading, err := p.Reader.Read(ctx, r, req)
	if err != nil || reading.Run.Plan == nil {
		return reading, err
	}

	err = screens.Writer{Config: p.Config, Store: p.Store}.CompleteRow(ctx, reading.Run, reading.Results, &reading.Verdict)
	reading.Verdict.Screen = groupresult.ScreenToKeep(r, reading.Verdict.Screen)
	return reading, err
}

// requestOf returns a member's request. The config may have been reloaded since the run was requested.
func (p *Poller) requestOf(r runs.Run, m runs.Member) (model.Request, model.Operation, error) {
	c, ok := p.Config.Cluster(m.Cluster)
	if !ok {
		return model.Request{}, model.Operation{}, &model.Refusal{Text: "No longer in alsbot's config"}
	}
	req, op, err := planner.Parse(policy.CommandsOn(p.Config, p.Commands, c.Name), m.Command)
	req.Cluster = c.Name
	req.Definition = r.Request.Definition // The planner refuses a procedure whose definition has changed.
	return req, op, err
}

// failure returns the verdict on a cluster that gave no answer to judge.
func failure(run string, err error) model.Verdict {
	v := model.Verdict{Outcome: model.Failed, Whole: true}
	v.Summary, v.Next = reach.Explain(err)
	if away, ok := errors.AsType[*reach.UnreachableError](err); ok {
		v.Summary, v.Next = prose.Capitalized(away.Clause), away.NextStep(run)
	} else if node, ok := errors.AsType[*executor.Error](err); ok && node.Node != "" {
		v.Summary = reach.NodeName(node) + ": " + v.Summary
	}
	v.Summary = sentence(v.Summary)
	v.Next = v.Next.AsSentence()
	return v
}

func sentence(text string) string { return strings.TrimSuffix(text, ".") + "." }

// row returns the part of a verdict that the run's record keeps, which has to hold those of all clusters. Whole is true if the row
// answers the question without the details.
func (a answer) row() *model.Verdict {
	v := a.verdict
	d := v.Data
	hasFigures := d.Roles != nil || d.Patches != nil || d.OS != nil || d.Maintenance != "" || d.Version != ""
	d.OS = nil // It has an entry for each node.
	if d.CVE != nil {
		hasFigures = namesEachNode(*d.CVE) && len(v.Summary) <= maxRow
		d.CVE = &model.CVEReading{ID: d.CVE.ID, Counts: d.CVE.Counts, RunsIn: d.CVE.RunsIn}
	}

	row := &model.Verdict{Outcome: model.Failed, Summary: printed.Printable(v.Summary, maxRow), Concern: v.Concern, Next: v.Next,
		Data: d, Whole: true}
	if v.Outcome != model.Succeeded {
		return row
	}

	row.Outcome = model.Succeeded
	row.Screen = v.Screen
	row.Whole = hasFigures || v.Whole && v.ReportForPeople() == ""

	// A single short line of output replaces the summary, unless the verdict already has the whole answer or a warning.
	if line := a.onlyLine(); !row.Whole && !v.Whole && !v.Concern && !a.guarded && line != "" {
		row.Summary = line
		row.Whole = true
	}

	return row
}

// namesEachNode reports whether a reading's summary leaves no doubt about any node: it names the nodes of all answers but one.
func namesEachNode(reading model.CVEReading) bool {
	counted := 0
	for _, nodes := range reading.Nodes {
		if prose.AreCounted(nodes) {
			counted++
		}
	}
	return counted <= 1
}

// onlyLine returns the output in quotation marks if a single command has printed a single short line, and otherwise "".
func (a answer) onlyLine() string {
	if len(a.results) != 1 || len(a.results[0].Output) > maxOneLine || a.results[0].Cut {
		return ""
	}
	line := strings.TrimSpace(string(a.results[0].Output))
	if strings.ContainsAny(line, "\r\n") {
		return ""
	}
	return printed.Quotation(line, maxOneLine)
}

// details returns what a read of this cluster alone would have shown.
func (a answer) details() []byte {
	v := a.verdict
	text := bytes.NewBufferString(v.Summary + "\n")
	for _, part := range []string{v.ReportForPeople(), v.Next.Specific().Text} {
		if part != "" {
			text.WriteString(strings.TrimRight(part, "\n") + "\n")
		}
	}

	if v.Whole && v.Outcome == model.Succeeded { // The verdict has all that the output says.
		return text.Bytes()
	}

	for _, res := range slices.DeleteFunc(slices.Clone(a.results), func(res model.Result) bool { return len(res.Output) == 0 }) {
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
