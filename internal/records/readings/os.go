package readings

import (
	"cmp"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file converts between what a run reports of a node's operating system, and the readings in the machine's state.

// SeeNode records what a read has found on one node. It leaves alone each subject that has a newer reading.
// rebooted is true if the run that reads has just rebooted the node.
func SeeNode(s *machine.State, n model.OSNode, read Event, rebooted bool) {
	now := time.Now()
	if !machine.IsNewer(s.Reboot.At, read.At, now) {
		need := n.RebootNeed()
		need.Rebooted = rebooted
		s.SeeReboot(need, read.At)
		if n.Pins != nil {
			s.SeePins(n.Pins, n.PinStamp, read.At, now)
		}
		if n.Processes != nil {
			s.SeeProcesses(*n.Processes, n.OldCodeUnknown, read.At)
		}
	}

	if !n.Unlisted && !machine.IsNewer(s.Updates.At, read.At, now) {
		s.SeeUpdates(UpdatesOf(n, read), n.Fixes)
	}
}

// UpdatesOf returns a node's updates as its machine keeps them.
func UpdatesOf(n model.OSNode, read Event) machine.UpdateReading {
	return machine.UpdateReading{
		Run: read.Run, At: read.At, Unknown: n.Unknown, Release: n.Release, Unsupported: n.Unsupported, ListsAge: n.ListsAge,
		SupportEnd: n.SupportEnd,
		UpdateList: machine.UpdateList{
			Security: n.Security, Other: n.Other, Held: n.Held, HeldSecurity: n.HeldSecurity, Unread: n.Unread, Names: n.Names,
			Unsorted: n.Unsorted, Unrefreshed: n.Unrefreshed, Packages: n.SecurityNames, Pending: n.Fixes.Pending, Suspects: n.Suspects,
			SuspectSecurity: n.SuspectSecurity,
		},
	}
}

// NodeOf returns the readings of a machine as a run would report them.
func NodeOf(name string, s machine.State) model.OSNode {
	first := func(names []string) []string { return names[:min(len(names), model.MaxOSNames)] }
	u := s.Updates
	return model.OSNode{
		Node: name, Unknown: u.Unknown, Release: u.Release, Unsupported: u.Unsupported, ListsAge: u.ListsAge,
		Security: u.Security, Other: u.Other, Held: u.Held, HeldSecurity: u.HeldSecurity, Unread: u.Unread, Names: first(u.Names),
		Unsorted: u.Unsorted, Unrefreshed: u.Unrefreshed, SuspectSecurity: u.SuspectSecurity,
		Reboot:  cmp.Or(model.RebootNeed(s.Reboot.Need), model.RebootNotNeeded),
		OldCode: first(s.Processes.Old), OldCodeUnknown: s.Processes.Unknown, Fixes: machine.FixReading{Unrated: u.Unrated},
	}
}
