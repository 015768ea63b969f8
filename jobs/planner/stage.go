package planner

import (
	"context"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/store"
)

// AddStage sets c.Stage for a run whose answer may offer updates to a person. The stage says which versions run on the cluster's staging,
// which is the cluster that tests updates first. A scheduled run needs no stage, because its answer offers the schedule instead.
func (p *Planner) AddStage(ctx context.Context, r runs.Run, c *model.Cluster) error {
	if !osupdates.NeedsStage(r.Request) || c.Scheduled {
		return nil
	}

	p.findStages.Do(func() { p.stages = configured.Stages(p.Config) })
	stage := new(p.stages[c.Name])
	c.Stage = stage
	// Without a test, the cluster has no staging.
	if stage.Test == nil {
		return nil
	}

	staging, _ := p.Config.Cluster(stage.Test.On)
	visible, _ := p.Rights.SeenByViewersOf(ctx, c.Name, access.Clusters{staging}) // After a failed lookup, staging is hidden.
	stage.Test = &model.Tested{On: staging.Name, Hidden: len(visible) == 0}
	return p.Store.View(ctx, func(tx store.Tx) error {
		return p.Promotions().AddTrials(tx, stage.Test, versionage.Packages, time.Now(), versionage.AnyNode)
	})
}
