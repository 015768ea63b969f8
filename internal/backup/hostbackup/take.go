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
		"The files of an incremental source go to restic. The run then checks that repository, and applies retention to it.\n" +
		"A file that lacks data, such as a table or the target of a link, is incomplete. The run then ends as unconfirmed.\n" +
		"A file is suspect if it is much smaller than usual, if it has no tables or files where some are expected, " +
		"or if it is from a replica that receives no data.",
	Proof:   "every file can be read to its end, and none is suspect or incomplete.",
	Example: "backups take @web",
	Asks:    "Back up {target}",
	Flags:   model.HostsFlags(),
	Checks:  checksOfTake,
	Plan:    planTake,
	Judge:   judgeTake,

	LeavesPartialChange: model.NoStep, AlignPlan: withPresentSeries, Shows: model.FixedShows("backups"),
}

// withPresentSeries lets an approval or a planned time hold for the databases and hosts that there are at the start.
// The facts still cover the config's sources.
func withPresentSeries(shown, later model.Plan) model.Plan {
	if shown.FactByKey(factSources).Value == "" {
		return shown
	}
	first := slices.IndexFunc(shown.Steps, func(s model.Step) bool { return !s.OfHook() })
	hooks := slices.DeleteFunc(slices.Clone(shown.Steps), func(s model.Step) bool { return !s.OfHook() })
	shown.Steps = slices.Insert(hooks, max(first, 0), slices.DeleteFunc(slices.Clone(later.Steps), model.Step.OfHook)...)
	return shown
}

// NoteLateSeries adds to the plan of a run that has begun the series that only a later plan has. They fail, since they have no steps.
func NoteLateSeries(p *model.Plan, later model.Plan) {
	planned := map[[2]string]bool{}
	for _, work := range p.Series {
		planned[[2]string{work.Node, work.Part.Name()}] = true
	}
	for _, work := range later.Series {
		if !planned[[2]string{work.Node, work.Part.Name()}] {
			work.Blocker = cmp.Or(work.Blocker, "it has appeared while the hooks ran")
			p.Series = append(p.Series, work)
		}
	}
}

const factSources = "sources"

func sourcesFact(c model.Cluster) model.Fact {
	var all []string
	for _, s := range c.Sources {
		words := string(s.Kind) + " " + cmp.Or(strings.Join(s.Names, " "), "all") + " on " + cmp.Or(strings.Join(s.On, " "), "every host")
		if s.Container != "" {
			words += " in " + s.Container
		}
		if s.SkipShares {
			words += " without shares"
		}
		if s.Incremental {
			words += " to " + s.Repository
		}
		if len(s.Exclude) > 0 {
			words += " without " + strings.Join(s.Exclude, " ")
		}

		all = append(all, words)
	}

	return model.Fact{Key: factSources, Name: "sources", Value: strings.Join(all, "; ")}
}

func sourcesOn(c model.Cluster, host string) []source.Source {
	n, _ := c.Node(host)
	return slices.DeleteFunc(slices.Clone(c.Sources), func(s source.Source) bool { return !s.IsOn(host, n.Roles) })
}

// HostsWithSources returns those of a request's hosts that have a source.
func HostsWithSources(r model.Request, c model.Cluster) ([]string, error) {
	choice, err := roll.Choose(r, c)
	hosts := slices.DeleteFunc(choice.Nodes, func(host string) bool { return len(sourcesOn(c, host)) == 0 })
	if err == nil && len(hosts) == 0 {
		err = model.Refuse(model.Advise("Choose another host, or add it to `on` in backup.sources."), "no host of this request has a source")
	}
	return hosts, err
}

func checksOfTake(r model.Request, c model.Cluster) (probes []model.Step, err error) {
	hosts, err := HostsWithSources(r, c)
	recorded := backupsByHost(c)
	for _, host := range hosts {
		probes = append(probes, newHostRun(c, host).inspectForBackup(c, recorded[host]))
	}
	return probes, err
}

// backupsByHost returns the backups of each host, the newest first.
func backupsByHost(c model.Cluster) map[string][]backups.Archive {
	recorded := map[string][]backups.Archive{}
	for _, a := range c.History.Archives {
		recorded[a.Node] = append(recorded[a.Node], a)
	}
	return recorded
}

// scopesOf is scopesFor for some sources.
func scopesOf(sources []source.Source, named string) (scopes []source.Part) {
	for _, s := range sources {
		scopes = append(scopes, scopesFor(s.Scope(), named)...)
	}
	return scopes
}

