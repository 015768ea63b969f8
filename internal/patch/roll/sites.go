package roll

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file has what a roll plans and says about the sites of its hosts.

// PrecheckCommand returns the look that a plan or a baseline needs. It finds the host's sites, and also reads some units.
func PrecheckCommand(c model.Cluster, host string, units ...string) []string {
	sites := AllSites(c, host)
	if len(sites) > 0 { // A drain may hide a site from the baseline, and a host that waits for its turn has no baseline yet.
		sites = append(sites, baseline.Repeatedly)
	}

	return baseline.PrecheckCommand(append(units, sites...)...)
}

// AllSites returns the subjects with which a look finds and asks the sites of a host.
func AllSites(c model.Cluster, host string) []string {
	return baseline.AllSites(c.Roll.Ignore, c.History.Services[host].Sites)
}

// noteSites notes in a plan which sites answer on a host.
func noteSites(r *turn.Roll, host string, sites baseline.Sites) {
	if i := slices.IndexFunc(r.Sites, func(group turn.NotedSites) bool { return slices.Equal(group.Sites, sites) }); i >= 0 {
		r.Sites[i].Hosts = append(r.Sites[i].Hosts, host)
	} else if len(sites) > 0 {
		r.Sites = append(r.Sites, turn.NotedSites{Hosts: []string{host}, Sites: sites})
	}
}

// stageOf says whether a host is drained between rolls.
func stageOf(c model.Cluster, host string) baseline.DrainStage {
	if c.History.Machines[host].Has(machine.Drained) {
		return baseline.Drained
	}
	return baseline.InService
}

// BaselineOfWaiting returns what a host has to get back, if it has lost something while it waited for its turn.
func BaselineOfWaiting(c model.Cluster, r *turn.Roll, host string, lost []string) baseline.Baseline {
	b := baseline.Of(slices.DeleteFunc(slices.Clone(lost), baseline.IsSite)...)
	b.Sites = r.SitesOn(host).Named(lost...)
	if len(c.Roll.Drain) > 0 {
		for i := range b.Sites {
			b.Sites[i].Only = baseline.InService
		}
	}
	return b
}

// askedClause ends the sentence about a plan's checks with the number of the sites on some hosts. It returns "" if they have none.
func askedClause(r *turn.Roll, hosts []string) string {
	var names []string
	for _, group := range r.Sites {
		if len(only(group.Hosts, hosts)) > 0 {
			names = append(names, group.Sites.Names()...)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return ", and asks " + prose.Count(len(prose.Unique(names)), "site")
}

// restartClauses names the services on some hosts that a plan's roll may restart for their sites.
func (f Precheck) restartClauses(p model.Plan, hosts []string) []string {
	var units []string
	for _, host := range hosts {
		units = append(units, f[host].Restartable...)
	}

	names := shortNames(without(prose.Unique(units), []string{p.Roll.Unit}))
	slices.Sort(names)
	switch {
	case len(names) == 0 || !p.Roll.Compares:
		return nil
	case len(names) > 3:
		return []string{"If a site fails, alsbot restarts the service behind it once"}
	}

	return []string{"If a site fails, alsbot restarts " + english.WordSeries(names, "or") + " once"}
}

// raceClauses names the services and containers on some hosts that a plan's roll may restart for an address or a mount.
func (f Precheck) raceClauses(p model.Plan, hosts []string) []string {
	var units []string
	for _, host := range hosts {
		units = append(units, f[host].MayLoseRaces...)
	}
	if len(units) == 0 || !p.Roll.Compares {
		return nil
	}

	names := slices.Sorted(slices.Values(shortNames(prose.Unique(units))))
	who := english.WordSeries(names, "or")
	if len(names) > 3 {
		who = "a service or a container"
	}

	return []string{"If " + who + " loses an address or a mount, alsbot restarts it once"}
}

// HasHealthCheck reports whether the config has a health check for a host.
func HasHealthCheck(c model.Cluster, host string) bool {
	return slices.ContainsFunc(c.Roll.Healthy, func(t model.Task) bool { return isFor(c, t, host) })
}

// UnreadServersFinding warns that rolls don't see the named sites of a host. The look is from GlanceCommand with AllSites.
func UnreadServersFinding(c model.Cluster, host string, l baseline.Observation) (f model.Finding, found bool) {
	servers := l.UnreadServers(c.Roll.Ignore)
	if len(servers) == 0 {
		return f, false
	}
	server := cmp.Or(baseline.Called(servers[0]), "the web server")
	line := fmt.Sprintf(`{name: the site answers, for: %s, run: [curl, -fsk, --connect-to, "::127.0.0.1:", "https://example.com/"]}`, host)
	return model.Finding{Level: model.Warn, Nodes: []string{host},
		Text: "alsbot knows no names of the sites behind " + server + " on " + host + ", so an update can break them unseen",
		Fix:  model.Advise("Add this line to roll.healthy, with the name of a site: %s", model.Typed(line))}, true
}

// unseenClauses names the sites of some hosts whose loss the roll wouldn't see.
func (f Precheck) unseenClauses(hosts []string) (clauses []string) {
	say := func(of func(baseline.Check) []string, what string) {
		var sites, on []string
		for _, host := range hosts {
			if own := of(f[host]); len(own) > 0 {
				sites, on = append(sites, own...), append(on, host)
			}
		}
		if len(on) > 0 {
			clauses = append(clauses, prose.Capitalized(baseline.CalledSites(prose.Unique(sites)))+fmt.Sprintf(what, nodeList(on)))
		}
	}

	say(func(c baseline.Check) []string { return c.UnaskedSites }, " can't be asked on %s")
	say(func(c baseline.Check) []string { return c.BrokenSites }, " can't be compared on %s: the status is 500 or above already")
	return clauses
}
