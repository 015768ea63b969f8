package hostbackup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/ids"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file plans `restore --replace`. All that may take long, or may fail for lack of disk space, comes first, while the containers run:
// the files are unpacked on their disks, and the databases are loaded under other names. Then the containers stop, the present data
// moves aside, the backup's data moves in, and the containers start. An undo has the same steps without the first part. It works wherever
// the restore ended, because marks on the host record how far each place came.

var (
	replaceStopScript  = nodescript.Load("backup/missing/stop.sh")
	replaceStartScript = nodescript.Load("backup/missing/start.sh")

	stepStop         = model.StepID{Key: "replace-stop", Label: "stop the containers"}
	stepStartServers = model.StepID{Key: "replace-servers", Label: "start the database servers"}
	stepStart        = model.StepID{Key: "replace-start", Label: "start the containers"}
)

// stepOfSwap returns the ID of the step that replaces one entry of a plan. index is the entry's position in the plan's series.
func stepOfSwap(index int, label string) model.StepID {
	return model.StepID{Key: "replace:" + strconv.Itoa(index), Label: label}
}

// factReplaced names what is replaced, and factAside the directories and databases that get the present data.
const (
	factReplaced = "replaces"
	factAside    = "aside"
)

// checksOfReplace returns the read-only commands that inspect the host and look for the backups, before `restore --replace` is planned.
func checksOfReplace(r model.Request, c model.Cluster) ([]model.Step, error) {
	replaced, err := replacementOf(r, c)
	if err != nil {
		return nil, err
	}

	if r.Has(flagUndo) { // An undo needs no backup. It needs only the first probe, which inspects the host.
		probes := replaced.probes(c, "aside="+asideDir("", r.Flag(flagUndo)))
		return probes[:1], nil
	}

	probes := replaced.probes(c)
	for _, probe := range replaced.transfers(c).OriginProbes(c) {
		probes = append(probes, probe.Tolerated())
	}
	return probes, nil
}

// replacer builds the plan of one `restore --replace`.
type replacer struct {
	*restorePlan
	what replacement
	// kept contains the patterns of the files that stay in place, because the backup doesn't contain them.
	kept    []string
	batches []*batch
	loads   []databaseLoad
}

// planReplace plans `restore --replace`, which puts a backup in the place of a live Compose stack or folder, or plans its undo.
// The plan stops unless every folder, volume and database can be replaced.
func planReplace(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	replaced, err := replacementOf(r, c)
	if err != nil {
		return model.NewPlan(r, model.Destroy), err
	}

	rp := replacer{restorePlan: newRestorePlan(r, c, replaced.expectedData, rs), what: replaced, kept: leftOutPatterns(c, replaced.backup)}
	rp.isReplacing, rp.undone = true, r.Flag(flagUndo)
	if isStopped(rp.plan) {
		return rp.plan, nil
	}

	rp.batches = rp.batchesOf(rp.locateAll())
	bringDumps, removeDumps := rp.planDumps()
	rp.stopIfRefused()
	if isStopped(rp.plan) {
		return rp.plan, nil
	}

	if rp.undone != "" && !rp.hasAnythingToUndo() {
		return rp.plan, model.Refuse(model.Advise("That restore is already undone, or has replaced nothing, or its old data was removed."),
			"%s has nothing that run %s has set aside of %s", replaced.host, rp.undone, replaced.name())
	}

	stop, startServers, start := rp.planContainers()
	sweep := rp.host.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
	rp.plan.Steps = slices.Concat(
		// These steps change no live data.
		[]model.Step{rp.host.prepare()}, bringDumps, rp.unpackAndLoad(),
		// The applications are down during these steps.
		stop, rp.swapFiles(), startServers, rp.switchDatabases(), rp.cleanServers(rp.loads), start,
		// These steps clean up.
		rp.cleanDisks(rp.batches), removeDumps, []model.Step{sweep},
	)

	rp.brief(r)
	return rp.plan, nil
}

