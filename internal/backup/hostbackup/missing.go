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

// stepOfEntry returns the ID of the step that puts back one entry of a plan. index is the entry's position in the plan's series.
func stepOfEntry(index int, label string) model.StepID {
	return model.StepID{Key: keyOfEntry + strconv.Itoa(index), Label: label}
}

const keyOfEntry = "missing:"

// findingLeft is the key of the warning about what the run can't put back.
const findingLeft = "left-missing"

// checksOfMissing returns the probes whose results planMissing reads.
func checksOfMissing(r model.Request, c model.Cluster) ([]model.Step, error) {
	expected, err := expectedDataOfHost(r, c, snapshotList{})
	if err != nil {
		return nil, err
	}
	return append(expected.probes(c), archives.Probes(c, probeOwnFiles, expected.copiedFromHost(c))...), nil
}

// probes returns the read-only commands that run before a whole host is restored. They examine the live folders and databases, and check
// which backups are within reach. further contains more arguments for spots.pl, the script that examines the folders.
func (e expectedData) probes(c model.Cluster, further ...string) []model.Step {
	var scopes []source.Part
	for _, a := range e.databases {
		scopes = append(scopes, *a.Source)
	}

	words := slices.Concat([]string{placeWords("spot", nil)}, further, e.placeArgs())
	inspection := newHostRun(c, e.host).inspectWith(inspectMissingScript, scopes, "", []string{strings.Join(words, " ")})
	probes := []model.Step{inspection.WithLimit(model.ReadLimit)}
	for _, probe := range e.transfers(c).Probes() {
		probes = append(probes, probe.Tolerated())
	}
	return append(probes, probesOfRepository(c, e.host, e.backups()...)...)
}

// placeArgs returns the arguments that make spots.pl examine each folder, file or volume that the host should have according to backups.
// A command line is too short for all children of a root such as /var/www, so it names the root, and the host lists the children.
func (e expectedData) placeArgs() (words []string) {
	var roots []string
	for _, place := range e.places {
		if root := place.root(); root != "" {
			roots = append(roots, root)
			continue
		}

		words = append(words, keyed("spot", []string{place.Path})...)
		// The recorded inode tells a folder that was emptied from one that was made anew.
		if place.Inode != "" {
			words = append(words, "known="+place.Inode)
		}
		// The backup contains children of this folder that it didn't record one by one.
		if place.Others > 0 {
			words = append(words, keyed("others", []string{place.Path})...)
		}
	}
	if len(roots) == 0 {
		return words
	}

	roots = prose.Unique(roots)
	oldest := slices.MinFunc(e.backups(), backups.Older).Taken()
	words = append(words, keyed("spot", roots)...)
	words = append(words, keyed("children", roots)...)
	return append(words, "since="+strconv.FormatInt(oldest.Unix(), 10))
}

var probeOwnFiles = model.StepID{Key: "own-files", Label: "look for the host's backups"}

// copiedFromHost returns the backups whose files are on the host according to the records, and that also have a good copy.
func (e expectedData) copiedFromHost(c model.Cluster) (copied []backups.Archive) {
	for _, a := range backups.OnNodes(c.History.Archives) {
		isOnHost := a.Node == e.host && a.Cluster == c.Name
		if isOnHost && len(a.GoodCopies()) > 0 {
			copied = append(copied, a)
		}
	}
	return copied
}

// notedLost is the key under which a plan notes the IDs of the backups that were lost together with the host's data.
const notedLost = "lost with the host"

// noteLostBackups notes the backups whose files are missing on a host that lost all its data, as a rebuilt host has.
// That keeps those files from being reported as damaged. Their copies remain.
func (rp *restorePlan) noteLostBackups(rs model.Results) {
	var lost []string
	for id, state := range archives.States(rs, probeOwnFiles, rp.copiedFromHost(rp.cluster)) {
		if state == backups.Missing {
			lost = append(lost, id)
		}
	}

	if len(lost) > 0 && LacksAll(rp.plan) {
		rp.plan.Note(notedLost, strings.Join(slices.Sorted(slices.Values(lost)), " "))
	}
}

// restorePlan builds the plan of one `restore --missing` or `restore --replace`.
type restorePlan struct {
	expectedData
	host    host
	cluster model.Cluster
	plan    model.Plan
	targets liveTargets
	results model.Results
	// waits contains what Compose has to do for each stack before more of its data can come back. isStuck marks the stacks of which
	// something can't come back for another reason, and getsData those that the plan restores something of.
	waits             map[string]*pendingServices
	isStuck, getsData map[string]bool

	// isReplacing is true for --replace. With --undo, undone is the ID of the run whose work is taken back. Otherwise it is "".
	isReplacing bool
	undone      string
}

