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

// `import cluster` exports the cluster before the import. That export is the way back from a restore of the wrong backup, or into the
// wrong cluster.

const flagNoBackup = "no-backup"

var noBackup = model.Flag{Name: flagNoBackup, Label: "Don't export first",
	Help: "don't export the cluster first; its current data is lost for good"}

const exportFirstDetail = "alsbot exports the cluster first, so that you can undo the restore. " +
	"That export has the ID of this run, and is never `latest`. If the export fails, nothing is imported.\n"

// exportsFirst reports whether a request begins with an export. A plan from an earlier release has none, so verdicts ask the plan.
func exportsFirst(r model.Request) bool {
	return r.Operation == opImportClusterName && !r.Has(flagNoBackup)
}

// planExportFirst adds the export's fact and findings to a plan, and returns the export.
func planExportFirst(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) backup.BeforeRestore {
	export := backup.PlanBeforeRestore(c, rs)
	for _, f := range export.Findings {
		// The export's own advice names arguments that a restore doesn't have.
		f.Fix = model.Advice{}
		if f.Level == model.Stop {
			f.Text = "@" + c.Name + " can't be exported before the restore: " + f.Text
			f.Fix = fixAndRepeat.And(adviseNoBackup(r))
		} else {
			f.Text = "For the export before the restore, " + f.Text
		}
		p.Findings.Add(f)
	}

	if len(export.Steps) > 0 {
		p.Facts = append(p.Facts, export.Fact)
		p.Brief.Risk = importLoses + ". alsbot exports @" + c.Name + " first, as the way back."
	}
	return export
}

var fixAndRepeat = model.Advise("Fix that, and request the restore again.")

// adviseNoBackup is the advice if the export can't be made. It names the same command with --no-backup.
func adviseNoBackup(r model.Request) model.Advice {
	r = r.Plain()
	r.Dry = false
	flags := map[string][]string{flagNoBackup: {""}}
	maps.Copy(flags, r.Flags)
	r.Flags = flags

	return model.Advise("To restore without a way back, type %s.", model.Typed(r.Command()))
}

// addExportOutcome adds to the wording what became of the export, and names the way back.
func addExportOutcome(end *judge.Wording, r model.Request, c model.Cluster, p model.Plan, rs model.Results) {
	hasImportBegun := end.Halted == ""
	if hasImportBegun && !isRehearsal(r) {
		end.Rollback = earlierRollbackExport(r, c)
	}
	if !backup.ExportsFirst(p) {
		return
	}

	archive, why := backup.ArchiveBeforeRestore(c, rs)
	if archive.Path != "" {
		end.Archives = append(end.Archives, archive)
	}

	switch {
	case hasImportBegun:
		// This advice names no command. It must not take the place of the next step, which is rarely to wipe the cluster again.
		end.Rollback = model.Advise("The way back is backup %s, which has the data from just before this restore.", c.Run).And(end.Rollback)
	case why != "" && hasExportFailed(rs):
		end.DescribesFailedStep = true
		end.Cause = "The export before the restore failed: " + why
		end.Again = backup.FixBeforeRestore(rs).Or(fixAndRepeat).And(adviseNoBackup(r))
	}
}

// hasExportFailed reports whether a run without a verified export was stopped by that export, and not by a hook or a person.
func hasExportFailed(rs model.Results) bool {
	isCancelled := func(result model.Result) bool { return result.CauseCode() == cause.Cancelled }
	return backup.HasBegunBeforeRestore(rs) && !slices.ContainsFunc(rs, isCancelled)
}

// earlierRollbackExport names the first export that a restore has made since the last backup. If people repeat a restore, only that export
// has the data from before their first try.
func earlierRollbackExport(r model.Request, c model.Cluster) model.Advice {
	var first backups.Archive
	for _, a := range archives.Listed(c) {
		isSinceBackup := c.History.Backup == nil || a.At.After(c.History.Backup.At)
		isWayBack := a.IsBeforeRestore() && a.Cluster == c.Name && a.Good()
		if isWayBack && isSinceBackup {
			first = a
		}
	}
	if first.Run == "" || first.Run == r.Arg(0) {
		return model.Advice{}
	}

	return model.Advise("The data from before an earlier restore is in backup %s.", first.Run)
}
