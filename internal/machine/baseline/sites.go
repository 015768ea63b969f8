package baseline

import (
	"slices"
	"strings"
)

// This file has the part that is about sites: what has answered below 500 on port 80 or 443 has to do so again.

// Stage says whether a host's drain steps are in effect.
type Stage string

// The stages.
const (
	Drained   Stage = "drained"
	InService Stage = "in-service"
)

// While returns the baseline with only the sites that have to answer in a stage.
func (b Baseline) While(stage Stage) Baseline {
	b.Sites = b.Sites.Where(func(s Site) bool { return s.Only == "" || s.Only == stage })
	return b
}

// HasSite reports whether a pattern matches a site, its port or its server, or is the name of the whole part.
func (all Patterns) HasSite(s Site) bool {
	return all.HasService(s.Name) || all.hasPort(s.Port) || s.Server != "" && all.HasService(s.Server)
}

// Answering returns the sites that answer below 500, and that the config doesn't ignore.
func (l Look) Answering(ignore Patterns) Sites {
	return l.sites.Where(func(s Site) bool { return s.Status.IsGood() && !ignore.HasSite(s) })
}

func (b *Baseline) takeSites(l Look, rules Rules) { b.Sites = l.Answering(rules.Ignore) }

// AddNoted adds the sites that answered when the roll started, if a drain or a rate limit hides them from the baseline's look.
// A page of maintenance may hide a working site as well as a broken one.
func (b *Baseline) AddNoted(noted Sites, l Look, hasDrain bool) {
	for i, s := range b.Sites {
		if _, isNoted := noted.Find(s.Request); hasDrain && !isNoted {
			b.Sites[i].Only = Drained
		}
	}
	for _, s := range noted {
		now, _ := l.sites.Find(s.Request)
		if hasDrain {
			s.Only = InService
		}
		if !now.Status.IsGood() && (hasDrain || now.isRefused) {
			b.Sites = append(b.Sites, s)
		}
	}
}

// compareSites returns the worst loss of each site. It returns none for a port that no longer listens, because that loss says it all.
func (b Baseline) compareSites(l Look, ignore Patterns) (losses []Loss) {
	for _, s := range b.Sites {
		now, _ := l.sites.Find(s.Request)
		loss := s.loss(now.Status)
		switch {
		case now.Status.IsGood(), now.isRefused, ignore.HasSite(s), l.lacks(Port{Number: s.Port}):
			continue
		case now.Status == Away:
			loss.Kind = Moved
		case now.Status.IsOfGateway() && b.mayLackBackend(l, ignore):
			loss.Kind = Foreseen
		}
		losses = append(losses, loss)
	}
	rank := func(loss Loss) int {
		return slices.Index([]bool{loss.isError(), slices.Contains(failing, loss.Kind), true}, true)
	}
	slices.SortStableFunc(losses, func(a, b Loss) int { return rank(a) - rank(b) })
	var named []string
	return slices.DeleteFunc(losses, func(loss Loss) bool {
		named = append(named, loss.Name)
		return slices.Index(named, loss.Name) < len(named)-1
	})
}

func (s Site) loss(now Status) Loss {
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

// isError reports whether a site answers with a status that no slow start explains.
func (loss Loss) isError() bool { return loss.Kind == SiteFails && !loss.MayBeSlow }

// mayLackBackend reports whether something that used to listen is down, and may stay down. A site can't be expected to work without it.
func (b Baseline) mayLackBackend(l Look, ignore Patterns) bool {
	watched := b.watched(l, ignore)
	isExcused := func(s Service) bool {
		isIgnored := !slices.ContainsFunc(watched, func(other Service) bool { return other.Name == s.Name })
		lacksIgnoredPort := slices.ContainsFunc(s.Ports, func(p Port) bool { return ignore.hasPort(p.Number) && l.lacks(p) })
		return lacksIgnoredPort || s.listens() && (s.Optional || isIgnored) && !s.isUpAs(l.Unit(s.Name))
	}
	isGone := func(p Program) bool { return (p.Optional || p.isIgnored(ignore)) && l.lacks(Port{Number: p.Port}) }
	return b.lacksBackend || slices.ContainsFunc(b.Services, isExcused) || slices.ContainsFunc(b.Programs, isGone)
}

func (s Service) listens() bool { return len(s.Ports)+len(s.Sockets) > 0 }

// unseenSites returns the names of the sites whose loss no comparison would show: those that can't be asked, and those that fail
// already. Many hosts refuse a request without a name on purpose, so that one counts only if no other site answers.
func (l Look) unseenSites(ignore Patterns) (unasked, broken []string) {
	answering := l.Answering(ignore)
	for _, s := range l.sites {
		switch {
		case s.Status.IsGood(), ignore.HasSite(s), s.Host == "" && len(answering) > 0:
		case s.Fails() && s.Status.IsAnswer():
			broken = union(broken, []string{s.Name})
		default:
			unasked = union(unasked, []string{s.Name})
		}
	}
	return union(unasked, l.unasked), broken
}

var (
	// servesNoSite has the services that restart with many updates, and that no site needs.
	servesNoSite = slices.Concat(Patterns{"ssh", "sshd", "cron", "atd", "rsyslog"}, ofSystemd, Unsafe)
	// keepsData has the services that a site may need, and that alsbot doesn't restart on a mere guess.
	keepsData = Patterns{"postgres*", "mysql*", "mariadb*", "redis*", "valkey*", "memcached", "mongo*", "rabbitmq*", "*search", "etcd"}
)

// SiteServers returns the web servers of the lost sites among Check.LostServices.
func (c Check) SiteServers() (servers []string) {
	for _, loss := range c.Lost {
		if loss.Detail != "" && loss.IsOfSite() && slices.Contains(c.LostServices(), loss.Name) {
			servers = union(servers, []string{loss.Detail})
		}
	}
	return servers
}

// BehindSites returns the restarted services that may have cost the host a site. It returns none if no site is among Check.LostServices.
func (c Check) BehindSites() []string {
	if !slices.ContainsFunc(c.LostServices(), IsSite) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Restarted), func(name string) bool { return servesNoSite.HasUnit(name) })
}

// Apps returns those of some services that an undo restarts for the sake of a site. One that has failed to load a new file runs no old
// code afterwards, so nothing else would restart it.
func (b Baseline) Apps(services []string) []string {
	return slices.DeleteFunc(slices.Clone(services), func(name string) bool {
		i := b.index(name)
		return i < 0 || keepsData.HasUnit(name) || !b.Services[i].listens() && !IsPHP(name)
	})
}

// IsPHP reports whether a service is PHP-FPM, which runs new files without a restart.
func IsPHP(service string) bool { return Patterns{"php*fpm*"}.HasUnit(service) }

// entryFor returns what roll.ignore has to list for a site. A name without a dot keeps its suffix, because it may also be a service's.
func entryFor(site string) string {
	if plain := Plain(site); strings.Contains(plain, ".") {
		return plain
	}
	return site
}