// newRestorePlan begins a plan from the results of the probes. It stops the plan if nothing can be done on the host.
func newRestorePlan(r model.Request, c model.Cluster, expected expectedData, rs model.Results) *restorePlan {
	inspection, _ := rs.Of(probeInspect, expected.host)
	rp := &restorePlan{
		expectedData: expected,
		host:         readHost(c, expected.host, rs),
		cluster:      c,
		plan:         model.NewPlan(r, model.Destroy),
		targets:      readLiveTargets(inspection.Output),
		results:      rs,
		waits:        map[string]*pendingServices{},
		isStuck:      map[string]bool{},
		getsData:     map[string]bool{},
	}

	if rp.host.facts.docker == dockerSilent && !rp.host.blocker.isSet() {
		rp.host.blocker = dockerSilent.blocker(source.Part{}, "")
	}
	if why := rp.host.blocker; why.isSet() {
		rp.plan.Findings.StopAt(expected.host, why.why, why.fix)
	}
	return rp
}

// planMissing plans `restore --missing`, which overwrites nothing: first come the files that the host lacks, then its databases.
// The plan's Series has an entry for everything that comes back, is skipped or can't come back.
func planMissing(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	expected, err := expectedDataOfHost(r, c, repositoryIn(rs))
	if err != nil {
		return model.NewPlan(r, model.Destroy), err
	}

	rp := newRestorePlan(r, c, expected, rs)
	if isStopped(rp.plan) {
		return rp.plan, nil
	}

	fileSteps, fileCleanup := rp.planPlaces()
	databaseSteps, databaseCleanup := rp.planDatabases()
	for _, a := range expected.accepted {
		rp.skip(a.Source.Identity(), "", "somebody has accepted its loss")
	}
	for _, a := range expected.unusable {
		why := "none of its backups" + describeBefore(r, c) + " can be used, so it may be missing"
		rp.refuse(a.Source.Identity(), blocker{why, archives.SeeBackups(c)})
	}

	if len(fileSteps)+len(databaseSteps) > 0 {
		sweep := rp.host.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
		rp.plan.Steps = slices.Concat([]model.Step{rp.host.prepare()}, fileSteps, databaseSteps, fileCleanup, databaseCleanup,
			[]model.Step{sweep})
	}

	rp.plan.Next = rp.adviseCompose()
	rp.noteLostBackups(rs)
	for _, work := range rp.plan.Series {
		if a, err := archives.Recorded(c, work.Backup); err == nil {
			isNewHost := isAdopted(a) || rp.plan.Noted(notedLost) != ""
			warnOfSnapshot(&rp.plan, a, isNewHost, isInPlace)
		}
	}

	rp.brief()
	return rp.plan, nil
}

// add records in the plan that a database or some files come back from a backup, and returns the index of that entry in the plan's Series.
// It also warns of data that the backup is known to lack, unless the run undoes an earlier restore.
func (rp *restorePlan) add(part source.Part, from backups.Archive) int {
	rp.plan.Series = append(rp.plan.Series, model.SeriesWork{Node: rp.expectedData.host, Part: part, Backup: from.Run})
	rp.getsData[from.Source.Stack] = true

	if rp.undone == "" {
		const isLive = true // The restored data goes into use.
		for _, note := range from.Notes.AtLeast(source.Gap) {
			warnOfNote(&rp.plan, from, note, isLive, model.Advice{})
		}
	}
	return len(rp.plan.Series) - 1
}

// refuse records that a part is missing, and why it can't come back now.
func (rp *restorePlan) refuse(part source.Part, why blocker) {
	rp.plan.Series = append(rp.plan.Series, model.SeriesWork{Node: rp.expectedData.host, Part: part, Blocker: why.why, Fix: why.fix})
	rp.isStuck[part.Stack] = true
}

// skip records that a part stays as it is, without anything being wrong. code classifies the reason for programs, and may be "".
func (rp *restorePlan) skip(part source.Part, code model.Skip, why string) {
	entry := model.SeriesWork{Node: rp.expectedData.host, Part: part, Blocker: why, IsSkipped: true, Skip: code}
	rp.plan.Series = append(rp.plan.Series, entry)
}

func (rp *restorePlan) skipPresent(part source.Part) {
	rp.skip(part, model.SkipPresent, "it is already there")
}

// LacksAll reports whether a plan of `restore --missing` found data missing, and none present. If all databases and stacks are missing,
// a plain path such as /home doesn't count as present, because a new host has files there too.
func LacksAll(p model.Plan) bool {
	var databasesAndStacks []model.SeriesWork
	for _, work := range p.Series {
		if work.Part.Kind != source.Paths {
			databasesAndStacks = append(databasesAndStacks, work)
		}
	}
	return hasOnlyMissing(p.Series) || hasOnlyMissing(databasesAndStacks)
}

