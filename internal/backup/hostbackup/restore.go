package hostbackup

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// A restore has two steps. The first loads the backup beside the live data, and may take hours. The second switches the two.
// With --beside, the second step only gives the loaded database its name.

const (
	flagUndo    = archives.FlagUndo
	flagBeside  = archives.FlagBeside
	flagPartial = "partial"
	flagFile    = archives.FlagFile
	flagMissing = archives.FlagMissing
	flagReplace = archives.FlagReplace
)

const restoreCaution = "A database is loaded under another name first. Then it gets the live name, and the old database stays as " +
	"`NAME_before_alsbot_RUN`. Open connections end at that moment."

// Restore is `restore` on plain hosts.
var Restore = model.Operation{
	Name: archives.RestoreSource, Alias: "restore", Also: "recover", Family: archives.Family, Effect: effectOfRestore,
	Purpose: model.RestoresBackup,
	Kinds:   model.OnHosts, NeedsSources: true, Archives: true, AnyCluster: true,
	Summary: "restore a database, a stack, a folder, a file, or all that a host lacks",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 35, Text: "on a host"},
	Detail: "The backup goes to the host that made it, unless --node names another. If its file isn't there, alsbot brings a copy.\n" +
		"With --from, `latest` is the backup of another cluster, as to bring production's data to staging. " +
		"You must be an operator of both clusters. The other cluster isn't changed.\n" +
		restoreCaution + "\n" +
		"Missing roles or users are created. Existing ones keep their passwords.\n" +
		"To get single tables back, use --beside. It loads the database as `NAME_beside_alsbot_RUN`, and replaces nothing. " +
		"On the backup's own host, it needs no approval by default.\n" +
		"A replica is refused: restore on its primary.\n" +
		"Files are unpacked into a new directory. With --replace, a stack with its databases, or the folder of --of, takes the place of the " +
		"live one. alsbot stops its containers, moves the present data aside, and starts them again. --undo puts that data back.\n" +
		"--file unpacks only one file or folder, and needs only its room. On the backup's own host, it needs no approval by default. " +
		"With `latest`, it takes the newest backup that has the path, and --node chooses whose backups are searched.\n" +
		"`latest --missing` puts back each folder, volume and database of one host that is absent or empty. It overwrites nothing.\n" +
		"Otherwise, `latest` is the last verified backup. If there are several series, alsbot lists them, and you choose.\n" +
		"With --before, `latest` ignores all backups from that time on. " +
		"A day means its beginning, so `--before today` takes yesterday's.\n" +
		"If you know only a part of a file's name, type `backups find NAME`.",
	Cautions: []string{restoreCaution},
	Proof:    "the file has its recorded SHA-256 and loads without an error, and the data is in its place afterwards.",
	Example:  "backups restore k3v9t2m7xq @web",
	Asks:     "{what}",
	Params:   archives.IDParam,
	Flags: []model.Flag{
		{Name: flagFile, Kind: model.KindListed, Label: "One file or folder", Help: "unpack only this path, such as /srv/uploads/3.jpg"},
		{Name: model.FlagNode, Kind: model.KindHost, Help: "the host that gets the data; default: the backup's own"},
		{Name: archives.FlagOf, Kind: model.KindListed, Label: "Database or directory",
			Help: "with `latest`, the database, container or directory"},
		archives.BeforeFlag,
		{Name: flagBeside, Label: "beside the live database: replace nothing, and get single tables back",
			Help: "load the database under another name, and replace nothing"},
		{Name: flagPartial, Label: "partial: leave out what doesn't load", Help: "leave out the objects that don't load, and list them"},
		{Name: flagMissing, Label: "missing: put back all that the host lacks", Help: "with `latest`, put back all that is absent or empty"},
		{Name: flagReplace, Label: "replace: put the stack or folder in place", Help: "put a stack or a folder in the place of the live one"},
		serverFlag,
		fromFlag,
		{Name: flagUndo, Kind: model.KindRun, Label: "Restore to undo", Help: "put back the data that this run has replaced with the backup"},
	},
	Checks: checksWithOrigin,
	Plan:   planWithOrigin,
	Judge:  judgeRestore,

	ChooseLatest: chooseLatestOfAnyCluster,
	// Whatever --missing put back is complete, and all else still counts as missing. So those steps leave no partial change.
	LeavesPartialChange: func(s model.Step) bool { return !strings.HasPrefix(s.Key, keyOfEntry) },
}

