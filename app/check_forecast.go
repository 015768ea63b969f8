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
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file says which schedules will fail because of what `check --connect` has found. If in doubt, it names no schedule.

// lack is something that schedules need, and that a node doesn't have.
type lack int

const (
	noCore      lack = iota // The core of an ALS cluster doesn't answer.
	noContact               // alsbot can't log in.
	noSudo                  // sudo is missing, or asks for a password.
	noApt                   // The host isn't Debian or Ubuntu.
	noSource                // A source of a plain host can't be backed up.
	noDirectory             // An export can't write to backup.directory.
)

// fault is a result that may make schedules fail.
type fault struct {
	Checked
	lack  lack
	nodes []string
}

// lacks keeps a result for forecast, which reports it. Whether a roll fails depends on the faults of all its nodes.
func (c *checker) lacks(l lack, what, text string, nodes ...string) {
	result := "warn"
	if l == noCore || l == noContact {
		result = "bad"
		c.good = false
	}
	c.faults = append(c.faults, fault{Checked{Result: result, What: what, Text: text}, l, nodes})
}

func findingText(f model.Finding) string { return strings.TrimSpace(f.Text + ". " + f.Fix.Text) }

// willFail returns the first words of a line about some schedules with a common cause.
func willFail(names []string) string {
	text := "Schedule " + names[0] + " will fail"
	if len(names) > 1 {
		text += ", and so will " + prose.Series(names[1:])
	}
	return text
}

// forecast reports each fault of a cluster once, after the names of the schedules that it makes fail.
func (c *checker) forecast(cfg *config.Config, in config.Cluster, cluster model.Cluster) {
	routines := knownSchedulesOf(cfg, in, cluster)
	for i := range routines {
		routines[i].judge(c.faults)
	}

	for _, f := range c.faults {
		var names []string
		for _, r := range routines {
			if r.fails && len(r.harmedBy(f)) > 0 {
				names = append(names, r.Name)
			}
		}
		if len(names) > 0 {
			f.Text = willFail(names) + ": " + f.Text
		}
		c.print(f.Checked)
	}

	for i, r := range routines {
		if at := slices.IndexFunc(routines[:i], r.isStoppedBy); at >= 0 && !r.fails {
			where := "@" + in.Name
			if in.IsHosts() {
				where = prose.NameOrCount(r.among(routines[at].unfit), "host")
			}
			c.say("warn", "@"+in.Name, "%s whenever it has work on %s: it needs the backup that schedule %s takes just before it. "+
				"Fix that backup", willFail([]string{r.Name}), where, routines[at].Name)
		}
	}
}

// knownSchedule is a schedule of a built-in command whose needs are known.
type knownSchedule struct {
	configured.Schedule
	nodes    []string // nodes has the nodes that it works on.
	budget   int      // The command does without some of its nodes, if they are fewer than this.
	hasHooks bool     // A hook runs first, and may create a path or mount a directory.

	unfit   []string // unfit has those of the nodes that lack something which it needs.
	skipped []string // skipped has the nodes that are down, and that it does without in any case.
	fails   bool
}

const patchInstall = "patch install"

// knownSchedulesOf returns the routines of a cluster in the order of the config, which is also their order at a common time.
func knownSchedulesOf(cfg *config.Config, in config.Cluster, cluster model.Cluster) (routines []knownSchedule) {
	operations := []string{backup.ExportCluster.Name, backup.ExportNode.Name, patchInstall, "patch status"}
	if in.IsHosts() {
		operations = []string{archives.TakeSources}
	}
	operations = append(operations, osupdates.Patch.Name, osupdates.Reboot.Name, osupdates.Status.Name)

	for _, s := range configured.Schedules(cfg, in, operations...) {
		r := knownSchedule{Schedule: s, budget: 1}
		r.hasHooks = slices.ContainsFunc(cfg.Hooks, func(h config.Hook) bool {
			return r.is(h.Around) && h.AppliesTo(in.Name) && len(h.Before) > 0
		})
		switch {
		case r.is(archives.TakeSources):
			r.nodes, _ = hostbackup.HostsWithSources(s.Request, cluster) // A wrong choice has no nodes.
		case r.exports():
			r.nodes = []string{archives.ExportNode(s.Request, cluster)}
		case r.rolls(), r.is(osupdates.Status.Name):
			choice, _ := roll.Choose(s.Request, cluster)
			r.nodes = choice.Nodes
		}
		if r.rolls() {
			r.budget = in.Budget()
		}
		routines = append(routines, r)
	}
	return routines
}

func (r knownSchedule) is(operations ...string) bool {
	return slices.Contains(operations, r.Request.Operation)
}

func (r knownSchedule) exports() bool { return r.is(backup.ExportCluster.Name, backup.ExportNode.Name) }

func (r knownSchedule) rolls() bool { return r.is(osupdates.Patch.Name, osupdates.Reboot.Name) }

// among returns those of some nodes that the routine works on.
func (r knownSchedule) among(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !slices.Contains(r.nodes, node) })
}

// harmedBy returns the nodes on which a fault keeps the routine from its work.
func (r knownSchedule) harmedBy(f fault) []string {
	var matters bool
	switch f.lack {
	case noContact:
		matters = !r.rolls() || r.Ask == 0 // With `ask`, a roll requests approval without the hosts that are down.
	case noSudo:
		matters = !r.exports()
	case noApt:
		matters = r.rolls() || r.is(osupdates.Status.Name)
	case noSource:
		matters = r.is(archives.TakeSources) && !r.hasHooks
	case noDirectory:
		matters = r.exports() && !r.hasHooks && len(r.Request.Args) == 0
	default: // Without the core, nothing can be planned.
		return f.nodes
	}

	if !matters {
		return nil
	}
	return r.among(f.nodes)
}

func (r *knownSchedule) judge(faults []fault) {
	for _, f := range faults {
		r.unfit = append(r.unfit, r.harmedBy(f)...)
		if f.lack == noContact && len(r.harmedBy(f)) == 0 {
			r.skipped = append(r.skipped, f.nodes...)
		}
	}
	r.unfit = prose.Unique(r.unfit)
	r.fails = r.needsSomeOf(r.unfit)
}

// needsSomeOf reports whether the routine can't leave all of some nodes out. For a roll, that is the rule of roll.Choice.Fit.
func (r knownSchedule) needsSomeOf(nodes []string) bool {
	n := len(prose.Unique(nodes))
	return n > 0 && n >= min(r.budget, len(r.nodes))
}

// isStoppedBy reports whether the gate will end the routine's next run, because an earlier routine fails to take its backup.
func (r knownSchedule) isStoppedBy(earlier knownSchedule) bool {
	if !earlier.fails || !r.rolls() && !r.is(patchInstall) {
		return false
	}
	lacking := slices.DeleteFunc(r.among(earlier.unfit), func(node string) bool { return slices.Contains(r.skipped, node) })
	isNeeded := earlier.exports() || earlier.is(archives.TakeSources) && len(lacking) > 0 && r.needsSomeOf(append(lacking, r.unfit...))
	next := r.next(time.Now())
	return isNeeded && !next.IsZero() && earlier.next(next.Add(-time.Second)).Equal(next)
}

func (r knownSchedule) next(after time.Time) time.Time {
	times, err := timetable.Parse(r.Cron, r.Timezone)
	if err != nil {
		return time.Time{}
	}
	return times.Next(after)
}
