package hostbackup

import (
	"fmt"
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

// This file decides what a backup may hold up: the container of a database that alsbot can't dump, or tables without transactions.
// What didn't fit into backup.max_pause last time is only timed, so that an application isn't held up each night in vain.

// lockedTables stands for the tables of a dump where the name of a container may stand.
const lockedTables = "tables"

// pauseOptions returns the options that tell a series' script what it may pause or lock.
func (l *listing) pauseOptions(part source.Part, c model.Cluster) []string {
	if c.MaxPause == 0 {
		return nil
	}

	var names []string
	switch {
	case !part.Kind.HasServers():
		names = l.pausableContainers(termsOn(c, l.hostRun.host))
	case part.Database != "" && part.Kind.StandsFor(source.MariaDB):
		names = []string{lockedTables}
	}
	if len(names) == 0 {
		return nil
	}

	var overruns map[string]time.Duration
	if i := slices.IndexFunc(l.verified, func(a backups.Archive) bool { return a.File == part.Name() }); i >= 0 {
		overruns = l.verified[i].Overruns
	}

	options := []string{"--max-pause=" + strconv.Itoa(int(c.MaxPause.Seconds()))}
	for _, name := range names {
		if overruns[name] > c.MaxPause {
			options = append(options, "--time="+name)
		} else {
			options = append(options, "--pause="+name)
		}
	}
	return options
}

// pausableContainers returns the containers with a running database that no source could dump. Redis needs no pause, and the other
// members of a replica set would take one for a failure.
func (l *listing) pausableContainers(terms coverage.Terms) (names []string) {
	for _, p := range l.facts.processes {
		c, isInContainer := l.facts.containerOf("", "", strings.TrimPrefix(p.where, "/"))
		if !isInContainer || p.where != "/"+c.name || p.isReplica || p.product == coverage.Redis {
			continue
		}

		asked := l.serversOf(source.Kind(p.product), c.name)
		hasRefused := len(asked) > 0 && asked[0].blocker.isSet()
		isIgnored := slices.ContainsFunc(append(c.dataOf(p), ""), func(directory string) bool {
			return terms.IgnoresServer(coverage.Item{Product: p.product, Container: c.name, Stack: c.stack, Path: directory})
		})
		if (p.product == coverage.MongoDB || hasRefused) && !isIgnored {
			names = append(names, c.name)
		}
	}
	return prose.Unique(names)
}

// readOverruns returns, for each pause or lock that a step has left out or cut short, the limit that would fit with some to spare.
func readOverruns(res model.Result) map[string]time.Duration {
	var overruns map[string]time.Duration
	for _, value := range valuesOf(res, "overrun") {
		if overruns == nil {
			overruns = map[string]time.Duration{}
		}

		name, milliseconds, _ := strings.Cut(value, " ")
		took := time.Duration(min(prose.ParseBytes(milliseconds), 1<<32)) * time.Millisecond
		overruns[name] = (took + took/2).Truncate(time.Second) + time.Second
	}
	return overruns
}

// noteOverruns records what didn't fit, and gives the gaps of a dump their advice.
func noteOverruns(a *backups.Archive, res model.Result, c model.Cluster) {
	a.Overruns = readOverruns(res)
	a.Notes.SetFix(source.Unlocked, whyNotPaused(lockedTables, res, c))
	if c.MaxPause == 0 {
		a.Notes.SetFix(source.Float, allowPauses)
	}
}

const allowPauses = "backup.max_pause is 0. To allow a short lock, set it to 15s."

// whyNotPaused says what would let the next backup pause a container, or lock its tables. It is "" if the limit isn't the cause.
func whyNotPaused(name string, res model.Result, c model.Cluster) string {
	needed, isOverrun := readOverruns(res)[name]
	switch {
	case name == lockedTables && c.MaxPause == 0:
		return allowPauses
	case slices.Contains(valuesOf(res, "roomless"), name):
		return "Make room in /var/backups for a copy of that database, and back up again."
	case isOverrun && needed > c.MaxPause:
		return fmt.Sprintf("backup.max_pause is too short for that. If its clients can wait so long, set it to %ds.", int(needed.Seconds()))
	case isOverrun:
		return "That fits into backup.max_pause again, so the next backup is whole."
	}

	return ""
}
