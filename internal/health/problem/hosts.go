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

// Host is how one plain host stands.
type Host struct {
	Name, Icon string
	// State is the host's worst problem as a clause, or says that it works. Fixes says what becomes of its waiting fixes, or is "".
	State, Fixes string
	// Patched is when alsbot last patched the host. BackedUp is the time of the oldest of its series' last good backups.
	Patched, BackedUp time.Time
}

// Hosts returns the worst hosts of the cluster, no more than most. If some are left out, those that work are all left out, and counted.
func (l List) Hosts(most int) (worst []Host, working, others int) {
	ofHost, othersWork := l.worstByHost(), l.areSeenWorking()
	level := func(host string) Level {
		if p, has := ofHost[host]; has {
			return p.Level
		}
		return Known + 1
	}

	hosts := slices.Clone(l.Facts.Hosts)
	slices.SortStableFunc(hosts, func(a, b string) int { return cmp.Compare(level(a), level(b)) })
	for _, name := range hosts {
		_, hasProblem := ofHost[name]
		switch {
		case len(hosts) > most && !hasProblem && othersWork && !slices.Contains(l.Facts.Unchecked, name):
			working++
		case len(worst) == most:
			others++
		default:
			worst = append(worst, l.host(name, ofHost))
		}
	}

	return worst, working, others
}

// Host returns how one host stands.
func (l List) Host(name string) Host { return l.host(name, l.worstByHost()) }

// worstByHost leaves out what is on plan or only noted, and the waiting fixes, which have their own words.
func (l List) worstByHost() map[string]Problem {
	worst := map[string]Problem{}
	for _, p := range l.All {
		known, has := worst[p.Host]
		if p.Host != "" && p.Level != OnPlan && p.Level != Noted && !p.IsAboutUpdates && (!has || p.Level < known.Level) {
			worst[p.Host] = p
		}
	}
	return worst
}

// areSeenWorking reports whether the last check has found all hosts working that have no problem of their own.
func (l List) areSeenWorking() bool {
	roles := l.Facts.Roles
	down := map[string]bool{}
	for _, one := range l.Facts.CheckResults {
		if one.What == machine.Unreadable || one.What == machine.Rebooting {
			return false
		}
		if one.IsOutage() {
			down[one.Host] = true
		}
	}

	return l.Facts.Contact.Clause == "" && roles != nil && roles.WhyUncertain == "" && len(down) >= roles.Down
}

func (l List) host(name string, worst map[string]Problem) Host {
	h := Host{Name: name, Icon: model.IconGood, State: "works", Fixes: l.Facts.Forecast.OfHost(name), Patched: l.Facts.Patched[name]}
	if p, has := worst[name]; has {
		h.Icon, h.State = p.Level.Icon(), cmp.Or(p.Label, strings.TrimSuffix(strings.TrimPrefix(p.Briefly(), name+" "), " on "+name))
	} else if !l.areSeenWorking() || slices.Contains(l.Facts.Unchecked, name) {
		h.Icon, h.State = Unknown.Icon(), "not known to work"
	}

	for _, s := range l.Facts.Backups.Series {
		if s.Host == name && s.Good != nil && (h.BackedUp.IsZero() || s.Good.At.Before(h.BackedUp)) {
			h.BackedUp = s.Good.At
		}
	}

	return h
}
