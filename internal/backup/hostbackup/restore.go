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
	flagUndo    = "undo"
	flagBeside  = archives.FlagBeside
	flagPartial = "partial"
	flagFile    = archives.FlagFile
	flagMissing = archives.FlagMissing
	flagReplace = archives.FlagReplace
)

// Restore is `restore` on plain hosts.
var Restore = model.Operation{
	Name: archives.RestoreSource, Alias: "restore", Also: "recover", Family: archives.Family, Effect: effectOfRestore,
	Purpose: model.RestoresBackup,
	Kinds:   model.OnHosts, NeedsSources: true, Archives: true, AnyCluster: true,
	Summary: "restore a database, a stack, a folder, a file, or all that a host lacks",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 35, Text: "on a host"},
	Detail: "The backup goes to the host that made it, unless --node names another. If its file isn't there, alsbot brings a copy.\n" +
		"A database is loaded under another name first. Then it gets the live name, and the old database stays as " +
		"`NAME_before_alsbot_RUN`. Open connections end at that moment.\n" +
		"Missing roles or users are created. Existing ones keep their passwords.\n" +
		"To get single tables back, use --beside. It loads the database as `NAME_beside_alsbot_RUN`, and replaces nothing. " +
		"On the backup's own host, it needs no approval by default.\n" +
		"A replica is refused: restore on its primary.\n" +
		"Files are unpacked into a new directory. With --replace, a stack with its databases, or the folder of --of, takes the place of the " +
		"live one. alsbot stops its containers, moves the present data aside, and starts them again. --undo puts that data back.\n" +
		"--file unpacks only one file or folder, and needs only its room. On the backup's own host, it needs no approval by default. " +
		"With `latest`, it takes the newest backup that has the path, and --node chooses whose backups are searched.\n" +
		"`latest --missing` puts back each folder, volume and database of one host that is absent or empty. It overwrites nothing.\n" +
		"Otherwise, `latest` is the last verified backup. If there are several series, alsbot lists them, and you choose.",
	Proof:   "the file has its recorded SHA-256 and loads without an error, and the data is in its place afterwards.",
	Example: "backups restore k3v9t2m7xq @web",
	Asks:    "{what}",
	Params:  archives.IDParam,
	Flags: []model.Flag{
		{Name: flagFile, Kind: model.KindListed, Label: "One file or folder", Help: "unpack only this path, such as /srv/uploads/3.jpg"},
		{Name: model.FlagNode, Kind: model.KindHost, Help: "the host that gets the data; default: the backup's own"},
		{Name: archives.FlagOf, Kind: model.KindListed, Label: "Database or directory",
			Help: "with `latest`, the database, container or directory"},
		{Name: flagBeside, Label: "beside the live database: replace nothing, and get single tables back",
			Help: "load the database under another name, and replace nothing"},
		{Name: flagPartial, Label: "partial: leave out what doesn't load", Help: "leave out the objects that don't load, and list them"},
		{Name: flagMissing, Label: "missing: put back all that the host lacks", Help: "with `latest`, put back all that is absent or empty"},
		{Name: flagReplace, Label: "replace: put the stack or folder in place", Help: "put a stack or a folder in the place of the live one"},
		serverFlag,
		{Name: flagUndo, Kind: model.KindRun, Label: "Restore to undo", Help: "put back the data that this run has replaced with the backup"},
	},
	Checks: checksOfRestore,
	Plan:   planRestore,
	Judge:  judgeRestore,

	ChooseLatest: chooseLatest,
	// What --missing has put back is whole, and all else still counts as missing.
	LeavesPartialChange: func(s model.Step) bool { return !strings.HasPrefix(s.Key, keyOfEntry) },
}

var (
	stepLoad   = model.StepID{Key: "source-load", Label: "load the backup beside the live data"}
	stepSwitch = model.StepID{Key: "source-switch", Label: "put the data in its place"}
	stepBeside = model.StepID{Key: stepSwitch.Key, Label: "give the loaded database its name"}
	probeCount = model.StepID{Key: "source-count", Label: "count what is there"}
)

// These facts name the database that has the old data, the one beside the live database, and the directory with the unpacked files.
const (
	factKept   = "kept"
	factBeside = "beside"
	factInto   = "into"
)

// findingRepeated is the key of the warnings that a restore's result repeats. One with the key findingGap also makes it incomplete.
const (
	findingRepeated = "restore"
	findingGap      = "restore-gap"
)

// warnOnce adds a warning that the result repeats to a plan, unless the plan has its text already.
func warnOnce(p *model.Plan, text string, fix model.Advice, subjects ...string) {
	addOnce(p, model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: subjects, Text: text, Fix: fix})
}

