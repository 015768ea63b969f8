package app

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file predicts which schedules will fail because of what `check --connect` found. If that is uncertain, it names no schedule.

// faultCause is something that schedules need, and that a node lacks.
type faultCause int

const (
	noCore      faultCause = iota // The core of an ALS cluster doesn't answer.
	noContact                     // alsbot can't log in.
	noSudo                        // sudo is missing, or asks for a password.
	noApt                         // The host isn't Debian or Ubuntu.
	noSource                      // A source of a plain host can't be backed up.
	noDirectory                   // An export can't write to backup.directory.
)

// fault is a result that may make schedules fail.
type fault struct {
	Checked
	cause faultCause
	nodes []string
}

// addFault keeps a result that may make schedules fail, such as a missing sudo on some nodes. reportFaults prints it later, because
// whether a rolling patch or reboot fails depends on the faults of all its nodes. A node that doesn't answer makes the check fail,
// and other causes are warnings.
func (c *checker) addFault(cause faultCause, what, text string, nodes ...string) {
	result := "warn"
	if cause == noCore || cause == noContact {
		result = "bad"
		c.passed = false
	}
	c.faults = append(c.faults, fault{Checked{Result: result, What: what, Text: text}, cause, nodes})
}

// findingText returns the text of a finding, followed by its fix.
func findingText(f model.Finding) string { return strings.TrimSpace(f.Text + ". " + f.Fix.Text) }

// willFail returns the beginning of a sentence which says that the named schedules will fail. names must not be empty.
func willFail(names []string) string {
	text := "Schedule " + names[0] + " will fail"
	if len(names) > 1 {
		text += ", and so will " + prose.Series(names[1:])
	}
	return text
}

// reportFaults prints each collected fault of a cluster once, such as a host without sudo. If schedules will fail because of the fault,
// its text begins with their names: "Schedule nightly will fail: …". cl is the cluster's config, and cluster is what the check found.
func (c *checker) reportFaults(cfg *config.Config, cl config.Cluster, cluster model.Cluster) {
	schedules := knownSchedulesOf(cfg, cl, cluster)
	for i := range schedules {
		schedules[i].applyFaults(c.faults)
	}

	for _, f := range c.faults {
		var failing []string
		for _, s := range schedules {
			if s.fails && len(s.nodesBlockedBy(f)) > 0 {
				failing = append(failing, s.Name)
			}
		}
		if len(failing) > 0 {
			f.Text = willFail(failing) + ": " + f.Text
		}
		c.emit(f.Checked)
	}

	c.warnAboutDependentSchedules(cl, schedules)
}

// warnAboutDependentSchedules warns about each schedule that would work, but needs a backup that an earlier schedule fails to take.
// For example, a patch needs the backup that is scheduled for the same time. schedules is in the order in which they run.
func (c *checker) warnAboutDependentSchedules(cl config.Cluster, schedules []knownSchedule) {
	for i, s := range schedules {
		blockerIndex := slices.IndexFunc(schedules[:i], s.isStoppedBy)
		if blockerIndex < 0 || s.fails {
			continue
		}

		blocker := schedules[blockerIndex]
		where := "@" + cl.Name
		if cl.IsHosts() {
			where = prose.NameOrCount(s.ownNodesAmong(blocker.blocked), "host")
		}
		c.report("warn", "@"+cl.Name, "%s whenever it has work on %s: it needs the backup that schedule %s takes just before it. "+
			"Fix that backup", willFail([]string{s.Name}), where, blocker.Name)
	}
}

// knownSchedule is a schedule of a built-in command whose needs are known.
type knownSchedule struct {
	configured.Schedule
	nodes    []string // nodes are the nodes that the schedule works on.
	budget   int      // The command can leave nodes out, if their number is less than budget.
	hasHooks bool     // A hook runs first, and may create a path or mount a directory.

	// applyFaults sets the following fields.
	blocked []string // blocked are the nodes that lack something which the command needs.
	skipped []string // skipped are the nodes that are down, and that the command leaves out in any case.
	fails   bool
}

const patchInstall = "patch install"

// knownSchedulesOf returns those schedules of a cluster whose failure can be predicted, because they run a built-in command such as
// a backup or `os patch`. Each comes with the nodes that it works on. They are in the order of the config, which is also
// the order in which they run if they are due at the same time.
func knownSchedulesOf(cfg *config.Config, cl config.Cluster, cluster model.Cluster) (schedules []knownSchedule) {
	operations := []string{backup.ExportCluster.Name, backup.ExportNode.Name, patchInstall, "patch status"}
	if cl.IsHosts() {
		operations = []string{archives.TakeSources, stacks.Update.Name, stacks.Status.Name}
	}
	operations = append(operations, osupdates.Patch.Name, osupdates.Reboot.Name, osupdates.Status.Name)

	for _, s := range configured.Schedules(cfg, cl, operations...) {
		// With a budget of 1, a single unusable node makes the schedule fail. A roll may tolerate more.
		known := knownSchedule{Schedule: s, budget: 1}
		known.hasHooks = slices.ContainsFunc(cfg.Hooks, func(h config.Hook) bool {
			return known.runsAnyOf(h.Around) && h.AppliesTo(cl.Name) && len(h.Before) > 0
		})

		switch {
		case known.runsAnyOf(archives.TakeSources):
			known.nodes, _ = hostbackup.HostsWithSources(s.Request, cluster) // An invalid choice of hosts gives no nodes.
		case known.isExport():
			known.nodes = []string{archives.ExportNode(s.Request, cluster)}
		case known.isRoll(), known.runsAnyOf(osupdates.Status.Name, stacks.Status.Name):
			choice, _ := roll.Choose(s.Request, cluster)
			known.nodes = choice.Nodes
		}
		if known.isRoll() {
			known.budget = cl.Budget()
		}
		if known.runsAnyOf(stacks.Status.Name) { // It succeeds if it can read any host.
			known.budget = len(known.nodes)
		}

		schedules = append(schedules, known)
	}

	return schedules
}

