package hostbackup

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"alsbot/backups"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/prose"
)

// This file plans `restore --missing`, which puts back what a host lacks and overwrites nothing. The host alone says what is missing,
// so the same request goes on after a failure, and after people have created the containers.

var (
	missingLookScript   = nodescript.Load("backup/missing/look.sh")
	missingUnpackScript = nodescript.Load("backup/missing/unpack.sh")
	missingPutScript    = nodescript.Load("backup/missing/put.sh")
	missingCleanScript  = nodescript.Load("backup/missing/clean.sh")
)

// stepOfGap returns the ID of the step that puts back the entry of a plan's series with an index.
func stepOfGap(index int, label string) model.StepID {
	return model.StepID{Key: keyOfGap + strconv.Itoa(index), Label: label}
}

const keyOfGap = "missing:"

// findingLeft is the key of the warning about what the run can't put back.
const findingLeft = "left-missing"

func checksOfMissing(r model.Request, c model.Cluster) ([]model.Step, error) {
	w, err := wantedOn(r, c, listed{})
	if err != nil {
		return nil, err
	}
	var scopes []source.Part
	for _, a := range w.databases {
		scopes = append(scopes, *a.Source)
	}
	probes := []model.Step{siteOf(c, w.host).lookWith(missingLookScript, scopes, "", []string{placeWords("spot", w.paths())}).
		WithLimit(model.ReadLimit)}
	for _, probe := range w.supply(c).Probes() {
		probes = append(probes, probe.Tolerated())
	}
	probes = append(probes, probesOfRepository(c, w.host, w.backups()...)...)
	return append(probes, archives.Probes(c, probeOwnFiles, w.onHost(c))...), nil
}

var probeOwnFiles = model.StepID{Key: "own-files", Label: "look for the host's backups"}

// onHost returns the backups that the records have on the host, and that have a copy too.
func (w wanted) onHost(c model.Cluster) []backups.Archive {
	return slices.DeleteFunc(backups.OnNodes(c.History.Archives), func(a backups.Archive) bool {
		return a.Node != w.host || a.Cluster != c.Name || len(a.GoodCopies()) == 0
	})
}

// notedLost is the key under which a plan notes the IDs of the backups that were lost together with the host's data.
const notedLost = "lost with the host"

// noteLostBackups keeps the files that a rebuilt host lacks from being reported as damage. Their copies remain.
func (f *refill) noteLostBackups(rs model.Results) {
	var lost []string
	for id, state := range archives.States(rs, probeOwnFiles, f.onHost(f.cluster)) {
		if state == backups.Missing {
			lost = append(lost, id)
		}
	}
	if len(lost) > 0 && LacksAll(f.plan) {
		f.plan.Note(notedLost, strings.Join(slices.Sorted(slices.Values(lost)), " "))
	}
}

func (w wanted) paths() (paths []string) {
	for _, p := range w.places {
		paths = append(paths, p.Path)
	}
	return paths
}

// refill is the plan of one such restore while it is made.
type refill struct {
	wanted
	host    host
	cluster model.Cluster
	plan    model.Plan
	spots   spots
	results model.Results
	// waits has what each stack needs of Compose before more can come back. isStuck has the stacks that lack something else.
	waits               map[string]*wait
	isStuck, isRefilled map[string]bool
}

