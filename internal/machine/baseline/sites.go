package baseline

import (
	"slices"
	"strings"
)

// This file has the part that is about sites: a site that answered below 500 on port 80 or 443 has to do so again. Within a turn,
// a site that answered below 400 has to stay below 400 too.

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

// Hidden returns the sites that the drain hides, so that they can be compared only after the undrain.
func (b Baseline) Hidden() Sites {
	return b.Sites.Where(func(s Site) bool { return s.Only == InService })
}

// sitePatterns returns those patterns of roll.ignore that may mean web sites. It leaves out paths, and patterns with a wildcard but no dot,
// such as shop*, which were written for units. A pattern of only digits and wildcards stays, because it may mean a port.
func (patterns Patterns) sitePatterns() (forSites Patterns) {
	for _, pattern := range patterns {
		isWildcardWithoutDot := strings.ContainsAny(pattern, "*?") && !strings.Contains(pattern, ".")
		mayBePort := strings.Trim(pattern, "0123456789*?") == ""
		isForUnits := isWildcardWithoutDot && !mayBePort
		if !isForUnits && !strings.HasPrefix(pattern, "/") {
			forSites = append(forSites, pattern)
		}
	}
	return forSites
}

// HasSite reports whether a pattern matches a web site, its port or its web server, or is the word "sites", which stands for all sites.
func (patterns Patterns) HasSite(s Site) bool {
	if patterns.HasService(s.Name) || patterns.hasPort(s.Port) {
		return true
	}
	return s.Server != "" && patterns.HasService(s.Server)
}

// Answering returns the sites that answer below 500, and that the config doesn't ignore.
func (obs Observation) Answering(ignore Patterns) (answering Sites) {
	for _, s := range obs.sites {
		if s.Status.IsGood() && !ignore.HasSite(s) {
			answering = append(answering, obs.withSteadiness(s))
		}
	}

	return answering
}

func (b *Baseline) takeSites(obs Observation, rules Rules) { b.Sites = obs.Answering(rules.Ignore) }

// NoteUnsteady marks the sites as unsteady for which hasFailed is true, because they are known to fail from time to time.
func (b *Baseline) NoteUnsteady(hasFailed func(site string) bool) {
	for i, s := range b.Sites {
		b.Sites[i].Unsteady = s.Unsteady || hasFailed(s.Name)
	}
}

// BetweenTurns returns a more tolerant baseline, for a host that a roll isn't changing at present. A site's new 4xx, a removed service
// and the end of a mount that was made by hand are then more likely somebody's decision than a fault.
func (b Baseline) BetweenTurns() Baseline {
	b.isBetweenTurns = true
	b.Mounts = slices.DeleteFunc(slices.Clone(b.Mounts), func(m Mount) bool { return m.ByHand })

	b.NeedsProbation = false
	b.Sites = slices.Clone(b.Sites)
	for i := range b.Sites {
		b.Sites[i].mayReject = true
	}
	return b
}

// AddNoted merges two lists of a host's working web sites: noted, from the start of the roll, and the baseline's own, from obs.
// hasDrain is true if the host was drained in between. A maintenance page may hide a working site as well as a broken one.
// So a site that answered only while drained, or only while in service, has to answer only in that stage, which Only names.
func (b *Baseline) AddNoted(noted Sites, obs Observation, hasDrain bool) {
	for i, s := range b.Sites {
		before, isNoted := noted.Find(s.SiteRequest)
		switch {
		case !isNoted && hasDrain:
			b.Sites[i].Only = Drained
		case !isNoted: // The site answers now, but didn't when the roll started.
			b.Sites[i].Unsteady = true
		case hasDrain && before.IsLostIn(s):
			b.Sites[i] = before
			b.Sites[i].Only = InService
		// The site failed some of its requests when the roll started.
		case before.Unsteady:
			b.Sites[i].Unsteady = true
		}
	}

	b.addMissingNoted(noted, obs, hasDrain)
}

// addMissingNoted adds the web sites that worked when the roll started, which are in noted, but have no good answer in obs.
// It adds a site only if the host's drain, a failure or a rate limit explains that. In the first two cases, the site has to answer only
// once the host is in service again. A site that fails without a drain is marked as one that fails now and then.
func (b *Baseline) addMissingNoted(noted Sites, obs Observation, hasDrain bool) {
	for _, s := range noted {
		answer, _ := obs.sites.Find(s.SiteRequest)
		if answer.Status.IsGood() {
			continue
		}

		if hasDrain || answer.Fails() {
			s.Only = InService
			s.Unsteady = s.Unsteady || !hasDrain
		}
		// Only is set if the drain or a failure explains the missing answer.
		if s.Only != "" || answer.isRateLimited {
			b.Sites = append(b.Sites, s)
		}
	}
}

// compareSites returns a loss for each web site that worked before a change, and no longer does.
// A site has a request for each port, and only the worst result counts.
func (b Baseline) compareSites(obs Observation, ignore Patterns) (losses []Loss) {
	for _, s := range b.Sites {
		if ignore.HasSite(s) {
			continue
		}
		if loss, isLost := b.compareSite(s, obs); isLost {
			losses = append(losses, loss)
		}
	}

	return worstOfEach(losses)
}

