package problem

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file sums up single hosts, for Home and for `status --node`.

// Host is the summary of one plain host.
type Host struct {
	Name, Icon string
	// State is the host's worst problem as a clause, or says that the host works.
	// Fixes says what becomes of the host's waiting fixes, or is "".
	State, Fixes string
	// Patched is when alsbot last patched the host. BackedUp is the time of the oldest of its series' last good backups.
	Patched, BackedUp time.Time
}

// Hosts returns the summaries of up to limit hosts, the worst first. If the cluster has more hosts than that, none of the hosts that
// are known to work is returned: working counts them. others counts the remaining hosts that didn't fit.
func (l List) Hosts(limit int) (worst []Host, working, others int) {
	problemOf, wereSeenWorking := l.worstByHost(), l.areSeenWorking()
	level := func(host string) Level {
		if p, ok := problemOf[host]; ok {
			return p.Level
		}
		return Known + 1 // A host without a problem comes after all levels.
	}

	hosts := slices.Clone(l.Facts.Hosts)
	slices.SortStableFunc(hosts, func(a, b string) int { return cmp.Compare(level(a), level(b)) })

	for _, name := range hosts {
		_, hasProblem := problemOf[name]
		works := !hasProblem && wereSeenWorking && !slices.Contains(l.Facts.Unchecked, name)
		switch {
		case len(hosts) > limit && works:
			working++
		case len(worst) == limit:
			others++
		default:
			worst = append(worst, l.summarizeHost(name, problemOf))
		}
	}

	return worst, working, others
}

// Host returns the summary of one host.
func (l List) Host(name string) Host { return l.summarizeHost(name, l.worstByHost()) }

// worstByHost returns the worst problem of each host that has one, which is the problem with the lowest level. It ignores mere notes,
// what a schedule will solve in time, and the waiting security updates, which a host's summary states separately.
func (l List) worstByHost() map[string]Problem {
	worst := map[string]Problem{}
	for _, p := range l.All {
		isHarmless := p.Level == OnPlan || p.Level == Noted
		if p.Host == "" || isHarmless || p.IsAboutUpdates {
			continue
		}

		if previous, ok := worst[p.Host]; !ok || p.Level < previous.Level {
			worst[p.Host] = p
		}
	}
	return worst
}

// areSeenWorking reports whether a host without a problem of its own can be shown as working.
// For that, the last check has to be conclusive, and has to name each host that is down.
func (l List) areSeenWorking() bool {
	down := map[string]bool{}
	for _, result := range l.Facts.CheckResults {
		if result.What == machine.Unreadable || result.What == machine.Rebooting {
			return false
		}
		if result.IsOutage() {
			down[result.Host] = true
		}
	}

	roles := l.Facts.Roles
	isReachable := l.Facts.Contact.Clause == ""
	areRolesKnown := roles != nil && roles.WhyUncertain == ""
	return isReachable && areRolesKnown && len(down) >= roles.Down
}

// summarizeHost sums up one host for a screen: whether it works, its waiting updates, and when it was last patched and backed up.
// Of several things that it backs up, the oldest good backup counts. worst contains the worst problem of each host that has one.
func (l List) summarizeHost(name string, worst map[string]Problem) Host {
	host := Host{Name: name, Icon: model.IconGood, State: "works", Fixes: l.Facts.Forecast.OfHost(name), Patched: l.Facts.Patched[name]}
	if p, ok := worst[name]; ok {
		// The summary already shows the host's name, so the clause doesn't repeat it.
		clause := strings.TrimPrefix(p.Briefly(), name+" ")
		clause = strings.TrimSuffix(clause, " on "+name)
		host.Icon, host.State = p.Level.Icon(), cmp.Or(p.Label, clause)
	} else if !l.areSeenWorking() || slices.Contains(l.Facts.Unchecked, name) {
		host.Icon, host.State = Unknown.Icon(), "not known to work"
	}

	for _, state := range l.Facts.Backups.Series {
		if state.Host != name || state.Good == nil {
			continue
		}
		if host.BackedUp.IsZero() || state.Good.At.Before(host.BackedUp) {
			host.BackedUp = state.Good.At
		}
	}

	return host
}
