package hostbackup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file compares backup.sources with the hosts, for `alsbot check --connect`.

// SourceProbes returns the probes whose results SourceFindings reads.
func SourceProbes(c model.Cluster) (probes []model.Step) {
	for _, host := range c.NodeNames() {
		var paths []string
		sources := sourcesOn(c, host)
		for _, s := range sources {
			paths = append(paths, s.Scope().Paths...)
		}

		if len(sources) > 0 {
			probes = append(probes, siteOf(c, host).inspectForBackup(c, nil, paths...))
		}
		if r, isUsed := repositoryOn(c, host); isUsed {
			probes = append(probes, r.probe(c, host))
		}
	}

	return probes
}

// SourceFindings names what the next backup would fail to save on the hosts that were probed. Each obstacle fails a backup of any of
// its Nodes.
func SourceFindings(c model.Cluster, rs model.Results) (blockers, remarks model.Findings) {
	var failed failures
	series := 0
	absentOn := map[string][]string{}
	byNode := rs.ByNode()

	for _, host := range c.NodeNames() {
		if len(byNode[host]) == 0 {
			continue
		}

		l := listSeries(c, readHost(c, host, byNode[host]), nil)
		series += len(l.series)
		r, _ := repositoryOn(c, host)
		opened, _ := byNode[host].Of(probeRepository, host)

		for _, work := range l.series {
			if work.Blocker != "" {
				failed.add(work, blocker{work.Blocker, work.Fix})
			} else if isIncremental(sourcesOn(c, host), work.Part) && !opened.OK() {
				failed.add(work, r.blockerOf(opened))
			}
		}

		for _, path := range prose.Unique(l.absent) {
			absentOn[path] = append(absentOn[path], host)
		}

		for _, f := range l.remarks {
			if f.Key == findingUntested || f.Key == findingLimited {
				remarks.Add(f)
			}
		}
	}

	for _, path := range slices.Sorted(maps.Keys(absentOn)) {
		blockers.Add(absentPath(c, path, absentOn[path]))
	}

	for _, o := range failed.causes {
		f := model.Finding{Level: model.Warn, Text: failed.sentence("alsbot can't back up", o), Fix: o.fix}
		for _, work := range failed.of[o.why] {
			f.Nodes = append(f.Nodes, work.Node)
		}
		blockers.Add(f)
	}

	if series > source.MaxSeries {
		remarks.Warn(fmt.Sprintf("backup.sources has %d series, and `backup` takes at most %d", series, source.MaxSeries), divideCluster(c))
	}
	return blockers, remarks
}

// absentPath says that some hosts lack a path. Its fix keeps the backups of that path on all other hosts.
func absentPath(c model.Cluster, path string, hosts []string) model.Finding {
	hasPath := func(s source.Source) bool { return slices.Contains(s.Scope().Paths, path) }
	others := slices.DeleteFunc(c.NodeNames(), func(host string) bool {
		return slices.Contains(hosts, host) || !slices.ContainsFunc(sourcesOn(c, host), hasPath)
	})
	fix := problems["path"].fix
	if len(hosts) == 1 {
		fix = ifLost(hosts[0], path)
	}
	if len(others) > 0 {
		fix = model.Advise("If it doesn't belong there, move it to its own entry of backup.sources, with `on: [%s]`.", strings.Join(others, ", "))
	}

	return model.Finding{Level: model.Warn, Nodes: hosts, Fix: fix,
		Text: printed.QuotedName(path, maxQuoted) + " doesn't exist on " + prose.List(hosts)}
}
