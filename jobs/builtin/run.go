package builtin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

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

// VisibleRun returns a run and its approval to a person who may see its cluster. Others are told that there is no such run.
func (h *Handler) VisibleRun(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error) {
	r, a, err := h.Ledger.Load(ctx, id)
	if err != nil {
		return r, a, err
	}

	if reply.ForAllClusters(r.Request) || r.OnGroup() {
		var seen access.Clusters
		seen, err = h.Rights.Visible(ctx, by, access.AllClusters)
		if err == nil && !h.Rights.ShowsRun(seen, r) {
			err = &runs.NotFoundError{ID: id}
		}
	} else {
		err = h.Rights.RequireRole(ctx, by, reply.Viewer, r.Request.Cluster)
		if access.IsHidden(err) {
			err = &runs.NotFoundError{ID: id}
		}
	}
	if err != nil {
		return runs.Run{}, nil, err
	}

	return r, a, nil
}

// namedRun is VisibleRun for the run that a command names. If the command also names a cluster or a group, the run must belong to it.
func (c call) namedRun(ctx context.Context) (runs.Run, *runs.Approval, error) {
	r, a, err := c.VisibleRun(ctx, c.By, c.req.Arg(0))
	own := cmp.Or(r.Request.Cluster, r.Request.Group)
	if named := c.named(); err == nil && named != "" && own != "" && named != own && (r.OnGroup() || !c.filter()(r)) {
		err = &model.Refusal{Text: fmt.Sprintf("Run %s belongs to @%s, not to @%s. Nothing changed", r.ID, own, named),
			Next: model.Advise("If you mean this run, leave out @%s", named)}
	}
	return r, a, err
}

func (c call) showRun(ctx context.Context) (reply.Answer, error) {
	r, a, err := c.namedRun(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	r = c.readable(ctx, r)
	waits, err := c.Queues.Waiting(ctx, r.ID)
	others, unread := promotion.Finder{Config: c.Config, Store: c.Store, Rights: c.Rights, Commands: c.Commands}.Of(ctx, r)
	if unread != nil { // The record says so, and is shown anyway.
		c.Log.Warn("reading which patches the other clusters have", "run", r.ID, "error", unread)
	}

	ans := reply.Answer{}
	if c.By.Source == runs.FromSlack { // On the command line, programs expect the record on the first line.
		ans.Text = resultLine(r, a)
	}

	if r.Plan != nil && r.State != runs.Awaiting && !c.req.Has("scripts") { // Approvers always see the whole plan.
		if brief := r.Plan.WithoutScripts(); brief.Whole() != r.Plan.Whole() {
			r.Plan = &brief
			ans.Small = fmt.Sprintf("To read the plan's scripts too, type `run %s --scripts`.", r.ID)
		}
	}

	if err == nil && r.Request.Has(model.FlagBreakGlass) {
		err = c.Store.View(ctx, func(tx store.Tx) (err error) {
			r.Next, err = report.NextWithReview(tx, c.Config, r)
			return err
		})
	}

	var releases model.Advice
	if err == nil && r.Unfinished() {
		err = c.Store.View(ctx, func(tx store.Tx) (err error) {
			releases, err = runview.WhatAcknowledgingReleases(tx, r)
			return err
		})
	}

	ans.Pre = describeRun(r, a, waits, others.Elsewhere, releases.Text)
	return ans, err
}

// maxOutputShown is how much output fits into an answer, in bytes.
const maxOutputShown = 6000

// mayRead refuses the output of a read to a person who may not request that read. Local users are exempt, because `alsbot output`
// prints it for them anyway.
func (h *Handler) mayRead(ctx context.Context, by runs.Principal, r runs.Run) error {
	op, isKnown := h.Commands.Find(r.Request.Operation)
	isOwn := h.Rights.SamePerson(by, r.By) && !op.Confidential
	if r.Effect != model.Read || by.Source == runs.FromLocal || isOwn || reply.ForAllClusters(r.Request) {
		return nil
	}

	clusters := []string{r.Request.Cluster}
	if r.OnGroup() {
		clusters = nil
		for _, m := range r.Members {
			c, _ := h.Config.Cluster(m.Cluster) // The cluster may have been renamed.
			clusters = append(clusters, cmp.Or(c.Name, m.Cluster))
		}
	}

	for _, cluster := range clusters {
		if !isKnown { // The operation is gone, so its access rules are unknown.
			return h.Rights.RequireRole(ctx, by, reply.Operator, cluster)
		}
		r.Request.Cluster = cluster
		if err := h.Rights.Authorize(ctx, by, op, r.Request); err != nil {
			return err
		}
	}
	return nil
}

// readable returns a run with masked secrets, and without the answer of a read that the person may not request.
func (c call) readable(ctx context.Context, r runs.Run) runs.Run {
	if r.Verdict != nil && c.mayRead(ctx, c.By, r) != nil {
		r.Verdict = &model.Verdict{Outcome: r.Verdict.Outcome, Summary: "Only those who may request this command can see its answer."}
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

func (c call) showOutput(ctx context.Context) (reply.Answer, error) {
	r, _, err := c.namedRun(ctx)
	if err == nil {
		err = c.mayRead(ctx, c.By, r)
	}
	if err != nil {
		return reply.Answer{}, err
	}
	if r.IsSequence() {
		return outputOfSequence(r), nil
	}

	out, size, whole, err := c.Outputs.Excerpt(ctx, r.ID, maxOutputShown)
	if err != nil {
		return reply.Answer{}, err
	}
	if size == 0 {
		return reply.Answer{Text: fmt.Sprintf("Run %s has printed nothing. To see its state, type `run %s`.", r.ID, r.ID)}, nil
	}

	if !c.Config.HasProcedure(r.Request.Operation) {
		out = []byte(mask.NewCleaner(c.Config.Secrets()...).Secrets(string(out)))
	}

	var says []string
	if c.By.Source != runs.FromLocal { // On the command line, programs read the output, so it gets no title.
		says = append(says, r.OutputTitle()+".")
		out = []byte(printed.WithoutDpkgProgress(string(out)))
	}

	if !whole {
		says = append(says, fmt.Sprintf("Long output is cut: only its end is shown. "+
			"To see all %d bytes, run `alsbot output %s` on the alsbot host.", size, r.ID))
	}
	return reply.Answer{Text: strings.Join(says, " "), Pre: string(out)}, nil
}
