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

// This file contains what a roll plans and says about the web sites of its hosts.

// PrecheckCommand returns the command that inspects the services of a host before a roll works on it. The command also finds the
// host's web sites, and reads the given systemd units.
func PrecheckCommand(c model.Cluster, host string, units ...string) []string {
	sites := AllSites(c, host)
	if len(sites) > 0 { // A drain may hide a site from the baseline, and a host that waits for its turn has no baseline yet.
		sites = append(sites, baseline.Repeatedly)
	}

	return baseline.PrecheckCommand(append(units, sites...)...)
}

// AllSites returns the subjects for an inspection that finds the sites of a host, and sends a request to each.
func AllSites(c model.Cluster, host string) []string {
	return baseline.AllSites(c.Roll.Ignore, c.History.Services[host].Sites)
}

// noteSites records in a roll which sites answer on a host. Hosts with the same sites share one entry.
func noteSites(r *turn.Roll, host string, sites baseline.Sites) {
	for i, group := range r.Sites {
		if slices.Equal(group.Sites, sites) {
			r.Sites[i].Hosts = append(r.Sites[i].Hosts, host)
			return
		}
	}

	if len(sites) > 0 {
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

// BaselineOfWaiting returns the services and sites that a host has to get back, if they failed before the roll came to that host.
// lost contains their names.
func BaselineOfWaiting(c model.Cluster, r *turn.Roll, host string, lost []string) baseline.Baseline {
	services := slices.DeleteFunc(slices.Clone(lost), baseline.IsSite)
	expected := baseline.Of(services...)
	expected.Sites = r.SitesOn(host).Named(lost...)
	if len(c.Roll.Drain) > 0 { // A drain may hide these sites, so they have to answer only while the host is in service.
		for i := range expected.Sites {
			expected.Sites[i].Only = baseline.InService
		}
	}
	return expected
}

// askedClause returns the end of the sentence about a plan's checks, as in ", and asks 3 sites". It counts the web sites on some hosts
// to which the roll sends requests. It returns "" if they have none.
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

// maxNamedServices is how many services a clause about restarts names. For more, it speaks of services in general.
const maxNamedServices = 3

// restartClauses names the services on some hosts that a plan's roll may restart if their sites fail.
func (checks Precheck) restartClauses(p model.Plan, hosts []string) []string {
	var units []string
	for _, host := range hosts {
		units = append(units, checks[host].Restartable...)
	}

	names := shortNames(without(prose.Unique(units), []string{p.Roll.Unit}))
	slices.Sort(names)
	switch {
	case len(names) == 0 || !p.Roll.Compares:
		return nil
	case len(names) > maxNamedServices:
		return []string{"If a site fails, alsbot restarts the service behind it once"}
	}

	return []string{"If a site fails, alsbot restarts " + english.WordSeries(names, "or") + " once"}
}

// raceClauses tells approvers which services and containers on some hosts the roll may restart once. It does so if they lose a race at
// their start, by starting before their address or mount is ready.
func (checks Precheck) raceClauses(p model.Plan, hosts []string) []string {
	var units []string
	for _, host := range hosts {
		units = append(units, checks[host].MayLoseRaces...)
	}
	if len(units) == 0 || !p.Roll.Compares {
		return nil
	}

	names := shortNames(prose.Unique(units))
	slices.Sort(names)
	who := english.WordSeries(names, "or")
	if len(names) > maxNamedServices {
		who = "a service or a container"
	}

	return []string{"If " + who + " loses an address or a mount, alsbot restarts it once"}
}

// HasHealthCheck reports whether the config has a health check for a host.
func HasHealthCheck(c model.Cluster, host string) bool {
	return slices.ContainsFunc(c.Roll.Healthy, func(t model.Task) bool { return isFor(c, t, host) })
}

// UnreadServersFinding warns that rolls can't check the sites of a host, because alsbot can't read their names from its web server.
// The observation comes from baseline.GlanceCommand with AllSites.
func UnreadServersFinding(c model.Cluster, host string, observation baseline.Observation) (f model.Finding, found bool) {
	servers := observation.UnreadServers(c.Roll.Ignore)
	if len(servers) == 0 {
		return f, false
	}

	server := cmp.Or(baseline.Called(servers[0]), "the web server")
	line := fmt.Sprintf(`{name: the site answers, for: %s, run: [curl, -fsk, --connect-to, "::127.0.0.1:", "https://example.com/"]}`, host)
	return model.Finding{Level: model.Warn, Nodes: []string{host},
		Text: "alsbot knows no names of the sites behind " + server + " on " + host + ", so an update can break them unseen",
		Fix:  model.Advise("Add this line to roll.healthy, with the name of a site: %s", model.Typed(line))}, true
}

// unseenClauses tells approvers about the web sites on some hosts that a roll could break without noticing. These are the sites to which
// alsbot can't send a request, and those that already fail.
func (checks Precheck) unseenClauses(hosts []string) (clauses []string) {
	addClause := func(sitesIn func(baseline.Check) []string, format string) {
		var sites, affected []string
		for _, host := range hosts {
			if ofHost := sitesIn(checks[host]); len(ofHost) > 0 {
				sites = append(sites, ofHost...)
				affected = append(affected, host)
			}
		}

		if len(affected) > 0 {
			subject := prose.Capitalized(baseline.CalledSites(prose.Unique(sites)))
			clauses = append(clauses, subject+fmt.Sprintf(format, nodeList(affected)))
		}
	}

	addClause(func(c baseline.Check) []string { return c.UnaskedSites }, " can't be asked on %s")
	addClause(func(c baseline.Check) []string { return c.BrokenSites }, " can't be compared on %s: the status is 500 or above already")
	return clauses
}
