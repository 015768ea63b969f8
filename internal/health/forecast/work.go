package forecast

import (
	"cmp"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file finds the waiting work in the open items of machines.

// isPlannable reports whether a schedule or a request can end an open item, so that no person has to act.
func isPlannable(item machine.ShownItem) bool {
	switch item.Kind {
	case machine.Updates:
		return !item.Unread
	case machine.Suspect:
		needsRepair := item.Rollback != nil || len(item.Together) > 0 || item.Unchecked
		return item.IsAboutPackages() && !needsRepair
	case machine.NeedsReboot, machine.OldCode:
		needsPerson := item.ByHand || item.Remedy == machine.ByPerson
		isBlocked := len(item.Blockers) > 0 || item.RestartRisk != nil
		return !needsPerson && !isBlocked && !item.Futile
	default:
		return false
	}
}

// WorkOf returns the work that would end an open item of a machine. It returns none if only a person can end the item.
func WorkOf(item machine.ShownItem, s machine.State) []Work {
	work := Work{Node: item.Node, Item: item.Kind, Release: s.Updates.Release, Since: item.Since, Seen: item.Since}
	switch {
	case !isPlannable(item), item.Kind == machine.Suspect && s.Left.IsOut():
		return nil
	case item.Kind == machine.Updates:
		return fixesOf(work, s)
	case item.Kind == machine.Suspect:
		return suspectsOf(work, item)
	case item.Kind == machine.NeedsReboot, item.Remedy == machine.ByReboot:
		work.Kind = Reboot
	default:
		work.Kind = Restart
		for _, name := range item.Subjects {
			work.Software = append(work.Software, model.Software{Name: name})
		}
	}

	if item.Oldest != nil {
		work.Since = item.Oldest.Since
	}
	return []Work{work}
}

// suspectsOf returns one piece of work for each suspect version of an item. common contains the fields that all of them share.
func suspectsOf(common Work, item machine.ShownItem) (suspects []Work) {
	common.Kind = Held
	if item.Unproven {
		common.Kind = Trial
	}

	for _, version := range item.Subjects {
		software := softwareOf(version)
		work := common
		work.Software = []model.Software{software}
		work.Name = cmp.Or(item.Sources[software.Name], software.Name)
		suspects = append(suspects, work)
	}
	return suspects
}

// fixesOf returns the security updates that wait on a machine, including those that a person or the config holds back.
// common contains the fields that all of them share.
func fixesOf(common Work, s machine.State) (fixes []Work) {
	versions, seen := map[string]model.Software{}, map[string]time.Time{}
	for _, offer := range s.Updates.Offers {
		for _, version := range offer.Versions {
			software := softwareOf(version)
			versions[software.Name], seen[software.Name] = software, offer.Since
		}
	}

	for _, fix := range s.Left.Fixes {
		if fix.Installed {
			continue
		}

		work := common
		work.Name, work.Since = fix.Source, fix.Since
		work.From = fix.From
		work.Seen = time.Time{}
		for _, name := range strings.Fields(fix.Packages) {
			if software, isOffered := versions[name]; isOffered {
				work.Software = append(work.Software, software)
				work.Seen = latest(work.Seen, seen[name])
			}
		}
		work.Seen = cmp.Or(work.Seen, s.Updates.At)

		if fix.Held && s.Updates.HeldSecurity > 0 {
			work.Kind = Excluded
		} else if fix.Held {
			work.Kind = Held
		}

		fixes = append(fixes, work)
	}

	return fixes
}

// softwareOf parses a text of the form "NAME VERSION".
func softwareOf(text string) model.Software {
	name, version, _ := strings.Cut(text, " ")
	return model.Software{Name: name, Version: version}
}