var (
	stepLoad   = model.StepID{Key: "source-load", Label: "load the backup beside the live data"}
	stepSwitch = model.StepID{Key: "source-switch", Label: "put the data in its place"}
	stepBeside = model.StepID{Key: stepSwitch.Key, Label: "give the loaded database its name"}
	probeCount = model.StepID{Key: "source-count", Label: "count what is there"}
)

// These facts name the database that keeps the old data, the database beside the live one, and the directory with the unpacked files.
const (
	factKept   = "kept"
	factBeside = "beside"
	factInto   = "into"
)

// findingRepeated is the key of the warnings that a restore's result repeats. A warning with findingGap also makes it incomplete.
const (
	findingRepeated = "restore"
	findingGap      = "restore-gap"
)

// warnOnce adds a warning to a plan, unless the plan already contains its text. The restore's result repeats that warning.
func warnOnce(p *model.Plan, text string, fix model.Advice, subjects ...string) {
	addOnce(p, model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: subjects, Text: text, Fix: fix})
}

// addOnce adds a finding to a plan, unless the plan already contains a finding with the same text.
func addOnce(p *model.Plan, f model.Finding) {
	isDuplicate := slices.ContainsFunc(p.Findings, func(other model.Finding) bool { return other.Text == f.Text })
	if !isDuplicate {
		p.Findings.Add(f)
	}
}

// warnOfNote warns in the plan of a restore about a note of its backup, such as that the dump lacks a table's rows. isLive is true if
// the restored data goes into use. In that case, a note that data is missing (a gap) makes the restore itself count as incomplete.
func warnOfNote(p *model.Plan, a backups.Archive, n source.Note, isLive bool, fix model.Advice) {
	f := model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: []string{a.Run, string(n.Kind)}, Fix: fix,
		Text: "Backup " + a.Run + " of " + a.File + ": " + n.String()}

	// CanBeAccepted is false for a note such as that a whole path was absent. That is no gap of this restore, because the path comes from
	// another backup or stays as it is.
	isGapOfRestore := n.Kind.Class() == source.Gap && !n.IsIntended && n.CanBeAccepted()
	if isLive && isGapOfRestore {
		f.Key = findingGap
	}
	addOnce(p, f)
}

// effectOfRestore says how dangerous a restore is, which decides about its approval. It returns Change for a database or a file that is set
// beside the live one on its own host, and Destroy for any other restore. On another host or in another container, the dump's SQL would run
// with the rights of a superuser that it didn't have before, and other people could read the file.
func effectOfRestore(r model.Request) model.Effect {
	if r.Has(flagMissing) || r.Has(flagReplace) || r.Has(model.FlagFrom) {
		return model.Destroy
	}
	if searchesAll(r) { // This is `latest --file`, where --node only chooses whose backups are searched.
		return model.Change
	}

	mayNameContainer := r.Has(flagServer) && !postgresClusterName.MatchString(r.Flag(flagServer))
	mayChangeContainer := r.Has(flagBeside) && mayNameContainer
	mayMove := r.Has(model.FlagNode) || mayChangeContainer
	if IsBeside(r) && !mayMove && !r.Has(flagUndo) {
		return model.Change
	}
	return model.Destroy
}

// IsBeside reports whether a request sets a database or a file beside the live one.
func IsBeside(r model.Request) bool { return r.Has(flagBeside) || r.Has(flagFile) }

// MayNameOwnHost reports whether the effect of a request depends on whether its --node is the backup's own host.
func MayNameOwnHost(r model.Request) bool {
	restoresBeside := r.Operation == archives.RestoreSource && IsBeside(r)
	return restoresBeside && r.Has(model.FlagNode) && !searchesAll(r)
}

// WithoutOwnHost finds out whether the --node of a restore with --beside or --file only names the backup's own host, which is less
// dangerous than another. It also returns the request with the ID of its backup and without --node. MayNameOwnHost must be true for the
// request.
func WithoutOwnHost(op model.Operation, r model.Request, c model.Cluster) (_ model.Request, isOwn bool) {
	if r.Arg(0) == model.Latest {
		r, _ = archives.WithBackupID(op, r, c) // After a refusal the request still has `latest`, which is the ID of no backup.
	}
	a, err := archives.Recorded(c, r.Arg(0))
	isOwn = err == nil && a.Cluster == c.Name && a.Node == r.Flag(model.FlagNode)

	r.Flags = maps.Clone(r.Flags)
	delete(r.Flags, model.FlagNode)
	return r, isOwn
}

