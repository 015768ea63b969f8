package problem

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/problemstore"
)

// This file says which problems a mute covers.

// applyMutes gives the muted problems the level Known. A mute that covers none is noted, so that nobody forgets it.
func (s *search) applyMutes() {
	idle := maps.Clone(s.Mutes)
	for i := range s.all {
		p := &s.all[i]
		delete(idle, p.Subject)
		if m := s.muteOf(*p); !m.Until.IsZero() && p.Level != Chosen && p.Kind.CanBeMuted() {
			p.Level, p.Mute = Known, m
		}
	}

	for _, subject := range slices.Sorted(maps.Keys(idle)) {
		p := s.add(IdleMute, "", "", Words{Text: subject + " is muted " + s.until(idle[subject])})
		p.Subject, p.Mute = subject, idle[subject]
	}
}

// muteOf returns the mute that covers a problem, or the zero value. Only the mute of an absence covers consequences too.
func (f Facts) muteOf(p Problem) problemstore.Mute {
	own, isMuted := f.Mutes[p.Subject]
	switch {
	case isMuted:
		return own
	case p.Kind == Unreachable || p.Follows == subjectOfContact:
		return f.muteOfContact()
	case p.Follows == p.Host:
		return f.Mutes[p.Host]
	}
	return problemstore.Mute{}
}

// muteOfContact returns the mute that covers the absence of the whole cluster. The mutes of all its hosts do too.
func (f Facts) muteOfContact() problemstore.Mute {
	if own, isMuted := f.Mutes[subjectOfContact]; isMuted || !f.IsHosts() {
		return own
	}

	endsFirst := slices.MinFunc(f.Hosts, func(a, b string) int { return f.Mutes[a].Until.Compare(f.Mutes[b].Until) })
	return f.Mutes[endsFirst]
}

// until says when a mute ends.
func (f Facts) until(m problemstore.Mute) string {
	if m.EndsWhenSolved {
		return "until it is solved"
	}
	return "until " + m.Until.In(f.Now.Location()).Format("2 Jan")
}

// KnownAway returns the muted hosts that don't answer.
func (f Facts) KnownAway() (hosts []string) {
	for _, s := range f.CheckResults {
		if _, isMuted := f.Mutes[s.Host]; isMuted && s.What == machine.Silent {
			hosts = append(hosts, s.Host)
		}
	}
	return hosts
}

// WithMutes returns open items as `status` shows them. Updates, reboots and old code whose problems are all muted warn no more than
// work that is on plan.
func (l List) WithMutes(items []machine.ShownItem) []machine.ShownItem {
	type work struct {
		host string
		kind Kind
	}
	worst := map[work]Problem{}
	for _, p := range l.In(OfPatches).At(NeedsYou, Known).All {
		key := work{p.Host, p.Kind}
		if p.Kind == UpdatesHeld {
			key.kind = Updates
		}
		if known, has := worst[key]; !has || p.Level < known.Level {
			worst[key] = p
		}
	}

	items = slices.Clone(items)
	for i, item := range items {
		key, what := work{"", Updates}, "the missing updates are "
		switch item.Kind {
		case machine.NeedsReboot:
			key, what = work{item.Node, Reboot}, "its need for a reboot is "
		case machine.OldCode:
			key, what = work{item.Node, OldCode}, "its old code is "
		case machine.Updates, machine.Suspect:
		default:
			continue
		}

		if p := worst[key]; p.Level == Known {
			items[i].Forecast = machine.ItemForecast{Plan: what + l.KnownUntil(p)}
		}
	}
	return items
}
