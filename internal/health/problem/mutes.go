package problem

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/problemstore"
)

// This file says which problems a mute covers.

// applyMutes gives the problems that people muted the level Known, so that they need nobody. A mute whose problem doesn't exist now
// is listed itself, with the kind IdleMute, so that nobody forgets the mute.
func (s *search) applyMutes() {
	idle := maps.Clone(s.Mutes)
	for i := range s.all {
		p := &s.all[i]
		delete(idle, p.Subject)

		mute := s.muteOf(*p)
		// Chosen is the level of a state that people want, such as maintenance mode.
		canBeMuted := p.Level != Chosen && p.Kind.CanBeMuted()
		if canBeMuted && !mute.Until.IsZero() {
			p.Level, p.Mute = Known, mute
		}
	}

	for _, subject := range slices.Sorted(maps.Keys(idle)) {
		p := s.add(IdleMute, "", "", Words{Text: subject + " is muted " + s.describeMuteEnd(idle[subject])})
		p.Subject, p.Mute = subject, idle[subject]
	}
}

// muteOf returns the mute that covers a problem, or the zero value. Mutes are stored by the problem's ID (Subject).
// Only the mute of an unreachable cluster or host also covers the problems that this outage causes, which name it in Follows.
func (f Facts) muteOf(p Problem) problemstore.Mute {
	mute, isMuted := f.Mutes[p.Subject]
	switch {
	case isMuted:
		return mute
	case p.Kind == Unreachable || p.Follows == subjectOfContact:
		return f.muteOfContact()
	case p.Follows == p.Host: // The subject of an unreachable host is the host's name.
		return f.Mutes[p.Host]
	}
	return problemstore.Mute{}
}

// muteOfContact returns the mute that covers the lost contact with the whole cluster, or the zero value.
// If all plain hosts are muted, that counts too: the result is then the mute that ends first.
func (f Facts) muteOfContact() problemstore.Mute {
	if mute, isMuted := f.Mutes[subjectOfContact]; isMuted || !f.IsHosts() {
		return mute
	}

	// A host without a mute has the zero time, and so comes first.
	endsFirst := slices.MinFunc(f.Hosts, func(a, b string) int { return f.Mutes[a].Until.Compare(f.Mutes[b].Until) })
	return f.Mutes[endsFirst]
}

// describeMuteEnd says when a mute ends, as in "until 3 May".
func (f Facts) describeMuteEnd(m problemstore.Mute) string {
	if m.EndsWhenSolved {
		return "until it is solved"
	}
	return "until " + m.Until.In(f.Now.Location()).Format("2 Jan")
}

// KnownAway returns the muted hosts that don't answer.
func (f Facts) KnownAway() (hosts []string) {
	for _, result := range f.CheckResults {
		if _, isMuted := f.Mutes[result.Host]; isMuted && result.What == machine.Silent {
			hosts = append(hosts, result.Host)
		}
	}
	return hosts
}

// WithMutes returns a copy of what some machines still need (their open items), as `status` shows it. If people muted all problems about
// an item's updates, reboot or restarts, its forecast says until when. The item then warns no more than work that a schedule will do.
func (l List) WithMutes(items []machine.ShownItem) []machine.ShownItem {
	type workKey struct {
		host string
		kind Kind
	}
	worst := map[workKey]Problem{}
	for _, p := range l.In(OfPatches).At(NeedsYou, Known).All {
		key := workKey{p.Host, p.Kind}
		if p.Kind == UpdatesHeld {
			key.kind = Updates
		}
		if previous, ok := worst[key]; !ok || p.Level < previous.Level {
			worst[key] = p
		}
	}

	items = slices.Clone(items)
	for i, item := range items {
		var key workKey
		var prefix string
		switch item.Kind {
		case machine.NeedsReboot:
			key, prefix = workKey{item.Node, Reboot}, "its need for a reboot is "
		case machine.OldCode:
			key, prefix = workKey{item.Node, OldCode}, "its old code is "
		case machine.Updates, machine.Suspect: // Missing updates are a problem of the whole cluster, which has no host.
			key, prefix = workKey{"", Updates}, "the missing updates are "
		default:
			continue
		}

		// Known is the level of a muted problem, and the least urgent level. So all problems with this key are muted.
		if p := worst[key]; p.Level == Known {
			items[i].Forecast = machine.ItemForecast{Plan: prefix + l.KnownUntil(p)}
		}
	}
	return items
}
