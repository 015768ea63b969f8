package baseline

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file finds the service behind a site, which listens where the web server passes that site's requests.

// These are the targets of backends.pl that are neither a port nor a socket: another machine, and a target that the config doesn't show.
const (
	targetAway    = "away"
	targetUnknown = "unknown"
)

// maxTargets limits the targets of one line of an answer.
const maxTargets = 200

var (
	// unrelatedToSites lists the services that restart with many updates, and that no site needs.
	unrelatedToSites = slices.Concat(Patterns{"ssh", "sshd", "cron", "atd", "rsyslog"}, systemdHelpers, Unsafe)
	// dataServices lists the databases, caches and queues that a site may need, and that alsbot never restarts for a site.
	dataServices = Patterns{"postgres*", "mysql*", "mariadb*", "redis*", "valkey*", "memcached", "mongo*", "rabbitmq*", "*search", "etcd"}
	// appManagers lists the services that run several apps. Their restart would hit all of those apps.
	appManagers = Patterns{"supervisor*", "pm2*", "uwsgi-emperor", "emperor.uwsgi", "circus*", "runit", "daemontools", "monit", "nomad",
		"unit"}
)

// MayServeSites reports whether a site or a health check may depend on a service.
func MayServeSites(unit string) bool { return !unrelatedToSites.HasUnit(unit) }

// IsApp reports whether a service is of a kind that alsbot restarts for a site.
func IsApp(unit string) bool {
	if !strings.HasSuffix(unit, serviceSuffix) || !MayServeSites(unit) {
		return false
	}
	return !dataServices.HasUnit(unit) && !appManagers.HasUnit(unit)
}

// IsPHP reports whether a service is PHP-FPM, which runs new files without a restart.
func IsPHP(service string) bool { return Patterns{"php*fpm*"}.HasUnit(service) }

// AppsFirst returns the services sorted by how likely their restart is to bring a site back: PHP-FPM, other apps, proxies, and last
// the databases and the services of the system.
func AppsFirst(services []string) []string {
	const (
		rankPHP = iota
		rankApp
		rankProxy
		rankUnlikely
	)
	proxies := Patterns{"nginx", "haproxy"}
	systemServices := Patterns{"fail2ban", "postfix", "exim4", "chrony", "ntp*", "unattended-upgrades"}

	rank := func(service string) int {
		switch {
		case IsPHP(service):
			return rankPHP
		case dataServices.HasUnit(service), systemServices.HasUnit(service):
			return rankUnlikely
		case proxies.HasUnit(service):
			return rankProxy
		}
		return rankApp
	}

	return slices.SortedStableFunc(slices.Values(services), func(a, b string) int { return rank(a) - rank(b) })
}

// readTargets reads where the web servers pass requests, such as a port or the socket of PHP-FPM.
// A line "behind SITE TARGET…" is about one site, and "targets TARGET…" is about all configs.
func (obs *Observation) readTargets(lines []string) {
	obs.siteTargets = map[string][]string{}
	for _, line := range lines {
		words := strings.Fields(line)
		words = words[:min(len(words), maxTargets)]
		switch {
		case len(words) > 1 && words[0] == "behind":
			obs.siteTargets[words[1]+siteSuffix] = words[2:]
		case len(words) > 0 && words[0] == "targets":
			obs.allTargets = words[1:]
		}
	}
}

// servicesOnTargets returns the services and containers that listen where a web server passes its requests, sorted.
// A target is a port or the path of a socket. It leaves out the services that no site needs, such as sshd.
// Docker's daemon counts, because it holds the ports of containers.
func (obs Observation) servicesOnTargets(targets []string) (units []string) {
	add := func(unit string) {
		mayBeBackend := MayServeSites(unit) || slices.Contains(dockerUnits, unit)
		if mayBeBackend && obs.Unit(unit).Exists() {
			units = union(units, []string{unit})
		}
	}

	for _, socket := range obs.listeners {
		if slices.Contains(targets, strconv.Itoa(socket.Number)) {
			add(socket.unit)
		}
	}

	for _, process := range obs.holders { // A service that a socket starts is only among the holders.
		unit := obs.unitOfCgroup(process.cgroup)
		isTarget := slices.Contains(targets, withoutVarRun(process.path)) || slices.Contains(targets, strconv.Itoa(process.port.Number))
		if isTarget && !slices.Contains(dockerUnits, unit) {
			add(unit)
		}
	}

	slices.Sort(units)
	return units
}

// servicesBehind returns the services to which the web server may pass a site's requests, such as PHP-FPM.
// isCertain is true if there is exactly one, and no request goes to another machine.
// If the config doesn't show where this site's requests go, any target in the web servers' configs may be the one.
func (obs Observation) servicesBehind(site string) (units []string, isCertain bool) {
	targets := obs.siteTargets[site]
	if slices.Contains(targets, targetUnknown) {
		return obs.servicesOnTargets(obs.allTargets), false
	}
	units = obs.servicesOnTargets(targets)
	return units, len(units) == 1 && !slices.Contains(targets, targetAway)
}

// Backends contains, by site, the services that may be behind it. A site is missing if alsbot can't read the config of its web server.
type Backends map[string][]string

// Backends returns, for each site that stopped working, the services to which its web server may pass the requests, such as PHP-FPM.
// The observation must be from PrecheckCommand with AllSites.
func (obs Observation) Backends(lost []Loss) Backends {
	backends := Backends{}
	for _, loss := range lost {
		if _, isKnown := obs.siteTargets[loss.Name]; isKnown {
			backends[loss.Name], _ = obs.servicesBehind(loss.Name)
		}
	}
	return backends
}

