package hostbackup

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// Take is `backup` on plain hosts. It writes one file for each series.
var Take = model.Operation{
	Name: archives.TakeSources, Alias: "backup", Also: "dump save", Family: archives.Family, Effect: model.FixedEffect(model.Change),
	Purpose: model.TakesBackup,
	Kinds:   model.OnHosts, NeedsSources: true, Archives: true,
	Summary: "back up the databases, paths and stacks that backup.sources lists",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 15, Text: "back up hosts"},
	Detail: "Each database gets its own file. So do the accounts of each database server, the paths of each source, " +
		"and the files of each stack.\n" +
		"A host writes each file under a temporary name, reads it back in full, and then names it. " +
		"Hosts work at the same time. One failure doesn't stop the other files, and fails the run.\n" +
		"--of takes one database, folder or stack, as before a deploy. A stack comes with its databases. " +
		"Such a backup never takes the place of a full one in retention.\n" +
		"The files of an incremental source go to restic. The run then checks that repository, and applies retention to it.\n" +
		"A file that lacks data, such as a table or the target of a link, is incomplete. The run then ends as unconfirmed.\n" +
		"A file is suspect if it is much smaller than usual, if it has no tables or files where some are expected, " +
		"or if it is from a replica that receives no data.",
	Proof:   "every file can be read to its end, and none is suspect or incomplete.",
	Example: "backups take @web",
	Asks:    "Back up {target}",
	Flags: append(model.HostsFlags(), model.Flag{Name: archives.FlagOf, Kind: model.KindListed, Label: "Only this database, folder or stack",
		Help: "only this database, folder or stack"}),
	Checks: checksOfTake,
	Plan:   planTake,
	Judge:  judgeTake,

	LeavesPartialChange: model.NoStep, AlignPlan: withFreshSteps, Shows: model.FixedShows("backups"),
}

// withFreshSteps lets the steps of a backup or a test restore change without a new approval. shown is the plan that people saw, and later
// is the one made at the run's start. The result keeps the hooks of shown, and has the other steps of later between them. So an approval or
// a planned time also covers a database or a host that appeared meanwhile. The plan's fact about backup.sources stays, so a changed config
// is still noticed.
func withFreshSteps(shown, later model.Plan) model.Plan {
	// The plan is about one named backup, so it stays as it is.
	if shown.FactByKey(factSources).Value == "" {
		return shown
	}

	isWork := func(s model.Step) bool { return !s.OfHook() }
	firstWork := max(slices.IndexFunc(shown.Steps, isWork), 0)
	shownHooks := slices.DeleteFunc(slices.Clone(shown.Steps), isWork)
	laterWork := slices.DeleteFunc(slices.Clone(later.Steps), model.Step.OfHook)
	shown.Steps = slices.Insert(shownHooks, firstWork, laterWork...)
	return shown
}

// seriesKey identifies a series within a cluster.
type seriesKey struct{ host, name string }

func keyOfSeries(work model.SeriesWork) seriesKey { return seriesKey{work.Node, work.Part.Name()} }

// NoteLateSeries adds to a running backup's plan the databases and files that appeared while its hooks ran. later is a plan made after
// those hooks. The additions get no steps, so the run reports them as failed instead of silently missing them.
func NoteLateSeries(p *model.Plan, later model.Plan) {
	isPlanned := map[seriesKey]bool{}
	for _, work := range p.Series {
		isPlanned[keyOfSeries(work)] = true
	}

	for _, work := range later.Series {
		if !isPlanned[keyOfSeries(work)] {
			work.Blocker = cmp.Or(work.Blocker, "it has appeared while the hooks ran")
			p.Series = append(p.Series, work)
		}
	}
}

const factSources = "sources"

// sourcesFact describes a cluster's backup.sources in one line for a plan, such as "postgresql all on every host".
// As a fact of the plan, it makes an approval depend on those settings.
func sourcesFact(c model.Cluster) model.Fact {
	var descriptions []string
	for _, s := range c.Sources {
		names := cmp.Or(strings.Join(s.Names, " "), "all")
		hosts := cmp.Or(strings.Join(s.On, " "), "every host")
		text := string(s.Kind) + " " + names + " on " + hosts
		if s.Container != "" {
			text += " in " + s.Container
		}
		if s.SkipShares {
			text += " without shares"
		}
		if s.Incremental {
			text += " to " + s.Repository
		}
		if len(s.Exclude) > 0 {
			text += " without " + strings.Join(s.Exclude, " ")
		}

		descriptions = append(descriptions, text)
	}

	return model.Fact{Key: factSources, Name: "sources", Value: strings.Join(descriptions, "; ")}
}

