package hostbackup

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file decides what a backup may pause or lock: the container of a database that alsbot can't dump, or tables without transactions.
// What didn't fit into backup.max_pause last time is only timed, so that an application isn't held up each night in vain.

// lockedTables is used in the place of a container's name when a dump locks tables.
const lockedTables = "tables"

// pauseMarks returns the marks that let the scripts of a host's backup pause database containers while they archive files.
func (l *listing) pauseMarks(c model.Cluster) (marks []string) {
	names := l.pausableContainers(termsOn(c, l.hostRun.host))
	if c.MaxPause == 0 || len(names) == 0 {
		return nil
	}

	for _, name := range names {
		marks = append(marks, "pause="+name)
	}
	return append(marks, "max-pause="+maxPauseSeconds(c))
}

func maxPauseSeconds(c model.Cluster) string { return strconv.Itoa(int(c.MaxPause.Seconds())) }

// pauseOptions returns the options that let the dump of one part lock tables, or that keep its archive from pausing some containers.
// If a lock or a pause didn't fit into backup.max_pause in the last verified backup, the script only measures how long it would take.
func (l *listing) pauseOptions(part source.Part, c model.Cluster) (options []string) {
	if c.MaxPause == 0 {
		return nil
	}

	last, _ := l.lastVerified(part) // A series without a backup has no overruns.
	for _, name := range slices.Sorted(maps.Keys(last.Overruns)) {
		if last.Overruns[name] > c.MaxPause {
			options = append(options, "--time="+name)
		}
	}

	mayLockTables := part.Database != "" && part.Kind.StandsFor(source.MariaDB)
	if !mayLockTables {
		return options
	}
	if options == nil {
		options = []string{"--pause=" + lockedTables}
	}
	return slices.Insert(options, 0, "--max-pause="+maxPauseSeconds(c))
}

// pausableContainers returns the containers that a backup pauses while it copies their database's files, because it can't dump them.
// They run MongoDB, or a server that refused alsbot. terms contains the host's backup.ignore, and an ignored server isn't paused.
func (l *listing) pausableContainers(terms coverage.Terms) (names []string) {
	for _, proc := range l.facts.processes {
		ctr, exists := l.facts.containerOf("", "", strings.TrimPrefix(proc.where, "/"))
		// The process runs in none of Docker's containers.
		if !exists || proc.where != "/"+ctr.name {
			continue
		}
		// Redis needs no pause, and the other members of a replica set would take a pause for a failure.
		if proc.isReplica || proc.product == coverage.Redis {
			continue
		}

		servers := l.serversOf(source.Kind(proc.product), ctr.name)
		hasRefused := len(servers) > 0 && servers[0].blocker.isSet()
		needsPause := proc.product == coverage.MongoDB || hasRefused

		// With "", backup.ignore can match even if no data directory is known.
		directories := append(ctr.dataOf(proc), "")
		isIgnored := slices.ContainsFunc(directories, func(directory string) bool {
			return terms.IgnoresServer(coverage.Item{Product: proc.product, Container: ctr.name, Stack: ctr.stack, Path: directory})
		})
		if needsPause && !isIgnored {
			names = append(names, ctr.name)
		}
	}

	return prose.Unique(names)
}

// readOverruns returns, for each pause or lock that a step left out or cut short, a value of backup.max_pause that would be enough.
// That value is one and a half times the measured time, rounded up to a second. The map is nil if there was no overrun.
func readOverruns(res model.Result) map[string]time.Duration {
	const maxMilliseconds = 1 << 32 // This keeps an absurd number from overflowing a Duration.

	var overruns map[string]time.Duration
	for _, value := range valuesOf(res, "overrun") {
		if overruns == nil {
			overruns = map[string]time.Duration{}
		}

		name, milliseconds, _ := strings.Cut(value, " ")
		took := time.Duration(min(max(prose.ParseBytes(milliseconds), 0), maxMilliseconds)) * time.Millisecond
		overruns[name] = (took + took/2).Truncate(time.Second) + time.Second
	}
	return overruns
}

// noteOverruns records in a new backup the pauses and locks that didn't fit into backup.max_pause. If a dump is flawed for lack of a lock,
// it adds advice to those notes: tables may be of different moments, or FLOAT values may have lost digits.
func noteOverruns(a *backups.Archive, res model.Result, c model.Cluster) {
	a.Overruns = readOverruns(res)
	a.Notes.SetFix(source.Unlocked, whyNotPaused(lockedTables, res, c))
	if c.MaxPause == 0 {
		a.Notes.SetFix(source.Float, allowPauses)
	}
}

const allowPauses = "backup.max_pause is 0. To allow a short lock, set it to 15s."

// whyNotPaused says what would let the next backup pause the container with a name. For the name lockedTables, it says what would let
// that backup lock the tables. It returns "" if neither backup.max_pause nor the free space is the cause.
func whyNotPaused(name string, res model.Result, c model.Cluster) string {
	needed, isOverrun := readOverruns(res)[name]
	switch {
	case name == lockedTables && c.MaxPause == 0:
		return allowPauses
	case slices.Contains(valuesOf(res, "roomless"), name):
		return "Make room in /var/backups for a copy of that database, and back up again."
	case isOverrun && needed > c.MaxPause:
		return fmt.Sprintf("backup.max_pause is too short for that. If its clients can wait so long, set it to %ds.", int(needed.Seconds()))
	// The pause was left out this time, but its measured length fits now.
	case isOverrun:
		return "That fits into backup.max_pause again, so the next backup is whole."
	}

	return ""
}
