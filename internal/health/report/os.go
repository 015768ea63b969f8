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

// This file sums up and describes the last reading of the operating system's updates.

const (
	readOS = "os status"
	// maxReason is how many characters a screen shows of why a node's updates are unknown.
	maxReason = 160
)

// Updates is what the last reading says of the operating system on all nodes of a cluster.
type Updates struct {
	// Security and Other count the updates on the node that has the most. Security includes those that are held back as suspect.
	Security, Other int
	// Names contains some packages with security updates.
	Names []string
	// These fields name nodes.
	Insecure, Held, Reboot, RebootUnknown, Unsupported []string
	// Unknown contains a clause for each node whose updates aren't known.
	Unknown []string
	// At is when the oldest part was read.
	At time.Time

	// Installable is Security without the suspect updates.
	Installable int `json:"-"`
	// Unread counts the other updates whose changelogs aren't known, on the node that has the most.
	Unread int `json:"-"`
	// Unsorted names the archives without a security suite from which updates are waiting.
	Unsorted []string `json:"-"`
	// items contains the reboots and the security updates that the machines need.
	items openitem.List
}

// Updates sums up the operating system's waiting updates and reboots on all nodes. It combines what alsbot last read from the nodes
// with their open items, which record what each machine still needs.
func (c Cluster) Updates() Updates {
	u := c.lastUpdates()
	u.items = c.OpenItems().Where(func(item machine.ShownItem) bool {
		isInstallable := item.Kind == machine.Updates && !item.ByHand // The nodes with updates that are held back are in u.Held.
		return item.Kind == machine.NeedsReboot || isInstallable
	})

	// The open items, and not the reading, decide which nodes need a reboot or security updates.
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
		if item.Count == 0 { // An earlier version of alsbot kept only the names.
			u.Installable = max(u.Installable, len(item.Subjects))
		}
		u.items.Items[i].Count = max(u.Installable, len(u.Names))
	}

	u.Security = max(u.Security, u.Installable)
	return u
}

// nodesWith returns the nodes that have an open item of a kind.
func (u Updates) nodesWith(kind machine.Kind) []string {
	return u.items.Where(func(item machine.ShownItem) bool { return item.Kind == kind }).Nodes()
}

// lastUpdates sums up the operating system's waiting updates, as alsbot last read them from the nodes. It is zero if it never did.
func (c Cluster) lastUpdates() (u Updates) {
	if c.OS == nil || c.OS.Data.OS == nil {
		return u
	}

	reading := c.OS.Data.OS
	u.At = reading.At
	isUnread := map[string]bool{}
	for _, host := range c.Hosts {
		isUnread[host] = true
	}

	for _, node := range reading.Nodes {
		if c.suspectsAreJudged { // The forecast already reports the updates with which a host failed, so they don't count here.
			node.Security -= node.SuspectSecurity
			node.SuspectSecurity = 0
		}
		if !c.IsHosts() || isUnread[node.Node] { // A plain host counts once, and only while it is in the config.
			u.add(node)
		}
		delete(isUnread, node.Node)
	}

	for _, host := range c.Hosts {
		if isUnread[host] {
			u.Unknown = append(u.Unknown, host+" hasn't been read")
		}
	}

	if reading.Partial && !c.IsHosts() {
		u.Unknown = append(u.Unknown, "only some nodes have been read")
	}

	slices.Sort(u.Names)
	u.Names = slices.Compact(u.Names)
	return u
}

// add adds the waiting updates of one node to the cluster's summary. Each count is that of the node that has the most.
// If the node's updates are unknown, it adds the reason instead of most figures.
func (u *Updates) add(node model.OSNode) {
	listIf := func(nodes *[]string, applies bool) {
		if applies {
			*nodes = append(*nodes, node.Node)
		}
	}

	if node.SuspectSecurity > 0 { // Updates with which a host failed still count as missing, even if this node couldn't be read.
		u.Security = max(u.Security, node.Security)
		node = node.WithSuspectsHeld()
	}

	listIf(&u.Unsupported, node.Unsupported)
	listIf(&u.Reboot, node.Reboot == model.RebootNeeded)
	if node.Unknown != "" {
		reason := strings.TrimSuffix(printed.Printable(node.Unknown, maxReason), ".")
		if !strings.HasPrefix(reason, node.Node+" ") {
			reason = node.Node + ": " + reason
		}
		u.Unknown = append(u.Unknown, reason)
		return
	}

	// alsbot couldn't tell whether services still need a restart after an update.
	if node.OldCodeUnknown != "" {
		u.Unknown = append(u.Unknown, node.Node+" may run old code: "+node.OldCodeUnknown)
	}
	if len(node.Unrefreshed) > 0 {
		u.Unknown = append(u.Unknown, node.Node+" couldn't refresh "+prose.UpToThree(node.Unrefreshed))
	}

	u.Unsorted = prose.Unique(append(u.Unsorted, node.Unsorted...))
	listIf(&u.Insecure, node.Security > 0)
	listIf(&u.Held, node.HeldSecurity > 0)
	listIf(&u.RebootUnknown, node.Reboot == model.RebootUnknown)
	u.Installable = max(u.Installable, node.Security)
	u.Other = max(u.Other, node.Other)
	u.Unread = max(u.Unread, node.Unread)
	u.Names = append(u.Names, node.Names...)
}

// facts returns what the list of problems needs to know of the updates.
func (u Updates) facts() problem.OS {
	return problem.OS{Items: u.items, Unsupported: u.Unsupported, Held: u.Held}
}

// String describes the waiting updates and reboots in one clause, such as "no security updates waiting; 3 other updates".
func (u Updates) String() string {
	clauses := u.facts().Clauses()
	// These apt archives have no security suite, so their updates can't be told apart.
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

// WhyOSIsStale says why the stored list of the operating system's updates may be out of date or incomplete. It is "" if it is current.
func (c Cluster) WhyOSIsStale(now time.Time) string {
	if why := c.whyStale(c.OS, readOS, PatchesFresh, now); why != "" {
		return why
	}

	updates := c.Updates()
	if now.Sub(updates.At) > PatchesFresh {
		return olderThan(PatchesFresh)
	}
	return prose.FirstNames(updates.Unknown, len(updates.Unknown), 1, "")
}
