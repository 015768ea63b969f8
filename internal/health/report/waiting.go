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
	// State says what the fix waits for, as words that follow its age. It is "" if the fix waits for its installation.
	State string

	nodes    []string // nodes contains those on which the fix has waited that long. It is empty for one of kato's patches.
	noun     string   // noun is what the cluster calls its nodes.
	mild     bool     // mild is true for a patch that can wait.
	nextStep model.Typed
}

// Age returns how long the fix has waited; 0 if there is none.
func (w Wait) Age(now time.Time) time.Duration {
	if w.Name == "" {
		return 0
	}
	return max(now.Sub(w.Since), 0)
}

// Words says how long a security fix has waited, as in "curl has waited 3 days on web1".
// It is "" if there is no fix, and during its first day.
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

// Lead returns the result of Words with a separator, as the beginning of a cluster's line in the daily report's details, or "".
func (w Wait) Lead(now time.Time) string {
	if words := w.Words(now); words != "" {
		return words + " · "
	}
	return ""
}

// OldestFix returns the security fix that has waited longest on plain hosts, or the patch that has waited longest on ALS.
// An urgent patch goes before one that can wait.
func (c Cluster) OldestFix() (oldest Wait) {
	if c.IsHosts() {
		return c.OldestUpdate()
	}

	patches := c.Patches.patches()
	if patches == nil {
		return Wait{}
	}

	for _, name := range patches.Names {
		since, ok := c.PatchesSince[name]
		if !ok {
			continue
		}

		patch := Wait{
			Name:     name,
			Since:    since,
			mild:     slices.Contains(patches.Mild, name) || patches.Urgent == 0,
			nextStep: model.Typed("patch status @" + c.Name),
		}
		if oldest.Name == "" || patch.goesBefore(oldest) {
			oldest = patch
		}
	}

	return oldest
}

// goesBefore reports whether a patch matters more than another: it is urgent and the other isn't, or else it has waited longer.
func (w Wait) goesBefore(other Wait) bool {
	if w.mild != other.mild {
		return other.mild
	}
	return w.Since.Before(other.Since)
}

// OldestUpdate returns the security fix of the operating system that has waited longest, or the zero value if none waits.
func (c Cluster) OldestUpdate() Wait {
	var fix *machine.Fix
	var nextStep model.Typed
	for _, item := range c.Items {
		if item.Oldest == nil {
			continue
		}
		if fix == nil || item.Oldest.Since.Before(fix.Since) {
			fix, nextStep = item.Oldest, model.Typed(item.Next)
		}
	}
	if fix == nil {
		return Wait{}
	}

	wait := Wait{Name: fix.Source, Since: fix.Since, nodes: c.nodesWaitingFor(*fix), noun: "node", nextStep: nextStep}
	if c.IsHosts() {
		wait.noun = "host"
	}

	switch {
	// The fix is installed, and takes effect only after a restart or a reboot.
	case fix.Installed:
		wait.State = " to run"
	case fix.Held:
		wait.State = ", held back,"
		wait.nextStep = model.Typed(readOS + " @" + c.Name)
	}
	return wait
}

// nodesWaitingFor returns the nodes whose oldest security fix is the given one, and has waited as long to within an hour.
// The times differ a little: if the changelog gives no date, the wait begins when alsbot first saw the update on each node.
func (c Cluster) nodesWaitingFor(fix machine.Fix) (nodes []string) {
	for _, item := range c.Items {
		isSamePackage := item.Oldest != nil && item.Oldest.Source == fix.Source
		if isSamePackage && item.Oldest.Since.Sub(fix.Since) < time.Hour {
			nodes = append(nodes, model.NodeName(item.Node))
		}
	}
	return prose.Unique(nodes)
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

// lateFix describes the oldest security fix or urgent patch, if it has waited beyond os.max_age. Otherwise it returns nil.
func (c Cluster) lateFix(now time.Time) *problem.Words {
	fix := c.OldestFix()
	// A mild patch isn't urgent, and may wait for any time.
	hasLimit := c.MaxFixAge != 0 && !fix.mild
	if !hasLimit || fix.Age(now) <= c.MaxFixAge {
		return nil
	}

	text := fix.Words(now)
	if text == "" { // The limit is shorter than a day.
		text = fix.Name + " has waited " + prose.Duration(fix.Age(now).Truncate(time.Hour))
	}

	late := &problem.Words{
		Text:     text + ", the limit is " + prose.Age(now, now.Add(-c.MaxFixAge)),
		Brief:    fix.Words(now),
		Next:     fix.nextStep,
		Critical: true,
		Late:     true,
	}
	// An empty State means that the fix waits for its installation, and isn't held back or waiting for a restart.
	if fix.State == "" && late.Brief != "" { // The daily report's line about patches names the fix, so the brief text needn't.
		late.Brief = "a fix has waited " + machine.DaysInWords(machine.Fix{Since: fix.Since}.Days(now))
		late.IsAboutUpdates = true
	}

	return late
}

// patchesSince returns since when alsbot has seen each of kato's patches missing on a cluster, or on some of its nodes.
// The map is nil if no patch is missing.
func patchesSince(tx store.Tx, cluster string) (since map[string]time.Time, err error) {
	inv, err := readInventory(tx, cluster, ofPatches)
	if err != nil {
		return nil, err
	}

	for _, e := range inv.Entries {
		if !e.Missing && !e.Partly {
			continue
		}
		if since == nil {
			since = map[string]time.Time{}
		}
		since[e.Name] = e.Since
	}

	return since, nil
}

// ReadsWaitingUpdates reports whether a run only listed all waiting updates or patches, as `os status` does, and warned only of those.
// The cluster's list of problems then already contains all that the run's verdict warns of.
func ReadsWaitingUpdates(req model.Request, in config.Cluster, v model.Verdict) bool {
	isProcedure := req.Definition != ""
	if isProcedure {
		return false
	}

	readsAllUpdates := req.Operation == osupdates.Status.Name && in.IsHosts() && len(req.Args) == 0
	readsWaiting := readsAllUpdates || req.Operation == alspatch.Status.Name
	return readsWaiting && v.Concern && len(v.Warnings) == 0
}
