package hostbackup

import (
	"fmt"

	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
)

// This file compares backup.sources with the hosts, for `alsbot check --connect`.

// SourceProbes returns the probes whose results SourceFindings reads.
func SourceProbes(c model.Cluster) (probes []model.Step) {
	for _, host := range c.NodeNames() {
		var paths []string
		sources := sourcesOn(c, host)
		for _, s := range sources {
			paths = append(paths, s.Named()[0].Paths...)
		}
		if len(sources) > 0 {
			probes = append(probes, siteOf(c, host).look(scopesOf(sources, ""), "", paths...))
		}
	}
	return probes
}

// SourceFindings names what the next backup would fail to save.
func SourceFindings(c model.Cluster, rs model.Results) (found model.Findings) {
	var failed failures
	series := 0
	byNode := rs.ByNode()
	for _, host := range c.NodeNames() {
		l := listSeries(readHost(c, host, byNode[host]), sourcesOn(c, host), nil)
		series += len(l.series)
		for _, work := range l.series {
			if work.Obstacle != "" {
				failed.add(work, obstacle{work.Obstacle, work.Fix})
			}
		}
		for _, path := range l.absent {
			found.Warn(printed.QuotedName(path, maxQuoted)+" doesn't exist on "+host,
				model.Advise("Correct `paths` or `on` in backup.sources, unless a hook creates it."))
		}
		for _, f := range l.remarks {
			if f.Key == findingUntested || f.Key == findingLimited {
				found.Add(f)
			}
		}
	}
	for _, o := range failed.causes {
		found.Warn(failed.sentence("No backup of", o), o.fix)
	}
	if series > source.MaxSeries {
		found.Warn(fmt.Sprintf("backup.sources has %d series, and `backup` takes at most %d", series, source.MaxSeries), divideCluster(c))
	}
	return found
}
