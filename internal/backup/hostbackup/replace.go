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

// This file plans `restore --replace`. All that may take long, or may fail for lack of room, comes first, while the containers run:
// the files are unpacked on their disks, and the databases are loaded under other names. Then the containers stop, the present data
// moves aside, the backup's moves in, and they start. An undo has the same steps without the first part. It works wherever the
// restore has ended, because the host's marks say how far each place has come.

var (
	replaceStopScript  = nodescript.Load("backup/missing/stop.sh")
	replaceStartScript = nodescript.Load("backup/missing/start.sh")

	stepStop         = model.StepID{Key: "replace-stop", Label: "stop the containers"}
	stepStartServers = model.StepID{Key: "replace-servers", Label: "start the database servers"}
	stepStart        = model.StepID{Key: "replace-start", Label: "start the containers"}
)

// stepOfSwap returns the ID of the step that replaces the entry of a plan's series with an index.
func stepOfSwap(index int, label string) model.StepID {
	return model.StepID{Key: "replace:" + strconv.Itoa(index), Label: label}
}

// factReplaced names what is replaced, and factAside the directories and databases that get the present data.
const (
	factReplaced = "replaces"
	factAside    = "aside"
)

func checksOfReplace(r model.Request, c model.Cluster) ([]model.Step, error) {
	w, err := replacementOf(r, c)
	if err != nil {
		return nil, err
	}

	if r.Has(flagUndo) { // An undo needs only the look at the host, and no backup.
		return w.probes(c, "aside="+asideOn("", r.Flag(flagUndo)))[:1], nil
	}

	probes := w.probes(c)
	for _, probe := range w.transfers(c).OriginProbes(c) {
		probes = append(probes, probe.Tolerated())
	}
	return probes, nil
}

// replacer is the plan of one such restore while it is made.
type replacer struct {
	*restorePlan
	what replacement
	// kept has the patterns of what stays in place.
	kept    []string
	batches []*batch
	loads   []databaseLoad
}

func planReplace(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	w, err := replacementOf(r, c)
	if err != nil {
		return model.NewPlan(r, model.Destroy), err
	}

	f := replacer{restorePlan: newRestorePlan(r, c, w.expectedData, rs), what: w, kept: leftOutPatterns(c, w.backup)}
	f.isReplacing, f.undone = true, r.Flag(flagUndo)
	if isStopped(f.plan) {
		return f.plan, nil
	}

	f.batches = f.batchesOf(f.locateAll())
	before, after := f.findDatabases()
	if f.stopIfRefused(); isStopped(f.plan) {
		return f.plan, nil
	}

	if f.undone != "" && !f.hasAnythingToUndo() {
		return f.plan, model.Refuse(model.Advise("That restore is already undone, or has replaced nothing, or its old data was removed."),
			"%s has nothing that run %s has set aside of %s", w.host, f.undone, w.name())
	}

	stop, startServers, start := f.planContainers()
	sweep := f.host.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
	f.plan.Steps = slices.Concat([]model.Step{f.host.prepare()}, before, f.unpackAndLoad(), stop, f.swapFiles(), startServers,
		f.switchDatabases(), f.cleanServers(f.loads), start, f.cleanDisks(f.batches), after, []model.Step{sweep})

	f.brief(r)
	return f.plan, nil
}

// locateAll finds the live place of each saved one. A place that isn't replaced stays as it is, also inside one that is.
func (f *replacer) locateAll() (gaps []placement) {
	for _, directory := range f.stale {
		f.kept = append(f.kept, source.Literal(directory)+"/*")
	}
	for _, p := range f.what.backup.Source.Layout.Lost() {
		f.kept = append(f.kept, source.Literal(p.Path))
	}

	for _, p := range f.places {
		g, isKnown := f.locate(p)
		if !isKnown {
			continue
		}
		if g.IsAnonymous() { // What the image has put there moves aside like any other data.
			g.prelude = ""
		}

		isInside := slices.ContainsFunc(gaps, func(outer placement) bool { return source.IsWithin(g.target, outer.target) })
		switch why := f.blockerOfReplacing(g); {
		case g.state == string(placeShare) && isInside:
		case why.isSet():
			f.refuse(partWithPlaces(p.backup, p.Subtree), why)
		default:
			f.targets.free[g.disk] -= min(p.Bytes, unpackedSize(p.backup))
			gaps = append(gaps, g)
		}
	}
	return gaps
}