// locateAll finds the live path of each folder, file and volume that `restore --replace` replaces, and records in the plan those that can't
// be replaced. It also adds patterns to rp.kept for files that the backup can't supply, so that those stay even inside a replaced folder.
// They are the data directories whose databases come from dumps (stale), and what was already lost at the time of the backup.
func (rp *replacer) locateAll() (placements []placement) {
	for _, directory := range rp.stale {
		rp.kept = append(rp.kept, source.Literal(directory)+"/*")
	}
	for _, lost := range rp.what.backup.Source.Layout.Lost() {
		rp.kept = append(rp.kept, source.Literal(lost.Path))
	}

	for _, saved := range rp.places {
		pl, isLocated := rp.locate(saved)
		if !isLocated {
			continue
		}
		if pl.IsAnonymous() { // The files that the image put into the volume move aside like any other data.
			pl.prelude = ""
		}

		isInsideReplaced := slices.ContainsFunc(placements, func(outer placement) bool { return source.IsWithin(pl.target, outer.target) })
		switch why := rp.blockerOfReplacing(pl); {
		case pl.state == string(placeShare) && isInsideReplaced: // Such a share stays as it is, and doesn't stop the plan.
		case why.isSet():
			rp.refuse(partWithPlaces(saved.backup, saved.Subtree), why)
		default:
			rp.reserveSpace(pl)
			placements = append(placements, pl)
		}
	}
	return placements
}

// blockerOfReplacing says why a live folder, file or volume can't be replaced from a backup, or returns the zero value.
// An undo of an earlier replacement needs neither the backup nor free space.
func (rp *replacer) blockerOfReplacing(pl placement) blocker {
	if pl.state == string(placeShare) {
		return blocker{"it is on a share, which other hosts may use", rp.adviseUnpacking(pl)}
	}

	for _, proc := range rp.host.facts.processes {
		worksInPlace := proc.where == "host" && source.IsWithin(proc.directory, pl.target)
		if worksInPlace && !rp.keepsContentsOf(proc.directory) {
			return blocker{"a database server works in " + source.Quoted(proc.directory), model.Advise("Stop that server first.")}
		}
	}

	// This run is an undo.
	if rp.undone != "" {
		return blocker{}
	}
	return rp.blockerOf(pl)
}

// keepsContentsOf reports whether the files in a directory stay in place, because one of the kept patterns matches them.
func (rp *replacer) keepsContentsOf(directory string) bool {
	return source.Source{Exclude: rp.kept}.ExcludedBy(directory+"/") != ""
}

// planDumps chooses the live database that each dump replaces, and stores those pairs in rp.loads. It returns the steps that bring the
// dumps to the host, and the steps that remove them afterwards. An undo, for which rp.undone is set, needs no dumps and gets no such steps.
func (rp *replacer) planDumps() (before, after []model.Step) {
	var loads []databaseLoad
	for _, a := range rp.databases {
		part, why := rp.databaseFor(a)
		if why.isSet() {
			rp.refuse(part, why)
			continue
		}
		loads = append(loads, databaseLoad{part: part, backup: a})
	}

	if rp.undone == "" {
		rp.loads, before, after = rp.bringDumps(loads)
		return before, after
	}

	for _, load := range loads {
		load.entry = rp.add(load.part, load.backup)
		rp.loads = append(rp.loads, load)
	}
	return nil, nil
}

// databaseFor returns the live database that a dump replaces, and a blocker if it can't be replaced. An undo only needs the container
// to exist, because it starts a server that is stopped.
func (rp *replacer) databaseFor(a backups.Archive) (source.Part, blocker) {
	part := *a.Source
	servers := rp.projects[part.Stack].Servers
	i := slices.IndexFunc(servers, func(s source.StackServer) bool { return s.Container == part.Container() })
	saved := servers[i] // chooseDatabases takes only the dumps of these servers.
	ctr, exists := rp.host.facts.containerOf(part.Stack, saved.Service, saved.Container)
	if !exists {
		return part, rp.absentContainer()
	}

	part.Server = source.ServerIn(ctr.name)
	// This run is an undo.
	if rp.undone != "" {
		return part, blocker{}
	}

	srv, why := rp.host.serverFor(part, "")
	switch {
	case why.isSet():
		return part, why
	case srv.isReplica():
		return part, blocker{"its server is a replica", model.Advise("Replace the stack of its primary.")}
	case srv.login.isLimited:
		oneByOne := model.Advise("Or replace each folder with --of PATH, and type %s for the database.",
			rp.cluster.Command("restore", a.Run))
		return part, blocker{srv.lackOfRights(), givePassword(part).And(oneByOne)}
	case unpackedSize(a) > srv.space:
		return part, problems["room"]
	}
	return part, blocker{}
}