// sourcesOn returns the sources of a cluster that apply to a host, by its name or its roles.
func sourcesOn(c model.Cluster, host string) (sources []source.Source) {
	node, _ := c.Node(host)
	for _, s := range c.Sources {
		if s.IsOn(host, node.Roles) {
			sources = append(sources, s)
		}
	}
	return sources
}

// HostsWithSources returns those of a request's hosts that have a source. It refuses the request if there is no such host.
// If the request names a host that the cluster doesn't list, that host may be returned together with the error.
func HostsWithSources(r model.Request, c model.Cluster) ([]string, error) {
	choice, err := roll.Choose(r, c)
	hosts := slices.DeleteFunc(choice.Nodes, func(host string) bool { return len(sourcesOn(c, host)) == 0 })
	if err != nil {
		return hosts, err
	}

	if len(hosts) == 0 {
		next := model.Advise("Choose another host, or add it to `on` in backup.sources.")
		return hosts, model.Refuse(next, "no host of this request has a source")
	}
	return hosts, nil
}

// checksOfTake returns the probes whose results planTake reads: an inspection of each host.
func checksOfTake(r model.Request, c model.Cluster) (probes []model.Step, err error) {
	hosts, err := HostsWithSources(r, c)
	if err != nil {
		return nil, err
	}

	recorded := backupsByHost(c)
	for _, host := range hosts {
		probes = append(probes, newHostRun(c, host).inspectForBackup(c, recorded[host]))
	}
	return probes, nil
}

// backupsByHost returns the backups of each host, the newest first.
func backupsByHost(c model.Cluster) map[string][]backups.Archive {
	recorded := map[string][]backups.Archive{}
	for _, a := range c.History.Archives {
		recorded[a.Node] = append(recorded[a.Node], a)
	}
	return recorded
}

// scopesOf returns the scopes whose servers an inspection has to list for some sources. named is the value of --server, or "".
func scopesOf(sources []source.Source, named string) (scopes []source.Part) {
	for _, s := range sources {
		scopes = append(scopes, scopesFor(s.Scope(), named)...)
	}
	return scopes
}

// divideCluster is the advice for a cluster that has more series than one run backs up.
func divideCluster(c model.Cluster) model.Advice {
	return model.Advise("Exclude databases, or divide @%s into several clusters in the config.", c.Name)
}

// planTake plans `backup` on plain hosts. Each series (a database, a server's accounts, a list of paths or a Compose stack) gets a step.
// Then comes a check of each restic repository that gets a snapshot.
func planTake(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	hosts, err := HostsWithSources(r, c)
	if err != nil {
		return p, err
	}

	p.Facts = []model.Fact{sourcesFact(c), {Key: "to", Name: "to", Value: c.BackupDir}}
	byNode := rs.ByNode()
	recorded := backupsByHost(c)
	var listings []*listing
	for _, name := range hosts {
		listings = append(listings, listSeries(c, readHost(c, name, byNode[name]), recorded[name]))
	}

	isSelective := archives.IsSelective(r)
	if isSelective {
		chosen, err := chooseSubject(r, c, listings)
		if err != nil {
			return p, err
		}
		p.Brief.Extent = "Only " + chosen.name + "."
	}

	orphans := orphansOf(c)
	var checks []model.Step
	for _, hostListing := range listings {
		name := hostListing.hostRun.host
		checks = append(checks, hostListing.addWithCheck(&p, c, orphans, isSelective)...)
		if !isSelective {
			warnOfLeftSnapshots(&p, c, name, recorded[name])
		}
	}

	p.Steps = withChecks(p.Steps, c, checks)
	if len(p.Series) > source.MaxSeries {
		return p, model.Refuse(divideCluster(c), "this is for %d series, and a cluster may have %d", len(p.Series), source.MaxSeries)
	}

	if len(p.Series) == 0 {
		p.Nothing = "There is no stack to back up on " + prose.NameOrCount(hosts, "host") + "."
	}

	warnOfBlockers(&p, "No backup of")
	p.Notes = append(p.Notes, p.DurationNote(c)...)
	return p, nil
}

// addWithCheck adds all that one host backs up to a plan. If the host gets a new snapshot, it returns the check of its repository.
func (l *listing) addWithCheck(p *model.Plan, c model.Cluster, orphans []backups.Archive, isSelective bool) []model.Step {
	l.addTo(p, c, orphans)

	newSnapshots := l.countSnapshots()
	if newSnapshots == 0 {
		return nil
	}

	repo, _ := repositoryOn(c, l.hostRun.host)
	return []model.Step{repo.checkAndForget(c, newSnapshots, isSelective)}
}

