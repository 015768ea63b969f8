// Package backup has the operations that export a cluster or a node to an archive, and those that list, verify, copy and prune
// the archives.
package backup

import (
	"cmp"
	"path"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/state"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
)

// In an export, kato writes the archive into a private directory beside the target. The node reads the archive back, and alsbot judges
// the result. Only then does the archive get the target's name.

var (
	probeTargetAfter = model.StepID{Key: "target-after", Label: "look at the target again"}
	stepSettle       = model.StepID{Key: "settle", Label: "read the archive back"}
	stepKeep         = model.StepID{Key: "keep", Label: "give the archive its name"}
)

var exportKeep = nodescript.Load("archive/export_keep.sh")

var exportSettle = nodescript.Load("archive/export_settle.sh")

const exportCaution = "The archive doesn't include external databases, DEAs, or the database settings that applications got during staging."

const exportDetail = "kato writes the archive to a private directory next to FILE, and the node reads it back in full. " +
	"The archive is then verified, suspect or failed.\n" +
	"Without FILE, the archive goes to the cluster's backup directory, or else to the login user's home. " +
	"Its name contains the start time.\n" +
	exportCaution + "\n" +
	"A verified archive is renamed to FILE, with mode 0600.\n" +
	"A suspect archive is kept next to FILE as .suspect.tgz, and FILE stays unchanged. An archive is suspect if:\n" +
	"- kato reports that a part failed\n" +
	"- a file changed while kato read it, and kato's exit status isn't 0\n" +
	"- it has the same SHA-256 as an earlier archive\n" +
	"- it lacks a part that all recent archives had\n" +
	"- it contains no files, or an empty database dump\n" +
	"- it is smaller than backup.band times the usual size (by default half)\n" +
	"- it unpacks to more than 200 times its size\n" +
	"- FILE changed after the export was planned\n" +
	"If the small size is the only problem, an approver can accept the archive with `backups accept ID`.\n" +
	"A failed archive is removed. An archive has failed if:\n" +
	"- gzip or tar can't read it\n" +
	"- the two zero blocks at the end of the tar are missing\n" +
	"- more data follows the end of the tar or the gzip\n" +
	"- it is larger than backup.max_size\n" +
	"If FILE exists, alsbot keeps the old file, and adds -before- and the run's ID to its name. " +
	"Retention applies to the old file if you or a schedule exported it. " +
	"But a scheduled export replaces an earlier scheduled export, unless an import needs that file.\n" +
	"alsbot refuses to export if the directory's filesystem was mounted at the last export and isn't mounted now."

// ExportCluster is `export cluster`, which backs up the whole cluster.
var ExportCluster = model.OnHostsAs(archives.TakeSources,
	exportOp("export cluster", "back up the whole cluster to an archive, and verify the archive", nil)).
	WithAlias("backup").
	WithListing(model.TopicBackup, 10, "take a backup")

// ExportNode is `export node`, which backs up one node.
var ExportNode = exportOp("export node", "export one node to an archive, and verify the archive",
	[]model.Flag{{Name: model.FlagNode, Kind: model.KindIP, Help: "the node to export; default: the node with the filesystem role"}}).
	WithListing(model.TopicBackup, 40, "back up one node")

// exportOp builds an export operation. An export succeeds only if the node can read the archive to its end.
func exportOp(name, summary string, flags []model.Flag) model.Operation {
	flags = append(flags, model.Flag{Name: "maintenance", Help: "turn maintenance mode on for the export, then restore its previous state"})
	return model.Operation{
		Name: name, Also: "backup dump save", Shell: archives.KatoData(name), Family: archives.Family,
		Purpose: model.TakesBackup,
		Effect:  model.FixedEffect(model.Change), Survey: true, Earlier: true,
		Summary: summary, Detail: exportDetail, Cautions: []string{exportCaution},
		Proof:   "gzip and tar can read the whole archive, the archive isn't suspect, and FILE has the size that was read.",
		Example: name + " /mnt/nas/helion-backup.tgz @prod",
		Asks:    "Back up {target}",
		Params: []model.Param{{Name: "FILE", Kind: model.KindArchive, Optional: true,
			Help: "an absolute path on the node that ends in .tgz"}},
		Flags:  append(flags, archives.ContentFlags()...),
		Checks: exportChecks,
		Plan:   planExport,
		Judge:  judgeExport,

		LeavesPartialChange: model.NoStep, ComputeFigures: exportFigures, AlignPlan: withArchiveNameOf,
	}
}

