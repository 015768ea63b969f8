package baseline

import (
	"slices"
	"strings"
)

// This file has the part that is about sites: what has answered below 500 on port 80 or 443 has to do so again. Within a turn,
// the same holds for 400.

// DrainStage says whether a host's drain steps are in effect.
type DrainStage string

// The stages.
const (
	Drained   DrainStage = "drained"
	InService DrainStage = "in-service"
)

// While returns the baseline with only the sites that have to answer in a stage.
func (b Baseline) While(stage DrainStage) Baseline {
	b.Sites = b.Sites.Where(func(s Site) bool { return s.Only == "" || s.Only == stage })
	return b
}

// Hidden returns the sites that only a look after the undrain can compare.
func (b Baseline) Hidden() Sites {
	return b.Sites.Where(func(s Site) bool { return s.Only == InService })
}

// ofSites returns the patterns that may mean sites. One such as shop* was written for units, because it has no dot.
func (all Patterns) ofSites() Patterns {
	return slices.DeleteFunc(slices.Clone(all), func(pattern string) bool {
		isOfUnits := strings.ContainsAny(pattern, "*?") && !strings.Contains(pattern, ".") && strings.Trim(pattern, "0123456789*?") != ""
		return isOfUnits || strings.HasPrefix(pattern, "/")
	})
}

// HasSite reports whether a pattern matches a site, its port or its server, or is the name of the whole part.
func (all Patterns) HasSite(s Site) bool {
	return all.HasService(s.Name) || all.hasPort(s.Port) || s.Server != "" && all.HasService(s.Server)
}

// Answering returns the sites that answer below 500, and that the config doesn't ignore.
func (l Observation) Answering(ignore Patterns) (answering Sites) {
	for _, s := range l.sites {
		if s.Status.IsGood() && !ignore.HasSite(s) {
			answering = append(answering, l.withSteadiness(s))
		}
	}

	return answering
}

func (b *Baseline) takeSites(l Observation, rules Rules) { b.Sites = l.Answering(rules.Ignore) }

// NoteUnsteady marks the sites that are known to fail from time to time.
func (b *Baseline) NoteUnsteady(hasFailed func(site string) bool) {
	for i, s := range b.Sites {
		b.Sites[i].Unsteady = s.Unsteady || hasFailed(s.Name)
	}
}

// BetweenTurns returns the baseline for a host whose turn it isn't. A new 4xx, a removed service and the end of a mount that was made
// by hand are then more likely somebody's decision than a fault.
func (b Baseline) BetweenTurns() Baseline {
	b.isBetweenTurns = true
	b.Mounts = slices.DeleteFunc(slices.Clone(b.Mounts), func(m Mount) bool { return m.ByHand })
	b.Sites, b.NeedsProbation = slices.Clone(b.Sites), false
	for i := range b.Sites {
		b.Sites[i].mayReject = true
	}
	return b
}

// AddNoted adds the sites that answered when the roll started, and that don't in the baseline's look. A page of maintenance may hide
// a working site as well as a broken one.
func (b *Baseline) AddNoted(noted Sites, l Observation, hasDrain bool) {
	for i, s := range b.Sites {
		switch before, isNoted := noted.Find(s.SiteRequest); {
		case !isNoted && hasDrain:
			b.Sites[i].Only = Drained
		case !isNoted:
			b.Sites[i].Unsteady = true
		case hasDrain && before.IsLostIn(s):
			b.Sites[i] = before
			b.Sites[i].Only = InService
		case before.Unsteady:
			b.Sites[i].Unsteady = true
		}
	}

	for _, s := range noted {
		now, _ := l.sites.Find(s.SiteRequest)
		if hasDrain || now.Fails() {
			s.Only = InService
			s.Unsteady = s.Unsteady || !hasDrain
		}
		if !now.Status.IsGood() && (s.Only != "" || now.isRefused) {
			b.Sites = append(b.Sites, s)
		}
	}
}