func planMissing(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	w, err := wantedOn(r, c, repositoryIn(rs))
	if err != nil {
		return model.NewPlan(r, model.Destroy), err
	}
	looked, _ := rs.Of(probeLook, w.host)
	f := &refill{wanted: w, host: readHost(c, w.host, rs), cluster: c, plan: model.NewPlan(r, model.Destroy), spots: readSpots(looked.Output),
		results: rs, waits: map[string]*wait{}, isStuck: map[string]bool{}, isRefilled: map[string]bool{}}
	if f.host.facts.docker == dockerSilent && !f.host.obstacle.isSet() {
		f.host.obstacle = dockerSilent.obstacle(source.Part{}, "")
	}
	if why := f.host.obstacle; why.isSet() {
		f.plan.Findings.StopAt(w.host, why.why, why.fix)
		return f.plan, nil
	}
	files, clean := f.planPlaces()
	dumps, after := f.planDatabases(rs)
	for _, a := range w.accepted {
		f.skip(a.Source.Lasting(), "somebody has accepted its loss")
	}
	if len(files)+len(dumps) > 0 {
		sweep := f.host.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
		f.plan.Steps = slices.Concat([]model.Step{f.host.prepare()}, files, dumps, clean, after, []model.Step{sweep})
	}
	f.plan.Next = f.adviseCompose()
	f.noteLostBackups(rs)
	for _, work := range f.plan.Series {
		if a, err := archives.Recorded(c, work.Backup); err == nil {
			warnOfSnapshot(&f.plan, a, a.AdoptedFrom != "" || f.plan.Noted(notedLost) != "")
		}
	}
	f.brief()
	return f.plan, nil
}

// add notes something that comes from a backup, and returns its index among the plan's series.
func (f *refill) add(part source.Part, from backups.Archive) int {
	f.plan.Series = append(f.plan.Series, model.SeriesWork{Node: f.wanted.host, Part: part, Backup: from.Run})
	f.isRefilled[from.Source.Stack] = true
	for _, n := range from.Notes.Gaps() {
		warnOnce(&f.plan, "The backup of "+from.File+": "+n.String(), model.Advice{}, from.Run, string(n.Kind))
	}
	return len(f.plan.Series) - 1
}

// refuse notes something that is missing, and can't come back now.
func (f *refill) refuse(part source.Part, why obstacle) {
	f.plan.Series = append(f.plan.Series, model.SeriesWork{Node: f.wanted.host, Part: part, Obstacle: why.why, Fix: why.fix})
	f.isStuck[part.Stack] = true
}

// skip notes something that stays as it is, without anything being wrong.
func (f *refill) skip(part source.Part, why string) {
	f.plan.Series = append(f.plan.Series, model.SeriesWork{Node: f.wanted.host, Part: part, Obstacle: why, IsSkipped: true})
}

// These are the reasons for skip that the result words by themselves.
const (
	hasData        = "it is already there"
	needsContainer = "its container has to be created first"
)

// planDatabases returns the steps that load the databases which are absent or have no tables, and their clean-up.
func (f *refill) planDatabases(rs model.Results) (steps, after []model.Step) {
	all := f.supply(f.cluster)
	var needed archives.Supply
	bring := func(a backups.Archive) int {
		isIt := func(one archives.Delivery) bool { return one.Archive.Run == a.Run }
		if one := all[slices.IndexFunc(all, isIt)]; one.CanCome(f.cluster, rs) && !slices.ContainsFunc(needed, isIt) {
			needed = append(needed, one)
		}
		return slices.IndexFunc(needed, isIt)
	}
	type load struct{ entry, dump, accounts int }
	var loads []load
	isTaken := map[string]bool{}
	for _, a := range f.databases {
		part, isMissing := f.lackedDatabase(a, isTaken)
		if !isMissing {
			continue
		}
		one := load{dump: bring(a), accounts: -1}
		if one.dump < 0 {
			f.refuse(part, obstacle{"its backup " + a.Run + " is gone, and has no copy", archives.SeeBackups(f.cluster)})
			continue
		}
		for _, accounts := range AccountsOf(f.cluster.History.Archives, a) {
			if one.accounts < 0 {
				one.accounts = bring(accounts)
			}
		}
		one.entry = f.add(part, a)
		loads = append(loads, one)
	}
	if len(loads) == 0 {
		return nil, nil
	}
	paths, steps, after := f.provide(needed, rs)
	var parts []source.Part
	var cleans []model.Step
	for _, one := range loads {
		part := f.plan.Series[one.entry].Part
		accounts := ""
		if one.accounts >= 0 {
			accounts = paths[one.accounts]
		}
		step := f.host.act(stepOfGap(one.entry, "load "+part.Name()), restore, part, "", "fill", paths[one.dump], accounts,
			keptName(part.Database, f.cluster.Run), besideName(part.Database, f.cluster.Run)).Tolerated()
		step.Harmless = false
		steps = append(steps, step)
		if !slices.ContainsFunc(parts, func(other source.Part) bool { return other.Kind == part.Kind && other.Server == part.Server }) {
			parts = append(parts, part)
			id := stepSweep.For(string(part.Kind)+" "+part.Server, "")
			cleans = append(cleans, f.host.act(id, restore, part, "", "clean").AsCleanup().Tolerated())
		}
	}
	return steps, slices.Concat(f.host.releases(parts...), cleans, after)
}

