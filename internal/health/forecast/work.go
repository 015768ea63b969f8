package forecast

import (
	"cmp"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file finds the waiting work in the open items of machines.

// isPlannable reports whether an item can end without a person.
func isPlannable(item machine.ShownItem) bool {
	switch item.Kind {
	case machine.Updates:
		return !item.Unread
	case machine.Suspect:
		return item.IsAboutPackages() && item.Rollback == nil && len(item.Together) == 0 && !item.Unchecked
	case machine.NeedsReboot, machine.OldCode:
		return !item.ByHand && !item.Futile && len(item.Blockers) == 0 && item.Remedy != machine.ByPerson && item.RestartRisk == nil
	default:
		return false
	}
}

// WorkOf returns the work that would end an open item of a machine. It returns none if only a person can end the item.
func WorkOf(item machine.ShownItem, s machine.State) (all []Work) {
	w := Work{Node: item.Node, Item: item.Kind, Release: s.Updates.Release, Since: item.Since, Seen: item.Since}
	switch {
	case !isPlannable(item), item.Kind == machine.Suspect && s.Left.IsOut():
		return nil
	case item.Kind == machine.Updates:
		return fixesOf(w, s)
	case item.Kind == machine.Suspect:
		w.Kind = Held
		if item.Unproven {
			w.Kind = Trial
		}
		for _, version := range item.Subjects {
			w.Software = []model.Software{softwareOf(version)}
			w.Name = cmp.Or(item.Sources[w.Software[0].Name], w.Software[0].Name)
			all = append(all, w)
		}
		return all
	case item.Kind == machine.NeedsReboot, item.Remedy == machine.ByReboot:
		w.Kind = Reboot
	default:
		w.Kind = Restart
		for _, name := range item.Subjects {
			w.Software = append(w.Software, model.Software{Name: name})
		}
	}

	if item.Oldest != nil {
		w.Since = item.Oldest.Since
	}
	return []Work{w}
}

// fixesOf returns the security updates that wait on a machine. What a person or the config holds back is among them.
func fixesOf(common Work, s machine.State) (all []Work) {
	versions, seen := map[string]model.Software{}, map[string]time.Time{}
	for _, offer := range s.Updates.Offers {
		for _, version := range offer.Versions {
			one := softwareOf(version)
			versions[one.Name], seen[one.Name] = one, offer.Since
		}
	}

	for _, fix := range s.Left.Fixes {
		if fix.Installed {
			continue
		}

		w := common
		w.Name, w.Since = fix.Source, fix.Since
		w.From = fix.From
		w.Seen = time.Time{}
		for _, name := range strings.Fields(fix.Packages) {
			if one, isOffered := versions[name]; isOffered {
				w.Software, w.Seen = append(w.Software, one), latest(w.Seen, seen[name])
			}
		}

		w.Seen = cmp.Or(w.Seen, s.Updates.At)
		if fix.Held && s.Updates.HeldSecurity > 0 {
			w.Kind = Excluded
		} else if fix.Held {
			w.Kind = Held
		}

		all = append(all, w)
	}

	return all
}

func softwareOf(text string) model.Software {
	name, version, _ := strings.Cut(text, " ")
	return model.Software{Name: name, Version: version}
}
