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

// SourceProbes returns the read-only commands with which `alsbot check --connect` tests backup.sources on each host. They look for
// the configured paths and databases, and open the host's restic repository if it has one. SourceFindings reads their results.
func SourceProbes(c model.Cluster) (probes []model.Step) {
	for _, host := range c.NodeNames() {
		var paths []string
		sources := sourcesOn(c, host)
		for _, s := range sources {
			paths = append(paths, s.Scope().Paths...)
		}

		if len(sources) > 0 {
			probes = append(probes, newHostRun(c, host).inspectForBackup(c, nil, paths...))
		}
		if repo, isUsed := repositoryOn(c, host); isUsed {
			probes = append(probes, repo.probe(c, host))
		}
	}

	return probes
}

// SourceFindings reports what the next backup would fail to save on the hosts that were probed. rs contains the results of SourceProbes.
// Each blocker would fail a backup on every host in its Nodes. The remarks are about conditions that only need attention.
func SourceFindings(c model.Cluster, rs model.Results) (blockers, remarks model.Findings) {
	var failed failures
	seriesCount := 0
	absentOn := map[string][]string{}
	byNode := rs.ByNode()

	for _, host := range c.NodeNames() {
		if len(byNode[host]) == 0 {
			continue
		}

		hostListing := listSeries(c, readHost(c, host, byNode[host]), nil)
		seriesCount += len(hostListing.series)
		repo, _ := repositoryOn(c, host)
		repoResult, _ := byNode[host].Of(probeRepository, host)

		for _, work := range hostListing.series {
			// The data can't be saved, as when its server is stopped.
			if work.Blocker != "" {
				failed.add(work, blocker{work.Blocker, work.Fix})
			} else if isIncremental(sourcesOn(c, host), work.Part) && !repoResult.OK() {
				failed.add(work, repo.blockerOf(repoResult))
			}
		}

		for _, path := range prose.Unique(hostListing.absent) {
			absentOn[path] = append(absentOn[path], host)
		}

		for _, remark := range hostListing.remarks {
			if remark.Key == findingUntested || remark.Key == findingLimited {
				remarks.Add(remark)
			}
		}
	}

	for _, path := range slices.Sorted(maps.Keys(absentOn)) {
		blockers.Add(absentPath(c, path, absentOn[path]))
	}

	for _, reason := range failed.causes {
		finding := model.Finding{Level: model.Warn, Text: failed.sentence("alsbot can't back up", reason), Fix: reason.fix}
		for _, work := range failed.seriesByCause[reason.why] {
			finding.Nodes = append(finding.Nodes, work.Node)
		}
		blockers.Add(finding)
	}

	if seriesCount > source.MaxSeries {
		remarks.Warn(fmt.Sprintf("backup.sources has %d series, and `backup` takes at most %d", seriesCount, source.MaxSeries),
			divideCluster(c))
	}
	return blockers, remarks
}

// absentPath returns the warning that some hosts lack a path of backup.sources. If further hosts are configured with that path,
// the advice limits the path to those, so that their backups of it go on.
func absentPath(c model.Cluster, path string, hosts []string) model.Finding {
	hasPath := func(s source.Source) bool { return slices.Contains(s.Scope().Paths, path) }
	var others []string
	for _, host := range c.NodeNames() {
		if !slices.Contains(hosts, host) && slices.ContainsFunc(sourcesOn(c, host), hasPath) {
			others = append(others, host)
		}
	}

	fix := problems["path"].fix
	if len(hosts) == 1 {
		fix = adviseOnLostPath(hosts[0], path)
	}
	if len(others) > 0 {
		fix = model.Advise("If it doesn't belong there, move it to its own entry of backup.sources, with `on: [%s]`.", strings.Join(others, ", "))
	}

	return model.Finding{Level: model.Warn, Nodes: hosts, Fix: fix,
		Text: printed.QuotedName(path, maxQuoted) + " doesn't exist on " + prose.List(hosts)}
}