// checksOfRestore returns the read-only commands that inspect the host before a restore is planned.
// It refuses the flags that make no sense for the request's backup.
func checksOfRestore(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := checkFrom(r, c); err != nil {
		return nil, err
	}

	if r.Has(flagMissing) {
		return checksOfMissing(r, c)
	}
	if r.Has(flagReplace) {
		return checksOfReplace(r, c)
	}
	if r.Has(flagFile) {
		return checksOfFile(r, c)
	}

	a, _, err := namedBackup(r, c)
	if err != nil {
		name := r.Arg(0)
		isDatabaseName := slices.ContainsFunc(archives.Listed(c), func(a backups.Archive) bool { return archives.IsNamed(a, name) })
		if !isDatabaseName {
			return nil, err
		}

		r.Args = []string{model.Latest}
		return nil, model.Refuse(model.Advise("For its newest backup, type %s.",
			withExtraFlag(r, c, archives.FlagOf, name)).NeedingOtherWords(),
			"%s is the name of a database, and `restore` takes the ID of a backup", name)
	}

	if err := checkDatabaseFlags(r, a); err != nil {
		return nil, err
	}

	mayLeaveContainer := a.Source.Container() != "" && r.Has(flagServer)
	// A restore with the effect Change needs no approval by default.
	if mayLeaveContainer && effectOfRestore(r) == model.Change {
		return nil, model.Refuse(model.Advise("Type %s.", withExtraFlag(r, c, flagServer, ownServer)).NeedingOtherWords(),
			"backup %s is from a container, so loading it into the host's own server needs approval", a.Run)
	}
	return inspectTarget(r, c)
}

// checkDatabaseFlags refuses --beside and --partial, unless the request loads the backup of a database.
func checkDatabaseFlags(r model.Request, a backups.Archive) error {
	for _, flag := range []string{flagBeside, flagPartial} {
		if !r.Has(flag) {
			continue
		}

		leaveOut := model.Advise("Leave --%s out.", flag).NeedingOtherWords()
		switch {
		case r.Has(flagUndo):
			return model.Refuse(leaveOut, "--%s is for loading a backup, and --undo loads none", flag)
		case a.Source.Accounts:
			return model.Refuse(leaveOut, "--%s is for a database, and backup %s has the %s", flag, a.Run, a.File)
		case a.Source.Database == "":
			return model.Refuse(leaveOut.And(model.Advise("Without --replace, files go into a new directory.")),
				"--%s is for a database, and backup %s has files", flag, a.Run)
		}
	}
	return nil
}

// These marks stand between the name of a database and the ID of the run that replaced it, or that set a backup beside it.
const (
	keptMark   = "_before_alsbot_"
	besideMark = "_beside_alsbot_"
)

// keptName returns the name under which a run keeps the database that it replaces.
func keptName(database, run string) string { return withSuffix(database, keptMark+run) }

// besideName returns the name under which a run loads a backup beside the live database.
func besideName(database, run string) string { return withSuffix(database, besideMark+run) }

// withSuffix appends a suffix to the name of a database. If the result would be too long, it first shortens the name, and ends it with
// a digest, so that different names stay different.
func withSuffix(database, suffix string) string {
	const (
		maxNameLength = 63 // PostgreSQL takes so many bytes.
		digestLength  = 8
	)

	available := max(maxNameLength-len(suffix), digestLength)
	if len(database) > available {
		beginning := strings.ToValidUTF8(database[:available-digestLength], "")
		database = beginning + model.DigestOf(database)[:digestLength]
	}
	return database + suffix
}

// planRestore plans any form of `restore`.
func planRestore(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	planForm := planWholeBackup
	switch {
	case r.Has(flagMissing):
		planForm = planMissing
	case r.Has(flagReplace):
		planForm = planReplace
	case r.Has(flagFile):
		planForm = planFile
	}

	p, err := planForm(r, c, rs)
	if err != nil {
		return p, err
	}

	if !r.Has(flagUndo) { // An undo reads no backup.
		requireZstd(&p, c, rs)
	}
	return p, nil
}