// blockerOfReplacing says why a place can't be replaced. An undo needs neither the backup nor room.
func (f *replacer) blockerOfReplacing(g placement) blocker {
	if g.state == string(placeShare) {
		return blocker{"it is on a share, which other hosts may use", f.adviseUnpacking(g)}
	}

	for _, p := range f.host.facts.processes {
		isKept := source.Source{Exclude: f.kept}.ExcludedBy(p.directory+"/") != ""
		if p.where == "host" && source.IsWithin(p.directory, g.target) && !isKept {
			return blocker{"a database server works in " + source.Quoted(p.directory), model.Advise("Stop that server first.")}
		}
	}

	if f.undone != "" {
		return blocker{}
	}
	return f.blockerOf(g)
}

// findDatabases chooses the server of each dump. It returns the steps that bring the dumps, and that remove them afterwards.
func (f *replacer) findDatabases() (before, after []model.Step) {
	var loads []databaseLoad
	for _, a := range f.databases {
		part, why := f.databaseFor(a)
		if why.isSet() {
			f.refuse(part, why)
			continue
		}
		loads = append(loads, databaseLoad{part: part, backup: a})
	}

	if f.undone == "" {
		f.loads, before, after = f.bringDumps(loads)
		return before, after
	}

	for _, one := range loads {
		one.entry = f.add(one.part, one.backup)
		f.loads = append(f.loads, one)
	}
	return nil, nil
}

// databaseFor returns the database that a dump replaces, or why it can't. An undo starts a server that is stopped.
func (f *replacer) databaseFor(a backups.Archive) (source.Part, blocker) {
	part := *a.Source
	servers := f.projects[part.Stack].Servers
	saved := servers[slices.IndexFunc(servers, func(s source.StackServer) bool { return s.Container == part.Container() })]
	c, exists := f.host.facts.containerOf(part.Stack, saved.Service, saved.Container)
	if !exists {
		return part, f.lacksContainer()
	}

	part.Server = source.ServerIn(c.name)
	if f.undone != "" {
		return part, blocker{}
	}

	s, why := f.host.serverFor(part, "")
	switch {
	case why.isSet():
		return part, why
	case s.isReplica():
		return part, blocker{"its server is a replica", model.Advise("Replace the stack of its primary.")}
	case s.login.isLimited:
		return part, blocker{s.lackOfRights(), givePassword(part).And(
			model.Advise("Or replace each folder with --of PATH, and type %s for the database.", f.cluster.Command("restore", a.Run)))}
	case unpackedSize(a) > s.space:
		return part, problems["room"]
	}
	return part, blocker{}
}

func (f *replacer) lacksContainer() blocker {
	return blocker{"its container doesn't exist", model.Advise("Start the stack first. If it is gone, type %s.",
		RestoreMissing(f.cluster.Name, f.expectedData.host))}
}

// stopIfRefused stops the plan unless all of it can be done.
func (f *replacer) stopIfRefused() {
	for _, work := range f.plan.Series {
		why := blocker{work.Blocker, work.Fix}
		if work.Skip == model.SkipWaiting {
			why = f.lacksContainer()
		}
		if why.isSet() {
			f.plan.Findings.StopAt(f.expectedData.host, nameOfEntry(work)+" can't be replaced: "+why.why, why.fix)
			return
		}
	}

	if len(f.batches) == 0 {
		f.plan.Findings.StopAt(f.expectedData.host, f.what.name()+" has no place there", archives.SeeBackups(f.cluster))
	}
}

// hasAnythingToUndo reports whether the run that is undone has left old data, or stopped containers.
func (f *replacer) hasAnythingToUndo() bool {
	for _, b := range f.batches {
		if slices.ContainsFunc(b.members, func(g placement) bool { return g.hasOldData }) {
			return true
		}
	}

	for _, one := range f.loads {
		s, _ := f.host.serverFor(one.part, "") // A server that doesn't answer lists no databases.
		if slices.Contains(s.databases, keptName(one.part.Database, f.siteFor(f.undone, one).run)) {
			return true
		}
	}

	return slices.ContainsFunc(f.host.facts.containers, func(c container) bool {
		return !c.isUp() && slices.Contains(f.targets.stopped, c.name) && f.isAffected(c)
	})
}

// siteFor returns the site of one database in a run. Each has a run ID of its own, because the scripts name their work after that.
func (f *replacer) siteFor(run string, one databaseLoad) hostRun {
	own := f.host.hostRun
	own.run = ids.New(run + "/" + one.backup.File)
	return own
}

// unpackAndLoad returns the steps that change no live data.
func (f *replacer) unpackAndLoad() (steps []model.Step) {
	if f.undone != "" {
		return nil
	}

	for _, b := range f.batches {
		step := f.unpack(b)
		step.Tolerate = false
		steps = append(steps, step)
	}
	for _, one := range f.loads {
		id := stepLoad.For(strconv.Itoa(one.entry), "")
		id.Label = "load " + one.part.Name() + " beside the live one"
		steps = append(steps, f.siteFor(f.cluster.Run, one).act(id, restore, one.part, "", "load", one.dump, one.accounts))
	}
	return steps
}

