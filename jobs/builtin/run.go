package builtin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/present/mask"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/jobs/access"
	"alsbot/jobs/promotion"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// runParam is the parameter of commands that name a run.
var runParam = []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesRun, Help: "the ID of a run, as `runs` shows it"}}

var runCommand = definition{reply: call.showRun, effect: model.Read, op: model.Operation{
	Name:    "run",
	Summary: "show one run: its requester, approvers, plan, steps and outcome",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 20, Text: "show one run"},
	Detail: "On a terminal, `alsbot run ID` follows a run that is at work to its end, and exits with its status. " +
		"In a pipe, add --wait for that. With --wait=false, it only prints the record.",
	Example: "run k3v9t2",
	Params:  runParam,
	Flags:   []model.Flag{{Name: "scripts", Help: "show the text of each script in the plan"}},
}}

var outputCommand = definition{reply: call.showOutput, effect: model.Read, op: model.Operation{
	Name:    "output",
	Summary: "show a run's output",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 30, Text: "what a run printed"},
	Example: "output k3v9t2",
	Params:  runParam,
}}

const maxRows = 20 // rows of a list

// VisibleRun returns a run and its approval to a person who may see its cluster. For others, the error says that there is no such run.
func (h *Handler) VisibleRun(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error) {
	r, approval, err := h.Ledger.Load(ctx, id)
	if err != nil {
		return r, approval, err
	}

	if reply.ForAllClusters(r.Request) || r.OnGroup() {
		visible, err := h.Rights.Visible(ctx, by, access.AllClusters)
		if err != nil {
			return runs.Run{}, nil, err
		}
		if !h.Rights.ShowsRun(visible, r) {
			return runs.Run{}, nil, &runs.NotFoundError{ID: id}
		}
		return r, approval, nil
	}

	err = h.Rights.RequireRole(ctx, by, reply.Viewer, r.Request.Cluster)
	if access.IsHidden(err) {
		return runs.Run{}, nil, &runs.NotFoundError{ID: id}
	}
	if err != nil {
		return runs.Run{}, nil, err
	}
	return r, approval, nil
}

// namedRun returns the run whose ID is the command's first argument, with its approval, if the person may see it. If the command also names
// a cluster or a group, the run must belong to it.
func (c call) namedRun(ctx context.Context) (runs.Run, *runs.Approval, error) {
	r, approval, err := c.VisibleRun(ctx, c.By, c.req.Arg(0))
	if err != nil {
		return r, approval, err
	}

	named := c.named()
	target := cmp.Or(r.Request.Cluster, r.Request.Group)
	if named == "" || target == "" || named == target {
		return r, approval, nil
	}

	// A run on one cluster also belongs to the groups of that cluster. A run on a group belongs only to that group.
	concernsNamed := c.filter()
	if !r.OnGroup() && concernsNamed(r) {
		return r, approval, nil
	}
	return r, approval, &model.Refusal{Text: fmt.Sprintf("Run %s belongs to @%s, not to @%s. Nothing changed", r.ID, target, named),
		Next: model.Advise("If you mean this run, leave out @%s", named)}
}

