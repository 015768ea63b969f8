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

// readPatches answers `patch status` for one cluster of a group. It reads the patches that wait for installation and, at the same time, all
// patches that the cluster knows. It needs both lists to find the installed patches, because older versions of kato, the command-line tool
// of ALS, don't mark those in the list of all patches.
func (p *Poller) readPatches(ctx context.Context, r runs.Run, req model.Request) (answer, error) {
	var known kato.PatchList
	var isListed bool
	var background errgroup.Group
	background.Go(func() error {
		known, isListed = p.knownPatches(ctx, r, req)
		return nil
	})

	waiting, err := p.read(ctx, r, req)
	_ = background.Wait() // Without the list of all patches, the table says "unknown".
	ans := answer{verdict: waiting.Verdict, results: waiting.Results}
	if err != nil {
		return ans, err
	}

	ans.installed = installed(known, waiting)
	// nil means unknown, and an empty list means none.
	if !isListed || ans.installed == nil {
		ans.installed = nil
		ans.verdict.Concern = true
		ans.verdict.Summary += " Which patches are installed is unknown."
	} else if len(ans.installed) > 0 {
		ans.verdict.Report += "installed: " + strings.Join(ans.installed, ", ") + "\n"
	}

	return ans, nil
}

// knownPatches runs `patch status --all` on an ALS cluster, and returns all patches that the cluster knows. ok is false if that fails.
// A failure isn't recorded, because the cluster's health depends only on the list of patches that wait for installation.
func (p *Poller) knownPatches(ctx context.Context, r runs.Run, req model.Request) (list kato.PatchList, ok bool) {
	req.Flags = map[string][]string{"all": {""}}
	c, plan, err := p.Planner.Build(ctx, runs.Run{ID: r.ID, By: r.By, Asked: r.Asked, Request: req, Effect: model.Read})
	if err != nil {
		return list, false
	}

	results, err := p.Reader.Prober.Probe(ctx, c, plan.Steps)
	if err != nil {
		return list, false
	}

	for i, result := range results {
		if !result.OK() || result.Cut {
			break
		}
		patches, err := kato.ReadPatches(result.Output)
		if err != nil {
			continue
		}

		// A further result comes from a second source. Some versions of kato print an empty list there, whatever they know.
		isSecondSource := i > 0
		if !isSecondSource || len(patches.Patches) > 0 {
			return patches, true
		}
	}

	return list, false
}

// installed works out which patches an ALS cluster has installed: all known patches, except those that wait for installation. waiting is
// the result of `patch status`. It returns nil if the list of waiting patches is uncertain or incomplete, or if the two lists contradict
// each other. An empty list means that no patch is installed.
func installed(known kato.PatchList, waiting reader.Result) []string {
	count := waiting.Verdict.Data.Patches
	if count == nil {
		return nil
	}
	namesAllWaiting := len(count.Names) >= count.Waiting
	if count.WhyUncertain != "" || !namesAllWaiting {
		return nil
	}

	names := []string{}
	for _, patch := range known.Patches {
		waits := slices.Contains(count.Names, patch.Name)
		if patch.Nodes && patch.Pending() != waits { // Nodes is true if kato says on which nodes the patch is.
			return nil
		}
		if !waits {
			names = append(names, printed.Printable(patch.Name, maxOneLine))
		}
	}

	return names
}