// takesSnapshot reports whether a planned series gets a new snapshot of restic.
func takesSnapshot(work model.SeriesWork) bool {
	return work.Part.Snapshot != nil && work.Blocker == ""
}

// countSnapshots returns how many of the host's series get a new snapshot. Call it after addTo.
func (l *listing) countSnapshots() (count int) {
	for _, work := range l.series {
		if takesSnapshot(work) {
			count++
		}
	}
	return count
}

// findingBlocker is the key of the finding that warnOfBlockers adds.
const findingBlocker = "obstacle"

// warnOfBlockers puts a warning first in a plan if some databases or files get no step, for example because their server is stopped.
// If the plan has no step at all, the finding stops it. lead begins each sentence, such as "No backup of".
func warnOfBlockers(p *model.Plan, lead string) {
	var failed failures
	var hosts []string
	for _, work := range p.Series {
		if work.Blocker != "" {
			failed.add(work, blocker{work.Blocker, work.Fix})
			hosts = append(hosts, work.Node)
		}
	}
	if len(hosts) == 0 {
		return
	}

	// The finding has the same words as the verdict will have.
	var v model.Verdict
	failed.report(&v, lead)
	text := strings.TrimSuffix(v.WithSummary().Summary, ".")
	finding := model.Finding{Level: model.Warn, Key: findingBlocker, Volatile: true, Text: text, Fix: v.Next, Nodes: hosts}
	if len(p.Steps) == 0 {
		finding.Level = model.Stop
	}

	p.Findings = slices.Insert(p.Findings, 0, finding)
}

// addTo adds to a backup's plan all that one host backs up, with the steps and the warnings. Data with a Blocker gets no step.
// orphans contains the recent backups of databases that may have moved here from other hosts.
func (l *listing) addTo(p *model.Plan, c model.Cluster, orphans []backups.Archive) {
	var steps []model.Step
	var parts []source.Part
	for i := range l.series {
		work := &l.series[i]
		if l.unwanted[work.Part.Name()] {
			continue
		}

		if work.Blocker == "" {
			steps = append(steps, l.planSeries(work, c, orphans))
			parts = append(parts, work.Part)
		}
		p.Series = append(p.Series, *work)
	}

	if len(steps) > 0 {
		p.Steps = append(p.Steps, l.lane(l.prepare(l.sharedMarks(c)...), steps, parts...)...)
	}

	p.Findings.Add(l.remarks...)
}

// planSeries returns the step that backs up one database or set of files, as a dump, an archive or a restic snapshot. It also writes into
// work the new file's path, and the limits beyond which that file is suspect. orphans contains the recent backups of databases that may
// have moved here from other hosts.
func (l *listing) planSeries(work *model.SeriesWork, c model.Cluster, orphans []backups.Archive) model.Step {
	host := l.hostRun.host
	if isIncremental(sourcesOn(c, host), work.Part) {
		repo, _ := repositoryOn(c, host)
		work.Part.Snapshot = &source.Snapshot{Repository: repo.address}
	}

	work.Path = path.Join(l.dir, FileName(host, l.run, work.Part, l.compression()))
	if l.mount != (backups.Mount{}) {
		work.Mount = &l.mount
	}

	args := l.pauseOptions(work.Part, c)
	if !work.Part.Kind.HasServers() {
		args = append(args, l.planFiles(work, c)...)
	}
	l.expect(work, c, orphans)

	if takesSnapshot(*work) {
		return l.takeSnapshot(*work, c, args)
	}
	maxSize := cmp.Or(c.MaxSize, math.MaxInt64)
	args = slices.Insert(args, 0, work.Path, strconv.FormatInt(maxSize, 10))
	return l.act(stepOf("back up", work.Part), take, work.Part, args...)
}

// isIncremental reports whether one of some sources sends the files of a part to restic.
func isIncremental(sources []source.Source, part source.Part) bool {
	if part.Kind.HasServers() {
		return false
	}
	return slices.ContainsFunc(sources, func(s source.Source) bool { return s.Incremental && s.Covers(part) })
}

// FileName returns the name of the file that a run makes on a host. The digest keeps apart the series that have the same slug.
func FileName(host, run string, part source.Part, compression source.Compression) string {
	const maxSlugLength = 80
	slug := archives.Slug(part.Name(), maxSlugLength)
	return fmt.Sprintf("%s-%s-%.8s-%s%s", host, slug, model.DigestOf(part.Identity()), run, part.Ending(compression))
}