// hasOnlyMissing reports whether any of a plan's entries is missing on the host, and none is present.
func hasOnlyMissing(entries []model.SeriesWork) bool {
	isMissing := func(work model.SeriesWork) bool { return !work.IsSkipped || work.Skip == model.SkipWaiting }
	isPresent := func(work model.SeriesWork) bool { return work.Skip == model.SkipPresent }
	return slices.ContainsFunc(entries, isMissing) && !slices.ContainsFunc(entries, isPresent)
}

// nameOfEntry names what one entry of a restore's plan is about: its folders, files and volumes, or else its database or whole backup.
func nameOfEntry(work model.SeriesWork) string {
	var names []string
	for _, p := range work.Part.Layout.Places {
		names = append(names, p.Name())
	}
	return cmp.Or(prose.UpToThree(names), work.Part.Name())
}

// countEntries says how many folders, files, volumes and databases some entries of a plan contain, such as "2 folders and 1 database".
func countEntries(entries []model.SeriesWork) string {
	counts := map[string]int{}
	for _, work := range entries {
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

// brief describes for approvers what `restore --missing` puts back, and what it can't. If nothing can come back although something
// is missing, it stops the plan.
func (rp *restorePlan) brief() {
	p := &rp.plan
	var coming []model.SeriesWork
	for _, work := range p.Series {
		// Only an entry that comes back names a backup.
		if work.Backup != "" {
			coming = append(coming, work)
		}
	}

	left := verdictOnUnrestored(*p)
	hasRefusals := len(left.Account.Wrong) > 0
	if hasRefusals {
		refusals := model.Verdict{Account: model.VerdictContent{Wrong: left.Account.Wrong}}.WithSummary().Summary
		finding := model.Finding{Level: model.Warn, Key: findingLeft, Volatile: true, Fix: left.Next,
			Text: strings.TrimSuffix(refusals, ".")}
		if len(coming) == 0 {
			finding.Level, finding.Fix = model.Stop, left.Next.And(p.Next)
		}
		p.Findings = slices.Insert(p.Findings, 0, finding)
	}

	switch waiting := stillMissing(*p); {
	case len(coming) > 0:
		rp.describeComing(coming)
	case hasRefusals: // The finding above already stops the plan.
	// The missing data needs containers that don't exist yet.
	case waiting != "":
		p.Findings.Stop("No data can come back on "+rp.expectedData.host+" yet. "+waiting, p.Next)
	default:
		left.Account.Result = "No data is missing on " + rp.expectedData.host
		p.Nothing = left.WithSummary().Summary
	}
}

// describeComing writes what approvers read about `restore --missing`: which data comes back on which host, and from which backups.
// coming contains the plan's entries that come back, of which there is at least one.
func (rp *restorePlan) describeComing(coming []model.SeriesWork) {
	p, c := &rp.plan, rp.cluster
	var names []string
	var used []backups.Archive
	for i, work := range coming {
		a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
		used = append(used, a)
		if a.Source.Kind == source.Compose {
			names = append(names, a.File)
		} else {
			names = append(names, nameOfEntry(work))
		}
		p.Facts = append(p.Facts, model.Fact{Key: "missing:" + strconv.Itoa(i+1), Name: "from backup " + a.Run, Value: nameOfEntry(work)})
	}

	p.Facts = slices.Insert(p.Facts, 0, model.Fact{Key: "node", Name: "host", Value: rp.expectedData.host})
	p.Brief = model.Brief{What: "Put back " + countEntries(coming) + " on " + rp.expectedData.host + " of @" + c.Name,
		Risk:   "Each is absent or empty now. Nothing is overwritten.",
		Extent: "From " + describeTimes(c, used) + ": " + prose.List(prose.Unique(names)) + "."}
	// This data can come back only after its containers were created.
	if later := waitingIn(*p); len(later) > 0 {
		p.Brief.Extent += " A second request is needed for " + countEntries(later) + "."
	}

	again := restoreMissingAgain(c, rp.expectedData.host, rp.before)
	p.IfLost = model.Advise("Nothing was overwritten. To put back what is still missing, type %s.", again)
}

// describeTimes says when some backups were taken. There must be at least one.
func describeTimes(c model.Cluster, used []backups.Archive) string {
	first := c.FormatTime(slices.MinFunc(used, backups.Older).Taken())
	last := c.FormatTime(slices.MaxFunc(used, backups.Older).Taken())
	if first == last {
		return "the backup of " + first
	}
	return "the backups of " + first + " to " + last
}
