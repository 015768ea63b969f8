package main

import (
	"context"
	"io"
	"slices"
	"strings"

	"alsbot/internal/planning/impact"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// warner prints the warnings of a run's plan, once for each run. The requester gets every warning that the approvers get.
type warner struct {
	out    io.Writer
	warned []string // warned contains the IDs of the runs whose request was shown.
	early  string   // early is the warning that was printed before any request was shown.
}

// update prints the warnings of a run that weren't printed yet, and is called each time the run is polled. In a change on a group of
// clusters, it also prints those of the cluster that waits for approval.
func (w *warner) update(ctx context.Context, client *botClient, r runs.Run) {
	for _, m := range r.Members {
		if m.State == runs.Awaiting && !slices.Contains(w.warned, m.Run) {
			w.showRequest(client, currentMember(ctx, client, r))
		}
	}
	w.showRequest(client, r)

	// A run that needs no approval has no request for approval that would show its warnings, but may still have a warning.
	hasWarned := w.early != "" || len(w.warned) > 0
	if warning := runview.Warning(r); warning != "" && !hasWarned {
		w.early = warning
		show(w.out, "Warning: "+warning)
	}
}

// showRequest prints what a run risks and the warnings of its checks, once, if the run waits for approval. It leaves out w.early,
// a warning that was printed before.
func (w *warner) showRequest(client *botClient, r runs.Run) {
	if r.State != runs.Awaiting || r.Plan == nil || slices.Contains(w.warned, r.ID) {
		return
	}

	w.warned = append(w.warned, r.ID)
	if risk := impact.Risk(r.Operation(), *r.Plan); risk != "" {
		show(w.out, risk)
	}

	for _, f := range r.Plan.Warnings() {
		if text := prose.Sentence(f.Text); text != w.early {
			client.advisor.showText(w.out, strings.TrimSpace("Warning: "+text+" "+f.Fix.Text))
		}
	}
}