// absentContainer returns the blocker of a volume or a database whose container doesn't exist.
func (rp *replacer) absentContainer() blocker {
	if rp.what.backup.Cluster != rp.cluster.Name {
		return blocker{"its container doesn't exist", model.Advise("First start the stack %s there, with the same services.",
			rp.what.backup.Source.Stack)}
	}
	return blocker{"its container doesn't exist", model.Advise("Start the stack first. If it is gone, type %s.",
		RestoreMissing(rp.cluster.Name, rp.expectedData.host))}
}

// stopIfRefused stops the plan of `restore --replace` unless all of it can be done, and names the first folder or database that can't.
// It also stops a plan that has no files to replace.
func (rp *replacer) stopIfRefused() {
	for _, work := range rp.plan.Series {
		why := blocker{work.Blocker, work.Fix}
		if work.Skip == model.SkipWaiting {
			why = rp.absentContainer()
		}
		if why.isSet() {
			rp.plan.Findings.StopAt(rp.expectedData.host, nameOfEntry(work)+" can't be replaced: "+why.why, why.fix)
			return
		}
	}

	if len(rp.batches) == 0 {
		rp.plan.Findings.StopAt(rp.expectedData.host, rp.what.name()+" has no place there", archives.SeeBackups(rp.cluster))
	}
}

// hasAnythingToUndo reports whether an earlier `restore --replace` left something for --undo: files that it moved aside, a database that it
// kept under another name, or containers that it stopped.
func (rp *replacer) hasAnythingToUndo() bool {
	for _, b := range rp.batches {
		if slices.ContainsFunc(b.members, func(member placement) bool { return member.hasOldData }) {
			return true
		}
	}

	for _, load := range rp.loads {
		srv, _ := rp.host.serverFor(load.part, "") // A server that doesn't answer lists no databases.
		oldDatabase := keptName(load.part.Database, rp.runOfDatabase(rp.undone, load).run)
		if slices.Contains(srv.databases, oldDatabase) {
			return true
		}
	}

	return slices.ContainsFunc(rp.host.facts.containers, func(c container) bool {
		wasLeftStopped := !c.isUp() && slices.Contains(rp.targets.stopped, c.name)
		return wasLeftStopped && rp.isAffected(c)
	})
}

// runOfDatabase returns the host with the run ID that one database has within a run. Each database gets an ID of its own,
// because the scripts name their temporary files and databases after that ID.
func (rp *replacer) runOfDatabase(run string, load databaseLoad) hostRun {
	databaseRun := rp.host.hostRun
	databaseRun.run = ids.New(run + "/" + load.backup.File)
	return databaseRun
}

// unpackAndLoad returns the first steps of `restore --replace`, which unpack the files into private directories, and load the databases
// under other names. They change no live data. An undo, for which rp.undone is set, needs none of them.
func (rp *replacer) unpackAndLoad() (steps []model.Step) {
	if rp.undone != "" {
		return nil
	}

	for _, b := range rp.batches {
		step := rp.unpack(b)
		step.Tolerate = false
		steps = append(steps, step)
	}

	for _, load := range rp.loads {
		id := stepLoad.For(strconv.Itoa(load.entry), "")
		id.Label = "load " + load.part.Name() + " beside the live one"
		databaseRun := rp.runOfDatabase(rp.cluster.Run, load)
		steps = append(steps, databaseRun.act(id, restore, load.part, "", "load", load.dump, load.accounts))
	}
	return steps
}

