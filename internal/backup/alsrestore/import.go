// Package alsrestore has the operations that bring a backup of ALS back: they copy it to a node, import it, or rehearse the import on a
// scratch cluster.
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

const importDetail = "The import deletes the cluster's current data before it restores anything.\n" +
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
	"An import doesn't include external databases or DEAs. " +
	"Applications that got database settings when they were built must be built again (restaged). A restart isn't enough."

const importProof = "kato reports no failed part or application, no service's data is skipped, " + probe.NewEntryWords +
	", and the roles are running. If alsbot can read neither the log nor the history, the run ends as not confirmed."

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

// importOp builds an import operation. kato's report, a new entry in its log or history, and the running roles prove success. Only
// the owners of the applications can check more. wayBack begins the help, and says how people keep the current data.
func importOp(name, summary, restores, wayBack string, flags []model.Flag) model.Operation {
	flags = slices.Concat(flags, []model.Flag{importFrom}, legacyFlags)
	return model.Operation{
		Name: name, Also: "restore recover", Shell: archives.KatoData(name), Family: archives.Family,
		Purpose: model.RestoresBackup,
		Effect:  model.FixedEffect(model.Destroy), Survey: true, Archives: true,
		Relies: true, AnyCluster: true, Restores: restores,
		Leaves: func(r model.Request) bool {
			return !r.FromArchive() && !r.FromBackup() && r.Arg(0) != model.Latest
		},
		Summary: summary, Detail: wayBack + importDetail,
		Loses:   importLoses,
		Proof:   importProof,
		Example: name + " /mnt/nas/helion-backup.tgz @fresh",
		Asks:    "WIPE {target} and restore {backup}",
		Params: []model.Param{{Name: "SOURCE", Kind: model.KindSource, Names: model.NamesBackup,
			Help: "an archive on the node, the ID of a backup, `latest`, or the old core's host name"}},
		Flags: append(flags, slices.DeleteFunc(archives.ContentFlags(), func(f model.Flag) bool {
			return f.Name == archives.OnlyUsers
		})...),
		Checks: importChecks,
		Plan:   planImport,
		Judge:  judge.ByDesiredState(importWording),

		ChooseLatest: chooseImport, LeavesPartialChange: isImportStep,
		ComputeFigures: backup.FiguresBeforeRestore, AlignPlan: backup.AlignBeforeRestore,
	}
}

func isImportStep(s model.Step) bool { return s.Key == stepImport.Key }

func importNode(r model.Request, c model.Cluster) string {
	if r.Has(model.FlagNode) {
		return c.StepNode(r.Flag(model.FlagNode))
	}
	return model.Core
}

// wholeCluster reports whether an import replaces the data of all nodes.
func wholeCluster(r model.Request) bool { return r.Operation != opImportNodeName }

func importChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return nil, err
	}
	if err := cmp.Or(c.RequireFlags(r, legacyFlags), checkFrom(r, c)); err != nil {
		return nil, err
	}

	on := importNode(r, c)
	source := []model.Step{archiveProbe(on, r.Arg(0))}
	switch {
	case r.FromBackup():
		var err error
		if source, err = sourceProbes(r, c); err != nil {
			return nil, err
		}
	case !r.FromArchive():
		source = oldCoreProbes(r.Arg(0), on)
	}

	probes := append(source, precheck.SpaceProbe(on), probe.Kato(c, probeAdmins, "config", "get", "cloud_controller_ng", "admins"))
	probes = append(probes, probe.HistoryBefore(c, on)...)
	probes = append(probes, precheck.Probes(c, importNeeds(r, c))...)
	if exportsFirst(r) {
		probes = model.UniqueSteps(append(probes, backup.ChecksBeforeRestore(c)...))
	}

	return probes, nil
}

func archiveProbe(node, file string) model.Step {
	read := archives.InspectScript.Command(file)
	return archives.ReadID.Probe(node, read).WithLimit(2 * time.Hour)
}

// importNeeds returns an import's preconditions, which catch what would prompt, refuse or be missing halfway through. What kato
// really needs depends on the contents, so some only warn.
func importNeeds(r model.Request, c model.Cluster) []precheck.Need {
	on := importNode(r, c)
	needs := []precheck.Need{{Check: precheck.SudoAsksNothing, Node: on, Warn: true}, {Check: precheck.NotInMaintenance, Node: model.Core},
		{Check: precheck.RolesRun, Node: model.Core}}
	needs = append(needs, precheck.NoOtherJobs(on)...)
	if wholeCluster(r) && len(c.Nodes) > 1 {
		needs = append(needs, precheck.Need{Check: precheck.CoreReaches, Node: model.Core, Warn: true})
	}
	return needs
}

