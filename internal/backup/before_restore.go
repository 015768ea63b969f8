package backup

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/prose"
)

// A restore exports the cluster before it wipes anything. This file has the parts of that export, which run inside the restore's run.
// The archive isn't compared with earlier ones, because people restore a cluster that has lost data.

// wholeExport is the request whose checks and commands the export uses.
var wholeExport = model.Request{Operation: "export cluster"}

const (
	// keySuffix keeps the keys of the export's steps apart from those of the steps that bring a backup to the node.
	keySuffix = ":" + backups.BeforeRestore
	// factRollbackExport is the key of the plan's fact that contains the archive's path.
	factRollbackExport = "way-back"
)

// BeforeRestore is the plan of the export that precedes a restore.
type BeforeRestore struct {
	Steps    []model.Step // Steps is empty if a finding stops the export.
	Fact     model.Fact
	Findings model.Findings
	// CoreBytes is the space that the archive is expected to take on the core's own disks.
	CoreBytes int64
}

// ChecksBeforeRestore returns the read-only commands that show whether a cluster can be backed up before a restore wipes it.
// PlanBeforeRestore reads their results. They tolerate failures, so that the plan can offer a restore without that export.
func ChecksBeforeRestore(c model.Cluster) []model.Step {
	dir, _, temp, err := exportNames(wholeExport, c)
	if err != nil {
		return nil // PlanBeforeRestore reports the error.
	}

	node := c.StepNode(archives.ExportNode(wholeExport, c))
	probes := precheck.Probes(c, needsBeforeRestore(c))
	probes = append(probes, targetProbe(archives.TargetID, node, dir, nameBeforeRestore(c), temp))
	for i := range probes {
		probes[i].Tolerate = true
	}
	return probes
}

// needsBeforeRestore returns the preconditions of the export. The import already checks the core for other jobs.
func needsBeforeRestore(c model.Cluster) []precheck.Need {
	needs := []precheck.Need{{Check: precheck.FilesystemNode, Node: model.Core}}
	if node := c.StepNode(archives.ExportNode(wholeExport, c)); node != model.Core {
		needs = append(needs, precheck.Need{Check: precheck.NoOtherJob, Node: node},
			precheck.Need{Check: precheck.CoreReaches, Node: node, Warn: true})
	}
	return needs
}

// nameBeforeRestore returns the file name of the archive that a restore exports first.
func nameBeforeRestore(c model.Cluster) string {
	const withRunID = true
	return strings.TrimSuffix(archiveName(c, withRunID), ".tgz") + "-" + backups.BeforeRestore + ".tgz"
}

// PlanBeforeRestore plans the backup that a restore takes before it wipes the cluster. rs contains the results of ChecksBeforeRestore.
// If the export can't be made, for example because the disk is full, the result has only findings that say why.
func PlanBeforeRestore(c model.Cluster, rs model.Results) BeforeRestore {
	_, _, temp, err := exportNames(wholeExport, c)
	if err != nil {
		return BeforeRestore{Findings: model.Findings{model.FindingOf(model.Stop, err)}}
	}

	var prechecks model.Plan
	precheck.Apply(&prechecks, c, needsBeforeRestore(c), rs)

	base := nameBeforeRestore(c)
	target, _ := rs.Of(archives.TargetID, "")
	seen := model.KeyValues(target.Output)
	targetArg := archives.TargetArg{Value: c.BackupDir, Word: "backup.directory"}
	if finding, isUnusable := targetArg.Finding(target, seen, base); isUnusable {
		return BeforeRestore{Findings: append(prechecks.Findings, finding)}
	}

	c.History = historyOfBackups(c)
	node := archives.ExportNode(wholeExport, c)
	dest := destinationOf(c, c.StepNode(node), base, temp, seen)
	prechecks.Findings.Add(spaceFindings(c, seen, node)...)
	prechecks.Findings.Add(archives.MountFindings(c, dest.node, dest.dir, dest.mount)...)
	if _, isStopped := prechecks.Stopped(); isStopped {
		return BeforeRestore{Findings: prechecks.Findings}
	}

	export := BeforeRestore{
		Steps:    stepsBeforeRestore(c, dest),
		Fact:     model.Fact{Key: factRollbackExport, Name: "export before the restore", Value: dest.target},
		Findings: prechecks.Findings,
	}
	// An archive on the core's own disk takes space that the restore may need afterwards.
	if dest.node == model.Core && !dest.mount.Remote() {
		export.CoreBytes = archives.UsualSize(c.History)
	}
	return export
}