// provide plans how some dumps come to the host. A copy that doesn't arrive costs only its own database.
func (f *refill) provide(needed archives.Supply, rs model.Results) (paths []string, before, after []model.Step) {
	var provided model.Plan
	paths, before, after = needed.Provide(&provided, f.cluster, rs)
	f.plan.Findings.Add(provided.Findings...)
	var copied int64
	for i, s := range before {
		if s.Load != nil {
			before[i].Tolerate = true
			copied += s.Load.Size
		}
	}
	(&target{host: f.host}).requireRoom(&f.plan, "the copies of the dumps in the login user's home", copied, f.host.homeRoom)
	return paths, before, after
}

// lackedDatabase returns the database that a dump becomes, and whether to load it now. Otherwise it notes why not.
// isTaken has the databases that newer series have.
func (f *refill) lackedDatabase(a backups.Archive, isTaken map[string]bool) (part source.Part, isMissing bool) {
	part = *a.Source
	servers := f.projects[part.Stack].Servers
	if i := slices.IndexFunc(servers, func(s source.StackServer) bool { return s.Container == part.Container() }); i >= 0 {
		c, exists := f.host.facts.containerOf(part.Stack, servers[i].Service, part.Container())
		if c.status != containerRunning && f.spots.dockerRoot != "" {
			f.await(part, servers[i].Service, exists)
			return part, false
		}
		part.Server = source.ServerIn(cmp.Or(c.name, part.Container()))
	}
	s, why := f.host.serverFor(part, "")
	if !why.isSet() {
		part.Server, why = s.Server, s.obstacle
	}
	tables, isCounted := s.tables[part.Database]
	exists := slices.Contains(s.databases, part.Database)
	byItself := model.Advise("To see what can be done, type %s.", f.cluster.Command("restore", a.Run))
	wasTaken := isTaken[part.Name()]
	isTaken[part.Name()] = true
	switch {
	case wasTaken:
	case why.isSet():
		f.refuse(part, why)
	case exists && !isCounted:
		f.refuse(part, obstacle{"its tables couldn't be counted", byItself})
	case tables < 0:
		f.refuse(part, obstacle{"an earlier load has broken off, and left the table alsbot_unfinished",
			model.Advise("If nobody has used that database since, drop all its tables. Otherwise drop only that one.")})
	case tables > 0:
		f.skip(part, hasData)
	case s.isReplica():
		f.refuse(part, obstacle{"its server is a replica", byItself})
	case s.login.isLimited && (!exists || part.Kind == source.PostgreSQL):
		f.refuse(part, obstacle{s.lackOfRights(), givePassword(part)})
	case unpackedSize(a) > s.room:
		f.refuse(part, problems["room"])
	default:
		return part, true
	}
	return part, false
}

// LacksAll reports whether a plan of `restore --missing` has found data missing, and none present. Beside missing databases and stacks,
// a plain path such as /home doesn't count, because a new host has files there too.
func LacksAll(p model.Plan) bool {
	lacksAll := func(series []model.SeriesWork) bool {
		isMissing := func(work model.SeriesWork) bool { return !work.IsSkipped || work.Obstacle == needsContainer }
		isPresent := func(work model.SeriesWork) bool { return work.Obstacle == hasData }
		return slices.ContainsFunc(series, isMissing) && !slices.ContainsFunc(series, isPresent)
	}
	isOfPaths := func(work model.SeriesWork) bool { return work.Part.Kind == source.Paths }
	return lacksAll(p.Series) || lacksAll(slices.DeleteFunc(slices.Clone(p.Series), isOfPaths))
}