func divideCluster(c model.Cluster) model.Advice {
	return model.Advise("Exclude databases, or divide @%s into several clusters in the config.", c.Name)
}

func planTake(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	hosts, err := HostsWithSources(r, c)
	if err != nil {
		return p, err
	}

	p.Facts = []model.Fact{sourcesFact(c), {Key: "to", Name: "to", Value: c.BackupDir}}
	byNode := rs.ByNode()
	recorded := backupsByHost(c)
	orphans := orphansOf(c)
	var checks []model.Step

	for _, name := range hosts {
		found := listSeries(c, readHost(c, name, byNode[name]), recorded[name])
		found.addTo(&p, c, orphans)
		taken := slices.DeleteFunc(slices.Clone(found.series), func(work model.SeriesWork) bool { return !takesSnapshot(work) })
		if r, _ := repositoryOn(c, name); len(taken) > 0 {
			checks = append(checks, r.checkAndForget(c, len(taken)))
		}
		warnOfLeftSnapshots(&p, c, name, recorded[name])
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

func takesSnapshot(work model.SeriesWork) bool {
	return work.Part.Snapshot != nil && work.Blocker == ""
}

const findingBlocker = "obstacle"

// warnOfBlockers tells approvers of the series for which a plan has no step. It stops a plan that has no step at all.
func warnOfBlockers(p *model.Plan, lead string) {
	var failed failures
	var hosts []string
	for _, work := range p.Series {
		if work.Blocker != "" {
			failed.add(work, blocker{work.Blocker, work.Fix})
			hosts = append(hosts, work.Node)
		}
	}

	var v model.Verdict
	failed.report(&v, lead)
	if len(hosts) == 0 {
		return
	}

	text := strings.TrimSuffix(v.WithSummary().Summary, ".")
	f := model.Finding{Level: model.Warn, Key: findingBlocker, Volatile: true, Text: text, Fix: v.Next, Nodes: hosts}
	if len(p.Steps) == 0 {
		f.Level = model.Stop
	}

	p.Findings = slices.Insert(p.Findings, 0, f)
}

// addTo adds a host's series and their steps to a plan. orphans is the result of orphansOf.
func (l *listing) addTo(p *model.Plan, c model.Cluster, orphans []backups.Archive) {
	var steps []model.Step
	var parts []source.Part
	for i, work := range l.series {
		if work.Blocker != "" {
			continue
		}
		if r, _ := repositoryOn(c, l.hostRun.host); isIncremental(sourcesOn(c, l.hostRun.host), work.Part) {
			l.series[i].Part.Snapshot = &source.Snapshot{Repository: r.address}
		}

		l.series[i].Path = path.Join(l.dir, FileName(l.hostRun.host, l.run, l.series[i].Part))
		if l.mount != (backups.Mount{}) {
			l.series[i].Mount = &l.mount
		}

		args := l.pauseOptions(work.Part, c)
		if !work.Part.Kind.HasServers() {
			args = append(args, l.planFiles(&l.series[i], c)...)
		}

		l.expect(&l.series[i], c, orphans)
		if takesSnapshot(l.series[i]) {
			steps = append(steps, l.takeSnapshot(l.series[i], c, args))
		} else {
			args = slices.Insert(args, 0, l.series[i].Path, strconv.FormatInt(cmp.Or(c.MaxSize, math.MaxInt64), 10))
			steps = append(steps, l.act(stepOf("back up", work.Part), take, work.Part, args...))
		}

		parts = append(parts, work.Part)
	}

	if len(steps) > 0 {
		p.Steps = append(p.Steps, l.lane(steps, parts...)...)
	}

	p.Series = append(p.Series, l.series...)
	p.Findings.Add(l.remarks...)
}

// isIncremental reports whether one of some sources sends the files of a part to restic.
func isIncremental(sources []source.Source, part source.Part) bool {
	return !part.Kind.HasServers() && slices.ContainsFunc(sources, func(s source.Source) bool { return s.Incremental && s.Covers(part) })
}

// FileName returns the name of the file that a run makes on a host. The digest keeps apart the series that have the same slug.
func FileName(host, run string, part source.Part) string {
	const longest = 80
	return fmt.Sprintf("%s-%s-%.8s-%s%s", host, archives.Slug(part.Name(), longest), model.DigestOf(part.Lasting()), run, part.Ending())
}