// exportChecks returns the read-only commands that run before an export is planned, such as the check of the target's directory.
func exportChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := exportAllowed(r, c); err != nil {
		return nil, err
	}

	dir, base, temp, err := exportNames(r, c)
	if err != nil {
		return nil, err
	}

	steps := []model.Step{targetProbe(archives.TargetID, c.StepNode(archives.ExportNode(r, c)), dir, base, temp)}
	if r.Has("maintenance") {
		steps = append(steps, probe.Maintenance(c, probe.MaintenanceID))
	}
	return append(steps, precheck.Probes(c, exportNeeds(r, c))...), nil
}

// exportNeeds returns an export's preconditions, on its node and on the core. To export a cluster, kato connects by SSH from both to
// the other nodes. Which nodes kato needs depends on the contents, so the check of those connections only warns.
func exportNeeds(r model.Request, c model.Cluster) []precheck.Need {
	var needs []precheck.Need
	if !r.Has(model.FlagNode) {
		needs = append(needs, precheck.Need{Check: precheck.FilesystemNode, Node: model.Core})
	}

	nodes := []string{c.StepNode(archives.ExportNode(r, c))}
	if nodes[0] != model.Core {
		nodes = append(nodes, model.Core)
	}

	for _, node := range nodes {
		needs = append(needs, precheck.Need{Check: precheck.NoOtherJob, Node: node})
		if r.Operation == "export cluster" && len(c.Nodes) > 1 {
			needs = append(needs, precheck.Need{Check: precheck.CoreReaches, Node: node, Warn: true})
		}
	}

	return needs
}

// exportAllowed returns an error if the cluster doesn't support one of the request's flags, or doesn't have the requested node.
func exportAllowed(r model.Request, c model.Cluster) error {
	if err := c.RequireFlags(r, archives.ContentFlags()); err != nil {
		return err
	}
	return c.RequireNode(r.Flag(model.FlagNode))
}

// planExport plans an export from the results of exportChecks. If a finding stops the export, the plan has no steps.
func planExport(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	c.History = comparableHistory(r, c)
	if err := exportAllowed(r, c); err != nil {
		return p, err
	}

	_, base, temp, err := exportNames(r, c)
	if err != nil {
		return p, err
	}

	precheck.Apply(&p, c, exportNeeds(r, c), rs)
	target, ok := rs.Of(archives.TargetID, "")
	if !ok {
		p.Findings.Stop("alsbot didn't check the target's directory", model.Advise("Try again."))
		return p, nil
	}

	seen := model.KeyValues(target.Output)
	targetArg := archives.TargetArg{Value: cmp.Or(r.Arg(0), c.BackupDir), Word: "FILE"}
	if finding, isUnusable := targetArg.Finding(target, seen, base); isUnusable {
		p.Findings.Add(finding)
		return p, nil
	}

	// The request names no FILE, so alsbot chose the name, and a file already has it.
	if r.Arg(0) == "" && seen["target"] == "file" {
		// Another export began in the same second. An archive may replace another one only if a person named the file.
		const withRunID = true
		base = archiveName(c, withRunID)
		seen["target"] = "absent"
	}

	dest := destinationOf(c, c.StepNode(archives.ExportNode(r, c)), base, temp, seen)
	if origin := foreignBackupAt(r, c, dest.node, dest.target, dest.mount); origin != "" && seen["target"] == "file" {
		p.Findings.Stop(dest.target+" is the backup of "+origin, model.Advise("Name another FILE."))
		return p, nil
	}

	p.Findings = append(p.Findings, spaceFindings(c, seen, archives.ExportNode(r, c))...)
	p.Findings = append(p.Findings, archives.MountFindings(c, dest.node, dest.dir, dest.mount)...)
	if _, isStopped := p.Stopped(); isStopped {
		return p, nil
	}

	p.Facts = []model.Fact{
		{Key: "node", Name: "node", Value: model.NodeName(archives.ExportNode(r, c))},
		{Key: "archive", Name: "archive", Value: dest.target + dest.replacementNote(seen)},
		{Key: "mount", Name: "filesystem", Value: dest.mount.String()},
	}
	if flags := archives.ExportFlags(r); len(flags) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "contents", Name: "contents", Value: strings.Join(flags, " ")})
	}

	p.Steps = exportSteps(r, c, dest)
	p.Verify = []model.Step{targetProbe(probeTargetAfter, dest.node, dest.dir, base, temp)}
	// If maintenance mode couldn't be read, the plan now has a finding that says so, and no steps.
	if r.Has("maintenance") && !judge.WithMaintenance(c, &p, rs) {
		return p, nil
	}

	desired := desiredExport(dest.node, dest.target)
	allDesired := append([]state.Desired{desired}, judge.DesiredModes(p)...)
	judge.SetDesiredState(&p, c, rs, "", allDesired...)
	p.Before[desired.Subject] = fileFact(seen)

	p.Notes = append(p.Notes, exportPlanNotes(r, c, p, dest)...)
	return p, nil
}