// nameOfGap names the places or the database of one entry of the plan.
func nameOfGap(work model.SeriesWork) string {
	var names []string
	for _, p := range work.Part.Layout.Places {
		names = append(names, p.Name())
	}
	return cmp.Or(prose.UpToThree(names), work.Part.Name())
}

// countGaps says how many folders, files, volumes and databases some entries have.
func countGaps(all []model.SeriesWork) string {
	counts := map[string]int{}
	for _, work := range all {
		if work.Part.Kind.HasServers() {
			counts["database"]++
		}
		for _, p := range work.Part.Layout.Places {
			switch {
			case p.Volume != nil:
				counts["volume"]++
			case p.IsFile:
				counts["file"]++
			default:
				counts["folder"]++
			}
		}
	}
	var words []string
	for _, noun := range []string{"folder", "file", "volume", "database"} {
		if counts[noun] > 0 {
			words = append(words, prose.Count(counts[noun], noun))
		}
	}
	return prose.Series(words)
}

// brief tells approvers what comes back, and what doesn't. A plan without steps stops if something is missing all the same.
func (f *refill) brief() {
	p, c := &f.plan, f.cluster
	coming := slices.DeleteFunc(slices.Clone(p.Series), func(work model.SeriesWork) bool { return work.Backup == "" })
	v := leftOf(*p)
	if len(v.Account.Wrong) > 0 {
		finding := model.Finding{Level: model.Warn, Key: findingLeft, Volatile: true, Fix: v.Next,
			Text: strings.TrimSuffix(model.Verdict{Account: model.Account{Wrong: v.Account.Wrong}}.WithSummary().Summary, ".")}
		if len(coming) == 0 {
			finding.Level, finding.Fix = model.Stop, v.Next.And(p.Next)
		}
		p.Findings = slices.Insert(p.Findings, 0, finding)
	}
	if len(coming) == 0 {
		v.Account.Result = "No data is missing on " + f.wanted.host
		if len(f.waits) > 0 {
			v.Account.Result = "No data can come back on " + f.wanted.host + " yet"
		}
		if len(v.Account.Wrong) == 0 {
			p.Nothing = v.WithSummary().Summary
		}
		return
	}
	var names []string
	var used []backups.Archive
	for _, work := range coming {
		a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
		used = append(used, a)
		if a.Source.Kind == source.Compose {
			names = append(names, a.File)
		} else {
			names = append(names, nameOfGap(work))
		}
		p.Facts = append(p.Facts, model.Fact{Key: "missing:" + strconv.Itoa(len(used)), Name: "from backup " + a.Run, Value: nameOfGap(work)})
	}
	p.Facts = slices.Insert(p.Facts, 0, model.Fact{Key: "node", Name: "host", Value: f.wanted.host})
	p.Brief = model.Brief{What: "Put back " + countGaps(coming) + " on " + f.wanted.host + " of @" + c.Name,
		Risk:   "Each is absent or empty now. Nothing is overwritten.",
		Extent: "From " + describeTimes(c, used) + ": " + prose.List(prose.Unique(names)) + "."}
	if later := f.waiting(); len(later) > 0 {
		p.Brief.Extent += " A second request is needed for " + countGaps(later) + "."
	}
	p.IfLost = model.Advise("Nothing was overwritten. To put back what is still missing, type %s.", RestoreMissing(c.Name, f.wanted.host))
}

// waiting returns the entries that wait for their containers.
func (f *refill) waiting() []model.SeriesWork {
	return slices.DeleteFunc(slices.Clone(f.plan.Series), func(work model.SeriesWork) bool { return work.Obstacle != needsContainer })
}

// describeTimes says when some backups were taken.
func describeTimes(c model.Cluster, used []backups.Archive) string {
	first, last := c.FormatTime(slices.MinFunc(used, backups.Older).Taken()), c.FormatTime(slices.MaxFunc(used, backups.Older).Taken())
	if first == last {
		return "the backup of " + first
	}
	return "the backups of " + first + " to " + last
}