// runsAnyOf reports whether the schedule's command is one of the operations.
func (s knownSchedule) runsAnyOf(operations ...string) bool {
	return slices.Contains(operations, s.Request.Operation)
}

func (s knownSchedule) isExport() bool {
	return s.runsAnyOf(backup.ExportCluster.Name, backup.ExportNode.Name)
}

func (s knownSchedule) isRoll() bool {
	return s.runsAnyOf(osupdates.Patch.Name, osupdates.Reboot.Name, stacks.Update.Name)
}

// ownNodesAmong returns those of the given nodes that the schedule works on.
func (s knownSchedule) ownNodesAmong(nodes []string) []string {
	var ownNodes []string
	for _, node := range nodes {
		if slices.Contains(s.nodes, node) {
			ownNodes = append(ownNodes, node)
		}
	}
	return ownNodes
}

// nodesBlockedBy returns the nodes on which a fault, such as a missing sudo, prevents the schedule's work. It returns nil if the
// schedule's command doesn't need what is missing. A roll is a patch, a reboot or an update of stacks. An export is a backup of ALS.
func (s knownSchedule) nodesBlockedBy(f fault) []string {
	var matters bool
	switch f.cause {
	case noContact:
		matters = !s.isRoll() || s.Ask == 0 // With `ask`, a roll requests approval without the hosts that are down.
	case noSudo:
		matters = !s.isExport()
	case noApt:
		matters = s.runsAnyOf(osupdates.Patch.Name, osupdates.Reboot.Name, osupdates.Status.Name)
	case noSource:
		// A hook runs before the backup, and may create the missing path or mount the missing directory.
		matters = s.runsAnyOf(archives.TakeSources) && !s.hasHooks
	case noDirectory:
		usesDefaultDirectory := len(s.Request.Args) == 0
		matters = s.isExport() && usesDefaultDirectory && !s.hasHooks
	default: // Without the core, the main node of an ALS cluster, nothing can be planned.
		return f.nodes
	}

	if !matters {
		return nil
	}
	return s.ownNodesAmong(f.nodes)
}

// applyFaults predicts from faults, such as a host without sudo, whether the schedule will fail. It also records the nodes on which
// the command can't work (blocked), and the nodes that are down but don't hinder it (skipped).
func (s *knownSchedule) applyFaults(faults []fault) {
	for _, f := range faults {
		blocked := s.nodesBlockedBy(f)
		s.blocked = append(s.blocked, blocked...)
		if f.cause == noContact && len(blocked) == 0 {
			s.skipped = append(s.skipped, f.nodes...)
		}
	}

	s.blocked = prose.Unique(s.blocked)
	s.fails = s.cannotLeaveOut(s.blocked)
}

// cannotLeaveOut reports whether the schedule fails if it can't work on these nodes. It does if they are all of its nodes, or if their
// number reaches s.budget. For a rolling patch or reboot, that is the rule of roll.Choice.Fit.
func (s knownSchedule) cannotLeaveOut(nodes []string) bool {
	n := len(prose.Unique(nodes))
	return n > 0 && n >= min(s.budget, len(s.nodes))
}

// isStoppedBy reports whether alsbot will refuse the schedule's next run for lack of a backup. That happens if the schedule earlier is
// due at the same time, and fails to take the backup that the run needs.
func (s knownSchedule) isStoppedBy(earlier knownSchedule) bool {
	if !earlier.fails || !s.needsBackupOf(earlier) {
		return false
	}

	next := s.nextTime(time.Now())
	if next.IsZero() {
		return false
	}
	// The search begins a second before next, so that it can find next itself.
	return earlier.nextTime(next.Add(-time.Second)).Equal(next)
}

// needsBackupOf reports whether the schedule can't run without the backup that the failing schedule should take. Only a patch or a
// reboot needs a backup first. On ALS that is an export, and on plain hosts it is a backup of each host's data.
func (s knownSchedule) needsBackupOf(failing knownSchedule) bool {
	changesNodes := s.isRoll() || s.runsAnyOf(patchInstall)
	if !changesNodes {
		return false
	}
	if failing.isExport() {
		return true
	}
	if !failing.runsAnyOf(archives.TakeSources) {
		return false
	}

	// A rolling patch or reboot of plain hosts can leave out some hosts that have no backup. Hosts that it skips anyway don't count.
	var withoutBackup []string
	for _, node := range s.ownNodesAmong(failing.blocked) {
		if !slices.Contains(s.skipped, node) {
			withoutBackup = append(withoutBackup, node)
		}
	}
	return len(withoutBackup) > 0 && s.cannotLeaveOut(append(withoutBackup, s.blocked...))
}

// nextTime returns the schedule's first time after the given time. It returns the zero time if the cron expression is invalid.
func (s knownSchedule) nextTime(after time.Time) time.Time {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	if err != nil {
		return time.Time{}
	}
	return times.Next(after)
}
