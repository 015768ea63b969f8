package baseline

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file finds the service behind a site, which listens where the web server passes that site's requests.

// These are the targets of backends.pl that are neither a port nor a socket.
const (
	targetAway    = "away"
	targetUnknown = "unknown"
)

// maxTargets limits the targets of one line of an answer.
const maxTargets = 200

var (
	// servesNoSite has the services that restart with many updates, and that no site needs.
	servesNoSite = slices.Concat(Patterns{"ssh", "sshd", "cron", "atd", "rsyslog"}, ofSystemd, Unsafe)
	// keepsData has the services that a site may need, and that alsbot never restarts for one.
	keepsData = Patterns{"postgres*", "mysql*", "mariadb*", "redis*", "valkey*", "memcached", "mongo*", "rabbitmq*", "*search", "etcd"}
	// managers has the services that run several apps. Their restart would hit all of those.
	managers = Patterns{"supervisor*", "pm2*", "uwsgi-emperor", "emperor.uwsgi", "circus*", "runit", "daemontools", "monit", "nomad", "unit"}
)

// MayServeSites reports whether a site or a health check may depend on a service.
func MayServeSites(unit string) bool { return !servesNoSite.HasUnit(unit) }

// IsApp reports whether a service is of a kind that alsbot restarts for a site.
func IsApp(unit string) bool {
	return strings.HasSuffix(unit, serviceSuffix) && MayServeSites(unit) && !keepsData.HasUnit(unit) && !managers.HasUnit(unit)
}

// IsPHP reports whether a service is PHP-FPM, which runs new files without a restart.
func IsPHP(service string) bool { return Patterns{"php*fpm*"}.HasUnit(service) }

// AppsFirst sorts some services by how likely their restart is to bring a site back.
func AppsFirst(services []string) []string {
	rank := func(service string) int {
		switch {
		case IsPHP(service):
			return 0
		case keepsData.HasUnit(service), Patterns{"fail2ban", "postfix", "exim4", "chrony", "ntp*", "unattended-upgrades"}.HasUnit(service):
			return 3
		case Patterns{"nginx", "haproxy"}.HasUnit(service):
			return 2
		}
		return 1
	}

	return slices.SortedStableFunc(slices.Values(services), func(a, b string) int { return rank(a) - rank(b) })
}

// readTargets reads the lines "behind" and "targets".
func (l *Observation) readTargets(lines []string) {
	l.siteTargets = map[string][]string{}
	for _, line := range lines {
		words := strings.Fields(line)
		switch words = words[:min(len(words), maxTargets)]; {
		case len(words) > 1 && words[0] == "behind":
			l.siteTargets[words[1]+siteSuffix] = words[2:]
		case len(words) > 0 && words[0] == "targets":
			l.allTargets = words[1:]
		}
	}
}

// listeningOn returns the services and containers that listen on some targets.
func (l Observation) listeningOn(targets []string) (units []string) {
	add := func(unit string) {
		if l.Unit(unit).Exists() && (MayServeSites(unit) || slices.Contains(dockerUnits, unit)) {
			units = union(units, []string{unit})
		}
	}

	for _, on := range l.listeners {
		if slices.Contains(targets, strconv.Itoa(on.Number)) {
			add(on.unit)
		}
	}

	for _, h := range l.holders { // A service that a socket starts is only among the holders.
		unit := l.unitIn(h.cgroup)
		isThere := slices.Contains(targets, withoutVarRun(h.path)) || slices.Contains(targets, strconv.Itoa(h.port.Number))
		if isThere && !slices.Contains(dockerUnits, unit) {
			add(unit)
		}
	}

	slices.Sort(units)
	return units
}

// behind returns the services that may be behind a site. isCertain is true if that is one, which gets all of the site's requests.
func (l Observation) behind(site string) (units []string, isCertain bool) {
	targets := l.siteTargets[site]
	if slices.Contains(targets, targetUnknown) {
		return l.listeningOn(l.allTargets), false
	}
	units = l.listeningOn(targets)
	return units, len(units) == 1 && !slices.Contains(targets, targetAway)
}

// Backends has, by site, the services that may be behind it. A site is missing if alsbot can't read the config of its web server.
type Backends map[string][]string

// Backends returns those of the sites among some losses. The look is from PrecheckCommand with AllSites.
func (l Observation) Backends(lost []Loss) Backends {
	found := Backends{}
	for _, loss := range lost {
		if _, isKnown := l.siteTargets[loss.Name]; isKnown {
			found[loss.Name], _ = l.behind(loss.Name)
		}
	}
	return found
}