func addOnce(p *model.Plan, f model.Finding) {
	if !slices.ContainsFunc(p.Findings, func(other model.Finding) bool { return other.Text == f.Text }) {
		p.Findings.Add(f)
	}
}

// warnOfNote adds the warning about a note of a backup to the plan of its restore. isLive is true if the data goes into use.
// A path that the backup lacks as a whole is no gap of that restore, because it comes from another backup or stays as it is.
func warnOfNote(p *model.Plan, a backups.Archive, n source.Note, isLive bool, fix model.Advice) {
	f := model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: []string{a.Run, string(n.Kind)}, Fix: fix,
		Text: "Backup " + a.Run + " of " + a.File + ": " + n.String()}
	if isLive && n.Kind.Class() == source.Gap && !n.IsIntended && n.CanBeAccepted() {
		f.Key = findingGap
	}
	addOnce(p, f)
}

// effectOfRestore returns Change for a database or a file that is set beside the live one on its own host. On another host, the
// dump's SQL would run with the rights of a superuser that it hasn't had before, and other people could read the file.
// The same holds in another container.
func effectOfRestore(r model.Request) model.Effect {
	mayMove := r.Has(model.FlagNode) || r.Has(flagBeside) && r.Has(flagServer) && !ofCluster.MatchString(r.Flag(flagServer))
	if !r.Has(flagMissing) && !r.Has(flagReplace) && (searchesAll(r) || isBeside(r) && !mayMove && !r.Has(flagUndo)) {
		return model.Change
	}
	return model.Destroy
}

func isBeside(r model.Request) bool { return r.Has(flagBeside) || r.Has(flagFile) }

// MayNameOwnHost reports whether the effect of a request depends on whether its --node is the backup's own host.
func MayNameOwnHost(r model.Request) bool {
	return r.Operation == archives.RestoreSource && isBeside(r) && r.Has(model.FlagNode) && !searchesAll(r)
}

// WithoutOwnHost returns such a request with the ID of its backup and without --node, and whether that flag has named the backup's
// own host.
func WithoutOwnHost(r model.Request, c model.Cluster) (_ model.Request, isOwn bool) {
	if r.Arg(0) == model.Latest {
		r, _ = chooseLatest(r, c) // After a refusal the request still has `latest`, which is the ID of no backup.
	}
	a, err := archives.Recorded(c, r.Arg(0))
	isOwn = err == nil && a.Cluster == c.Name && a.Node == r.Flag(model.FlagNode)
	r.Flags = maps.Clone(r.Flags)
	delete(r.Flags, model.FlagNode)
	return r, isOwn
}

// checksOfRestore refuses the flags that make no sense for the request's backup.
func checksOfRestore(r model.Request, c model.Cluster) ([]model.Step, error) {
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
	name := r.Arg(0)
	hasName := func(a backups.Archive) bool { return archives.IsNamed(a, name) }
	if err != nil && slices.ContainsFunc(archives.Listed(c), hasName) {
		r.Args = []string{model.Latest}
		return nil, model.Refuse(model.Advise("For its newest backup, type %s.", commandWith(r, c, archives.FlagOf, name)).NeedingOtherWords(),
			"%s is the name of a database, and `restore` takes the ID of a backup", name)
	}
	if err != nil {
		return nil, err
	}

	for _, flag := range []string{flagBeside, flagPartial} {
		leaveOut := model.Advise("Leave --%s out.", flag).NeedingOtherWords()
		switch {
		case !r.Has(flag):
		case r.Has(flagUndo):
			return nil, model.Refuse(leaveOut, "--%s is for loading a backup, and --undo loads none", flag)
		case a.Source.Accounts:
			return nil, model.Refuse(leaveOut, "--%s is for a database, and backup %s has the %s", flag, a.Run, a.File)
		case a.Source.Database == "":
			return nil, model.Refuse(leaveOut.And(model.Advise("Without --replace, files go into a new directory.")),
				"--%s is for a database, and backup %s has files", flag, a.Run)
		}
	}

	if a.Source.Container() != "" && r.Has(flagServer) && effectOfRestore(r) == model.Change {
		return nil, model.Refuse(model.Advise("Type %s.", commandWith(r, c, flagServer, ownServer)).NeedingOtherWords(),
			"backup %s is from a container, so loading it into the host's own server needs approval", a.Run)
	}
	return inspectTarget(r, c)
}

// These marks stand between the name of a database and the ID of the run that has replaced it, or has set a backup beside it.
const (
	keptMark   = "_before_alsbot_"
	besideMark = "_beside_alsbot_"
)

// keptName returns the name under which a run keeps the database that it replaces.
func keptName(database, run string) string { return withSuffix(database, keptMark+run) }

// besideName returns the name under which a run loads a backup beside the live database.
func besideName(database, run string) string { return withSuffix(database, besideMark+run) }

