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
	// Finds has the databases first, and then the newest finds. Hosts with the same data share a find.
	Finds []Find
	// LeftOut has the names of the data that the config leaves out on purpose.
	LeftOut    []string
	Unsearched []UnsearchedHost
	// IsSurveyed is false for a cluster on which alsbot doesn't look for data.
	IsSurveyed bool
}

// UnsearchedHost says why a host may have data that no survey has found.
type UnsearchedHost struct {
	Host, Why     string
	IsUnreachable bool
	Since         time.Time
}

// NeedsYou reports whether the surveys of a host that answers have failed for a day.
func (d UnsearchedHost) NeedsYou(now time.Time) bool {
	return !d.Since.IsZero() && now.Sub(d.Since) >= newFor
}

// fewHosts is how many hosts an offered source lists if all hosts have its data.
const fewHosts = 5

// OfCluster compares the surveys of a cluster's hosts with their terms.
func OfCluster(hosts []string, surveys map[string]Survey, terms map[string]Terms) (c Cluster) {
	c.IsSurveyed = true
	alike := map[string]int{}
	for _, host := range hosts {
		s := surveys[host]
		if terms[host].IgnoresAll() {
			c.LeftOut = append(c.LeftOut, "other data on "+host)
			continue
		}

		if s.WhyIncomplete != "" {
			c.Unsearched = append(c.Unsearched, UnsearchedHost{host, s.WhyIncomplete, s.IsUnreachable, s.IncompleteSince})
		}

		finds, leftOut := Compare(host, s, terms[host])
		for _, item := range leftOut {
			c.LeftOut = append(c.LeftOut, item.Name())
		}

		for _, f := range finds {
			key := fmt.Sprintf("%v %q %q %q", f.Item, f.Databases, f.Source.Names, f.Source.Exclude)
			if i, isKnown := alike[key]; isKnown {
				c.Finds[i].Hosts = append(c.Finds[i].Hosts, host)
				c.Finds[i].include(f.Since)
				continue
			}
			alike[key] = len(c.Finds)
			c.Finds = append(c.Finds, f)
		}
	}

	for i, f := range c.Finds {
		switch {
		case f.IsShare: // The first host is enough.
		case len(f.Hosts) == len(hosts) && len(hosts) > fewHosts:
			c.Finds[i].Source.On = nil
		default:
			c.Finds[i].Source.On = f.Hosts
		}
	}

	c.LeftOut = prose.Unique(c.LeftOut)
	slices.SortStableFunc(c.Finds, func(a, b Find) int { return cmp.Or(cmp.Compare(a.rank(), b.rank()), b.Since.Compare(a.Since)) })
	return c
}

func (f Find) rank() int {
	switch {
	case f.IsLasting():
		return 0
	case f.Since.IsZero():
		return 1
	}
	return 2
}
