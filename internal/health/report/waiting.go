package report

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file finds the fix that has waited longest on a cluster.

// Wait is a fix that doesn't run yet. The zero value means that none is known.
type Wait struct {
	// Name is a source package, or one of kato's patches.
	Name  string
	Since time.Time
	// State says what the fix waits for, unless that is its installation.
	State string

	nodes []string // nodes has those on which the fix has waited that long. It is empty for one of kato's patches.
	noun  string   // noun is what the cluster calls its nodes.
	mild  bool     // mild is true for a patch that can wait.
	do    model.Typed
}

// Age returns how long the fix has waited; 0 if there is none.
func (w Wait) Age(now time.Time) time.Duration {
	if w.Name == "" {
		return 0
	}
	return max(now.Sub(w.Since), 0)
}

// Words says in a clause how long the fix has waited. It is "" if there is none, and during its first day.
func (w Wait) Words(now time.Time) string {
	days := machine.Fix{Since: w.Since}.Days(now)
	if w.Name == "" || days == 0 {
		return ""
	}
	text := w.Name + " has waited " + machine.DaysInWords(days) + w.State
	if len(w.nodes) > 0 {
		text += " on " + prose.NameOrCount(w.nodes, w.noun)
	}
	return text
}

// Lead returns the beginning of a cluster's line in the daily report's details.
func (w Wait) Lead(now time.Time) string {
	if words := w.Words(now); words != "" {
		return words + " · "
	}
	return ""
}

// OldestFix returns the security fix that has waited longest on plain hosts, or the patch that has on ALS. An urgent patch goes
// before one that can wait.
func (c Cluster) OldestFix() (oldest Wait) {
	if c.IsHosts() {
		return c.OldestUpdate()
	}

	count := c.Patches.patches()
	if count == nil {
		return oldest
	}

	for _, name := range count.Names {
		since, known := c.PatchesSince[name]
		one := Wait{Name: name, Since: since, mild: slices.Contains(count.Mild, name) || count.Urgent == 0,
			do: model.Typed("patch status @" + c.Name)}
		if known && (oldest.Name == "" || oldest.mild && !one.mild || oldest.mild == one.mild && since.Before(oldest.Since)) {
			oldest = one
		}
	}

	return oldest
}

// OldestUpdate returns the security fix of the operating system that has waited longest.
func (c Cluster) OldestUpdate() Wait {
	var oldest machine.ShownItem
	for _, item := range c.Items {
		if item.Oldest != nil && (oldest.Oldest == nil || item.Oldest.Since.Before(oldest.Oldest.Since)) {
			oldest = item
		}
	}

	fix := oldest.Oldest
	if fix == nil {
		return Wait{}
	}

	w := Wait{Name: fix.Source, Since: fix.Since, noun: "node", do: model.Typed(oldest.Next)}
	if c.IsHosts() {
		w.noun = "host"
	}

	switch {
	case fix.Installed:
		w.State = " to run"
	case fix.Held:
		w.State = ", held back,"
		w.do = model.Typed(readOS + " @" + c.Name)
	}

	for _, item := range c.Items {
		// Without a changelog's date, each node has the time of its own reading.
		if same := item.Oldest; same != nil && same.Source == fix.Source && same.Since.Sub(fix.Since) < time.Hour {
			w.nodes = append(w.nodes, model.NodeName(item.Node))
		}
	}

	w.nodes = prose.Unique(w.nodes)
	return w
}

// waitingSources returns the source packages of the security updates that `os patch` would install, the longest waiting first.
func waitingSources(machines machine.Cluster, hosts []string) (sources []string) {
	var fixes []machine.Fix
	for _, host := range hosts {
		fixes = append(fixes, machines[host].Left.Fixes...)
	}

	slices.SortStableFunc(fixes, func(a, b machine.Fix) int { return a.Since.Compare(b.Since) })
	for _, fix := range fixes {
		if !fix.Held && !fix.Installed {
			sources = append(sources, fix.Source)
		}
	}

	return prose.Unique(sources)
}

// lateFix words the fix that has waited beyond os.max_age. It returns nil if there is none.
func (c Cluster) lateFix(now time.Time) *problem.Words {
	w := c.OldestFix()
	if c.MaxFixAge == 0 || w.mild || w.Age(now) <= c.MaxFixAge {
		return nil
	}

	text := w.Words(now)
	if text == "" { // The limit is shorter than a day.
		text = w.Name + " has waited " + prose.Duration(w.Age(now).Truncate(time.Hour))
	}

	late := &problem.Words{Text: text + ", the limit is " + prose.Age(now, now.Add(-c.MaxFixAge)), Brief: w.Words(now), Next: w.do,
		Critical: true, Late: true}
	if w.State == "" && late.Brief != "" { // The line of the patches names the fix.
		late.Brief = "a fix has waited " + machine.DaysInWords(machine.Fix{Since: w.Since}.Days(now))
		late.IsAboutUpdates = true
	}

	return late
}

// patchesSince returns since when alsbot has seen each of kato's patches missing on a cluster, or on some of its nodes.
func patchesSince(tx store.Tx, cluster string) (since map[string]time.Time, err error) {
	inv, err := readInventory(tx, cluster, ofPatches)
	for _, e := range inv.Entries {
		if !e.Missing && !e.Partly {
			continue
		}
		if since == nil {
			since = map[string]time.Time{}
		}
		since[e.Name] = e.Since
	}

	return since, err
}

// ReadsWaitingUpdates reports whether a read warns of nothing but the updates or patches that the list of problems has.
func ReadsWaitingUpdates(req model.Request, in config.Cluster, v model.Verdict) bool {
	readsAllUpdates := req.Operation == osupdates.Status.Name && in.IsHosts() && len(req.Args) == 0
	isRead := req.Definition == "" && (readsAllUpdates || req.Operation == alspatch.Status.Name)
	return isRead && v.Concern && len(v.Warnings) == 0
}
