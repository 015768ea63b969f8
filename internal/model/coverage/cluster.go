package coverage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/text/prose"
)

// Cluster is the result of Compare for all hosts of a cluster. The zero value has nothing to report.
type Cluster struct {
	// Finds contains the running databases first, and then the other finds, the newest first. Hosts with the same data share a find.
	Finds []Find
	// LeftOut contains the names of the data that the config leaves out on purpose.
	LeftOut    []string
	Unsearched []UnsearchedHost
	// IsSurveyed is false for a cluster on which alsbot doesn't search for data.
	IsSurveyed bool
}

// UnsearchedHost says why a host may have data that no survey found.
type UnsearchedHost struct {
	Host, Why     string
	IsUnreachable bool
	Since         time.Time
}

// NeedsAttention reports whether a person has to act, because the host answers and its surveys have been failing for a day.
func (h UnsearchedHost) NeedsAttention(now time.Time) bool {
	return !h.Since.IsZero() && now.Sub(h.Since) >= maxUnsearched
}

// fewHosts is how many hosts an offered source or command lists. If more hosts have the data, and all do, the source lists no host.
const fewHosts = 5

// OfCluster returns the data on a cluster's hosts that has no backup. For each host, it compares the data that a search found (surveys)
// with what the config backs up or ignores (terms). Both maps are indexed by host name. The same data on several hosts becomes one find.
func OfCluster(hosts []string, surveys map[string]Survey, terms map[string]Terms) (c Cluster) {
	c.IsSurveyed = true
	indexOfFind := map[string]int{}
	for _, host := range hosts {
		if terms[host].IgnoresAll() {
			c.LeftOut = append(c.LeftOut, "other data on "+host)
			continue
		}

		survey := surveys[host]
		// The search failed on this host, at least in part, so the host may have further data.
		if survey.WhyIncomplete != "" {
			c.Unsearched = append(c.Unsearched, UnsearchedHost{
				Host: host, Why: survey.WhyIncomplete, IsUnreachable: survey.IsUnreachable, Since: survey.IncompleteSince,
			})
		}

		finds, leftOut := Compare(host, survey, terms[host])
		for _, item := range leftOut {
			c.LeftOut = append(c.LeftOut, item.Name())
		}

		for _, find := range finds {
			key := fmt.Sprintf("%v %q %q %q", find.Item, find.Databases, find.Source.Names, find.Source.Exclude)
			if i, isKnown := indexOfFind[key]; isKnown {
				c.Finds[i].Hosts = append(c.Finds[i].Hosts, host)
				c.Finds[i].takeNewerDate(find.Since)
				continue
			}
			indexOfFind[key] = len(c.Finds)
			c.Finds = append(c.Finds, find)
		}
	}

	for i, find := range c.Finds {
		// Source is the entry for backup.sources that alsbot suggests, and On lists its hosts.
		c.Finds[i].Source.On = find.hostsOfSource(len(hosts))
	}

	c.LeftOut = prose.Unique(c.LeftOut)
	slices.SortStableFunc(c.Finds, func(a, b Find) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), b.Since.Compare(a.Since))
	})
	return c
}

// hostsOfSource returns the hosts to list in the backup.sources entry that alsbot suggests for some data without a backup.
// clusterSize is the number of the cluster's hosts. nil stands for all hosts, and avoids a long list.
func (f Find) hostsOfSource(clusterSize int) []string {
	if f.IsShare { // One host is enough to back up a network share, so the entry keeps its first host.
		return f.Source.On
	}

	isOnAllHosts := len(f.Hosts) == clusterSize
	if isOnAllHosts && clusterSize > fewHosts {
		return nil
	}
	return f.Hosts
}

// rank orders the data without a backup for a report, the lowest first. Running databases come first, then data that is too new to
// have a date of discovery, then the rest.
func (f Find) rank() int {
	switch {
	case f.HasRunningDatabase():
		return 0
	case f.Since.IsZero():
		return 1
	}
	return 2
}