// restartableBehind returns the service that alsbot may restart for a site, or "".
func (l Observation) restartableBehind(site string, never Patterns, risks []RestartRisk) string {
	units, isCertain := l.behind(site)
	if !isCertain || !l.Unit(units[0]).runs() {
		return ""
	}
	areApps := !slices.ContainsFunc(l.RestartsWith(units[0]), func(u Unit) bool { return !IsApp(u.Name) })
	forbids := func(h RestartRisk) bool { return h.ForbidsRestart() && slices.Contains(h.Units, units[0]) }
	if !IsApp(units[0]) || !areApps || !l.maySafelyRestart(units[0], never) || slices.ContainsFunc(risks, forbids) {
		return ""
	}
	return units[0]
}

// Restartable returns the services that alsbot would restart if their sites were lost.
func (l Observation) Restartable(rules Rules, never Patterns) (units []string) {
	risks := l.RestartRisks(rules)
	for _, site := range l.Answering(rules.Ignore).Names() {
		if unit := l.restartableBehind(site, never, risks); unit != "" {
			units = union(units, []string{unit})
		}
	}
	slices.Sort(units)
	return units
}

// RestartsFor returns the restarts that a watch has asked about, and that are due on a host. The look is from PrecheckCommand with
// AllSites. A service that is younger than underWay may still be starting, so only an error or the last chance counts against it.
func (w *Watch) RestartsFor(asked Next, host string, l Observation, underWay time.Duration) (due []Revival) {
	risks := l.RestartRisks(w.Rules)
	for _, loss := range asked.LostSites {
		unit := l.restartableBehind(loss.Name, w.NeverStart, risks)
		mayBeStarting := l.Unit(unit).age <= underWay && !loss.IsError() && !asked.IsLastChance
		if unit != "" && !mayBeStarting && !slices.Contains(slices.Concat(w.RestartedBefore, Revived(w.Check.Revivals)), unit) {
			due = append(due, Revival{Host: host, Loss: loss, Service: unit})
		}
	}
	return due
}

// SiteServers returns the web servers of the lost sites among Check.LostServices.
func (c Check) SiteServers() (servers []string) {
	for _, loss := range c.Lost {
		if loss.Detail != "" && loss.IsOfSite() && slices.Contains(c.LostServices(), loss.Name) {
			servers = union(servers, []string{loss.Detail})
		}
	}
	return servers
}

// Behind returns the services that may be behind a site that a check has lost. If the config of its web server is unknown, they are a
// guess: PHP-FPM, and the apps that listen and that the turn has restarted. A reboot restarts all of them, so it counts for none.
func (b Baseline) Behind(site string, c Check, hasRebooted bool) (units []string, isGuess bool) {
	if units, isKnown := c.Backends[site]; isKnown {
		return units, false
	}
	for _, s := range b.Services {
		wasRestarted := !hasRebooted && s.listens() && slices.Contains(c.Restarted, s.Name)
		if IsApp(s.Name) && (wasRestarted || IsPHP(s.Name)) && !slices.Contains(c.SiteServers(), s.Name) {
			units = append(units, s.Name)
		}
	}
	return units, true
}

// Serving returns the web servers of the sites among Check.LostServices, and the services that may be behind those sites. apps has
// those that an undo restarts. One that has failed to load a new file runs no old code afterwards, so nothing else would restart it.
func (b Baseline) Serving(c Check, hasRebooted bool) (all, apps []string) {
	all = c.SiteServers()
	for _, site := range slices.DeleteFunc(c.LostServices(), func(name string) bool { return !IsSite(name) }) {
		units, _ := b.Behind(site, c, hasRebooted)
		all = union(all, units)
		apps = union(apps, slices.DeleteFunc(slices.Clone(units), func(unit string) bool {
			return !IsApp(unit) || len(units) > 1 && !slices.Contains(c.Restarted, unit)
		}))
	}
	return all, apps
}

// UnreadServers returns what listens on port 80 or 443 with a config that alsbot can't read, so that it knows no names of sites there.
// A server is "" if the look doesn't name it.
func (l Observation) UnreadServers(ignore Patterns) (servers []string) {
	for _, s := range l.sites {
		if _, isRead := l.siteTargets[s.Name]; !isRead && !ignore.HasSite(s) {
			servers = union(servers, []string{s.Server})
		}
	}
	return servers
}
