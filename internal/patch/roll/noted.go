package roll

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
)

// This file has what a roll knows about the services of the hosts whose turn it isn't.

// noteServices notes in a plan what runs on each host that its checks have looked at.
func noteServices(p *model.Plan, c model.Cluster, rs model.Results) {
	if !p.Roll.Compares || !Compares(c) {
		return
	}

	group := map[string]int{}
	for _, r := range rs {
		if r.Key != probeInspect.Key {
			continue
		}

		look := ObservationIn(r)
		noteSites(p.Roll, r.Node, look.Answering(c.Roll.Ignore))
		services := look.Steady(RulesOf(c))
		same := strings.Join(services, " ")
		if _, exists := group[same]; !exists {
			group[same] = len(p.Roll.Noted)
			p.Roll.Noted = append(p.Roll.Noted, turn.Noted{Services: services})
		}

		p.Roll.Noted[group[same]].Hosts = append(p.Roll.Noted[group[same]].Hosts, r.Node)
	}
}

// FailedWhileWaiting returns a loss for each noted service or site that has failed on a host which waits for its turn.
func FailedWhileWaiting(c model.Cluster, r *turn.Roll, host string, l baseline.Observation) (lost []baseline.Loss) {
	if l.HasUnits() {
		b := baseline.Of(l.FailedAmong(r.NotedOn(host))...)
		b.Sites = r.SitesOn(host)
		lost, _ = b.BetweenTurns().Compare(l, c.Roll.Ignore)
	}
	return lost
}

// Moves returns those of a host's losses whose services other hosts have taken over. seen has looks at all other hosts, and the roll
// has been under way for a while. A service has moved if it runs on as many hosts as it did when the roll started, so a host that
// has always run it is no replacement.
func Moves(r *turn.Roll, lost []baseline.Loss, seen model.Results, underWay time.Duration) (moved []baseline.Loss) {
	looks := map[string]baseline.Observation{}
	for _, result := range seen {
		looks[result.Node] = ObservationIn(result)
	}

	for _, loss := range lost {
		before, now := 0, 0
		for _, group := range r.Noted {
			if slices.Contains(group.Services, loss.Name) {
				before += len(group.Hosts)
			}
		}

		move := baseline.Loss{Kind: baseline.Moved, Part: loss.Part, Name: loss.Name}
		for _, result := range seen {
			age, runs := looks[result.Node].Runs(loss.Name)
			if runs && age <= underWay {
				move.Detail = result.Node
			}
			if runs && (age <= underWay || slices.Contains(r.NotedOn(result.Node), loss.Name)) {
				now++
			}
		}

		if loss.MayHaveMoved && move.Detail != "" && now >= before {
			moved = append(moved, move)
		}
	}

	return moved
}

// CostOf returns what worked on a host when a roll started, among the services that it lacks after its turn, and the sites in its losses.
// A lost service explains a site that doesn't answer.
func CostOf(r *turn.Roll, host string, services []string, losses []baseline.Loss) []string {
	cost := only(services, r.NotedOn(host))
	for _, loss := range losses {
		isExplained := (loss.MayBeSlow || loss.Kind != baseline.SiteFails) && !baseline.OnlySites(losses)
		isWorse := func(s baseline.Site) bool { return s.IsLostIn(baseline.Site{Status: loss.Is}) }
		if loss.IsOfSite() && !isExplained && slices.ContainsFunc(r.SitesOn(host).Named(loss.Name), isWorse) {
			cost = append(cost, loss.Name)
		}
	}
	return cost
}