func planImport(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Destroy)
	p.Patience = probe.RolePatience
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return p, err
	}
	var size importSize
	// The delivery steps run before the import, except for their cleanup, which follows it.
	var delivery []model.Step
	source := r.Arg(0)
	switch {
	case r.FromBackup():
		source, size, delivery = backupFindings(r, c, rs, &p)
	case r.FromArchive():
		source, size, delivery = archiveFindings(r, c, rs, &p)
	default:
		size = oldCoreFindings(r, c, rs, &p)
	}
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

	size.archive = prose.AddSizes(size.archive, export.CoreBytes)
	checkImportSpace(&p, c, importNode(r, c), size, rs)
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
	p.Facts = append([]model.Fact{{Key: "source", Name: "source", Value: r.Arg(0)},
		{Key: "node", Name: "node", Value: model.NodeName(importNode(r, c))}}, p.Facts...)
	p.Steps = []model.Step{stepImport.Step(importNode(r, c), append(argv, source))}
	// The steps that run even after a failure are the cleanup.
	cleanup := slices.IndexFunc(delivery, func(s model.Step) bool { return s.Always })
	if cleanup < 0 {
		cleanup = len(delivery)
	}
	p.Steps = slices.Concat(export.Steps, slices.Insert(delivery, cleanup, p.Steps...))
	if !isRehearsal(r) && !exportsFirst(r) {
		p.Findings.Add(wipeWarning(c))
	}
	p.Verify = append([]model.Step{probe.Kato(c, probe.RolesAfterID, "status")}, probe.HistoryAfter(c, rs, judge.SubjectImport)...)
	var pairs []model.RoleOnNode
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	for _, ip := range status.Nodes("") {
		for _, role := range status.Roles(ip) {
			pairs = append(pairs, model.RoleOnNode{Role: role, Node: ip})
		}
	}
	p.Roles = pairs
	p.Note(model.SubjectBytes, strconv.FormatInt(size.bytes, 10))
	p.Notes = append(p.Notes, p.DurationNote(c)...)
	p.Notes = append(p.Notes,
		"The import doesn't include external databases or DEAs. "+
			"Applications that got database settings when they were built must be built again (restaged).")
	probe.NoteHistory(&p, rs, judge.SubjectImport)
	judge.SetDesiredState(&p, c, rs, "", desiredAfterImport(pairs)...)
	return p, nil
}

// wipeWarning warns of what an import without an export wipes, and says whether a backup could restore it.
func wipeWarning(c model.Cluster) model.Finding {
	f := model.Finding{Level: model.Warn, Key: "wipe-without-backup", Text: "@" + c.Name + " has no verified backup",
		Fix: model.Advise("To back up first, type %s.", c.Command("export", "cluster"))}
	if last := c.History.Backup; last != nil {
		f.Key = "wipe"
		age := prose.Age(c.PlannedAt(), last.Taken()) + " old" + last.LeftOut()
		f.Text = fmt.Sprintf("Data since @%s's last backup (%s) will be lost", c.Name, age)
		if but := last.ButUnseen(); but != "" {
			f.Text = fmt.Sprintf("@%s's last verified backup is %s%s", c.Name, age, but)
		}
		// Approvers rely on the last backup, so one that wasn't found makes this a different finding.
		if last.Unseen() != "" {
			f.Key = "wipe-unseen-backup"
		}
	}

	return f
}

// ReadAtPath returns the SHA-256 that an import's checks computed for the archive at the requested path. It returns "" if the
// request names no path or the archive wasn't read.
func ReadAtPath(r model.Request, rs model.Results) string {
	probe, _ := rs.Of(archives.ReadID, "")
	if !r.FromArchive() {
		return ""
	}
	return model.KeyValues(probe.Output)["sha256"]
}

// originFindings looks up the run that made an archive with this SHA-256, and adds the warnings that an import by its ID would get.
// If no run made it, it warns of a different backup recorded at that path.
func originFindings(r model.Request, c model.Cluster, sum string, p *model.Plan) {
	made := func(a backups.Archive) bool { return a.SHA256 == sum }
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return made(a) && a.Verdict == backups.Verified })
	// A verified archive is preferred, because a later run may have recorded the same bytes under another name.
	if i < 0 {
		i = slices.IndexFunc(c.History.Archives, made)
	}

	if i >= 0 {
		a := c.History.Archives[i]
		p.Facts = append(p.Facts, model.Fact{Key: "archive", Name: "archive", Value: "of " + a.Origin() + ", begun " + c.FormatTime(a.Taken())})
		if a.Cluster != c.Name {
			p.Facts = append(p.Facts, model.Fact{Key: "from", Name: "from", Value: "@" + a.Cluster})
		}
		p.Findings = append(p.Findings, archives.WarnIfUnverified(a)...)
		p.Findings = append(p.Findings, sourceFindings(r, a, c)...)
		return
	}

	for _, a := range c.History.Archives {
		switch {
		// This backup is known to have left its node, or was never at the path.
		case a.Gone != "" || a.Path != r.Arg(0):
		case c.StepNode(a.Node) == importNode(r, c):
			p.Findings.Warn(fmt.Sprintf("%s has changed since run %s made it: its SHA-256 is different", a.Path, a.Run),
				model.Advise("Find out who changed it."))
		// The backup was made on another node, which may share the filesystem.
		default:
			p.Findings.Warn(fmt.Sprintf("%s isn't the backup that run %s made at this path on %s: its SHA-256 is different", a.Path, a.Run,
				model.NodeName(a.Node)), model.Advise("To import that backup, name its ID, %s.", model.Typed(a.Run)))
		}
	}
}

