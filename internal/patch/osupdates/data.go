package osupdates

import (
	"slices"
	"unique"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

// unknown says why a node's updates aren't known, and what to do. The clause is "" if they are known.
func (n node) unknown() (clause string, fix model.Advice) {
	switch {
	case len(n.Problems) > 0:
		return n.Problems[0].Explain(n.name())
	// The script reported no problem, and printed no list of updates. An empty Blocker explains that its output can't be read.
	case !n.Listed:
		return apt.Blocker{}.Explain(n.name())
	case !n.SecuritySource:
		return n.name() + " has no security source, so apt can't tell which updates are security updates",
			model.Advise("Add the security source of its release to apt's sources, or install all updates with --all.")
	}

	return "", model.Advice{}
}

// summary returns what monitoring stores about a node: its release, its need for a reboot, the processes that still run replaced
// files (old code), and the counts of its updates.
func (n node) summary(c model.Cluster) model.OSNode {
	out := model.OSNode{
		Node:           n.listedName,
		Release:        n.Release.String(),
		Unsupported:    n.Release.Ended(c.PlannedAt()),
		SupportEnd:     n.Release.End(),
		ListsAge:       max(n.ListsAge, 0),
		Reboot:         n.Reboot,
		RebootFor:      n.RebootReason,
		BootID:         n.BootID,
		RebootBlockers: n.rebootBlockers(),
	}

	// Described is true if the node's release and installed packages were read.
	if n.Described && n.OldCode.Inspected {
		names := n.OldCode.Names()
		out.OldCode = names[:min(len(names), model.MaxOSNames)]
		out.OldCodeUnknown = n.OldCode.Unknown
		out.Processes = &machine.Processes{Old: names, Remedy: remedyOf(n.OldCode), Partial: n.OldCode.Unknown != "",
			Lacks: n.missingFailedVersions(c)}
	}

	if n.Described {
		out.Pins = append([]string{}, n.Pins.Versions...)
		out.PinStamp = n.Pins.Stamp
	}

	out.Suspects, out.SuspectsInstalled = n.suspectsSeen(c)
	out.Unknown, _ = n.unknown()
	// Unknown is the reason why the updates couldn't be read, so there is nothing to count.
	if out.Unknown != "" {
		out.LacksLists = len(n.Problems) > 0 && n.Problems[0].IsRefreshFailure()
		return out
	}

	out.Fixes = n.fixes
	out.Unsorted = unsortedArchives(n)
	for _, source := range n.Unrefreshed {
		out.Unrefreshed = append(out.Unrefreshed, source.Name)
	}

	n.countUpdates(c, &out)
	return out
}

// countUpdates adds the names and the counts of the node's updates to its summary. Held is the reason why an update is held back.
// A security update that is held back only as suspect, because a host failed with that version, still counts as waiting.
func (n node) countUpdates(c model.Cluster, out *model.OSNode) {
	var installable, suspect []string
	for _, u := range n.Updates {
		// Many hosts have the same updates, so they share one copy of each text.
		offered := unique.Make(softwareOf(u.Package).String()).Value()
		out.Fixes.Offered = append(out.Fixes.Offered, offered)
		if u.Security {
			out.SecurityNames = append(out.SecurityNames, u.Name)
		}

		switch {
		case u.Suspect && u.Security:
			suspect = append(suspect, u.Name)
		case u.Held != "" && u.Security:
			out.Held++
			out.HeldSecurity++
		case u.Held != "":
			out.Held++
		case !u.Security:
			out.Other++
			lacksChangelog := !c.OS.NoChangelogs && !n.fixesOf(c, u.Package).IsKnown()
			if isOtherUpdate(u) && lacksChangelog {
				out.Unread++
			}
		default:
			installable = append(installable, u.Name)
		}
	}

	out.Security = len(installable) + len(suspect)
	out.SuspectSecurity = len(suspect)
	out.Names = slices.Concat(installable, suspect)[:min(out.Security, model.MaxOSNames)]
}

// remedyOf says what ends the processes on a node that still run replaced files: a reboot, or only a person.
// It returns "" if `os patch` can restart at least one of them.
func remedyOf(old apt.OldCode) machine.Remedy {
	switch {
	case len(old.Names(apt.Restartable)) > 0:
		return ""
	case len(old.Names(apt.NeedsReboot)) > 0:
		return machine.ByReboot
	}
	return machine.ByPerson
}

// readingOf returns what monitoring stores about the nodes that the step id read. Its time is the start of the first node's step.
func readingOf(c model.Cluster, nodes []node, rs model.Results, id model.StepID) *model.OSReading {
	reading := &model.OSReading{Partial: len(nodes) < len(c.Nodes)}
	for _, n := range nodes {
		reading.Nodes = append(reading.Nodes, n.summary(c))
		if reading.At.IsZero() {
			result, _ := rs.Of(id, c.StepNode(n.listedName))
			reading.At = result.Began
		}
	}
	return reading
}
