package forecast

import (
	"cmp"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file finds the waiting work in the open items of machines.

// isPlannable reports whether a schedule or a request can do what a machine still needs, so that no person has to act.
// The item may be missing updates, a reboot, services that still run replaced code, or a version with which the machine failed (Suspect).
func isPlannable(item machine.ShownItem) bool {
	switch item.Kind {
	case machine.Updates:
		// Unread means that it isn't certain whether the machine lacks updates.
		return !item.Unread
	case machine.Suspect:
		// The host is still out of service, several packages have to be tried one by one, or its run ended before its checks passed.
		needsRepair := item.Rollback != nil || len(item.Together) > 0 || item.Unchecked
		return item.IsAboutPackages() && !needsRepair
	case machine.NeedsReboot, machine.OldCode:
		needsPerson := item.ByHand || item.Remedy == machine.ByPerson
		isBlocked := len(item.Blockers) > 0 || item.RestartRisk != nil
		// Futile means that an earlier reboot didn't help.
		return !needsPerson && !isBlocked && !item.Futile
	default:
		return false
	}
}

// WorkOf turns something that a machine still needs (an open item) into the updates, the reboot or the restart that a schedule could do.
// It returns none if only a person can end the item. s is the record of that machine.
func WorkOf(item machine.ShownItem, s machine.State) []Work {
	work := Work{Node: item.Node, Item: item.Kind, Release: s.Updates.Release, Since: item.Since, Seen: item.Since}
	switch {
	// IsOut is true if a run left the machine drained or half changed.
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

	// The work has waited as long as the oldest security update that depends on it.
	if item.Oldest != nil {
		work.Since = item.Oldest.Since
	}
	return []Work{work}
}

// suspectsOf returns one piece of work for each package version that is suspect because a host failed with it.
// Such a version is held back, or tried once more if it is probably innocent. common contains the fields that all results share.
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
		// It waits only for a restart or a reboot.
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

		// Excluded is for a hold by a person or the config. Held is for a version with which a host failed.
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
