// Package alsrestore contains the operations that bring a backup of ALS back: they copy it to a node, import it, or rehearse the import
// on a scratch cluster.
package alsrestore

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// `kato data import` wipes the cluster's data and replaces it with that of an archive or of a running old core.

const (
	opImportClusterName = "import cluster"
	opImportNodeName    = "import node"
)

var (
	probeAdmins = model.StepID{Key: "admins", Label: "see that the first user is set up"}
	stepImport  = model.StepID{Key: "import", Label: "import"}
)

const importLoses = "This deletes current users, apps and service data. External databases aren't restored"

const importDeletes = "The import deletes the cluster's current data before it restores anything."

const importLacks = "An import doesn't include external databases or DEAs. " +
	"Applications that got database settings when they were built must be built again (restaged). A restart isn't enough."

const importDetail = importDeletes + "\n" +
	"SOURCE is one of these:\n" +
	"- A .tgz file on the core, or on the node for `import node`.\n" +
	"- The ID of a backup. It may be a backup of another cluster, if you are an operator of both.\n" +
	"- `latest`, the cluster's own last verified backup. Approvers see the ID of that backup.\n" +
	"- `latest --from prod`, the last verified backup of @prod, if you are an operator of both clusters. This moves a cluster.\n" +
	"- The host name of an old core that is still running. " +
	"Include the domain, because alsbot reads any ten lower-case letters and digits as an ID.\n" +
	"If a backup isn't on the node, alsbot copies it to the login user's home there, and removes the copy afterwards.\n" +
	"On an old core, ssh and sudo must work without prompts. " +
	"alsbot checks this first, because a prompt during the import would leave the cluster wiped.\n" +
	"If the disk is too small for the unpacked archive, or for the old core's services and droplets, alsbot warns but " +
	"doesn't refuse.\n" +
	"If no node has the role of a service in SOURCE, kato skips that service's data, and the run fails. " +
	"To leave the data out on purpose, use an option such as --exclude-redis.\n" +
	importLacks

const importProof = "kato reports no failed part or application, no service's data is skipped, " + probe.NewEntryWords +
	", and the roles are running. If alsbot can read neither the log nor the history, the run ends as not confirmed."

// legacyFlags are kato's flags for an import of data from an old version.
var legacyFlags = []model.Flag{
	{Name: "fix-app-paths", Help: "rewrite the /app paths in applications that come from an old version", Since: "3.4"},
	{Name: "timeout", Label: "Seconds for staging", Kind: model.KindSeconds,
		Help: "the time limit for staging each application from an old version", Since: "3.4"},
}

// ImportCluster is `import cluster`, which wipes the cluster's data and replaces it with that of a backup or an old core.
var ImportCluster = model.OnHostsAs(archives.RestoreSource,
	importOp(opImportClusterName, "replace the whole cluster's data with data from a backup or an old core", "", exportFirstDetail,
		[]model.Flag{noBackup})).
	WithAlias("restore").
	WithListing(model.TopicBackup, 30, "WIPE and restore")

// ImportNode is `import node`, which wipes one node's data and replaces it with that of a backup or an old core.
var ImportNode = importOp(opImportNodeName, "replace one node's data with data from a backup or an old core", "export node",
	"To keep the node's current data, first back it up with `export node`.\n",
	[]model.Flag{{Name: model.FlagNode, Kind: model.KindIP, Help: "the node; default: the core"}}).
	WithListing(model.TopicBackup, 50, "WIPE and restore one node")

// importOp builds an operation that wipes a cluster or a node, and restores its data with `kato data import`. kato's report, a new entry
// in its log or history, and the running roles prove success. Only the owners of the applications can check more.
// restores names an export, such as "export node", whose archives are enough for this import although they don't cover the cluster, or
// is "". rollbackHelp begins the help, and says how people keep the current data.
func importOp(name, summary, restores, rollbackHelp string, flags []model.Flag) model.Operation {
	contentFlags := slices.DeleteFunc(archives.ContentFlags(), func(f model.Flag) bool { return f.Name == archives.OnlyUsers })
	return model.Operation{
		Name: name, Also: "restore recover", Shell: archives.KatoData(name), Family: archives.Family,
		Purpose: model.RestoresBackup,
		Effect:  model.FixedEffect(model.Destroy), Survey: true, Archives: true,
		Relies: true, AnyCluster: true, Restores: restores,
		Leaves:  isFromOldCore,
		Summary: summary, Detail: rollbackHelp + importDetail, Cautions: []string{importDeletes, importLacks},
		Loses:   importLoses,
		Proof:   importProof,
		Example: name + " /mnt/nas/helion-backup.tgz @fresh",
		Asks:    "WIPE {target} and restore {backup}",
		Params: []model.Param{{Name: "SOURCE", Kind: model.KindSource, Names: model.NamesBackup,
			Help: "an archive on the node, the ID of a backup, `latest`, or the old core's host name"}},
		Flags:  slices.Concat(flags, []model.Flag{importFrom, archives.BeforeFlag}, legacyFlags, contentFlags),
		Checks: importChecks,
		Plan:   planImport,
		Judge:  judge.ByDesiredState(importWording),

		ChooseLatest: chooseImport, LeavesPartialChange: isImportStep,
		ComputeFigures: backup.FiguresBeforeRestore, AlignPlan: backup.AlignBeforeRestore,
	}
}

