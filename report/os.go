package report

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/openitem"
	"alsbot/internal/model"
	"alsbot/internal/records/pieces"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/runs"
	"alsbot/store"
)

// This file keeps the last reading of the operating system's updates, and puts it into words.

const subjectOS model.Subject = "os"

const (
	readOS = "os status"
	// maxReason is how many characters a screen shows of why a node's updates are unknown.
	maxReason = 160
	// inRecords is the text of a stored reading for which Reading.InRecords is true.
	inRecords = "in records"
)

// RecordOS is the EndHook that records what a run has read of the operating system's updates. A reading of some nodes replaces
// only those. The whole then keeps the age of its oldest part.
func RecordOS(tx store.Tx, r *runs.Run) error {
	if r.Verdict == nil || r.Verdict.Data.OS == nil || len(r.Verdict.Data.OS.Nodes) == 0 {
		return nil
	}
	key := r.Request.Cluster + "/" + string(subjectOS)
	seen := *r.Verdict.Data.OS
	at := cmp.Or(seen.At, r.Ended)
	if r.Effect == model.Read {
		at = cmp.Or(seen.At, began(*r))
	}
	seen.At = at
	stored := runs.Run{ID: r.ID, Effect: model.Read, Asked: at, Started: at, Text: inRecords}
	last, err := lastOS(tx, r.Request.Cluster)
	switch {
	case err != nil:
		return err
	case last != nil && last.At.After(at):
		return nil
	case last != nil && seen.Partial:
		seen = withNodes(*last.Data.OS, seen)
		if !last.InRecords {
			stored.Text = ""
		}
	}
	stored.Cluster = model.Cluster{Changed: r.Cluster.Changed, Core: r.Cluster.Core}
	stored.Verdict = &model.Verdict{Data: model.Data{OS: &seen}}
	if len(seen.Nodes) <= model.FewHosts {
		return errors.Join(lastReadings.Put(tx, key, stored), manyNodes.Delete(tx, key))
	}
	nodes := seen.Nodes
	seen.Nodes = nil
	return errors.Join(lastReadings.Put(tx, key, stored), manyNodes.Put(tx, key, nodes))
}

// manyNodes has the nodes of a reading of the operating system, if they are too many for its record. That record has none then.
// The key is that of the reading.
var manyNodes = pieces.Bucket[[]model.OSNode]{Name: "looks.hosts"}

// withNodes returns an earlier reading with the nodes of a newer one.
func withNodes(earlier, newer model.OSReading) model.OSReading {
	earlier.Nodes = slices.Clone(earlier.Nodes)
	for _, n := range newer.Nodes {
		if i := slices.IndexFunc(earlier.Nodes, func(old model.OSNode) bool { return old.Node == n.Node }); i >= 0 {
			earlier.Nodes[i] = n
		} else {
			earlier.Nodes = append(earlier.Nodes, n)
		}
	}
	if len(earlier.Nodes) == len(newer.Nodes) {
		earlier.At = newer.At
	}
	return earlier
}

// lastOS returns the recorded reading of a cluster, however old, or nil. It ignores one that a wrong clock has dated in the future.
func lastOS(tx store.Tx, cluster string) (*Reading, error) {
	key := cluster + "/" + string(subjectOS)
	r, ok, err := lastReadings.Get(tx, key)
	core, unknown := runs.Core(tx, cluster)
	if !ok || r.Verdict == nil || r.Verdict.Data.OS == nil || !runs.SameCore(r.Cluster.Core, core) ||
		r.Started.After(time.Now().Add(time.Minute)) {
		return nil, errors.Join(err, unknown)
	}
	if seen := r.Verdict.Data.OS; len(seen.Nodes) == 0 {
		if seen.Nodes, err = manyNodes.Get(tx, key); err != nil {
			return nil, err
		}
	}
	reading := Reading{Run: r.ID, At: r.Started, Data: r.Verdict.Data, InRecords: r.Text == inRecords, lastChange: r.Cluster.Changed}
	return &reading, errors.Join(err, unknown)
}

// changesOS reports whether a run has begun to install updates of the operating system, or to reboot for them.
func changesOS(r runs.Run) bool {
	return r.Effect != model.Read && !r.Started.IsZero() && strings.HasPrefix(r.Request.Operation, "os ")
}

// Updates is what the last reading says of the operating system on all nodes of a cluster.
type Updates struct {
	// Security and Other count the updates on the node that has the most.
	Security, Other int
	// Names has some packages with security updates.
	Names []string
	// These fields name nodes.
	Insecure, Held, Reboot, RebootUnknown, Unsupported []string
	// Unknown has a clause for each node whose updates aren't known.
	Unknown []string
	// At is when the oldest part was read.
	At time.Time

	// unread counts the other updates whose changelogs aren't known, on the node that has the most.
	unread int
	// unsorted names the archives without a security suite from which updates are waiting.
	unsorted []string
	// items has the reboots and the security updates that the machines need.
	items openitem.List
}