// asideDir returns the directory of a disk that gets the data which a run replaces. Backups leave such directories out.
func asideDir(disk, run string) string { return path.Join(disk, ".alsbot-replaced-"+run) }

// swapFiles returns the steps that move the live files aside, and put the unpacked ones in their place. There is one for each batch, which
// is the files of one backup on one disk. Files that match rp.kept stay. An undo puts back the files that run rp.undone moved aside.
func (rp *replacer) swapFiles() (steps []model.Step) {
	var expressions []string
	for _, pattern := range prose.Unique(rp.kept) {
		expressions = append(expressions, source.ExpressionOf(pattern))
	}

	for _, b := range rp.batches {
		words := append(keyed("keep", expressions), keyed("aside", []string{asideDir(b.disk, rp.cluster.Run)})...)
		if rp.undone != "" {
			words = append(words, keyed("undo", []string{asideDir(b.disk, rp.undone)})...)
		}
		steps = append(steps, rp.put(b, stepOfSwap(b.entry, "replace "+rp.nameOf(b)), words...))
	}
	return steps
}

// switchDatabases returns a step for each database that renames the live one, and puts the loaded one in its place.
// An undo puts back the database that the earlier run kept.
func (rp *replacer) switchDatabases() (steps []model.Step) {
	for _, load := range rp.loads {
		databaseRun := rp.runOfDatabase(rp.cluster.Run, load)
		name := load.part.Database
		from := "alsbot_loading_" + databaseRun.run
		if rp.undone != "" {
			from = keptName(name, rp.runOfDatabase(rp.undone, load).run)
		}

		step := databaseRun.act(stepOfSwap(load.entry, "replace "+load.part.Name()), restore, load.part, "await", "replace", from,
			keptName(name, databaseRun.run), besideName(name, databaseRun.run))
		step.Harmless, step.Finishes = false, true
		steps = append(steps, step)
	}
	return steps
}

// mountsReplacedData reports whether `restore --replace` changes files that a container mounts. That holds for a mount within a replaced
// path (a member of a batch), and for a writable mount above one. A mount of the system's own directories counts only in the first case.
func (rp *replacer) mountsReplacedData(c container) bool {
	for _, mount := range c.mounts {
		mounted := rp.host.facts.Real(mount.source)
		if rp.keepsContentsOf(mounted) {
			continue
		}

		mayWriteBelow := mount.isWritable && !systemPath.MatchString(mounted)
		changesMount := func(member placement) bool {
			writesToMember := mayWriteBelow && source.IsWithin(member.target, mounted)
			return source.IsWithin(mounted, member.target) || writesToMember
		}
		for _, b := range rp.batches {
			if slices.ContainsFunc(b.members, changesMount) {
				return true
			}
		}
	}

	return false
}

// isServer reports whether a container runs a server whose databases are replaced.
func (rp *replacer) isServer(c container) bool {
	return slices.ContainsFunc(rp.loads, func(load databaseLoad) bool { return load.part.Container() == c.name })
}

// isAffected reports whether a container has to stop: it belongs to the replaced stack, or mounts replaced data. A server whose databases
// are replaced keeps running, unless its own mounts are replaced too.
func (rp *replacer) isAffected(c container) bool {
	isOfStack := rp.what.isWholeStack() && c.stack == rp.what.backup.Source.Stack
	isApplication := isOfStack && !rp.isServer(c)
	return isApplication || rp.mountsReplacedData(c)
}

// isOriginalHost reports whether the data goes to the host that it came from.
func (rp *replacer) isOriginalHost() bool {
	return rp.what.backup.Node == rp.expectedData.host && rp.what.backup.Cluster == rp.cluster.Name
}

