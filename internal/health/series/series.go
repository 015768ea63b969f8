// Package series says which series of backups a cluster has, and in which state each is. Nothing else judges that. A series is one
// database or the paths of one source on one host, what one step of a procedure or hook produces there, or the exports of an ALS cluster.
//
// Overview gives each series its faults, and screens only describe those. Health reads only the few records that package backupstore
// has indexed, so a new fault may need a new role in that package's choice.go.
package series

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/store"
)

// State is what the records say of one series.
type State struct {
	Host string `json:"host"`
	Name string `json:"name"` // Name is unique on its host.
	// Command makes a new backup of the series. It has no cluster, and is "" if that command does more than back up.
	Command string `json:"command,omitempty"`
	// Good is the last good backup, or nil.
	Good *backups.Archive `json:"good,omitempty"`
	// Last is the state of the newest backup, such as verified, failed or missing, and Run is its run. Both are "" without any.
	Last string `json:"last,omitempty"`
	Run  string `json:"run,omitempty"`
	// Trouble and Fix are those of the newest backup, if that backup couldn't even be tried.
	Trouble, Fix string `json:"-"`
	// Shrunk is the newest backup if it is suspect only because it contains little, and otherwise nil.
	Shrunk *backups.Archive `json:"-"`
	// LastAt is when the newest backup ended.
	LastAt time.Time `json:"last_at,omitzero"`
	// Due is the time from which the series is overdue. It is zero if nobody expects a new backup.
	Due time.Time `json:"due,omitzero"`
	// Unrestorable is the ID of a backup that failed its rehearsal. It stays set until that backup or a newer one passes.
	Unrestorable string `json:"unrestorable,omitempty"`
	// Rehearsed is when a backup of the series last passed a rehearsal.
	Rehearsed time.Time `json:"rehearsed,omitzero"`
	// Extent contains words that follow the time Rehearsed in a sentence, if the rehearsal didn't read all data.
	Extent string `json:"extent,omitempty"`
	// Locations contains the state of the series' copies in each location.
	Locations []Location `json:"locations,omitempty"`
}

func (s State) String() string {
	if s.IsWhole() {
		return s.Name
	}
	return s.Name + " on " + model.NodeName(s.Host)
}

// IsWhole reports whether the series is of a whole cluster, or of alsbot's store.
func (s State) IsWhole() bool { return s.Host == "" }

// IsOverdue reports whether the series should have a newer backup by now.
func (s State) IsOverdue(now time.Time) bool { return !s.Due.IsZero() && now.After(s.Due) }

// HasFailed reports whether the newest backup failed or is suspect.
func (s State) HasFailed() bool { return s.Last == backups.Failed || s.Last == backups.Suspect }

// Read returns the state of each series of backups that a cluster's config has now. A series is one thing that is backed up regularly,
// such as a database on one host. current contains the cluster's backup records, as backupstore.Current returns them.
func Read(tx store.Tx, cfg *config.Config, in config.Cluster, current []backups.Archive, now time.Time) ([]State, error) {
	// These are the steps of procedures and hooks that produce backup files.
	makers := makersOf(cfg, in)
	if len(makers) == 0 && !configured.HaveSources(in) {
		return nil, nil
	}

	schedules, err := schedulesOf(tx, cfg, in)
	if err != nil {
		return nil, err
	}

	files := producedFiles(current, now)
	indexesBySeries := map[string][]int{} // A record is large, so each series only lists where its records are.
	lastRunByCommand := map[string]time.Time{}
	for i, file := range files {
		name := file.Series()
		indexesBySeries[name] = append(indexesBySeries[name], i)
		if !file.Selective {
			lastRunByCommand[commandOf(file)] = file.At
		}
	}

	// Each sample names one series that should exist. It is a real backup, or a made-up record for one.
	samples := samplesOfSources(in, files)
	for _, m := range makers {
		samples = append(samples, m.series(in, files, schedules)...)
	}

	states := slices.Grow([]State(nil), len(samples))
	isListed := map[string]bool{}
	var records []backups.Archive
	for _, sample := range samples {
		name := sample.Series()
		if isListed[name] {
			continue
		}
		isListed[name] = true

		records = records[:0]
		for _, i := range indexesBySeries[name] {
			records = append(records, files[i])
		}

		state := stateOf(sample, records)
		state.Due = overdueFrom(schedules, sample, state.Good, records, lastRunByCommand[commandOf(sample)], in.Backup.MaxAge)
		state.Locations = Locate(records, in.Backup.Fetch)
		if commandOnlyBacksUp(sample, makers) {
			state.Command = commandOf(sample)
		}
		states = append(states, state)
	}

	return states, nil
}