// isFromOldCore reports whether the source of an import is a running old core, instead of an archive or a backup.
func isFromOldCore(r model.Request) bool {
	return !r.FromArchive() && !r.FromBackup() && r.Arg(0) != model.Latest
}

func isImportStep(s model.Step) bool { return s.Key == stepImport.Key }

// importNode returns the node on which an import runs: the node in --node, or else the core.
func importNode(r model.Request, c model.Cluster) string {
	if r.Has(model.FlagNode) {
		return c.StepNode(r.Flag(model.FlagNode))
	}
	return model.Core
}

// wholeCluster reports whether an import replaces the data of all nodes.
func wholeCluster(r model.Request) bool { return r.Operation != opImportNodeName }

// importChecks returns the probes that planImport needs: those of the source, of the cluster, and of the export that comes first.
func importChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return nil, err
	}
	if err := c.RequireFlags(r, legacyFlags); err != nil {
		return nil, err
	}
	if err := checkFrom(r, c); err != nil {
		return nil, err
	}

	probes, err := sourceProbes(r, c)
	if err != nil {
		return nil, err
	}

	node := importNode(r, c)
	probes = append(probes, precheck.SpaceProbe(node), probe.Kato(c, probeAdmins, "config", "get", "cloud_controller_ng", "admins"))
	probes = append(probes, probe.HistoryBefore(c, node)...)
	probes = append(probes, precheck.Probes(c, importNeeds(r, c))...)
	if exportsFirst(r) {
		probes = model.UniqueSteps(append(probes, backup.ChecksBeforeRestore(c)...))
	}

	return probes, nil
}

// sourceProbes returns the probes of an import's source, which is a backup, an archive on the node, or an old core.
func sourceProbes(r model.Request, c model.Cluster) ([]model.Step, error) {
	switch {
	case r.FromBackup():
		return backupProbes(r, c)
	case r.FromArchive():
		return []model.Step{archiveProbe(importNode(r, c), r.Arg(0))}, nil
	default:
		return oldCoreProbes(r.Arg(0), importNode(r, c)), nil
	}
}

// archiveProbe returns the probe that reads an archive on a node in full.
func archiveProbe(node, file string) model.Step {
	read := archives.InspectScript.Command(file)
	return archives.ReadID.Probe(node, read).WithLimit(2 * time.Hour)
}

// importNeeds returns the conditions that are checked before an import, such as that sudo asks for no password. Otherwise kato might
// stop halfway, with the data already wiped. What kato really needs depends on the contents, so some checks only warn.
func importNeeds(r model.Request, c model.Cluster) []precheck.Need {
	node := importNode(r, c)
	needs := []precheck.Need{
		{Check: precheck.SudoAsksNothing, Node: node, Warn: true},
		{Check: precheck.NotInMaintenance, Node: model.Core},
		{Check: precheck.RolesRun, Node: model.Core},
	}
	needs = append(needs, precheck.NoOtherJobs(node)...)
	if wholeCluster(r) && len(c.Nodes) > 1 {
		needs = append(needs, precheck.Need{Check: precheck.CoreReaches, Node: model.Core, Warn: true})
	}
	return needs
}