// planContainers returns the steps that stop the containers, that start the database servers again, and that start all others.
// Each result has at most one step. On another host than the backup's, only the servers are started, and the plan advises the rest.
func (rp *replacer) planContainers() (stop, startServers, start []model.Step) {
	command := rp.upCommand()
	toStop, servers, others := rp.sortContainers(command != nil)

	if len(toStop) > 0 {
		stop = rp.containerStep(stepStop, replaceStopScript, toStop...)
		rp.plan.Facts = append(rp.plan.Facts, model.Fact{Key: "stops", Name: "stops", Value: strings.Join(toStop, ", ")})
	}
	if len(servers) > 0 {
		startServers = rp.containerStep(stepStartServers, replaceStartScript, strings.Join(servers, " "), "", "")
	}

	if !rp.isOriginalHost() { // A second copy of an application must not start by itself.
		rp.plan.Next = rp.howToStart(others, command)
		return stop, startServers, nil
	}

	// The script watches whether the started containers stay up, including all of this stack.
	watchedStack := ""
	if command != nil {
		watchedStack = rp.what.backup.Source.Stack
	}
	if len(others) > 0 || command != nil {
		args := append([]string{strings.Join(others, " "), "watch", watchedStack}, command...)
		start = rp.containerStep(stepStart, replaceStartScript, args...)
	}
	return stop, startServers, start
}

// sortContainers groups the host's containers for `restore --replace`. It returns the sorted names of those to stop, of the database
// servers to start before the databases are switched, and of the others to start at the end. If usesCompose is true, Compose starts the
// stack's own containers, so those aren't among the others.
func (rp *replacer) sortContainers(usesCompose bool) (toStop, servers, others []string) {
	stack := rp.what.backup.Source.Stack
	for _, c := range rp.host.facts.containers {
		isAffected := rp.isAffected(c)
		if isAffected && c.isUp() {
			toStop = append(toStop, c.name)
		}

		willBeDown := isAffected || !c.isUp()
		// A container that an earlier, unfinished restore stopped counts as running.
		wasUp := c.isUp() || slices.Contains(rp.targets.stopped, c.name)
		isStartedByCompose := usesCompose && stack != "" && c.stack == stack
		switch {
		case rp.isServer(c) && willBeDown:
			servers = append(servers, c.name)
		case isAffected && wasUp && !isStartedByCompose:
			others = append(others, c.name)
		}
	}

	slices.Sort(toStop)
	slices.Sort(servers)
	slices.Sort(others)
	return toStop, servers, others
}

// containerStep returns, as a list of one, a step that stops or starts containers. Such a step isn't harmless.
func (rp *replacer) containerStep(id model.StepID, script nodescript.Script, args ...string) []model.Step {
	step := rp.host.step(id, script, source.Part{}, args...)
	step.Harmless = false
	return []model.Step{step}
}

// upCommand returns the `docker compose up` command that starts a stack after all its data was replaced. It returns nil if the existing
// containers have to be started as they are. That is so if only a folder is replaced, Docker isn't running, the backup lacks something
// that Compose needs, or the stack was down.
func (rp *replacer) upCommand() []string {
	if !rp.what.isWholeStack() || rp.targets.dockerRoot == "" {
		return nil
	}

	a := rp.what.backup
	if rp.undone != "" { // After an undo, the stack has the Compose files that its newest backup recorded.
		a = newestOfSeries(rp.cluster, a)
	}

	project := a.Source.Layout.Project
	isIncomplete := slices.ContainsFunc(a.Notes, func(n source.Note) bool {
		return n.Kind == source.NoProject || n.Kind == source.NoVariable || n.Kind == source.Uncomposed
	})
	canUseCompose := !isIncomplete && rp.hasComposeFiles(a.Source.Stack)
	if !canUseCompose || project.IsDown {
		return nil
	}

	// With `pull_policy: always`, a plain `up` would fetch the newest image, which may be the one that has spoiled the data.
	// Compose 1 has neither that key nor the option.
	options := []string{"-d"}
	if rp.isOriginalHost() && !rp.targets.isStandalone {
		options = append(options, "--pull", "missing")
	}
	return project.Command(a.Source.Stack, rp.targets.isStandalone, project.Up(options...)...)
}

