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
	// The script named no problem, and gave no list of updates. The empty problem says that its output can't be read.
	case !n.Listed:
		return apt.Blocker{}.Explain(n.name())
	case !n.SecuritySource:
		return n.name() + " has no security source, so apt can't tell which updates are security updates",
			model.Advise("Add the security source of its release to apt's sources, or install all updates with --all.")
	}

	return "", model.Advice{}
}

// counted returns what monitoring keeps of a node.
func (n node) counted(c model.Cluster) model.OSNode {
	out := model.OSNode{Node: n.listedName, Release: n.Release.String(), Unsupported: n.Release.Ended(c.PlannedAt()), Reboot: n.Reboot,
		ListsAge: max(n.ListsAge, 0), RebootFor: n.RebootReason, BootID: n.BootID, RebootBlockers: n.rebootBlockers()}
	out.SupportEnd = n.Release.End()
	if n.Described && n.OldCode.Inspected {
		names := n.OldCode.Names()
		out.OldCode = names[:min(len(names), model.MaxOSNames)]
		out.OldCodeUnknown = n.OldCode.Unknown
		out.Processes = &machine.Processes{Old: names, Remedy: remedyOf(n.OldCode), Partial: n.OldCode.Unknown != "", Lacks: n.lacking(c)}
	}

	if n.Described {
		out.Pins, out.PinStamp = append([]string{}, n.Pins.Versions...), n.Pins.Stamp
	}

	out.Suspects, out.SuspectsInstalled = n.suspectsSeen(c)
	out.Unknown, _ = n.unknown()
	if out.Unknown != "" {
		out.LacksLists = len(n.Problems) > 0 && n.Problems[0].IsOfTheMirror()
		return out
	}

	out.Fixes = n.fixes
	out.Unsorted = unsortedArchives(n)
	for _, source := range n.Unrefreshed {
		out.Unrefreshed = append(out.Unrefreshed, source.Name)
	}

	var installable, suspect []string
	for _, u := range n.Updates {
		out.Fixes.Offered = append(out.Fixes.Offered, unique.Make(softwareOf(u.Package).String()).Value()) // Hosts share the texts.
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
			if isOtherUpdate(u) && !c.OS.NoChangelogs && !n.fixesOf(c, u.Package).IsKnown() {
				out.Unread++
			}
		default:
			installable = append(installable, u.Name)
		}
	}

	out.Security, out.SuspectSecurity = len(installable)+len(suspect), len(suspect)
	out.Names = slices.Concat(installable, suspect)[:min(out.Security, model.MaxOSNames)]
	return out
}

// remedyOf returns what ends a node's old code, if `os patch` has nothing to restart there.
func remedyOf(old apt.OldCode) machine.Remedy {
	switch {
	case len(old.Names(apt.Restartable)) > 0:
		return ""
	case len(old.Names(apt.NeedsReboot)) > 0:
		return machine.ByReboot
	}
	return machine.ByPerson
}

// readingOf returns what monitoring keeps of the nodes that a step has read.
func readingOf(c model.Cluster, nodes []node, rs model.Results, id model.StepID) *model.OSReading {
	reading := &model.OSReading{Partial: len(nodes) < len(c.Nodes)}
	for _, n := range nodes {
		reading.Nodes = append(reading.Nodes, n.counted(c))
		if reading.At.IsZero() {
			result, _ := rs.Of(id, c.StepNode(n.listedName))
			reading.At = result.Began
		}
	}
	return reading
}
