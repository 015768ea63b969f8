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

// This file guards the backup files that `alsbot recover` adopted. Anybody who can write to their location may have planted them.

// loadsBackups reports whether an operation may run what a backup contains, as a restore does. Merely taking or keeping backups doesn't.
func loadsBackups(op model.Operation) bool {
	// Archives is false for an operation that has nothing to do with backups.
	if !op.Archives {
		return false
	}

	isProcedure := op.Definition != "" // A procedure is an operation from the config. It may both load a file and produce one.
	onlyTakesOrKeeps := op.Purpose == model.KeepsBackups || op.Purpose == model.TakesBackup
	return isProcedure || !onlyTakesOrKeeps
}

// WithEffectOfBackup raises the effect of a new run to Destroy if the run loads an adopted backup, so that it is approved like a restore.
// An adopted backup is a file that `alsbot recover` found, and anybody who can write to its location may have planted it.
// If the backup can't be determined, the run keeps its effect.
func (p *Planner) WithEffectOfBackup(ctx context.Context, r runs.Run) runs.Run {
	r = p.withoutOwnHost(ctx, r)
	op := p.Rules.OperationOf(r.Request)
	// A Scratch operation is a rehearsal. It destroys only a cluster without value, and usually needs no approval.
	isApprovedLikeRestore := r.Effect == model.Destroy && !op.Scratch
	if !loadsBackups(op) || isApprovedLikeRestore || r.OnGroup() {
		return r
	}

	// Only the records are read, because a request is answered without waiting for a node.
	c, _ := p.Config.Cluster(r.Request.Cluster)
	cluster := model.Cluster{Name: c.Name, Kind: configured.Kind(c), Nodes: reach.Hosts(c), Asked: r.Asked, Scratch: c.Scratch,
		Sources: configured.Sources(c), Zone: c.Zone}

	const withArchives, withEarlier = true, false
	var err error
	if cluster.History, err = p.Ledger.History(ctx, r.Request, withArchives, withEarlier); err != nil {
		return r
	}
	if op.AnyCluster && p.addForeignBackups(ctx, op, r, &cluster.History) != nil {
		return r
	}

	req, err := archives.WithBackupID(op, r.Request, cluster)
	if err != nil {
		return r // Planning reports what is wrong with the request, and stops a run whose effect is too weak.
	}
	if len(hostbackup.Adopted(req, cluster)) == 0 {
		return r
	}

	r.Effect = model.Destroy
	if p.skipsApproval(op, r) {
		r.Quorum = p.Rules.ApprovalFor(r).Quorum
	}

	return r
}

// skipsApproval reports whether a run needs no approval only because it rehearses a restore on a scratch cluster, which may be wiped.
func (p *Planner) skipsApproval(op model.Operation, r runs.Run) bool {
	guardsRestores := slices.Contains(p.Rules.ApprovalFor(r).Effects, string(model.Destroy))
	isRealRehearsal := op.Scratch && !r.Request.Dry
	return isRealRehearsal && guardsRestores && !p.Rules.NeedsApproval(r)
}

// guardAdopted warns if a plan loads adopted backups: files that `alsbot recover` found, and that somebody may have planted.
// The warning says where they come from. It stops a scheduled run, and a run that isn't approved like a restore.
func (p *Planner) guardAdopted(op model.Operation, r runs.Run, c model.Cluster, plan *model.Plan) {
	if !loadsBackups(op) {
		return
	}

	adopted := adoptedBackupsOf(r.Request, c, *plan)
	if len(adopted) == 0 {
		return
	}

	first := adopted[0]
	finding := model.Finding{Level: model.Warn, Key: archives.FindingAdopted, Subjects: []string{first.Run},
		Text: fmt.Sprintf("Backup %s was adopted from %s, and whoever can write there may have made it", first.Run, first.AdoptedFrom)}
	if len(adopted) > 1 {
		finding.Text += " (and " + prose.Count(len(adopted)-1, "other backup") + ")"
	}

	switch {
	case r.By.Source == runs.FromSchedule:
		finding.Level = model.Stop
		finding.Fix = model.Advise("No schedule loads such a file. Take a new backup, or request this yourself.")
	case r.Effect != model.Destroy, p.skipsApproval(op, r):
		finding.Level = model.Stop
		finding.Fix = model.Advise("That is approved like a restore. Request it anew, on @%s alone.", c.Name)
	}

	plan.Findings = slices.Insert(plan.Findings, 0, finding)
}

// adoptedBackupsOf returns those backups that a request and its plan load which `alsbot recover` found, and adopted into the records.
func adoptedBackupsOf(req model.Request, c model.Cluster, plan model.Plan) []backups.Archive {
	adopted := hostbackup.Adopted(req, c)

	// With --missing, an older backup may have taken the place of a snapshot that restic has forgotten.
	// Series has an entry for each thing that is backed up, such as a database on a host.
	for _, work := range plan.Series {
		// An entry with a Blocker got no step in the plan.
		isLoaded := work.Blocker == "" && req.Has(archives.FlagMissing)
		if !isLoaded {
			continue
		}

		archive, err := archives.Recorded(c, work.Backup)
		if err != nil || archive.AdoptedFrom == "" {
			continue
		}

		isListed := slices.ContainsFunc(adopted, func(listed backups.Archive) bool { return listed.Run == archive.Run })
		if !isListed {
			adopted = append(adopted, archive)
		}
	}
	if len(adopted) > 0 {
		return adopted
	}

	// An import may name its archive by a path. Then only the checksum identifies the backup.
	sum := plan.FactByKey("sha256").Value
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return a.SHA256 == sum })
	if i < 0 {
		return nil
	}

	archive := c.History.Archives[i]
	// File is set if a hook or a procedure made the file, which is then no archive for an import.
	if archive.AdoptedFrom == "" || archive.File != "" {
		return nil
	}
	return []backups.Archive{archive}
}