// exportPlanNotes returns the notes that people see below the plan of an export.
func exportPlanNotes(r model.Request, c model.Cluster, p model.Plan, dest destination) (notes []string) {
	if mountNote := archives.OtherMount(c, dest.node, dest.dir, dest.mount); mountNote != "" {
		notes = append(notes, mountNote)
	}

	notes = append(notes, p.DurationNote(c)...)
	notes = append(notes,
		"The export doesn't include external databases, DEAs, or database settings that applications got when they were built.")
	if !r.Has("maintenance") {
		notes = append(notes, "Applications keep writing during the export; --maintenance at least stops deployments.")
	}
	return notes
}

// destination says where an export goes.
type destination struct {
	node, dir, temp string // temp is the private directory in dir
	target, suspect string // the path of a verified archive, and that of a suspect one
	existingSize    string // the size of the file that is at the target now, or "absent"
	aside           string // the path to which the existing file is moved; "" if the archive replaces that file
	// mount is the filesystem that holds dir.
	mount backups.Mount
}

// destinationOf decides which paths an export uses, and whether a file that is already at its target is kept under another name.
// base is the archive's file name, and temp that of its private directory. seen is what the node reported about the target.
func destinationOf(c model.Cluster, node, base, temp string, seen map[string]string) destination {
	dest := destination{node: node, dir: seen["real"], temp: temp, target: path.Join(seen["real"], base),
		existingSize: cmp.Or(seen["size"], "absent"), mount: archives.ReadMount(seen)}
	name := strings.TrimSuffix(dest.target, ".tgz")

	// Keep an earlier suspect archive: people may not have examined it yet.
	if seen["suspect"] == "present" {
		name += "-" + c.Run
	}
	dest.suspect = name + ".suspect.tgz"

	// Only a scheduled export replaces a file, and only an earlier scheduled archive that no restore or open run needs (Held).
	existing, isRecorded := archiveAt(c, node, dest.target, seen["size"], dest.mount)
	isReplaceable := isRecorded && existing.Scheduled && !existing.Held
	mayReplace := c.Scheduled && isReplaceable
	if seen["target"] == "file" && !mayReplace {
		dest.aside = AsideName(dest.target, c.Run)
	}

	return dest
}

// replacementNote returns a clause that says what happens to the file that is at the target now, or "" if there is no such file.
func (dest destination) replacementNote(seen map[string]string) string {
	switch {
	case dest.aside != "":
		return "; the file that is there is kept as " + path.Base(dest.aside)
	case seen["target"] == "file":
		return ", in place of the archive that is there"
	}
	return ""
}

// exportSteps returns an export's steps. The node reads the archive even if kato fails, because a partial archive may be worth
// keeping as suspect.
func exportSteps(r model.Request, c model.Cluster, dest destination) []model.Step {
	private := path.Join(dest.dir, dest.temp)
	archive := path.Join(private, "archive.tgz")
	prepare := archives.PrepareScript.Command(dest.dir, dest.temp, archives.MountLines(dest.mount))
	return []model.Step{
		model.StepPrepare.Step(dest.node, prepare).WithLimit(model.ProbeLimit),
		model.StepExport.Step(dest.node, append(exportArgv(r, c), archive)).Tolerated(),
		{Key: stepSettle.Key, Name: stepSettle.Label, Node: dest.node,
			Argv:    exportSettle.Command(archive),
			Figures: []int64{c.MaxSize}, Limit: 6 * time.Hour},
		// Weigh means that exportFigures adds arguments when the step begins. They choose the archive's name: normal or suspect.
		{Key: stepKeep.Key, Name: stepKeep.Label, Node: dest.node,
			Argv: exportKeep.Command(archive, dest.target, dest.suspect, dest.existingSize, dest.aside), Weigh: true,
			Limit: model.ReadLimit},
		model.StepClean.Step(dest.node, archives.CleanScript.Command(private)).AsCleanup().WithLimit(model.ProbeLimit),
	}
}

// exportArgv returns kato's command line without the file.
func exportArgv(r model.Request, c model.Cluster) []string {
	mode := "--cluster"
	if r.Operation == "export node" || c.Micro() {
		mode = "--only-this-node"
	}
	return append(c.KatoArgv("data", "export", mode), archives.ExportFlags(r)...)
}