// importSize is how much data an import brings, as far as a probe can tell.
type importSize struct {
	bytes   int64  // A lower bound of the data's size; 0 if unknown.
	words   string // A note that says what was measured and what was not.
	archive int64  // The size of the archives that are first written to the same disk.
}

// checkImportSpace compares the free disk of the node on which kato runs with
// the size of the import. It only warns, since some data may belong on other
// nodes.
func checkImportSpace(p *model.Plan, c model.Cluster, node string, size importSize, rs model.Results) {
	disk := precheck.FreeResource("disk", "free", prose.AddSizes(size.bytes, size.archive), model.Warn,
		"an import wipes first, and a full disk would then leave only part of the new data",
		model.Advise("Make room on NODE first. Data for other nodes or filesystems must fit there: check with %s.", model.Typed("df")))
	if f, found := (precheck.Need{Check: disk, Node: node, Warn: true}).Finding(c, rs); found {
		p.Findings.Add(f)
	}
	if size.words != "" {
		p.Notes = append(p.Notes, size.words)
	}

	probe, _ := rs.Of(precheck.SpaceID, node)
	if free, err := strconv.ParseInt(model.KeyValues(probe.Output)["free"], 10, 64); err == nil {
		p.Notes = append(p.Notes, prose.Size(free)+" of disk space is free on "+model.NodeName(node)+".")
	}
}

// archiveFindings checks the archive at a path against what an import needs. It returns the path that kato imports, the unpacked
// size, and the steps that precede the import.
func archiveFindings(r model.Request, c model.Cluster, rs model.Results,
	p *model.Plan) (file string, size importSize, steps []model.Step) {
	probe, _ := rs.Of(archives.ReadID, "")
	seen := model.KeyValues(probe.Output)
	who := model.NodeName(probe.Node)
	stop := func(fix model.Advice, format string, args ...any) {
		p.Findings.Stop(fmt.Sprintf(format, args...), fix)
	}

	// another is like stop, for problems that only a different SOURCE solves.
	another := func(fix model.Advice, format string, args ...any) {
		stop(fix, format, args...)
		p.Findings[len(p.Findings)-1].Fix.Reword = true
	}

	switch {
	case seen["state"] == "missing":
		stop(model.Advise("Copy it there, or name another SOURCE."), "there is no %s on %s", r.Arg(0), who)
	case seen["state"] == "other":
		another(model.Advise("Name an archive."), "%s on %s isn't a regular file", r.Arg(0), who)
	case seen["state"] == "unreadable":
		stop(model.Advise("Give the system user read access."), "%s on %s couldn't be read", r.Arg(0), who)
	case seen["state"] == "damaged", seen["state"] == "read" && seen["tar"] != "0":
		another(model.Advise("Use a different archive."), "%s on %s is damaged: %s", r.Arg(0), who,
			cmp.Or(printed.Quotation(seen["why"], 200), "it can't be read in full"))
	case seen["state"] != "read" || !model.SHA256Pattern.MatchString(seen["sha256"]):
		if f, bad := failure.Why(probe, failure.CleanExit); bad {
			p.Findings.Add(f.Finding)
			break
		}
		stop(model.Advise("Try again."), "%s on %s couldn't be checked", r.Arg(0), who)
	case seen["files"] == "0":
		another(model.Advise("Use a different archive."), "%s on %s contains no files", r.Arg(0), who)
	default:
		p.Facts = append(p.Facts, model.Fact{Key: "sha256", Name: "sha256", Value: seen["sha256"]})
		size.archive, _ = strconv.ParseInt(seen["size"], 10, 64)
		size.bytes, _ = strconv.ParseInt(seen["unpacked"], 10, 64)
		size.words = fmt.Sprintf("The archive has %s and %s files, and unpacks to %s. The node read it in full.", prose.Size(size.archive),
			printed.QuotedName(seen["files"], 20), prose.Size(size.bytes))
		originFindings(r, c, seen["sha256"], p)
		serviceFindings(r, c, strings.Fields(seen["holds"]), "the archive", p)
		p.Note(factRecorded, strings.Join(archives.RunsThatMade(c, importNode(r, c), r.Arg(0), seen["sha256"], archives.ReadMount(seen)), " "))
		size.archive = 0 // The archive is on the node already, so no room is needed for a copy.
		return r.Arg(0), size, []model.Step{archives.UnchangedStep(importNode(r, c), r.Arg(0), seen["sha256"])}
	}

	return "", size, nil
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