// restartableBehind returns the service that alsbot may restart to repair a web site, such as its PHP-FPM, or "".
// The web server must pass the site's requests only to that service. It and all that restarts with it must be apps, and no databases.
// never lists what must not be restarted. risks says which restarts would fail on the host, for example because of a broken config.
func (obs Observation) restartableBehind(site string, never Patterns, risks []RestartRisk) string {
	units, isCertain := obs.servicesBehind(site)
	if !isCertain {
		return ""
	}

	unit := units[0]
	if !obs.Unit(unit).runs() || !IsApp(unit) {
		return ""
	}

	restartsMoreThanApps := slices.ContainsFunc(obs.RestartsWith(unit), func(u Unit) bool { return !IsApp(u.Name) })
	isRisky := slices.ContainsFunc(risks, func(risk RestartRisk) bool { return risk.ForbidsRestart() && slices.Contains(risk.Units, unit) })
	if restartsMoreThanApps || isRisky || !obs.maySafelyRestart(unit, never) {
		return ""
	}
	return unit
}

// Restartable returns the services behind a host's working web sites that alsbot would restart if those sites stopped working.
// never lists what must not be restarted.
func (obs Observation) Restartable(rules Rules, never Patterns) (units []string) {
	risks := obs.RestartRisks(rules)
	for _, site := range obs.Answering(rules.Ignore).Names() {
		if unit := obs.restartableBehind(site, never, risks); unit != "" {
			units = union(units, []string{unit})
		}
	}
	slices.Sort(units)
	return units
}

// RestartsFor picks the services to restart on a host, such as PHP-FPM, to repair the web sites in next.LostSites.
// A service gets only one such restart. The observation must be from PrecheckCommand with AllSites.
// inProgress is how long the host's change has been going on. A service that started in that time may still be starting.
// It is restarted only if its site has an error that no slow start explains, or if the host is about to fail.
func (w *Watch) RestartsFor(next Next, host string, obs Observation, inProgress time.Duration) (due []Revival) {
	risks := obs.RestartRisks(w.Rules)
	alreadyRestarted := slices.Concat(w.RestartedBefore, Revived(w.Check.Revivals))
	for _, loss := range next.LostSites {
		unit := obs.restartableBehind(loss.Name, w.NeverStart, risks)
		if unit == "" || slices.Contains(alreadyRestarted, unit) {
			continue
		}

		mayBeStarting := obs.Unit(unit).age <= inProgress
		if !mayBeStarting || loss.IsError() || next.IsLastChance {
			due = append(due, Revival{Host: host, Loss: loss, Service: unit})
		}
	}
	return due
}

// SiteServers returns the web servers, such as nginx, of the sites that stopped working.
// It returns none if a service or a container is lost too, because that loss explains the sites.
func (c Check) SiteServers() (servers []string) {
	lost := c.LostServices()
	for _, loss := range c.Lost {
		// For a site, Detail is its web server, if that is known.
		namesServer := loss.IsOfSite() && loss.Detail != ""
		if namesServer && slices.Contains(lost, loss.Name) {
			servers = union(servers, []string{loss.Detail})
		}
	}
	return servers
}

// Behind returns the services to which the web server may pass the requests of a site that stopped working in the check c.
// If the config of that web server is unknown, they are a guess: PHP-FPM, and the apps that listen and that restarted during the change.
// A reboot restarts every app, so after one a restart is no clue.
func (b Baseline) Behind(site string, c Check, hasRebooted bool) (units []string, isGuess bool) {
	if units, isKnown := c.Backends[site]; isKnown {
		return units, false
	}

	webServers := c.SiteServers()
	for _, s := range b.Services {
		if !IsApp(s.Name) || slices.Contains(webServers, s.Name) {
			continue
		}

		wasRestarted := !hasRebooted && slices.Contains(c.Restarted, s.Name)
		isRestartedListener := wasRestarted && s.listens()
		if isRestartedListener || IsPHP(s.Name) {
			units = append(units, s.Name)
		}
	}
	return units, true
}

// Serving returns the web servers and the possible back ends of the sites that stopped working in a check, unless a service is lost too.
// apps contains the back ends that an undo of packages has to restart. An app that failed to load a new file runs no replaced file
// afterwards, so nothing else would restart it. If a site has several possible back ends, only those that restarted count for apps.
func (b Baseline) Serving(c Check, hasRebooted bool) (services, apps []string) {
	services = c.SiteServers()
	for _, name := range c.LostServices() {
		if !IsSite(name) {
			continue
		}

		backends, _ := b.Behind(name, c, hasRebooted)
		services = union(services, backends)
		for _, unit := range backends {
			isSuspect := len(backends) == 1 || slices.Contains(c.Restarted, unit)
			if isSuspect && IsApp(unit) {
				apps = union(apps, []string{unit})
			}
		}
	}
	return services, apps
}

// UnreadServers returns the servers on port 80 or 443 whose config alsbot can't read, so that it doesn't know the names of their sites.
// A server is "" if the observation doesn't name it.
func (obs Observation) UnreadServers(ignore Patterns) (servers []string) {
	for _, s := range obs.sites {
		if _, isRead := obs.siteTargets[s.Name]; !isRead && !ignore.HasSite(s) {
			servers = union(servers, []string{s.Server})
		}
	}
	return servers
}
