package alsrestore

import (
	"maps"
	"slices"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/cause"
	"alsbot/internal/planning/judge"
)

// `import cluster` exports the cluster before the import. With that export, people can roll back a restore of the wrong backup, or
// into the wrong cluster.

const flagNoBackup = "no-backup"

var noBackup = model.Flag{Name: flagNoBackup, Label: "Don't export first",
	Help: "don't export the cluster first; its current data is lost for good"}

const exportFirstDetail = "alsbot exports the cluster first, so that you can undo the restore. " +
	"That export has the ID of this run, and is never `latest`. If the export fails, nothing is imported.\n"

// exportsFirst reports whether a request begins with an export. A plan from an earlier release contains no export, so verdicts use
// backup.ExportsFirst, which checks the plan.
func exportsFirst(r model.Request) bool {
	return r.Operation == opImportClusterName && !r.Has(flagNoBackup)
}

// planExportFirst plans the backup that a restore takes before it wipes the cluster, and returns it. It adds that backup's path, warnings
// and blockers to the plan of the restore.
func planExportFirst(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) backup.BeforeRestore {
	export := backup.PlanBeforeRestore(c, rs)
	for _, finding := range export.Findings {
		// The export's own advice names arguments that a restore doesn't have.
		finding.Fix = model.Advice{}
		if finding.Level == model.Stop {
			finding.Text = "@" + c.Name + " can't be exported before the restore: " + finding.Text
			finding.Fix = fixAndRepeat.And(adviseNoBackup(r))
		} else {
			finding.Text = "For the export before the restore, " + finding.Text
		}
		p.Findings.Add(finding)
	}

	if len(export.Steps) > 0 {
		p.Facts = append(p.Facts, export.Fact)
		p.Brief.Risk = importLoses + ". alsbot exports @" + c.Name + " first, as the way back."
	}
	return export
}

var fixAndRepeat = model.Advise("Fix that, and request the restore again.")

// adviseNoBackup returns the advice for a restore whose export can't be made. The advice names the same command with --no-backup.
func adviseNoBackup(r model.Request) model.Advice {
	r = r.Plain()
	r.Dry = false
	flags := map[string][]string{flagNoBackup: {""}}
	maps.Copy(flags, r.Flags)
	r.Flags = flags

	return model.Advise("To restore without a way back, type %s.", model.Typed(r.Command()))
}

// addExportOutcome adds to the result of a restore what became of the backup that it took first. If the import began, it names the backup
// with which people can undo the restore. If that export failed, it says why.
func addExportOutcome(wording *judge.Wording, r model.Request, c model.Cluster, p model.Plan, rs model.Results) {
	hasImportBegun := wording.Halted == ""
	if hasImportBegun && !isRehearsal(r) {
		wording.Rollback = earlierRollbackExport(r, c)
	}
	if !backup.ExportsFirst(p) {
		return
	}

	archive, why := backup.ArchiveBeforeRestore(c, rs)
	if archive.Path != "" {
		wording.Archives = append(wording.Archives, archive)
	}

	switch {
	case hasImportBegun:
		// This advice names no command. It must not take the place of the next step, which is rarely to wipe the cluster again.
		rollback := model.Advise("The way back is backup %s, which has the data from just before this restore.", c.Run)
		wording.Rollback = rollback.And(wording.Rollback)
	case why != "" && hasExportFailed(rs):
		wording.DescribesFailedStep = true
		wording.Cause = "The export before the restore failed: " + why
		wording.Again = backup.FixBeforeRestore(rs).Or(fixAndRepeat).And(adviseNoBackup(r))
	}
}

// hasExportFailed reports whether a run without a verified export was stopped by that export, and not by a hook or a person.
func hasExportFailed(rs model.Results) bool {
	isCanceled := func(result model.Result) bool { return result.CauseCode() == cause.Cancelled }
	return backup.HasBegunBeforeRestore(rs) && !slices.ContainsFunc(rs, isCanceled)
}

// earlierRollbackExport returns advice that names the first export that a restore made since the last backup. If people repeat a
// restore, only that export contains the data from before their first try. The advice is empty if there is no such export, or if this
// request restores it.
func earlierRollbackExport(r model.Request, c model.Cluster) model.Advice {
	var first backups.Archive
	// Listed returns the newest first, so the last match is the oldest.
	for _, archive := range archives.Listed(c) {
		isSinceBackup := c.History.Backup == nil || archive.At.After(c.History.Backup.At)
		isRollbackExport := archive.IsBeforeRestore() && archive.Cluster == c.Name && archive.Good()
		if isRollbackExport && isSinceBackup {
			first = archive
		}
	}

	if first.Run == "" || first.Run == r.Arg(0) {
		return model.Advice{}
	}

	return model.Advise("The data from before an earlier restore is in backup %s.", first.Run)
}