func withSuffix(database, suffix string) string {
	const longest = 63 // PostgreSQL takes so many bytes.
	if space := max(longest-len(suffix), 8); len(database) > space {
		database = strings.ToValidUTF8(database[:space-8], "") + model.DigestOf(database)[:8]
	}
	return database + suffix
}

func planRestore(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if r.Has(flagMissing) {
		return planMissing(r, c, rs)
	}
	if r.Has(flagReplace) {
		return planReplace(r, c, rs)
	}
	if r.Has(flagFile) {
		return planFile(r, c, rs)
	}
	p := model.NewPlan(r, effectOfRestore(r))
	t, err := findTarget(&p, r, c, rs)
	if err != nil || isStopped(p) {
		return p, err
	}
	from := "alsbot_loading_" + c.Run
	other := keptName(t.part.Database, c.Run)
	if r.Has(flagBeside) {
		other = besideName(t.part.Database, c.Run)
	}
	if t.checkServer(&p, r, c, rs, other); isStopped(p) {
		return p, nil
	}
	p.Series = []model.SeriesWork{{Node: t.hostRun.host, Part: t.part.Lasting(), Backup: t.backup.Run}}
	t.brief(&p, r, c)
	place := t.part
	if !place.Kind.HasServers() { // The script for paths takes the new directory where the others take a database.
		place.Database = p.FactByKey(factInto).Value
	}
	flags := strings.Join(slices.DeleteFunc([]string{flagBeside, flagPartial}, func(flag string) bool { return !r.Has(flag) }), ",")
	call := func(id model.StepID, args ...string) model.Step {
		return t.act(id, restore, place, append([]string{flags}, args...)...)
	}

	var load []model.Step
	if r.Has(flagUndo) {
		from = keptName(t.part.Database, r.Flag(flagUndo))
		if !slices.Contains(t.server.databases, from) {
			return p, model.Refuse(model.Advise("That restore is already undone, or has replaced nothing, or its old database was dropped."),
				"%s has no database that run %s has kept of %s", t.hostRun.host, r.Flag(flagUndo), t.part.Name())
		}
	} else {
		t.planTransfers(&p, r, c, rs)
		t.requireSpace(&p, "the restore", t.needed(), t.server.space)
		if load, err = t.requirePath(&p, r, c); err != nil {
			return p, err
		}
		if s := archives.SnapshotOf(t.backup); s != nil {
			load = append(load, t.fromSnapshot(stepLoad, resticUnpackScript, t.backup, s.ID))
		} else {
			load = append(load, call(stepLoad, "load", t.file.Path, t.accounts.Path))
		}
	}
	clean := call(stepSweep, "clean").AsCleanup().Tolerated()
	last := call(stepSwitch, "switch", from, other, besideName(t.part.Database, c.Run))
	last.Harmless = !t.part.Kind.HasServers()
	if r.Has(flagBeside) {
		last = call(stepBeside, "set_beside", other)
		place.Database = other
	}
	last.Finishes = t.part.Kind.HasServers()
	p.Steps = slices.Concat(t.before, []model.Step{t.prepare()}, load, []model.Step{last}, t.releases(t.part), []model.Step{clean}, t.after)
	p.Verify = []model.Step{t.inspect([]source.Part{t.part}, ""),
		probeCount.Probe(t.hostRun.host, call(probeCount, "count").Argv).WithLimit(model.ReadLimit)}
	return p, nil
}

// checkServer stops a plan if the server can't take the restore, and warns of what won't follow it.
// other is the name that the run gives to the old database, or to the one beside it.
func (t *target) checkServer(p *model.Plan, r model.Request, c model.Cluster, rs model.Results, other string) {
	why := t.server.blocker
	switch {
	case why.isSet():
	case t.server.login.isLimited:
		t.refuseLimited(p, r, c, rs)
	case t.server.isReplica():
		t.refuseReplica(p, r, c)
	case slices.Contains(t.server.databases, other):
		why = blocker{"the name " + source.Quoted(other) + " is taken", model.Advise("Request the restore again, and it gets another name.")}
	case immovableTables(t.server.notes).isSet() && !r.Has(flagBeside):
		why = immovableTables(t.server.notes)
	case t.part.Database != "":
		t.warnOfReplication(p, r)
	}

	if why.isSet() {
		p.Findings.Stop("On "+t.hostRun.host+", "+why.why, why.fix)
	}
}

// needed returns the room that a restore needs. A database also writes a log, and a copy may be on the same disk.
func (t *target) needed() int64 {
	const usualLog = 1 << 30
	size := unpackedSize(t.backup)
	if t.part.Database != "" {
		size = prose.AddSizes(size, min(size, usualLog))
	}
	return prose.AddSizes(size, t.copied)
}