// Updates sums up the last reading of the operating system, and the machines' open items about it.
func (c Cluster) Updates() Updates {
	u := c.lastUpdates()
	u.items = c.items().Where(func(item machine.Shown) bool {
		heldBack := item.Kind == machine.Updates && item.ByHand // Held has those nodes.
		return item.Kind == machine.NeedsReboot || item.Kind == machine.Updates && !heldBack
	})
	if c.OS != nil && !c.OS.InRecords {
		u.adopt(machine.NeedsReboot, u.Reboot)
		u.adopt(machine.Updates, u.Insecure)
	}
	u.Reboot = u.nodesWith(machine.NeedsReboot)
	u.Insecure = u.nodesWith(machine.Updates)
	if len(u.Insecure) == 0 {
		u.Security = 0
		u.Names = nil
	}
	for i, item := range u.items.Items {
		if item.Kind != machine.Updates {
			continue
		}
		if item.Count == 0 { // The updates were read under another name of the machine.
			u.Security = max(u.Security, len(item.Subjects))
		}
		u.items.Items[i].Count = max(u.Security, len(u.Names))
	}
	return u
}

func (u Updates) nodesWith(kind machine.Kind) []string {
	return u.items.Where(func(item machine.Shown) bool { return item.Kind == kind }).Nodes()
}

// adopt adds an item for each node that has a need according to a reading of an earlier alsbot, which kept no records of machines.
func (u *Updates) adopt(kind machine.Kind, nodes []string) {
	recorded := u.nodesWith(kind)
	for _, node := range nodes {
		if !slices.Contains(recorded, node) {
			u.items.Items = append(u.items.Items, machine.Shown{Node: node, Item: machine.Item{Kind: kind, Since: u.At}})
		}
	}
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
	u.unsorted = prose.Unique(append(u.unsorted, n.Unsorted...))
	note(&u.Insecure, n.Security > 0)
	note(&u.Held, n.HeldSecurity > 0)
	note(&u.RebootUnknown, n.Reboot == model.RebootUnknown)
	u.Security = max(u.Security, n.Security)
	u.Other = max(u.Other, n.Other)
	u.unread = max(u.unread, n.Unread)
	u.Names = append(u.Names, n.Names...)
}

// concerns returns what is wrong with the operating system of a cluster, the worst first.
func (u Updates) concerns() (list concerns) {
	on := func(nodes []string) string { return named(nodes, len(nodes), maxNames, ", ") }
	status := readOS + " @" + u.items.Cluster
	list = itemConcerns(u.items, machine.Updates, Patches)
	for i := range list {
		list[i].Critical = true
	}
	if len(u.Unsupported) > 0 {
		list.add(Patches, status, "the release on %s is no longer supported", on(u.Unsupported)).Critical = true
	}
	if len(u.Held) > 0 {
		list.add(Patches, status, "security updates are held back on %s", on(u.Held))
	}
	if len(u.unsorted) > 0 {
		list.add(Patches, status, "updates from %s are waiting, and may be security updates", prose.UpToThree(u.unsorted))
	}
	return append(list, itemConcerns(u.items, machine.NeedsReboot, Patches)...)
}

// String says all that the reading has found, as a clause without its age.
func (u Updates) String() string {
	var clauses []string
	for _, w := range u.concerns() {
		clauses = append(clauses, w.Text)
	}
	if len(u.Unknown) > 0 {
		clauses = append(clauses, "updates unknown ("+named(u.Unknown, len(u.Unknown), 1, "")+")")
	}
	if len(clauses) == 0 {
		clauses = append(clauses, "no security updates waiting")
	}
	if u.unread > 0 {
		clauses = append(clauses, prose.Count(u.Other, "other update")+", "+prose.Count(u.unread, "changelog")+" not read")
	} else if u.Other > 0 {
		clauses = append(clauses, prose.Count(u.Other, "other update"))
	}
	if n := len(u.RebootUnknown); n > 0 {
		clauses = append(clauses, named(u.RebootUnknown, n, maxNames, ", ")+" may need a reboot")
	}
	return strings.Join(clauses, "; ")
}

// osDoubt says why the last reading may not describe the operating system now; "" if it does.
func (c Cluster) osDoubt(now time.Time) string {
	if why := c.doubt(c.OS, readOS, PatchesFresh, now); why != "" {
		return why
	}
	u := c.Updates()
	if now.Sub(u.At) > PatchesFresh {
		return olderThan(PatchesFresh)
	}
	return named(u.Unknown, len(u.Unknown), 1, "")
}

// osWords returns the last reading with its age, for the daily report; "" if there is none.
func (c Cluster) osWords(now time.Time) string {
	if c.OS == nil {
		return ""
	}
	u := c.Updates()
	after := ""
	if c.OS.Since != "" { // That run may have changed the nodes after the reading.
		after = ", before run " + c.OS.Since
	}
	return fmt.Sprintf("%s (read %s ago%s)", u, prose.Age(now, u.At), after)
}