// showRun answers `run ID` with the record of the run.
func (c call) showRun(ctx context.Context) (reply.Answer, error) {
	r, approval, err := c.namedRun(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	r = c.readable(ctx, r)

	waits, err := c.Queues.Waiting(ctx, r.ID)
	if err != nil {
		return reply.Answer{}, err
	}
	others, err := promotion.Finder{Config: c.Config, Store: c.Store, Rights: c.Rights, Commands: c.Commands}.Of(ctx, r)
	if err != nil { // The record is shown anyway, and says that the other clusters couldn't be read.
		c.Log.Warn("reading which patches the other clusters have", "run", r.ID, "error", err)
	}

	ans := reply.Answer{}
	if c.By.Source == runs.FromSlack { // On the command line, programs expect the record on the first line.
		ans.Text = resultLine(r, approval)
	}

	showsScripts := r.State == runs.Awaiting || c.req.Has("scripts") // Approvers always see the whole plan.
	if r.Plan != nil && !showsScripts {
		if brief := r.Plan.WithoutScripts(); brief.Whole() != r.Plan.Whole() {
			r.Plan = &brief
			ans.Small = fmt.Sprintf("To read the plan's scripts too, type `run %s --scripts`.", r.ID)
		}
	}

	// The run skipped approval, so its next step may be a review.
	if r.Request.Has(model.FlagBreakGlass) {
		err := c.Store.View(ctx, func(tx store.Tx) (err error) {
			r.Next, err = report.NextWithReview(tx, c.Config, r)
			return err
		})
		if err != nil {
			return reply.Answer{}, err
		}
	}

	var releases model.Advice
	// The run may have left a partial change. The record warns of what `acknowledge` would release.
	if r.Unfinished() {
		err := c.Store.View(ctx, func(tx store.Tx) (err error) {
			releases, err = runview.WhatAcknowledgingReleases(tx, r)
			return err
		})
		if err != nil {
			return reply.Answer{}, err
		}
	}

	// Whoever asks for a request that waits for approval or for its time, or for the scripts, wants to read the plan.
	isDue := !r.State.Final() && !time.Now().Before(r.At)
	if isDue && !showsScripts {
		ans.AtWork = r.ID
	}

	// Slack shows only the beginning of a long record, and the steps of many hosts would push the outcome out of it.
	isCondensed := c.By.Source == runs.FromSlack && r.Cluster.IsLarge()
	ans.Pre = describeRun(r, approval, waits, others.Elsewhere, releases.Text, isCondensed)
	return ans, nil
}

// maxOutputShown is how much output fits into an answer, in bytes.
const maxOutputShown = 6000

// authorizeOutput returns an error if a person may not see the output of a read-only command, because they may not request that command.
// Requesters may see their own output, unless the operation is confidential, as logs are. Users on the alsbot host are exempt, because
// `alsbot output` prints the output for them anyway.
func (h *Handler) authorizeOutput(ctx context.Context, by runs.Principal, r runs.Run) error {
	if r.Effect != model.Read || reply.ForAllClusters(r.Request) {
		return nil
	}
	op, isKnown := h.Commands.Find(r.Request.Operation)
	maySeeAsRequester := h.Rights.SamePerson(by, r.By) && !op.Confidential
	if by.Source == runs.FromLocal || maySeeAsRequester {
		return nil
	}

	clusters := []string{r.Request.Cluster}
	if r.OnGroup() {
		clusters = nil
		for _, member := range r.Members {
			present, _ := h.Config.Cluster(member.Cluster) // The cluster may have been renamed.
			clusters = append(clusters, cmp.Or(present.Name, member.Cluster))
		}
	}

	for _, cluster := range clusters {
		var err error
		if isKnown {
			r.Request.Cluster = cluster
			err = h.Rights.Authorize(ctx, by, op, r.Request)
		} else { // The operation is gone, so its access rules are unknown.
			err = h.Rights.RequireRole(ctx, by, reply.Operator, cluster)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readable returns a run as the person may see it. If it is a read-only command that they may not request, its answer is removed.
// Secrets are masked, except in the run of a procedure, which is a command that the config defines.
func (c call) readable(ctx context.Context, r runs.Run) runs.Run {
	if r.Verdict != nil && c.authorizeOutput(ctx, c.By, r) != nil {
		r.Verdict = &model.Verdict{Outcome: r.Verdict.Outcome, Summary: "Only those who may request this command can see its answer."}
		r.Next = model.Advice{} // The offered commands may repeat a part of the answer.
		r.Members = slices.Clone(r.Members)
		for i := range r.Members {
			r.Members[i].Verdict = nil
		}
	}

	if c.Config.HasProcedure(r.Request.Operation) {
		return r
	}
	return mask.NewCleaner(c.Config.Secrets()...).Run(r)
}

// showOutput answers `output ID` with the end of what the run printed.
func (c call) showOutput(ctx context.Context) (reply.Answer, error) {
	r, _, err := c.namedRun(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	if err := c.authorizeOutput(ctx, c.By, r); err != nil {
		return reply.Answer{}, err
	}
	if r.IsSequence() {
		return outputOfSequence(r), nil
	}

	out, size, isWhole, err := c.Outputs.Excerpt(ctx, r.ID, maxOutputShown)
	if err != nil {
		return reply.Answer{}, err
	}
	if size == 0 {
		return reply.Answer{Text: fmt.Sprintf("Run %s has printed nothing. To see its state, type `run %s`.", r.ID, r.ID)}, nil
	}

	if !c.Config.HasProcedure(r.Request.Operation) {
		out = []byte(mask.NewCleaner(c.Config.Secrets()...).Secrets(string(out)))
	}

	var sentences []string
	if c.By.Source != runs.FromLocal { // On the command line, programs read the output, so it gets no title.
		sentences = append(sentences, r.OutputTitle()+".")
		out = []byte(printed.WithoutDpkgProgress(string(out)))
	}

	if !isWhole {
		sentences = append(sentences, fmt.Sprintf("Long output is cut: only its end is shown. "+
			"To see all %d bytes, run `alsbot output %s` on the alsbot host.", size, r.ID))
	}
	return reply.Answer{Text: strings.Join(sentences, " "), Pre: string(out)}, nil
}
