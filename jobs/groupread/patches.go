package groupread

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/jobs/reader"
)

// WithoutTableFlags returns a group's request as its clusters get it. The only flag of `patch status`, --all, concerns the table of
// patches, and plain hosts would refuse it.
func WithoutTableFlags(req model.Request) model.Request {
	if req.Operation == groupresult.PatchStatus {
		req.Flags = nil
	}
	return req
}

// readPatches reads the waiting patches of a cluster and, at the same time, all that it knows. It takes both lists, because older
// versions of kato don't say in the list of all patches which are installed.
func (p *Poller) readPatches(ctx context.Context, r runs.Run, req model.Request) (answer, error) {
	var known kato.PatchList
	var listed bool
	var both errgroup.Group
	both.Go(func() error {
		known, listed = p.knownPatches(ctx, r, req)
		return nil
	})

	waiting, err := p.read(ctx, r, req)
	_ = both.Wait() // Without the list of all patches, the table says "unknown".
	got := answer{verdict: waiting.Verdict, results: waiting.Results}
	if err != nil {
		return got, err
	}

	got.installed = installed(known, waiting)
	if !listed || got.installed == nil {
		got.installed = nil
		got.verdict.Concern = true
		got.verdict.Summary += " Which patches are installed is unknown."
	} else if len(got.installed) > 0 {
		got.verdict.Report += "installed: " + strings.Join(got.installed, ", ") + "\n"
	}

	return got, nil
}

// knownPatches returns the list of `patch status --all`. A failure isn't recorded, because the cluster's health depends only on the
// list of waiting patches.
func (p *Poller) knownPatches(ctx context.Context, r runs.Run, req model.Request) (list kato.PatchList, ok bool) {
	req.Flags = map[string][]string{"all": {""}}
	c, plan, err := p.Planner.Build(ctx, runs.Run{ID: r.ID, By: r.By, Asked: r.Asked, Request: req, Effect: model.Read})
	if err != nil {
		return list, false
	}

	seen, err := p.Reader.Prober.Probe(ctx, c, plan.Steps)
	for i, res := range seen {
		if err != nil || !res.OK() || res.Cut {
			break
		}
		// A further result comes from a second source. Some versions of kato print an empty list there, whatever they know.
		if list, unread := kato.ReadPatches(res.Output); unread == nil && (i == 0 || len(list.Patches) > 0) {
			return list, true
		}
	}

	return list, false
}

// installed returns the known patches that don't wait. It returns nil if the two lists don't allow that conclusion.
func installed(known kato.PatchList, waiting reader.Result) []string {
	count := waiting.Verdict.Data.Patches
	if count == nil || count.WhyUncertain != "" || len(count.Names) < count.Waiting {
		return nil
	}

	names := []string{}
	for _, patch := range known.Patches {
		switch waits := slices.Contains(count.Names, patch.Name); {
		case patch.Nodes && patch.Pending() != waits: // The lists contradict each other.
			return nil
		case !waits:
			names = append(names, printed.Printable(patch.Name, maxOneLine))
		}
	}

	return names
}
