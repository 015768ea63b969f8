// Package promotion carries patches and package versions from one cluster to the next. It finds what the run in --like has proved
// and what has passed on the cluster in --tested-on. It says where else a request's patches are installed, and
// chooses the clusters that can get the same. It only reads the store.
package promotion

import (
	"cmp"
	"context"
	"errors"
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

// Check refuses a new run whose --like or --tested-on can't work, on its cluster or on a member of its group.
func (f Finder) Check(ctx context.Context, r runs.Run, commands func(cluster string) model.Catalogue) error {
	if !slices.ContainsFunc([]string{model.FlagLike, model.FlagTestedOn, model.FlagTestedFor, model.FlagWithUntestable}, r.Request.Has) {
		return nil
	}

	if !r.OnGroup() {
		_, err := f.Proof(ctx, r)
		return cmp.Or(f.CheckTested(ctx, r), err)
	}

	for _, m := range r.Members {
		req, err := grammar.Parse(m.Command, commands(m.Cluster))
		if err == nil {
			err = f.Check(ctx, runs.Run{By: r.By, Request: req}, commands)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// Proof returns what the run that a request names with --like has proved; nil without that flag. A run that is planned again keeps
// its proof, even after retention has removed the earlier run. No refusal names the earlier run's cluster, because the readers of
// the request's channel may not be allowed to see it.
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
		earlier, kept, err = runs.Get(tx, id)
		if kept && err == nil {
			earlier, err = completedBy(tx, earlier)
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	proof := r.Cluster.Like
	if proof == nil {
		if err := f.requireVisible(ctx, r.By, id, earlier, kept); err != nil {
			return nil, err
		}
		proved, err := provedFor(r.Request, earlier)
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

// completedBy returns the retry that has completed a roll which had stopped. For any other run, it returns that run.
func completedBy(tx store.Tx, stopped runs.Run) (runs.Run, error) {
	if !stopped.State.Final() || stopped.State == runs.Succeeded || stopped.Plan == nil || stopped.Plan.Roll == nil {
		return stopped, nil
	}

	var later []string
	err := runs.LatestSince(tx, stopped.Request.Cluster, stopped.Asked, runs.Head, func(h runs.Run) bool {
		if h.State == runs.Succeeded && h.Request.Operation == stopped.Request.Operation {
			later = append(later, h.ID)
		}
		return true
	})

	for _, id := range slices.Backward(later) {
		retry, _, unread := runs.Get(tx, id)
		continued, unreadBefore := runs.Continued(tx, retry)
		err = errors.Join(err, unread, unreadBefore)
		_, proves := report.Proved(retry)
		if proves && slices.ContainsFunc(continued, func(r runs.Run) bool { return r.ID == stopped.ID }) {
			return retry, err
		}
	}

	return stopped, err
}

// requireVisible gives the same refusal for a run that the store lacks and for one that the person may not see.
func (f Finder) requireVisible(ctx context.Context, by runs.Principal, id string, earlier runs.Run, kept bool) error {
	seen, err := f.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil || kept && f.Rights.ShowsRun(seen, earlier) {
		return err
	}
	return refuse(model.Advise("Old runs are removed. To see the latest, type %s", model.Typed("runs")), "There is no run %s", model.Code(id))
}

// provedFor returns what an earlier run has proved, or says why a request can't use it.
func provedFor(req model.Request, earlier runs.Run) (model.Proof, error) {
	proof, ok := report.Proved(earlier)
	id := earlier.ID
	show := model.Typed("run " + earlier.ID)
	other := model.Advise("Name a run of %s that has succeeded. To see the latest runs, type %s", model.Code(req.Operation), model.Typed("runs"))

	switch {
	case earlier.OnGroup():
		return proof, refuse(model.Advise("Name the run of one cluster. To list them, type %s", show), "Run %s was for a group of clusters", id)
	case earlier.Request.Operation != req.Operation || earlier.Request.Definition != "": // Only a procedure has a definition.
		return proof, refuse(other, "Run %s was %s, and this is %s", id, model.Code(earlier.Request.Operation), model.Code(req.Operation))
	case !earlier.State.Final():
		return proof, refuse(model.Advise("Wait until it has succeeded. To see its state, type %s", show), "Run %s hasn't ended yet", id)
	case earlier.State != runs.Succeeded:
		return proof, refuse(model.Advise("Name a run that has. To see how this one ended, type %s", show), "Run %s hasn't succeeded", id)
	case !ok:
		return proof, refuse(other, "Run %s installed nothing", id)
	}

	return proof, nil
}

// requireStillInstalled refuses a proof that somebody has taken back, because they may have had a reason.
func (f Finder) requireStillInstalled(ctx context.Context, earlier runs.Run, proof model.Proof) error {
	return f.Store.View(ctx, func(tx store.Tx) error {
		gone, err := report.Reverted(tx, earlier, proof)
		if err != nil || len(gone) == 0 {
			return err
		}
		return refuse(model.Advise("Find out why. Then install it there again, or leave out --like"),
			"Since run %s, %s has been reverted or is missing on a node of that run's cluster", earlier.ID, prose.UpToThree(gone))
	})
}

func refuse(next model.Advice, format string, args ...any) error {
	return &model.Refusal{Text: fmt.Sprintf(format, args...), Next: next}
}