// planWholeBackup plans the restore of one whole backup, or its undo. The backup is loaded beside the live data first. A database then
// takes the place of the live one, unless the request has --beside. Files go into a new directory.
func planWholeBackup(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, effectOfRestore(r))
	t, err := findTarget(&p, r, c, rs)
	if err != nil || isStopped(p) {
		return p, err
	}

	// The old database stays under the name kept. With --beside, the backup gets the name beside instead.
	kept, beside := keptName(t.part.Database, c.Run), besideName(t.part.Database, c.Run)
	newName := kept
	if r.Has(flagBeside) {
		newName = beside
	}
	t.checkServer(&p, r, c, rs, newName)
	if isStopped(p) {
		return p, nil
	}

	p.Series = []model.SeriesWork{{Node: t.hostRun.host, Part: t.part.Identity(), Backup: t.backup.Run}}
	t.brief(&p, r, c)
	destination := t.part
	if !destination.Kind.HasServers() { // The script for paths takes the new directory where the others take a database.
		destination.Database = p.FactByKey(factInto).Value
	}

	// incoming is the database that becomes the live one.
	incoming := "alsbot_loading_" + c.Run
	var load []model.Step
	if r.Has(flagUndo) {
		incoming = keptName(t.part.Database, r.Flag(flagUndo))
		if !slices.Contains(t.server.databases, incoming) {
			return p, model.Refuse(model.Advise("That restore is already undone, or has replaced nothing, or its old database was dropped."),
				"%s has no database that run %s has kept of %s", t.hostRun.host, r.Flag(flagUndo), t.part.Name())
		}
	} else {
		load, err = t.planLoad(&p, r, c, rs, destination)
		if err != nil {
			return p, err
		}
	}

	var last model.Step
	counted := destination
	if r.Has(flagBeside) {
		last = t.callRestore(r, stepBeside, destination, "set_beside", beside)
		counted.Database = beside
	} else {
		last = t.callRestore(r, stepSwitch, destination, "switch", incoming, kept, beside)
		last.Harmless = !t.part.Kind.HasServers()
	}
	last.Finishes = t.part.Kind.HasServers()

	clean := t.callRestore(r, stepSweep, destination, "clean").AsCleanup().Tolerated()
	p.Steps = slices.Concat(t.before, []model.Step{t.prepare()}, load, []model.Step{last}, t.releases(t.part), []model.Step{clean}, t.after)

	count := t.callRestore(r, probeCount, counted, "count")
	p.Verify = []model.Step{t.inspect([]source.Part{t.part}, ""), probeCount.Probe(t.hostRun.host, count.Argv).WithLimit(model.ReadLimit)}
	return p, nil
}

// planLoad returns the steps that load the backup beside the live data of a destination. It also plans the transfers of the files,
// and stops the plan if the host has too little free space.
func (t *target) planLoad(p *model.Plan, r model.Request, c model.Cluster, rs model.Results,
	destination source.Part) ([]model.Step, error) {
	t.planTransfers(p, r, c, rs)
	t.requireSpace(p, "the restore", t.neededSpace(), t.server.space)
	steps, err := t.requirePath(p, r, c)
	if err != nil {
		return nil, err
	}

	if snapshot := archives.SnapshotOf(t.backup); snapshot != nil {
		return append(steps, t.fromSnapshot(stepLoad, resticUnpackScript, t.backup, snapshot.ID)), nil
	}
	return append(steps, t.callRestore(r, stepLoad, destination, "load", t.file.Path, t.accounts.Path)), nil
}

// callRestore returns the step that calls one function of restore.sh for a part. call contains the function's name and its arguments.
// The script also gets the request's flags --beside and --partial.
func (t *target) callRestore(r model.Request, id model.StepID, part source.Part, call ...string) model.Step {
	var flags []string
	for _, flag := range []string{flagBeside, flagPartial} {
		if r.Has(flag) {
			flags = append(flags, flag)
		}
	}

	args := append([]string{strings.Join(flags, ",")}, call...)
	return t.act(id, restore, part, args...)
}

// checkServer stops a plan if the database server can't take the restore, and warns of replication that won't follow the restore.
// newName is the name that the run gives to the old database, or to the one beside it.
func (t *target) checkServer(p *model.Plan, r model.Request, c model.Cluster, rs model.Results, newName string) {
	stop := func(why blocker) { p.Findings.Stop("On "+t.hostRun.host+", "+why.why, why.fix) }
	tableBlocker := immovableTables(t.server.notes)

	switch {
	case t.server.blocker.isSet():
		stop(t.server.blocker)
	case t.server.login.isLimited:
		t.refuseLimited(p, r, c, rs)
	case t.server.isReplica():
		t.refuseReplica(p, r, c)
	case slices.Contains(t.server.databases, newName):
		stop(blocker{"the name " + source.Quoted(newName) + " is taken",
			model.Advise("Request the restore again, and it gets another name.")})
	case tableBlocker.isSet() && !r.Has(flagBeside):
		stop(tableBlocker)
	case t.part.Database != "":
		t.warnOfReplication(p, r)
	}
}

// neededSpace returns the disk space that a restore needs. A database also writes a log, and a copy may be on the same disk.
func (t *target) neededSpace() int64 {
	const usualLogSize = 1 << 30
	size := unpackedSize(t.backup)
	if t.part.Database != "" {
		size = prose.AddSizes(size, min(size, usualLogSize))
	}
	return prose.AddSizes(size, t.copied)
}
