package report

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file puts the last reading of the operating system's updates into words.

const (
	readOS = "os status"
	// maxReason is how many characters a screen shows of why a node's updates are unknown.
	maxReason = 160
)

// Updates is what the last reading says of the operating system on all nodes of a cluster.
type Updates struct {
	// Security and Other count the updates on the node that has the most. Security includes those that are held back as suspect.
	Security, Other int
	// Names has some packages with security updates.
	Names []string
	// These fields name nodes.
	Insecure, Held, Reboot, RebootUnknown, Unsupported []string
	// Unknown has a clause for each node whose updates aren't known.
	Unknown []string
	// At is when the oldest part was read.
	At time.Time

	// Installable is Security without the suspect updates.
	Installable int `json:"-"`
	// Unread counts the other updates whose changelogs aren't known, on the node that has the most.
	Unread int `json:"-"`
	// Unsorted names the archives without a security suite from which updates are waiting.
	Unsorted []string `json:"-"`
	// items has the reboots and the security updates that the machines need.
	items openitem.List
}

// Updates sums up the last reading of the operating system, and the machines' open items about it.
func (c Cluster) Updates() Updates {
	u := c.lastUpdates()
	u.items = c.OpenItems().Where(func(item machine.ShownItem) bool {
		heldBack := item.Kind == machine.Updates && item.ByHand // Held has those nodes.
		return item.Kind == machine.NeedsReboot || item.Kind == machine.Updates && !heldBack
	})

	u.Reboot = u.nodesWith(machine.NeedsReboot)
	u.Insecure = u.nodesWith(machine.Updates)
	if len(u.Insecure) == 0 {
		u.Installable = 0
		u.Names = nil
	}

	for i, item := range u.items.Items {
		if item.Kind != machine.Updates {
			continue
		}
		u.Installable = max(u.Installable, item.Count)
		if item.Count == 0 { // An earlier alsbot has kept only the names.
			u.Installable = max(u.Installable, len(item.Subjects))
		}
		u.items.Items[i].Count = max(u.Installable, len(u.Names))
	}

	u.Security = max(u.Security, u.Installable)
	return u
}

func (u Updates) nodesWith(kind machine.Kind) []string {
	return u.items.Where(func(item machine.ShownItem) bool { return item.Kind == kind }).Nodes()
}

// lastUpdates sums up the last reading of the operating system. It is the zero value if there is none.
func (c Cluster) lastUpdates() (u Updates) {
	if c.OS == nil || c.OS.Data.OS == nil {
		return u
	}

	seen := c.OS.Data.OS
	u.At = seen.At
	unread := map[string]bool{}
	for _, host := range c.Hosts {
		unread[host] = true
	}

	for _, n := range seen.Nodes {
		if c.suspectsAreJudged {
			n.Security, n.SuspectSecurity = n.Security-n.SuspectSecurity, 0
		}
		if !c.IsHosts() || unread[n.Node] {
			u.add(n)
		}
		delete(unread, n.Node)
	}

	for _, host := range c.Hosts {
		if unread[host] {
			u.Unknown = append(u.Unknown, host+" hasn't been read")
		}
	}

	if seen.Partial && !c.IsHosts() {
		u.Unknown = append(u.Unknown, "only some nodes have been read")
	}

	slices.Sort(u.Names)
	u.Names = slices.Compact(u.Names)
	return u
}

func (u *Updates) add(n model.OSNode) {
	note := func(nodes *[]string, applies bool) {
		if applies {
			*nodes = append(*nodes, n.Node)
		}
	}

	if n.SuspectSecurity > 0 { // Like other missing updates, these still count after a reading that has failed.
		u.Security = max(u.Security, n.Security)
		n = n.WithSuspectsHeld()
	}

	note(&u.Unsupported, n.Unsupported)
	note(&u.Reboot, n.Reboot == model.RebootNeeded)
	if n.Unknown != "" {
		reason := strings.TrimSuffix(printed.Printable(n.Unknown, maxReason), ".")
		if !strings.HasPrefix(reason, n.Node+" ") {
			reason = n.Node + ": " + reason
		}
		u.Unknown = append(u.Unknown, reason)
		return
	}

	if n.OldCodeUnknown != "" {
		u.Unknown = append(u.Unknown, n.Node+" may run old code: "+n.OldCodeUnknown)
	}
	if len(n.Unrefreshed) > 0 {
		u.Unknown = append(u.Unknown, n.Node+" couldn't refresh "+prose.UpToThree(n.Unrefreshed))
	}

	u.Unsorted = prose.Unique(append(u.Unsorted, n.Unsorted...))
	note(&u.Insecure, n.Security > 0)
	note(&u.Held, n.HeldSecurity > 0)
	note(&u.RebootUnknown, n.Reboot == model.RebootUnknown)
	u.Installable = max(u.Installable, n.Security)
	u.Other = max(u.Other, n.Other)
	u.Unread = max(u.Unread, n.Unread)
	u.Names = append(u.Names, n.Names...)
}

func (u Updates) facts() problem.OS {
	return problem.OS{Items: u.items, Unsupported: u.Unsupported, Held: u.Held}
}

// String says all that the reading has found, as a clause without its age.
func (u Updates) String() string {
	clauses := u.facts().Clauses()
	if len(u.Unsorted) > 0 {
		clauses = append(clauses, "updates from "+prose.UpToThree(u.Unsorted)+" are waiting, and may be security updates")
	}
	if len(u.Unknown) > 0 {
		clauses = append(clauses, "updates unknown ("+prose.FirstNames(u.Unknown, len(u.Unknown), 1, "")+")")
	}
	if len(clauses) == 0 {
		clauses = append(clauses, "no security updates waiting")
	}

	if u.Unread > 0 {
		clauses = append(clauses, prose.Count(u.Other, "other update")+", "+prose.Count(u.Unread, "changelog")+" not read")
	} else if u.Other > 0 {
		clauses = append(clauses, prose.Count(u.Other, "other update"))
	}

	if n := len(u.RebootUnknown); n > 0 {
		clauses = append(clauses, prose.FirstNames(u.RebootUnknown, n, MaxNames, ", ")+" may need a reboot")
	}
	return strings.Join(clauses, "; ")
}

// WhyOSIsStale says why the last reading may not describe the operating system now; "" if it does.
func (c Cluster) WhyOSIsStale(now time.Time) string {
	if why := c.whyStale(c.OS, readOS, PatchesFresh, now); why != "" {
		return why
	}
	u := c.Updates()
	if now.Sub(u.At) > PatchesFresh {
		return olderThan(PatchesFresh)
	}
	return prose.FirstNames(u.Unknown, len(u.Unknown), 1, "")
}