// asideOn returns the directory of a disk that gets the data which a run replaces. Backups leave such directories out.
func asideOn(disk, run string) string { return path.Join(disk, ".alsbot-replaced-"+run) }

func (f *replacer) swapFiles() (steps []model.Step) {
	var expressions []string
	for _, pattern := range prose.Unique(f.kept) {
		expressions = append(expressions, source.ExpressionOf(pattern))
	}

	for _, b := range f.batches {
		words := append(keyed("keep", expressions), keyed("aside", []string{asideOn(b.disk, f.cluster.Run)})...)
		if f.undone != "" {
			words = append(words, keyed("undo", []string{asideOn(b.disk, f.undone)})...)
		}
		steps = append(steps, f.put(b, stepOfSwap(b.entry, "replace "+f.nameOf(b)), words...))
	}
	return steps
}

func (f *replacer) switchDatabases() (steps []model.Step) {
	for _, one := range f.loads {
		own := f.siteFor(f.cluster.Run, one)
		name := one.part.Database
		from := "alsbot_loading_" + own.run
		if f.undone != "" {
			from = keptName(name, f.siteFor(f.undone, one).run)
		}

		step := own.act(stepOfSwap(one.entry, "replace "+one.part.Name()), restore, one.part, "await", "replace", from,
			keptName(name, own.run), besideName(name, own.run))
		step.Harmless, step.Finishes = false, true
		steps = append(steps, step)
	}
	return steps
}

// mountsReplacedData reports whether a container has a mount that gets other files.
func (f *replacer) mountsReplacedData(c container) bool {
	for _, m := range c.mounts {
		real := f.host.facts.Real(m.source)
		isKept := source.Source{Exclude: f.kept}.ExcludedBy(real+"/") != ""
		for _, b := range f.batches {
			isReplaced := slices.ContainsFunc(b.members, func(g placement) bool {
				writesAboveIt := m.isWritable && source.IsWithin(g.target, real) && !ofSystem.MatchString(real)
				return source.IsWithin(real, g.target) || writesAboveIt
			})
			if isReplaced && !isKept {
				return true
			}
		}
	}

	return false
}

func (f *replacer) isServer(c container) bool {
	return slices.ContainsFunc(f.loads, func(one databaseLoad) bool { return one.part.Container() == c.name })
}

// isAffected reports whether a container has to stop: it belongs to the stack, or mounts the data. A server whose databases are replaced
// keeps running unless its own mounts are.
func (f *replacer) isAffected(c container) bool {
	isOfStack := f.what.isWholeStack() && c.stack == f.what.backup.Source.Stack
	isApplication := isOfStack && !f.isServer(c)
	return isApplication || f.mountsReplacedData(c)
}

// isHome reports whether the data goes to the host that it is from. Elsewhere, a second copy of an application must not start by itself.
func (f *replacer) isHome() bool {
	return f.what.backup.Node == f.expectedData.host && f.what.backup.Cluster == f.cluster.Name
}

// planContainers returns the steps that stop the containers, that start the database servers again, and that start all others.
func (f *replacer) planContainers() (stop, startServers, start []model.Step) {
	stack := f.what.backup.Source.Stack
	command := f.upCommand()

	var toStop, servers, others []string
	for _, c := range f.host.facts.containers {
		isServer, isAffected := f.isServer(c), f.isAffected(c)
		isOfStack := stack != "" && c.stack == stack
		wasUp := c.isUp() || slices.Contains(f.targets.stopped, c.name)

		if isAffected && c.isUp() {
			toStop = append(toStop, c.name)
		}
		switch {
		case isServer && (isAffected || !c.isUp()):
			servers = append(servers, c.name)
		case isAffected && wasUp && (!isOfStack || command == nil):
			others = append(others, c.name)
		}
	}

	liveStep := func(id model.StepID, script nodescript.Script, args ...string) []model.Step {
		step := f.host.step(id, script, source.Part{}, args...)
		step.Harmless = false
		return []model.Step{step}
	}
	if slices.Sort(toStop); len(toStop) > 0 {
		stop = liveStep(stepStop, replaceStopScript, toStop...)
		f.plan.Facts = append(f.plan.Facts, model.Fact{Key: "stops", Name: "stops", Value: strings.Join(toStop, ", ")})
	}
	if slices.Sort(servers); len(servers) > 0 {
		startServers = liveStep(stepStartServers, replaceStartScript, strings.Join(servers, " "), "", "")
	}

	slices.Sort(others)
	if !f.isHome() {
		f.plan.Next = f.howToStart(others, command)
		return stop, startServers, nil
	}
	if command == nil {
		stack = ""
	}
	if len(others) > 0 || command != nil {
		start = liveStep(stepStart, replaceStartScript, append([]string{strings.Join(others, " "), "watch", stack}, command...)...)
	}
	return stop, startServers, start
}

