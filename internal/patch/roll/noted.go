package roll

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
)

// This file contains what a roll knows about the services of the hosts whose turn it isn't.

// noteServices records in a plan which services run and which sites answer on each host that its checks inspected. The roll can then
// notice if one of them fails while it works on other hosts. Hosts with the same services share one entry.
func noteServices(p *model.Plan, c model.Cluster, rs model.Results) {
	// This roll, or the whole cluster, doesn't compare services before and after the work.
	if !p.Roll.Compares || !Compares(c) {
		return
	}

	indexByServices := map[string]int{}
	for _, result := range rs {
		if result.Key != probeInspect.Key {
			continue
		}

		observation := ObservationIn(result)
		noteSites(p.Roll, result.Node, observation.Answering(c.Roll.Ignore))

		// These are the lasting services and containers that don't keep restarting.
		services := observation.Steady(RulesOf(c))
		key := strings.Join(services, " ")
		i, exists := indexByServices[key]
		if !exists {
			i = len(p.Roll.Noted)
			indexByServices[key] = i
			p.Roll.Noted = append(p.Roll.Noted, turn.Noted{Services: services})
		}
		p.Roll.Noted[i].Hosts = append(p.Roll.Noted[i].Hosts, result.Node)
	}
}

// FailedWhileWaiting returns the services and sites that have failed on a host which the roll hasn't worked on yet. It compares the
// present observation with what worked there when the roll started.
func FailedWhileWaiting(c model.Cluster, r *turn.Roll, host string, observation baseline.Observation) (lost []baseline.Loss) {
	// systemd didn't answer, so nothing can be compared.
	if !observation.HasUnits() {
		return nil
	}

	expected := baseline.Of(observation.FailedAmong(r.NotedOn(host))...)
	expected.Sites = r.SitesOn(host)
	lost, _ = expected.BetweenTurns().Compare(observation, c.Roll.Ignore)
	return lost
}

// Moves finds the services that stopped on a host because another host took them over, as in a failover. It returns those entries of
// lost with the kind Moved, and with the new host in Detail. seen contains the results of inspecting all other hosts, and inProgress
// is how long the roll has been running. A service has moved if it runs on as many hosts as it did when the roll started, so a host that
// has always run the service is no replacement.
func Moves(r *turn.Roll, lost []baseline.Loss, seen model.Results, inProgress time.Duration) (moved []baseline.Loss) {
	observations := map[string]baseline.Observation{}
	for _, result := range seen {
		observations[result.Node] = ObservationIn(result)
	}

	for _, loss := range lost {
		if !loss.MayHaveMoved {
			continue
		}

		// r.Noted says which services ran on which hosts when the roll started.
		hostsBefore := 0
		for _, group := range r.Noted {
			if slices.Contains(group.Services, loss.Name) {
				hostsBefore += len(group.Hosts)
			}
		}

		hostsNow := 0
		newHost := ""
		for _, result := range seen {
			age, isRunning := observations[result.Node].Runs(loss.Name)
			if !isRunning {
				continue
			}

			startedDuringRoll := age <= inProgress
			if startedDuringRoll {
				newHost = result.Node
			}
			if startedDuringRoll || slices.Contains(r.NotedOn(result.Node), loss.Name) {
				hostsNow++
			}
		}

		if newHost != "" && hostsNow >= hostsBefore {
			moved = append(moved, baseline.Loss{Kind: baseline.Moved, Part: loss.Part, Name: loss.Name, Detail: newHost})
		}
	}

	return moved
}

// CostOf returns the services and sites that a roll broke on a host: those that worked when the roll started, and that the host
// lacks after the roll's work on it. services contains the services that the host lacks, and losses everything that it lacks.
// A site isn't returned if a lost service explains why it doesn't answer, as a stopped nginx would.
func CostOf(r *turn.Roll, host string, services []string, losses []baseline.Loss) []string {
	cost := only(services, r.NotedOn(host))
	lostMoreThanSites := !baseline.OnlySites(losses)
	for _, loss := range losses {
		mayFollowFromService := loss.MayBeSlow || loss.Kind != baseline.SiteFails
		isExplained := mayFollowFromService && lostMoreThanSites
		if !loss.IsOfSite() || isExplained {
			continue
		}

		// loss.Is is the HTTP status with which the site answers now.
		workedBetter := func(before baseline.Site) bool { return before.IsLostIn(baseline.Site{Status: loss.Is}) }
		if slices.ContainsFunc(r.SitesOn(host).Named(loss.Name), workedBetter) {
			cost = append(cost, loss.Name)
		}
	}
	return cost
}