// producedFiles returns the records of the files that sources, procedures and hooks made. It omits the archives of kato,
// and the records with a time in the future, which comes from a wrong clock. It doesn't change its argument.
func producedFiles(records []backups.Archive, now time.Time) []backups.Archive {
	isLeftOut := func(a backups.Archive) bool { return a.File == "" || a.At.After(now.Add(time.Minute)) }
	if !slices.ContainsFunc(records, isLeftOut) {
		return records // Records are large, so they are copied only if necessary.
	}
	return slices.DeleteFunc(slices.Clone(records), isLeftOut)
}

// commandOnlyBacksUp reports whether the command that makes a backup does nothing else, so that screens may offer to run it again.
func commandOnlyBacksUp(backup backups.Archive, makers []maker) bool {
	// The backups of backup.sources come from alsbot's own command, which does nothing else.
	if backup.Source != nil {
		return true
	}
	return slices.ContainsFunc(makers, func(m maker) bool { return m.operation == backup.Operation && m.onlyBacksUp })
}

// commandOf returns the command that made a file, without flags.
func commandOf(a backups.Archive) string { return strings.TrimSpace(a.Operation + " " + a.Contents) }

// stateOf sums up the backups of one thing, such as a database: the newest, the last good one, and the last test restore (rehearsal).
// records is sorted oldest first. sample supplies only the host and the name, so it may be a made-up record.
func stateOf(sample backups.Archive, records []backups.Archive) State {
	state := State{Host: sample.Node, Name: sample.File}
	if sample.Source == nil {
		state.Name = commandOf(sample) + " (" + sample.File + ")"
	}

	for _, backup := range records {
		state.Last, state.Run = backup.Word(), backup.Of
		state.LastAt = backup.At
		state.Trouble, state.Fix = backup.Trouble, backup.Fix
		state.Shrunk = nil
		if backup.Verdict == backups.Suspect && backup.OnlySmall {
			state.Shrunk = &backup
		}
		if backup.Good() {
			backup.Core = nil
			state.Good, state.Last = &backup, backup.Verdict
		}

		// A backup that passed its test restore clears the failure of an older one.
		if backup.FailedRehearsal() {
			state.Unrestorable = backup.Run
		} else if !backup.Restored.IsZero() {
			state.Unrestorable = ""
		}

		if backup.Restored.After(state.Rehearsed) {
			state.Rehearsed, state.Extent = backup.Restored, archives.WhatWasRead(backup)
		}
	}

	return state
}

// samplesOfSources returns a made-up backup record for each thing that backup.sources should back up, such as each database on each host.
// The records only name those things. Which databases a host has is known from its last backup.
func samplesOfSources(in config.Cluster, records []backups.Archive) (samples []backups.Archive) {
	lastPartsByHost := map[string][]source.Part{}
	for _, backup := range archives.LastRound(records) {
		lastPartsByHost[backup.Node] = append(lastPartsByHost[backup.Node], *backup.Source)
	}

	backedUp := backedUpByHost(records)
	sources := source.IndexOf(configured.Sources(in))
	for _, host := range in.Hosts {
		onHost := sources.On(host.Name, host.Roles)
		parts := source.Present(onHost, lastPartsByHost[host.Name])
		parts = append(parts, unlistedScopes(onHost, backedUp[host.Name])...)
		samples = slices.Grow(samples, len(parts))
		for _, part := range parts {
			samples = append(samples, backups.Archive{Operation: archives.TakeSources, Node: host.Name, File: part.Name(), Source: &part})
		}
	}

	return samples
}

// hostParts contains what one host's records are of, by the kind of run that made them.
type hostParts struct{ full, selective []*source.Part }

// backedUpByHost sorts the parts of some records by their hosts.
func backedUpByHost(records []backups.Archive) map[string]hostParts {
	byHost := map[string]hostParts{}
	for _, backup := range records {
		parts := byHost[backup.Node]
		switch {
		case backup.Source == nil:
		case backup.Selective:
			parts.selective = append(parts.selective, backup.Source)
		default:
			parts.full = append(parts.full, backup.Source)
		}
		byHost[backup.Node] = parts
	}
	return byHost
}

// unlistedScopes returns a part for each source of all databases or of stacks that has only had backups with --of on a host.
// The rest of such a source is unknown, and must not look as if it had a backup.
func unlistedScopes(sources []source.Source, parts hostParts) (scopes []source.Part) {
	for _, s := range sources {
		isListedByConfig := len(s.Names) > 0 && s.Kind != source.Compose
		isOfSource := func(part *source.Part) bool { return s.Covers(*part) }
		if !isListedByConfig && slices.ContainsFunc(parts.selective, isOfSource) && !slices.ContainsFunc(parts.full, isOfSource) {
			scopes = append(scopes, s.Scope())
		}
	}
	return scopes
}