// newestOfSeries returns the newest listed backup of a backup's series, or that backup itself if none is newer.
func newestOfSeries(c model.Cluster, backup backups.Archive) backups.Archive {
	newest := backup
	for _, a := range archives.Listed(c) {
		isOfSeries := a.Series() == newest.Series() && a.Cluster == newest.Cluster
		if isOfSeries && a.At.After(newest.At) {
			newest = a
		}
	}
	return newest
}

// howToStart advises the commands that start what a restore on another host leaves stopped: some single containers, and a stack's
// command of Compose, which may be nil.
func (rp *replacer) howToStart(containers, command []string) model.Advice {
	var commands []string
	if len(containers) > 0 {
		commands = append(commands, "sudo docker start "+shell.Names(containers...))
	}
	if command != nil {
		commands = append(commands, "sudo "+shell.Names(command...))
	}

	if len(commands) == 0 {
		return model.Advice{}
	}
	return model.Advise("alsbot starts nothing on another host. To do that, run this on %s: %s.", rp.expectedData.host,
		model.Typed(strings.Join(commands, " && ")))
}

// undoOfReplace returns the command that puts back what a request's run replaced.
func undoOfReplace(r model.Request, c model.Cluster) model.Typed {
	further := []string{"--" + flagUndo, c.Run}
	if r.Has(model.FlagNode) {
		further = append(further, "--"+model.FlagNode, r.Flag(model.FlagNode))
	}
	return replaceCommand(c, r.Arg(0), folderOf(r), further...)
}

// brief describes for approvers of `restore --replace` what stops, what is replaced, and where the present data stays.
func (rp *replacer) brief(r model.Request) {
	p, c := &rp.plan, rp.cluster
	a := rp.what.backup
	where := rp.what.name() + " on " + rp.expectedData.host + " of @" + c.Name

	var asides []string
	for _, b := range rp.batches {
		asides = append(asides, source.Quoted(asideDir(b.disk, c.Run)))
	}
	for _, load := range rp.loads {
		asides = append(asides, source.Quoted(keptName(load.part.Database, rp.runOfDatabase(c.Run, load).run)))
	}
	aside := prose.JoinAll(prose.Unique(asides))

	p.Facts = append(p.Facts,
		model.Fact{Key: "node", Name: "host", Value: rp.expectedData.host},
		model.Fact{Key: factReplaced, Name: "replaces", Value: rp.what.name()},
		model.Fact{Key: factAside, Name: "keeps the old data in", Value: aside})

	stops := "No program is stopped meanwhile."
	if names := p.FactByKey("stops").Value; names != "" {
		stops = "Stops " + prose.UpToThree(strings.Split(names, ", ")) + "."
	}
	p.IfLost = model.Advise("The old data is whole, either still in its place or in %s. To put it back and start the containers, type %s",
		aside, undoOfReplace(r, c))

	// This run undoes the run with that ID.
	if rp.undone != "" {
		p.Brief = model.Brief{What: "Undo the restore of " + where, Risk: stops + " The present data moves aside.",
			Extent: "Puts back the data that run " + rp.undone + " has replaced."}
		return
	}

	p.Brief = model.Brief{What: "Replace " + where + " with " + originOf(c, a),
		Risk: stops + " Data that is newer than the backup moves aside, and --undo puts it back.",
		Extent: fmt.Sprintf("Backup %s: %s, %s old, with %s.", a.Run, archives.StateWord(a), prose.Age(c.PlannedAt(), a.Taken()),
			cmp.Or(countEntries(p.Series), "no files"))}

	p.Findings.Add(archives.WarnIfUnverified(a)...)
	isNewHost := !rp.isOriginalHost() || isAdopted(a)
	warnOfSnapshot(p, a, isNewHost, isInPlace)
	warnOfForeignKeys(p, c, a, rp.expectedData.host)
	// A backup can lack folders that earlier ones have. That matters unless only one folder is replaced.
	if lost, hasLosses := a.Notes.Of(source.Departed); hasLosses && rp.what.only == "" {
		addOnce(p, model.Finding{Level: model.Warn, Key: findingGap, Text: "Backup " + a.Run + ": " + lost.String(),
			Fix: adviseMissing("To put that back, type %s.", c, a)})
	}
}