// planImport plans to wipe a cluster or a node and restore its data, from the results of importChecks. It also plans a rehearsal, which
// is a test restore into a scratch cluster. If a finding stops the import, the plan has no steps.
func planImport(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Destroy)
	p.Patience = probe.RolePatience
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return p, err
	}

	source, size, delivery := planSource(r, c, rs, &p)
	precheck.Apply(&p, c, importNeeds(r, c), rs)
	adminFindings(rs, &p)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	var export backup.BeforeRestore
	if exportsFirst(r) {
		export = planExportFirst(r, c, rs, &p)
	}
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	node := importNode(r, c)
	size.archive = prose.AddSizes(size.archive, export.CoreBytes)
	checkImportSpace(&p, c, node, size, rs)
	if !isRehearsal(r) && !exportsFirst(r) {
		p.Findings.Add(wipeWarning(c))
	}

	p.Facts = append([]model.Fact{
		{Key: "source", Name: "source", Value: r.Arg(0)},
		{Key: "node", Name: "node", Value: model.NodeName(node)},
	}, p.Facts...)

	importStep := stepImport.Step(node, importArgv(r, c, source))
	p.Steps = slices.Concat(export.Steps, insertBeforeCleanup(delivery, importStep))
	p.Verify = append([]model.Step{probe.Kato(c, probe.RolesAfterID, "status")}, probe.HistoryAfter(c, rs, judge.SubjectImport)...)
	p.Roles = currentRoles(c, rs)

	p.Note(model.SubjectBytes, strconv.FormatInt(size.bytes, 10))
	p.Notes = append(p.Notes, p.DurationNote(c)...)
	p.Notes = append(p.Notes,
		"The import doesn't include external databases or DEAs. "+
			"Applications that got database settings when they were built must be built again (restaged).")

	probe.NoteHistory(&p, rs, judge.SubjectImport)
	judge.SetDesiredState(&p, c, rs, "", desiredAfterImport(p.Roles)...)
	return p, nil
}

// planSource adds the facts and findings about an import's source to its plan. It returns the path or host name that kato imports from,
// the size of the data, and the steps that deliver the archive to the node or check it there.
func planSource(r model.Request, c model.Cluster, rs model.Results, p *model.Plan) (source string, size importSize, steps []model.Step) {
	switch {
	case r.FromBackup():
		return backupFindings(r, c, rs, p)
	case r.FromArchive():
		return archiveFindings(r, c, rs, p)
	default:
		return r.Arg(0), oldCoreFindings(r, c, rs, p), nil
	}
}

// importArgv returns kato's command line for an import from a path or an old core.
func importArgv(r model.Request, c model.Cluster, source string) []string {
	mode := "--cluster"
	if !wholeCluster(r) || c.Micro() {
		mode = "--only-this-node"
	}

	argv := append(c.KatoArgv("data", "import", mode), archives.ExportFlags(r)...)
	if r.Has("fix-app-paths") {
		argv = append(argv, "--fix-app-paths")
	}
	if r.Has("timeout") {
		argv = append(argv, "--timeout", r.Flag("timeout"))
	}
	return append(argv, source)
}

// insertBeforeCleanup inserts a step into steps, before the first one that runs even after a failure, or else at the end.
func insertBeforeCleanup(steps []model.Step, step model.Step) []model.Step {
	cleanup := slices.IndexFunc(steps, func(s model.Step) bool { return s.Always })
	if cleanup < 0 {
		return append(steps, step)
	}
	return slices.Insert(steps, cleanup, step)
}

// currentRoles returns every role on every node, as the checks before an import found them in kato's status.
func currentRoles(c model.Cluster, rs model.Results) (roles []model.RoleOnNode) {
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	for _, ip := range status.Nodes("") {
		for _, role := range status.Roles(ip) {
			roles = append(roles, model.RoleOnNode{Role: role, Node: ip})
		}
	}
	return roles
}

// wipeWarning returns the warning for a restore that doesn't back up the current data first. It says how old the cluster's last backup
// is, or that there is none.
func wipeWarning(c model.Cluster) model.Finding {
	fix := model.Advise("To back up first, type %s.", c.Command("export", "cluster"))
	last := c.History.Backup
	if last == nil {
		return model.Finding{Level: model.Warn, Key: "wipe-without-backup", Text: "@" + c.Name + " has no verified backup", Fix: fix}
	}

	age := prose.Age(c.PlannedAt(), last.Taken()) + " old" + last.LeftOut()
	text := fmt.Sprintf("Data since @%s's last backup (%s) will be lost", c.Name, age)
	// There is a caveat if the backup is unreachable, or only in a node's memory.
	if caveat := last.ButUnseen(); caveat != "" {
		text = fmt.Sprintf("@%s's last verified backup is %s%s", c.Name, age, caveat)
	}

	// The key identifies the warning. Approvers rely on the last backup, so an unreachable one makes this a different warning.
	key := "wipe"
	if last.Unseen() != "" {
		key = "wipe-unseen-backup"
	}
	return model.Finding{Level: model.Warn, Key: key, Text: text, Fix: fix}
}