// compareSite compares how a request to a web site was answered before a change with its answer in an observation.
// isLost is false if there is nothing to report: the site still works, only a rate limit answered, or a closed port is reported instead.
func (b Baseline) compareSite(s Site, obs Observation) (loss Loss, isLost bool) {
	answer, _ := obs.sites.Find(s.SiteRequest)
	if s.stillWorksIn(answer) {
		failure, failsOften := obs.failsOften(s)
		if !failsOften {
			return Loss{}, false
		}

		loss = s.loss(failure)
		loss.Kind = Unsteady
		return loss, true
	}
	if answer.isRateLimited {
		return Loss{}, false
	}

	loss = s.loss(answer.Status)
	loss.Path = obs.redirects[s.SiteRequest]
	switch {
	case obs.lacksPort(Port{Number: s.Port}):
		// The closed port is reported by itself, unless the drain had stopped the server: such a site has Only == InService.
		// A server that stays stopped may have failed over to another host.
		server := obs.Unit(s.Server)
		if s.Only != InService || !server.Exists() || server.IsStopped() {
			return Loss{}, false
		}
		loss.MayBeSlow = !server.hasFailed()
	case answer.Status == Away:
		// The site's IP address has left this host.
		loss.Kind = Moved
	case answer.Status.IsOfGateway() && b.lacksBackend:
		// A listening service moved away or was switched off on purpose, which explains a 502, 503 or 504.
		loss.Kind = Expected
	}

	return loss, true
}

// worstOfEach keeps only the worst loss of each web site, which may have one for each port. Errors such as a 500 come first, then the
// other losses that fail a host, such as a timeout, and last those that are only reported.
func worstOfEach(losses []Loss) (worst []Loss) {
	failsHost := func(loss Loss) bool { return slices.Contains(failingKinds, loss.Kind) }
	worstFirst := []func(Loss) bool{Loss.IsError, failsHost, Loss.IsOfSite}

	hasLoss := map[string]bool{}
	for _, isOfSeverity := range worstFirst {
		for _, loss := range losses {
			if isOfSeverity(loss) && !hasLoss[loss.Name] {
				hasLoss[loss.Name] = true
				worst = append(worst, loss)
			}
		}
	}
	return worst
}

// loss describes how a web site that worked before a change fails now. status is the present answer to its request.
func (s Site) loss(status HTTPStatus) Loss {
	loss := Loss{Kind: SiteFails, Part: PartSites, Name: s.Name, Detail: s.Server, Was: s.Status, Is: status}

	// Docker's proxy closes the connection where another proxy would answer 502.
	isClosedByDocker := status == Closed && IsContainer(s.Server)
	loss.MayBeSlow = status.IsOfGateway() || isClosedByDocker

	if status == Unasked {
		loss.Kind = SiteUnasked
	} else if !status.IsAnswer() {
		loss.Kind = SiteSilent
	}
	return loss
}

// IsOfSite reports whether a loss is that of a site.
func (loss Loss) IsOfSite() bool { return loss.Part == PartSites }

// OnlySites reports whether there are losses and all of them are sites, so that no other loss explains them.
func OnlySites(lost []Loss) bool {
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(loss Loss) bool { return !loss.IsOfSite() })
}

// IsError reports whether a site answers with a status that no slow start explains.
// An app server answers 404 until it has loaded its app, so a 4xx is no such status.
func (loss Loss) IsError() bool {
	hasStatus := loss.Kind == SiteFails || loss.Kind == Unsteady
	return hasStatus && loss.Is >= serverError && !loss.MayBeSlow
}

// listens reports whether the service had a port or a socket in the baseline.
func (s Service) listens() bool { return len(s.Ports)+len(s.Sockets) > 0 }

// uncomparableSites returns the web sites that can't be checked after a change: those that can't be asked, and those that fail already.
// Many hosts refuse a request without a name on purpose, so such a request counts only if no site answers on its port.
func (obs Observation) uncomparableSites(ignore Patterns) (unasked, broken []string) {
	answering := obs.Answering(ignore)
	for _, s := range obs.sites {
		isRefusedOnPurpose := s.Host == "" && answering.HasPort(s.Port)
		if s.Status.IsGood() || ignore.HasSite(s) || isRefusedOnPurpose {
			continue
		}

		if s.Fails() && s.Status.IsAnswer() {
			broken = union(broken, []string{s.Name})
		} else {
			unasked = union(unasked, []string{s.Name})
		}
	}

	return union(unasked, obs.unaskedSites), broken
}

// ignoreEntryFor returns what roll.ignore has to list for a site. A name without a dot keeps its suffix, because a service may have the
// same name.
func ignoreEntryFor(site string) string {
	if plain := Plain(site); strings.Contains(plain, ".") {
		return plain
	}
	return site
}
