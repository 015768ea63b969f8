// Package promotion carries patches and package versions from one cluster to the next. It finds what the run in --like proved
// and what passed on the cluster in --tested-on. It says where else a request's patches are installed, and
// chooses the clusters that can get the same. It only reads the store.
package promotion

import (
	"context"
	"fmt"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/store"
)

// Finder answers the questions about other clusters' patches.
type Finder struct {
	Config *config.Config
	Store  store.Store
	Rights *access.Rights
	// Commands is needed only to suggest the next cluster.
	Commands model.Catalogue
}

// Check refuses a new run whose --like or --tested-on can't work, on its cluster or on a member of its group. These flags limit a patch to
// what an earlier run installed, or to what a staging cluster runs. commands returns the catalog with which a member's command is parsed.
func (f Finder) Check(ctx context.Context, r runs.Run, commands func(cluster string) model.Catalogue) error {
	promotionFlags := []string{model.FlagLike, model.FlagTestedOn, model.FlagTestedFor, model.FlagWithUntestable}
	if !slices.ContainsFunc(promotionFlags, r.Request.Has) {
		return nil
	}

	if !r.OnGroup() {
		if err := f.CheckTested(ctx, r); err != nil {
			return err
		}
		_, err := f.Proof(ctx, r)
		return err
	}

	for _, member := range r.Members {
		req, err := grammar.Parse(member.Command, commands(member.Cluster))
		if err != nil {
			return err
		}
		if err := f.Check(ctx, runs.Run{By: r.By, Request: req}, commands); err != nil {
			return err
		}
	}

	return nil
}

// Proof returns the versions that a request with --like may install: those that the named earlier run installed and verified.
// It returns nil without that flag. A run that is planned again keeps its proof, even after retention removed the earlier run.
// No refusal names the earlier run's cluster, because the readers of the request's channel may not be allowed to see it.
func (f Finder) Proof(ctx context.Context, r runs.Run) (*model.Proof, error) {
	if !ops.InstallsSoftware(r.Request) || !r.Request.Has(model.FlagLike) {
		return nil, nil
	}

	id := r.Request.Flag(model.FlagLike)
	if len(r.Request.Args) > 0 || r.Request.Has("all") {
		return nil, refuse(model.Advise("Leave out either --like, or the names and --all"), "--like takes exactly what run %s installed", id)
	}

	var earlier runs.Run
	var kept bool
	err := f.Store.View(ctx, func(tx store.Tx) (err error) {
		if earlier, kept, err = runs.Get(tx, id); err != nil || !kept {
			return err
		}
		earlier, err = completingRetry(tx, earlier)
		return err
	})
	if err != nil {
		return nil, err
	}

	proof := r.Cluster.Like
	// The run is being planned for the first time.
	if proof == nil {
		if err := f.requireVisible(ctx, r.By, id, earlier, kept); err != nil {
			return nil, err
		}
		proved, err := proofForRequest(r.Request, earlier)
		if err != nil {
			return nil, err
		}
		proof = &proved
	}

	if !kept {
		return proof, nil
	}
	return proof, f.requireStillInstalled(ctx, earlier, *proof)
}

// completingRetry takes a host-by-host patch that stopped halfway, and returns the later retry that finished its work. So --like can name
// either run. For any other run, or if no retry finished the work, it returns the given run.
func completingRetry(tx store.Tx, stopped runs.Run) (runs.Run, error) {
	endedBadly := stopped.State.Final() && stopped.State != runs.Succeeded
	isRoll := stopped.Plan != nil && stopped.Plan.Roll != nil
	if !endedBadly || !isRoll {
		return stopped, nil
	}

	var laterSuccesses []string // The newest comes first.
	err := runs.LatestSince(tx, stopped.Request.Cluster, stopped.Asked, runs.Head, func(head runs.Run) bool {
		if head.State == runs.Succeeded && head.Request.Operation == stopped.Request.Operation {
			laterSuccesses = append(laterSuccesses, head.ID)
		}
		return true
	})
	if err != nil {
		return runs.Run{}, err
	}

	for _, id := range slices.Backward(laterSuccesses) {
		retry, _, err := runs.Get(tx, id)
		if err != nil {
			return runs.Run{}, err
		}
		continued, err := runs.Continued(tx, retry)
		if err != nil {
			return runs.Run{}, err
		}

		_, isProved := report.Proved(retry)
		continuesStopped := slices.ContainsFunc(continued, func(r runs.Run) bool { return r.ID == stopped.ID })
		if isProved && continuesStopped {
			return retry, nil
		}
	}

	return stopped, nil
}

// requireVisible refuses the earlier run with an ID unless it is stored (kept) and the person may see it. Both refusals are the same, so
// that nobody learns of a hidden run.
func (f Finder) requireVisible(ctx context.Context, by runs.Principal, id string, earlier runs.Run, kept bool) error {
	visible, err := f.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return err
	}
	if kept && f.Rights.ShowsRun(visible, earlier) {
		return nil
	}
	return refuse(model.Advise("Old runs are removed. To see the latest, type %s", model.Typed("runs")), "There is no run %s", model.Code(id))
}

// proofForRequest returns the versions that an earlier run installed and verified, for a request that names this run with --like.
// The error is a refusal that says why the request can't use that run.
func proofForRequest(req model.Request, earlier runs.Run) (model.Proof, error) {
	proof, isProved := report.Proved(earlier)
	id := earlier.ID
	show := model.Typed("run " + earlier.ID)
	nameAnother := model.Advise("Name a run of %s that has succeeded. To see the latest runs, type %s",
		model.Code(req.Operation), model.Typed("runs"))
	isProcedure := earlier.Request.Definition != ""

	switch {
	case earlier.OnGroup():
		return proof, refuse(model.Advise("Name the run of one cluster. To list them, type %s", show), "Run %s was for a group of clusters", id)
	case earlier.Request.Operation != req.Operation || isProcedure:
		return proof, refuse(nameAnother, "Run %s was %s, and this is %s", id, model.Code(earlier.Request.Operation),
			model.Code(req.Operation))
	case !earlier.State.Final():
		return proof, refuse(model.Advise("Wait until it has succeeded. To see its state, type %s", show), "Run %s hasn't ended yet", id)
	case earlier.State != runs.Succeeded:
		return proof, refuse(model.Advise("Name a run that has. To see how this one ended, type %s", show), "Run %s hasn't succeeded", id)
	case !isProved:
		return proof, refuse(nameAnother, "Run %s installed nothing", id)
	}

	return proof, nil
}

// requireStillInstalled refuses a request with --like if somebody has since reverted software that the earlier run installed.
// They may have had a reason. proof lists that software.
func (f Finder) requireStillInstalled(ctx context.Context, earlier runs.Run, proof model.Proof) error {
	return f.Store.View(ctx, func(tx store.Tx) error {
		reverted, err := report.Reverted(tx, earlier, proof)
		if err != nil || len(reverted) == 0 {
			return err
		}
		return refuse(model.Advise("Find out why. Then install it there again, or leave out --like"),
			"Since run %s, %s has been reverted or is missing on a node of that run's cluster", earlier.ID, prose.UpToThree(reverted))
	})
}

// refuse returns a refusal with a formatted text, and with the next step for the person.
func refuse(next model.Advice, format string, args ...any) error {
	return &model.Refusal{Text: fmt.Sprintf(format, args...), Next: next}
}