// ReadAtPath returns the SHA-256 that an import's checks computed for the archive at the requested path. It returns "" if the
// request names no path or the archive wasn't read.
func ReadAtPath(r model.Request, rs model.Results) string {
	if !r.FromArchive() {
		return ""
	}
	reading, _ := rs.Of(archives.ReadID, "")
	return model.KeyValues(reading.Output)["sha256"]
}

// originFindings tells approvers which backup a file is that they import by its path. It finds the recorded backup by the file's SHA-256,
// and adds the facts and warnings that an import by ID would get. If none matches, it warns of each backup that is recorded at that path.
func originFindings(r model.Request, c model.Cluster, sum string, p *model.Plan) {
	origin, isRecorded := archiveWithSum(c, sum)
	if !isRecorded {
		warnOfOtherBackupsAtPath(r, c, p)
		return
	}

	description := "of " + origin.Origin() + ", begun " + c.FormatTime(origin.Taken())
	p.Facts = append(p.Facts, model.Fact{Key: "archive", Name: "archive", Value: description})
	if origin.Cluster != c.Name {
		p.Facts = append(p.Facts, model.Fact{Key: "from", Name: "from", Value: "@" + origin.Cluster})
	}
	p.Findings = append(p.Findings, archives.WarnIfUnverified(origin)...)
	p.Findings = append(p.Findings, sourceFindings(r, origin, c)...)
}

// archiveWithSum returns the recorded archive with a SHA-256. It prefers a verified archive, because a later run may have recorded the
// same bytes under another name.
func archiveWithSum(c model.Cluster, sum string) (backups.Archive, bool) {
	for _, archive := range c.History.Archives {
		if archive.SHA256 == sum && archive.Verdict == backups.Verified {
			return archive, true
		}
	}
	for _, archive := range c.History.Archives {
		if archive.SHA256 == sum {
			return archive, true
		}
	}
	return backups.Archive{}, false
}

// warnOfOtherBackupsAtPath adds a warning for each backup that is recorded at the path to import. The caller found that the file at
// that path is none of the recorded backups.
func warnOfOtherBackupsAtPath(r model.Request, c model.Cluster, p *model.Plan) {
	for _, archive := range c.History.Archives {
		if archive.Gone != "" || archive.Path != r.Arg(0) {
			continue
		}

		if c.StepNode(archive.Node) == importNode(r, c) {
			text := fmt.Sprintf("%s has changed since run %s made it: its SHA-256 is different", archive.Path, archive.Run)
			p.Findings.Warn(text, model.Advise("Find out who changed it."))
			continue
		}

		// The backup was made on another node, which may share the filesystem.
		text := fmt.Sprintf("%s isn't the backup that run %s made at this path on %s: its SHA-256 is different",
			archive.Path, archive.Run, model.NodeName(archive.Node))
		p.Findings.Warn(text, model.Advise("To import that backup, name its ID, %s.", model.Typed(archive.Run)))
	}
}

// importSize is how much data an import brings, as far as a probe could measure it.
type importSize struct {
	bytes   int64  // A lower bound of the data's size; 0 if unknown.
	note    string // A note that says what was measured and what was not.
	archive int64  // The size of the archives that are first written to the same disk.
}

// checkImportSpace compares the free space of the node on which kato runs with the size of the import, and notes both in the plan.
// Too little space is only a warning, since some data may belong on other nodes.
func checkImportSpace(p *model.Plan, c model.Cluster, node string, size importSize, rs model.Results) {
	disk := precheck.FreeResource("disk", "free", prose.AddSizes(size.bytes, size.archive), model.Warn,
		"an import wipes first, and a full disk would then leave only part of the new data",
		model.Advise("Make room on NODE first. Data for other nodes or filesystems must fit there: check with %s.", model.Typed("df")))
	need := precheck.Need{Check: disk, Node: node, Warn: true}
	if finding, found := need.Finding(c, rs); found {
		p.Findings.Add(finding)
	}
	if size.note != "" {
		p.Notes = append(p.Notes, size.note)
	}

	space, _ := rs.Of(precheck.SpaceID, node)
	if free, err := strconv.ParseInt(model.KeyValues(space.Output)["free"], 10, 64); err == nil {
		p.Notes = append(p.Notes, prose.Size(free)+" of disk space is free on "+model.NodeName(node)+".")
	}
}

