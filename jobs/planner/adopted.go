package planner

import (
	"context"
	"fmt"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reach"
)

// This file guards the files that `alsbot recover` has adopted. Anybody who can write to their location may have planted them.

// loadsBackups reports whether an operation may run what a backup contains.
func loadsBackups(op model.Operation) bool {
	isProcedure := op.Definition != "" // A procedure may both load a file and produce one.
	return op.Archives && (isProcedure || (op.Purpose != model.KeepsBackups && op.Purpose != model.TakesBackup))
}

// WithEffectOfBackup returns a new run with the effect that follows from its backup. One that loads an adopted file is approved like
// a restore.
func (p *Planner) WithEffectOfBackup(ctx context.Context, r runs.Run) runs.Run {
	r = p.withoutOwnHost(ctx, r)
	op := p.Rules.OperationOf(r.Request)
	if !loadsBackups(op) || (r.Effect == model.Destroy && !op.Scratch) || r.OnGroup() {
		return r
	}

	// Only the records are read, because a request is answered without waiting for a node.
	c, _ := p.Config.Cluster(r.Request.Cluster)
	cluster := model.Cluster{Name: c.Name, Kind: configured.Kind(c), Nodes: reach.Hosts(c), Asked: r.Asked, Scratch: c.Scratch,
		Sources: configured.Sources(c)}
	const withArchives, withEarlier = true, false
	var err error
	if cluster.History, err = p.Ledger.History(ctx, r.Request, withArchives, withEarlier); err != nil {
		return r
	}
	if op.AnyCluster && p.addForeignBackups(ctx, op, r, &cluster.History) != nil {
		return r
	}

	// Planning reports what is wrong with a request, and stops one whose effect is too weak.
	if req, err := archives.WithBackupID(op, r.Request, cluster); err == nil && len(hostbackup.Adopted(req, cluster)) > 0 {
		r.Effect = model.Destroy
		if p.skipsApproval(op, r) {
			r.Quorum = p.Rules.ApprovalFor(r).Quorum
		}
	}

	return r
}

// skipsApproval reports whether a run needs no approval only because it is a rehearsal on a scratch cluster.
func (p *Planner) skipsApproval(op model.Operation, r runs.Run) bool {
	guardsRestores := slices.Contains(p.Rules.ApprovalFor(r).Effects, string(model.Destroy))
	return op.Scratch && guardsRestores && !r.Request.Dry && !p.Rules.NeedsApproval(r)
}

// guardAdopted says where the adopted files of a plan come from. It stops a schedule, and a run that isn't approved like a restore.
func (p *Planner) guardAdopted(op model.Operation, r runs.Run, c model.Cluster, plan *model.Plan) {
	if !loadsBackups(op) {
		return
	}
	loaded := hostbackup.Adopted(r.Request, c)
	for _, work := range plan.Series { // An older backup may have taken the place of a snapshot that restic has forgotten.
		a, err := archives.Recorded(c, work.Backup)
		isLoaded := err == nil && work.Blocker == "" && r.Request.Has(archives.FlagMissing)
		if isLoaded && a.AdoptedFrom != "" && !slices.ContainsFunc(loaded, func(had backups.Archive) bool { return had.Run == a.Run }) {
			loaded = append(loaded, a)
		}
	}

	sum := plan.FactByKey("sha256").Value // An import may name its archive by a path.
	if i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return a.SHA256 == sum }); i >= 0 && len(loaded) == 0 {
		if a := c.History.Archives[i]; a.AdoptedFrom != "" && a.File == "" {
			loaded = append(loaded, a)
		}
	}
	if len(loaded) == 0 {
		return
	}
	first := loaded[0]
	f := model.Finding{Level: model.Warn, Key: archives.FindingAdopted, Subjects: []string{first.Run},
		Text: fmt.Sprintf("Backup %s was adopted from %s, and whoever can write there may have made it", first.Run, first.AdoptedFrom)}
	if len(loaded) > 1 {
		f.Text += " (and " + prose.Count(len(loaded)-1, "other backup") + ")"
	}
	switch {
	case r.By.Source == runs.FromSchedule:
		f.Level = model.Stop
		f.Fix = model.Advise("No schedule loads such a file. Take a new backup, or request this yourself.")
	case r.Effect != model.Destroy, p.skipsApproval(op, r):
		f.Level = model.Stop
		f.Fix = model.Advise("That is approved like a restore. Request it anew, on @%s alone.", c.Name)
	}
	plan.Findings = slices.Insert(plan.Findings, 0, f)
}
