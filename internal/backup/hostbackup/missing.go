package hostbackup

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file plans `restore --missing`, which puts back what a host lacks and overwrites nothing. The host alone says what is missing,
// so the same request goes on after a failure, and after people have created the containers.

var (
	inspectMissingScript = nodescript.Load("backup/missing/look.sh")
	missingUnpackScript  = nodescript.Load("backup/missing/unpack.sh")
	missingPutScript     = nodescript.Load("backup/missing/put.sh")
	missingCleanScript   = nodescript.Load("backup/missing/clean.sh")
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
	return append(w.probes(c), archives.Probes(c, probeOwnFiles, w.onHost(c))...), nil
}

// probes returns the probes that look at the live places and databases, and for the backups. further has more arguments of spots.pl.
func (w wanted) probes(c model.Cluster, further ...string) []model.Step {
	var scopes []source.Part
	for _, a := range w.databases {
		scopes = append(scopes, *a.Source)
	}

	// A command line is too short for the children of a root, so the host lists those.
	words := append([]string{placeWords("spot", nil)}, further...)
	var roots []string
	for _, p := range w.places {
		if root := p.root(); root != "" {
			roots = append(roots, root)
			continue
		}

		words = append(words, keyed("spot", []string{p.Path})...)
		if p.Inode != "" {
			words = append(words, "known="+p.Inode)
		}
		if p.Others > 0 {
			words = append(words, keyed("others", []string{p.Path})...)
		}
	}
	if roots = prose.Unique(roots); len(roots) > 0 {
		oldest := slices.MinFunc(w.backups(), backups.Older).Taken()
		words = slices.Concat(words, keyed("spot", roots), keyed("children", roots), []string{"since=" + strconv.FormatInt(oldest.Unix(), 10)})
	}

	look := siteOf(c, w.host).inspectWith(inspectMissingScript, scopes, "", []string{strings.Join(words, " ")})
	probes := []model.Step{look.WithLimit(model.ReadLimit)}
	for _, probe := range w.transfers(c).Probes() {
		probes = append(probes, probe.Tolerated())
	}
	return append(probes, probesOfRepository(c, w.host, w.backups()...)...)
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
func (f *restorePlan) noteLostBackups(rs model.Results) {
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

// restorePlan is the plan of one such restore while it is made.
type restorePlan struct {
	wanted
	host    host
	cluster model.Cluster
	plan    model.Plan
	targets liveTargets
	results model.Results
	// waits has what each stack needs of Compose before more can come back. isStuck has the stacks that lack something else.
	waits               map[string]*wait
	isStuck, isRefilled map[string]bool

	// isReplacing is true for --replace. undone is then the run whose work is taken back, or "".
	isReplacing bool
	undone      string
}

// newRestorePlan reads the results of the probes. It stops the plan if nothing can be done on the host.
func newRestorePlan(r model.Request, c model.Cluster, w wanted, rs model.Results) *restorePlan {
	looked, _ := rs.Of(probeInspect, w.host)
	f := &restorePlan{wanted: w, host: readHost(c, w.host, rs), cluster: c, plan: model.NewPlan(r, model.Destroy), targets: readLiveTargets(looked.Output),
		results: rs, waits: map[string]*wait{}, isStuck: map[string]bool{}, isRefilled: map[string]bool{}}

	if f.host.facts.docker == dockerSilent && !f.host.blocker.isSet() {
		f.host.blocker = dockerSilent.blocker(source.Part{}, "")
	}
	if why := f.host.blocker; why.isSet() {
		f.plan.Findings.StopAt(w.host, why.why, why.fix)
	}
	return f
}

func planMissing(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	w, err := wantedOn(r, c, repositoryIn(rs))
	if err != nil {
		return model.NewPlan(r, model.Destroy), err
	}

	f := newRestorePlan(r, c, w, rs)
	if isStopped(f.plan) {
		return f.plan, nil
	}

	files, clean := f.planPlaces()
	dumps, after := f.planDatabases()
	for _, a := range w.accepted {
		f.skip(a.Source.Lasting(), "", "somebody has accepted its loss")
	}
	for _, a := range w.unusable {
		f.refuse(a.Source.Lasting(), blocker{"none of its backups can be used, so it may be missing", archives.SeeBackups(c)})
	}
	if len(files)+len(dumps) > 0 {
		sweep := f.host.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
		f.plan.Steps = slices.Concat([]model.Step{f.host.prepare()}, files, dumps, clean, after, []model.Step{sweep})
	}
	f.plan.Next = f.adviseCompose()
	f.noteLostBackups(rs)
	for _, work := range f.plan.Series {
		if a, err := archives.Recorded(c, work.Backup); err == nil {
			warnOfSnapshot(&f.plan, a, a.AdoptedFrom != "" || f.plan.Noted(notedLost) != "", isInPlace)
		}
	}
	f.brief()
	return f.plan, nil
}

// add notes something that comes from a backup, and returns its index among the plan's series.
func (f *restorePlan) add(part source.Part, from backups.Archive) int {
	f.plan.Series = append(f.plan.Series, model.SeriesWork{Node: f.wanted.host, Part: part, Backup: from.Run})
	f.isRefilled[from.Source.Stack] = true
	for _, n := range from.Notes.AtLeast(source.Gap) {
		if f.undone == "" {
			warnOfNote(&f.plan, from, n, true, model.Advice{})
		}
	}
	return len(f.plan.Series) - 1
}

// refuse notes something that is missing, and can't come back now.
func (f *restorePlan) refuse(part source.Part, why blocker) {
	f.plan.Series = append(f.plan.Series, model.SeriesWork{Node: f.wanted.host, Part: part, Blocker: why.why, Fix: why.fix})
	f.isStuck[part.Stack] = true
}

// skip notes something that stays as it is, without anything being wrong.
func (f *restorePlan) skip(part source.Part, code model.Skip, why string) {
	f.plan.Series = append(f.plan.Series, model.SeriesWork{Node: f.wanted.host, Part: part, Blocker: why, IsSkipped: true, Skip: code})
}

func (f *restorePlan) skipPresent(part source.Part) {
	f.skip(part, model.SkipPresent, "it is already there")
}

// LacksAll reports whether a plan of `restore --missing` has found data missing, and none present. Beside missing databases and stacks,
// a plain path such as /home doesn't count, because a new host has files there too.
func LacksAll(p model.Plan) bool {
	lacksAll := func(series []model.SeriesWork) bool {
		isMissing := func(work model.SeriesWork) bool { return !work.IsSkipped || work.Skip == model.SkipWaiting }
		isPresent := func(work model.SeriesWork) bool { return work.Skip == model.SkipPresent }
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
func (f *restorePlan) brief() {
	p, c := &f.plan, f.cluster
	coming := slices.DeleteFunc(slices.Clone(p.Series), func(work model.SeriesWork) bool { return work.Backup == "" })
	v := leftOf(*p)
	if len(v.Account.Wrong) > 0 {
		finding := model.Finding{Level: model.Warn, Key: findingLeft, Volatile: true, Fix: v.Next,
			Text: strings.TrimSuffix(model.Verdict{Account: model.VerdictContent{Wrong: v.Account.Wrong}}.WithSummary().Summary, ".")}
		if len(coming) == 0 {
			finding.Level, finding.Fix = model.Stop, v.Next.And(p.Next)
		}
		p.Findings = slices.Insert(p.Findings, 0, finding)
	}

	if len(coming) == 0 {
		switch waiting := stillMissing(*p); {
		case len(v.Account.Wrong) > 0:
		case waiting != "":
			p.Findings.Stop("No data can come back on "+f.wanted.host+" yet. "+waiting, p.Next)
		default:
			v.Account.Result = "No data is missing on " + f.wanted.host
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
	if later := waitingIn(*p); len(later) > 0 {
		p.Brief.Extent += " A second request is needed for " + countGaps(later) + "."
	}

	p.IfLost = model.Advise("Nothing was overwritten. To put back what is still missing, type %s.", RestoreMissing(c.Name, f.wanted.host))
}

// describeTimes says when some backups were taken.
func describeTimes(c model.Cluster, used []backups.Archive) string {
	first, last := c.FormatTime(slices.MinFunc(used, backups.Older).Taken()), c.FormatTime(slices.MaxFunc(used, backups.Older).Taken())
	if first == last {
		return "the backup of " + first
	}
	return "the backups of " + first + " to " + last
}