// upCommand returns the stack's command that starts all of it, or nil if its containers have to be started as they are.
// After an undo, the stack has the files that its newest backup has seen.
func (f *replacer) upCommand() []string {
	a := f.what.backup
	for _, newer := range archives.Listed(f.cluster) {
		if f.undone != "" && newer.Series() == a.Series() && newer.Cluster == a.Cluster && newer.At.After(a.At) {
			a = newer
		}
	}

	project := a.Source.Layout.Project
	lacksSomething := slices.ContainsFunc(a.Notes, func(n source.Note) bool {
		return n.Kind == source.NoProject || n.Kind == source.NoVariable || n.Kind == source.Uncomposed
	})
	if !f.what.isWholeStack() || lacksSomething || project.IsDown || !f.hasComposeFiles(a.Source.Stack) || f.targets.dockerRoot == "" {
		return nil
	}
	return project.Command(a.Source.Stack, f.targets.isStandalone, project.Up("-d")...)
}

// howToStart names the commands that start what a restore on another host leaves stopped.
func (f *replacer) howToStart(containers, command []string) model.Advice {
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
	return model.Advise("alsbot starts nothing on another host. To do that, run this on %s: %s.", f.expectedData.host,
		model.Typed(strings.Join(commands, " && ")))
}

// undoOfReplace returns the command that puts back what a request's run has replaced.
func undoOfReplace(r model.Request, c model.Cluster) model.Typed {
	further := []string{"--" + flagUndo, c.Run}
	if r.Has(model.FlagNode) {
		further = append(further, "--"+model.FlagNode, r.Flag(model.FlagNode))
	}
	return replaceCommand(c, r.Arg(0), folderOf(r), further...)
}

// brief tells approvers what stops, what is replaced, and where the present data stays.
func (f *replacer) brief(r model.Request) {
	p, c := &f.plan, f.cluster
	a := f.what.backup
	where := f.what.name() + " on " + f.expectedData.host + " of @" + c.Name

	var asides []string
	for _, b := range f.batches {
		asides = append(asides, source.Quoted(asideOn(b.disk, c.Run)))
	}
	for _, one := range f.loads {
		asides = append(asides, source.Quoted(keptName(one.part.Database, f.siteFor(c.Run, one).run)))
	}
	aside := prose.JoinAll(prose.Unique(asides))
	p.Facts = append(p.Facts, model.Fact{Key: "node", Name: "host", Value: f.expectedData.host},
		model.Fact{Key: factReplaced, Name: "replaces", Value: f.what.name()}, model.Fact{Key: factAside, Name: "keeps the old data in", Value: aside})

	stops := "No program is stopped meanwhile."
	if names := p.FactByKey("stops").Value; names != "" {
		stops = "Stops " + prose.UpToThree(strings.Split(names, ", ")) + "."
	}
	p.IfLost = model.Advise("The old data is whole, either still in its place or in %s. To put it back and start the containers, type %s",
		aside, undoOfReplace(r, c))

	if f.undone != "" {
		p.Brief = model.Brief{What: "Undo the restore of " + where, Risk: stops + " The present data moves aside.",
			Extent: "Puts back the data that run " + f.undone + " has replaced."}
		return
	}

	p.Brief = model.Brief{What: "Replace " + where + " with " + originOf(c, a),
		Risk: stops + " Data that is newer than the backup moves aside, and --undo puts it back.",
		Extent: fmt.Sprintf("Backup %s: %s, %s old, with %s.", a.Run, archives.Standing(a), prose.Age(c.PlannedAt(), a.Taken()),
			cmp.Or(countEntries(p.Series), "no files"))}
	p.Findings.Add(archives.WarnIfUnverified(a)...)
	warnOfSnapshot(p, a, !f.isHome() || a.AdoptedFrom != "", isInPlace)
	if lost, lacks := a.Notes.Of(source.Departed); lacks && f.what.only == "" {
		addOnce(p, model.Finding{Level: model.Warn, Key: findingGap, Text: "Backup " + a.Run + ": " + lost.String(),
			Fix: model.Advise("To put that back, type %s.", RestoreMissing(a.Cluster, a.Node))})
	}
}