// historyOfBackups returns the history with which an export's directory is checked. The cluster's earlier exports show which disk was
// mounted there, and the size of its last backup shows how much free space is needed.
func historyOfBackups(c model.Cluster) (history model.History) {
	for _, a := range archives.Listed(c) {
		// File is empty for an export.
		if a.Cluster == c.Name && a.File == "" {
			history.Earlier = append(history.Earlier, a)
		}
	}
	if last := c.History.Backup; last != nil {
		history.Sizes = []int64{last.Size}
	}
	return history
}

// stepsBeforeRestore returns the steps that back up a cluster before a restore wipes it. They are those of a normal export, but a
// suspect archive stops the run. Their keys get a suffix, because the restore has steps with the same keys.
func stepsBeforeRestore(c model.Cluster, dest destination) []model.Step {
	steps := exportSteps(wholeExport, c, dest)
	for i := range steps {
		step := &steps[i]
		// A suspect archive is kept, and its step exits with 0. Nobody can rely on it for a rollback, so the restore must stop there.
		if step.Key == stepKeep.Key {
			step.Enforced = true
			step.Expect = &model.Expect{Match: "^verdict=" + backups.Verified + "$", Else: "the archive is suspect"}
		}
		if step.Key != model.StepExport.Key {
			step.Key += keySuffix
		}
	}

	return steps
}

// ExportsFirst reports whether the plan of a restore contains the export.
func ExportsFirst(p model.Plan) bool { return slices.ContainsFunc(p.Steps, NamesArchiveBeforeRestore) }

// NamesArchiveBeforeRestore reports whether a step gives the archive its name. After that step, the archive is complete.
func NamesArchiveBeforeRestore(s model.Step) bool { return s.Key == stepKeep.Key+keySuffix }

// AlignBeforeRestore updates the plan of a restore that approvers saw: its export gets the file name from a newer plan of that request.
// The name contains the start time, and a change of that time needs no new approval.
func AlignBeforeRestore(shown, later model.Plan) model.Plan {
	return withTimedName(factRollbackExport, shown, later)
}

// resultsBeforeRestore picks from the results of a restore those of the export that came first. It removes the suffix from their keys,
// so that the code that judges a normal export can read them.
func resultsBeforeRestore(rs model.Results) (exportResults model.Results) {
	for _, result := range rs {
		key, hasSuffix := strings.CutSuffix(result.Key, keySuffix)
		if hasSuffix || key == model.StepExport.Key {
			result.Key = key
			exportResults = append(exportResults, result)
		}
	}
	return exportResults
}

// HasBegunBeforeRestore reports whether a restore got as far as its export.
func HasBegunBeforeRestore(rs model.Results) bool { return len(resultsBeforeRestore(rs)) > 0 }

// FixBeforeRestore returns the fix for a failed export. It is empty if alsbot knows none.
func FixBeforeRestore(rs model.Results) model.Advice {
	return exportAdvice(backups.Archive{}, resultsBeforeRestore(rs)).Specific()
}

// FiguresBeforeRestore is the ComputeFigures of a restore. It returns the numbers for the step that gives the archive its name.
func FiguresBeforeRestore(_ model.Request, c model.Cluster, p model.Plan, s model.Step, rs model.Results) []int64 {
	c.History = model.History{}
	return exportFigures(wholeExport, c, p, s, resultsBeforeRestore(rs))
}

// ArchiveBeforeRestore returns the backup that a restore took before it wiped the cluster. Its Path is empty if the export left no
// archive. why is a clause that says what went wrong, and is empty for a verified archive.
func ArchiveBeforeRestore(c model.Cluster, rs model.Results) (archive backups.Archive, why string) {
	c.History = model.History{}
	rs = resultsBeforeRestore(rs)
	keep, _ := rs.Of(stepKeep, "")
	keepOutput := model.KeyValues(keep.Output)

	// The last step renames the archive, and prints its final path. Inside a restore, that step counts as failed for a suspect archive,
	// although the rename worked. Append the result without that failure, so that the archive is judged as suspect instead of failed.
	if keepOutput["path"] != "" {
		keep.Trouble = ""
		rs = append(rs, keep)
	}

	archive, assessment := newArchive(wholeExport, c, rs)
	if archive.Verdict == backups.Failed {
		return backups.Archive{}, assessment.Misses[0].Found.Value
	}
	if keepOutput["path"] == "" {
		return backups.Archive{}, cmp.Or(prose.Uncapitalized(keep.Trouble), "the archive didn't get its name")
	}

	archive.Path = keepOutput["path"]
	archive.Operation = wholeExport.Operation
	archive.Contents = backups.BeforeRestore
	if archive.Verdict == backups.Suspect {
		return archive, "the archive is suspect: " + assessment.Missing()
	}
	return archive, ""
}