// compareSites returns the worst loss of each site.
func (b Baseline) compareSites(l Observation, ignore Patterns) (losses []Loss) {
	for _, s := range b.Sites {
		now, _ := l.sites.Find(s.SiteRequest)
		loss := s.loss(now.Status)
		loss.Path = l.redirects[s.SiteRequest]
		failure, failsOften := l.failsOften(s)

		switch {
		case ignore.HasSite(s):
			continue
		case failsOften && s.isKeptBy(now):
			loss = s.loss(failure)
			loss.Kind = Unsteady
		case s.isKeptBy(now), now.isRefused:
			continue
		case l.lacksPort(Port{Number: s.Port}):
			// The loss of the port says it all, unless the drain had stopped the server. One that stays stopped may have failed over.
			server := l.Unit(s.Server)
			if s.Only != InService || !server.Exists() || server.IsStopped() {
				continue
			}
			loss.MayBeSlow = !server.hasFailed()
		case now.Status == Away:
			loss.Kind = Moved
		case now.Status.IsOfGateway() && b.lacksBackend:
			loss.Kind = Expected
		}

		losses = append(losses, loss)
	}

	return worstOfEach(losses)
}

// worstOfEach returns one loss for each name. Errors come first, and what is only reported comes last.
func worstOfEach(losses []Loss) (worst []Loss) {
	fails := func(loss Loss) bool { return slices.Contains(failingKinds, loss.Kind) }
	for _, isNext := range []func(Loss) bool{Loss.IsError, fails, Loss.IsOfSite} {
		for _, loss := range losses {
			if isNext(loss) && !slices.ContainsFunc(worst, func(other Loss) bool { return other.Name == loss.Name }) {
				worst = append(worst, loss)
			}
		}
	}
	return worst
}

func (s Site) loss(now HTTPStatus) Loss {
	loss := Loss{Kind: SiteFails, Part: PartSites, Name: s.Name, Detail: s.Server, Was: s.Status, Is: now}
	// Docker's proxy closes the connection where another would answer 502.
	loss.MayBeSlow = now.IsOfGateway() || now == Closed && IsContainer(s.Server)
	if now == Unasked {
		loss.Kind = SiteUnasked
	} else if !now.IsAnswer() {
		loss.Kind = SiteSilent
	}
	return loss
}

// IsOfSite reports whether a loss is that of a site.
func (loss Loss) IsOfSite() bool { return loss.Part == PartSites }

// OnlySites reports whether a host has lost sites, and nothing that would explain it.
func OnlySites(lost []Loss) bool {
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(loss Loss) bool { return !loss.IsOfSite() })
}

// IsError reports whether a site answers with a status that no slow start explains.
// An app server answers 404 until it has loaded its app, so a 4xx is no such status.
func (loss Loss) IsError() bool {
	hasStatus := loss.Kind == SiteFails || loss.Kind == Unsteady
	return hasStatus && loss.Is >= serverError && !loss.MayBeSlow
}

func (s Service) listens() bool { return len(s.Ports)+len(s.Sockets) > 0 }

// unseenSites returns the names of the sites whose loss no comparison would show: those that can't be asked, and those that fail
// already. Many hosts refuse a request without a name on purpose, so that one counts only if no site answers on its port.
func (l Observation) unseenSites(ignore Patterns) (unasked, broken []string) {
	answering := l.Answering(ignore)
	for _, s := range l.sites {
		switch {
		case s.Status.IsGood(), ignore.HasSite(s), s.Host == "" && answering.HasPort(s.Port):
		case s.Fails() && s.Status.IsAnswer():
			broken = union(broken, []string{s.Name})
		default:
			unasked = union(unasked, []string{s.Name})
		}
	}

	return union(unasked, l.unaskedSites), broken
}

// entryFor returns what roll.ignore has to list for a site. A name without a dot keeps its suffix, because it may also be a service's.
func entryFor(site string) string {
	if plain := Plain(site); strings.Contains(plain, ".") {
		return plain
	}
	return site
}