// archiveFindings checks the archive at a path against what an import needs, and adds the findings to the plan. It returns the path
// that kato imports, the unpacked size, and the steps that precede the import. They are all empty if the archive is unusable.
func archiveFindings(r model.Request, c model.Cluster, rs model.Results,
	p *model.Plan) (file string, size importSize, steps []model.Step) {
	file = r.Arg(0)
	reading, _ := rs.Of(archives.ReadID, "")
	if !checkArchiveReading(p, file, reading) {
		return "", size, nil
	}

	seen := model.KeyValues(reading.Output)
	sum := seen["sha256"]
	p.Facts = append(p.Facts, model.Fact{Key: "sha256", Name: "sha256", Value: sum})

	// The archive is on the node already, so size.archive stays 0: no space is needed for a copy.
	packedBytes, _ := strconv.ParseInt(seen["size"], 10, 64)
	size.bytes, _ = strconv.ParseInt(seen["unpacked"], 10, 64)
	size.note = fmt.Sprintf("The archive has %s and %s files, and unpacks to %s. The node read it in full.", prose.Size(packedBytes),
		printed.QuotedName(seen["files"], 20), prose.Size(size.bytes))

	originFindings(r, c, sum, p)
	serviceFindings(r, c, strings.Fields(seen["holds"]), "the archive", p)

	node := importNode(r, c)
	runIDs := archives.RunsThatMade(c, node, file, sum, archives.ReadMount(seen))
	// Remember which backups this file is, so that they can be marked as altered if it changes before the import.
	p.Note(factRecorded, strings.Join(runIDs, " "))
	return file, size, []model.Step{archives.UnchangedStep(node, file, sum)}
}

// checkArchiveReading reports whether a node read a usable archive at the path file. If not, it adds the reason to the plan's findings.
func checkArchiveReading(p *model.Plan, file string, reading model.Result) bool {
	seen := model.KeyValues(reading.Output)
	node := model.NodeName(reading.Node)
	stop := func(fix model.Advice, format string, args ...any) {
		p.Findings.Stop(fmt.Sprintf(format, args...), fix)
	}

	// rejectSource is like stop, for problems that only a different SOURCE solves.
	rejectSource := func(fix model.Advice, format string, args ...any) {
		stop(fix, format, args...)
		p.Findings[len(p.Findings)-1].Fix.Reword = true
	}

	wasRead := seen["state"] == "read"
	tarFailed := wasRead && seen["tar"] != "0"
	switch {
	case seen["state"] == "missing":
		stop(model.Advise("Copy it there, or name another SOURCE."), "there is no %s on %s", file, node)
	case seen["state"] == "other":
		rejectSource(model.Advise("Name an archive."), "%s on %s isn't a regular file", file, node)
	case seen["state"] == "unreadable":
		stop(model.Advise("Give the system user read access."), "%s on %s couldn't be read", file, node)
	case seen["state"] == "damaged" || tarFailed:
		rejectSource(model.Advise("Use a different archive."), "%s on %s is damaged: %s", file, node,
			cmp.Or(printed.Quotation(seen["why"], 200), "it can't be read in full"))
	case !wasRead || !model.SHA256Pattern.MatchString(seen["sha256"]):
		if reason, failed := failure.Why(reading, failure.CleanExit); failed {
			p.Findings.Add(reason.Finding)
		} else {
			stop(model.Advise("Try again."), "%s on %s couldn't be checked", file, node)
		}
	case seen["files"] == "0":
		rejectSource(model.Advise("Use a different archive."), "%s on %s contains no files", file, node)
	default:
		return true
	}

	return false
}

// adminFindings stops the import if the cluster's first user is not set up.
func adminFindings(rs model.Results, p *model.Plan) {
	admins, err := probe.ReadStep(rs, probeAdmins, kato.ReadList)
	switch {
	case err != nil:
		p.Findings.Warn("alsbot couldn't check whether the first user is set up: "+err.Error(),
			model.Advise("Set up the first user in the console and accept the terms before an import."))
	case len(admins) == 0:
		p.Findings.Stop("the first user isn't set up", model.Advise("Open the cluster's console, create the first user and accept the terms."))
	}
}
