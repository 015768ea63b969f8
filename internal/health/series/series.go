// Package series says which series of backups a cluster has, and how each stands. Nothing else judges that. A series is one database
// or the paths of one source on one host, what one step of a procedure or hook produces there, or the exports of an ALS cluster.
//
// Standing gives each series its faults, and screens only word those. Health reads only the few records that package backupstore has
// indexed, so a new fault may need a new role in its choice.go.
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
	// Trouble and Fix are those of the newest backup, if that couldn't be tried.
	Trouble, Fix string `json:"-"`
	// LastAt is when the newest backup has ended.
	LastAt time.Time `json:"last_at,omitzero"`
	// Due is the time from which the series is overdue. It is zero if nobody expects a new backup.
	Due time.Time `json:"due,omitzero"`
	// Unrestorable is the ID of a backup that has failed its rehearsal, until it or a newer one passes.
	Unrestorable string `json:"unrestorable,omitempty"`
	// Rehearsed is when a backup of the series has last passed a rehearsal.
	Rehearsed time.Time `json:"rehearsed,omitzero"`
	// Extent follows that time in a sentence, if the rehearsal hasn't read all data.
	Extent string `json:"extent,omitempty"`
	// Locations says how the series stands in each location of copies.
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

// HasFailed reports whether the newest backup has failed or is suspect.
func (s State) HasFailed() bool { return s.Last == backups.Failed || s.Last == backups.Suspect }

// Read returns the series that a cluster's config has now. all has the result of backupstore.Current.
func Read(tx store.Tx, cfg *config.Config, in config.Cluster, all []backups.Archive, now time.Time) ([]State, error) {
	makers := makersOf(cfg, in)
	if len(makers) == 0 && !configured.HaveSources(in) {
		return nil, nil
	}

	// A time in the future comes from a wrong clock.
	isLeftOut := func(a backups.Archive) bool { return a.File == "" || a.At.After(now.Add(time.Minute)) }
	if slices.ContainsFunc(all, isLeftOut) {
		all = slices.DeleteFunc(slices.Clone(all), isLeftOut)
	}

	schedules, err := schedulesOf(tx, cfg, in)
	positions := map[string][]int{} // A record is large, so each series only lists where its records are.
	lastRun := map[string]time.Time{}
	for i, a := range all {
		name := a.Series()
		positions[name] = append(positions[name], i)
		lastRun[commandOf(a)] = a.At
	}

	present := ofSources(in, all)
	for _, m := range makers {
		present = append(present, m.series(in, all, schedules)...)
	}

	states := slices.Grow([]State(nil), len(present))
	listed := map[string]bool{}
	var records []backups.Archive
	for _, one := range present {
		name := one.Series()
		if listed[name] {
			continue
		}

		listed[name] = true
		records = records[:0]
		for _, i := range positions[name] {
			records = append(records, all[i])
		}

		s := stateOf(one, records)
		s.Due = dueBy(schedules, one, s.Good, records, lastRun[commandOf(one)], in.Backup.MaxAge)
		s.Locations = Locate(records, in.Backup.Fetch)
		if one.Source != nil || slices.ContainsFunc(makers, func(m maker) bool { return m.operation == one.Operation && m.onlyBacksUp }) {
			s.Command = commandOf(one)
		}

		states = append(states, s)
	}

	return states, err
}

// commandOf returns the command that has made a file, without flags.
func commandOf(a backups.Archive) string { return strings.TrimSpace(a.Operation + " " + a.Contents) }

// stateOf sums up the records of a series. one is any backup of the series, or stands for one.
func stateOf(one backups.Archive, records []backups.Archive) State {
	s := State{Host: one.Node, Name: one.File}
	if one.Source == nil {
		s.Name = commandOf(one) + " (" + one.File + ")"
	}

	for _, a := range records {
		s.Last, s.Run = a.Word(), a.Of
		s.LastAt = a.At
		s.Trouble, s.Fix = a.Trouble, a.Fix
		if a.Good() {
			a.Core = nil
			s.Good, s.Last = &a, a.Verdict
		}

		if a.FailedRehearsal() {
			s.Unrestorable = a.Run
		} else if !a.Restored.IsZero() {
			s.Unrestorable = ""
		}

		if a.Restored.After(s.Rehearsed) {
			s.Rehearsed, s.Extent = a.Restored, archives.WhatWasRead(a)
		}
	}

	return s
}

// ofSources returns a stand-in for a backup of each series of a cluster's sources.
func ofSources(in config.Cluster, all []backups.Archive) (present []backups.Archive) {
	last := map[string][]source.Part{}
	for _, a := range archives.LastRound(all) {
		last[a.Node] = append(last[a.Node], *a.Source)
	}

	sources := configured.Sources(in)
	for _, h := range in.Hosts {
		own := slices.DeleteFunc(slices.Clone(sources), func(s source.Source) bool { return !s.IsOn(h.Name, h.Roles) })
		parts := source.Present(own, last[h.Name])
		present = slices.Grow(present, len(parts))
		for _, part := range parts {
			present = append(present, backups.Archive{Operation: archives.TakeSources, Node: h.Name, File: part.Name(), Source: &part})
		}
	}

	return present
}
