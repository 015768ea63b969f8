package report

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/backups"
	"alsbot/config"
	"alsbot/internal/machine"
	"alsbot/internal/present/problem"
	"alsbot/internal/present/series"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

// This file hands what is known of a cluster to package problem.

// forPeople has the facts that only ReadAll reads, because monitoring does without them.
type forPeople struct {
	problem.People
	// away has the muted hosts that don't answer, and os is the reading of the others.
	away []string
	os   *Reading
}

// readForPeople adds those facts. all has the current records of the cluster's backups.
func (c *Cluster) readForPeople(tx store.Tx, in config.Cluster, all []backups.Archive, now time.Time) error {
	people, err := problem.ReadTold(tx, c.Name, now)
	sightings, unsighted := problemstore.SightingsOf(tx, c.Name)
	stored, unread := problemstore.BackupsOf(tx, c.Name)
	err = errors.Join(err, unsighted, unread)
	people.Stored, people.Losses = stored, series.Losses(in, all, stored.Ended)
	people.Sightings = slices.DeleteFunc(sightings.All, func(s machine.Sighting) bool {
		return s.Host != "" && c.IsHosts() && !slices.Contains(c.Hosts, s.Host) // The host has left the config.
	})
	people.SupportEnds, people.Patched = c.releases, c.patched
	people.Unchecked = c.unchecked
	c.people = &forPeople{People: people, away: people.KnownAway()}
	if len(c.people.away) > 0 {
		machines, unread := machinestore.States(tx, c.Name)
		var failed readings.Event
		if c.OS != nil {
			failed = readings.Event{Run: c.OS.Failed, At: c.OS.FailedAt}
		}
		c.people.os = osReading(machines, c.hostsBesides(c.people.away), failed, now)
		err = errors.Join(err, unread)
	}
	return err
}

func (c Cluster) hostsBesides(away []string) []string {
	return slices.DeleteFunc(slices.Clone(c.Hosts), func(host string) bool { return slices.Contains(away, host) })
}

// isKnownAway reports whether a host is muted and doesn't answer. Nothing can be known of its updates, or done about them.
func (c Cluster) isKnownAway(host string) bool {
	return c.people != nil && slices.Contains(c.people.away, host)
}

// answering returns the cluster as far as its updates can be read.
func (c Cluster) answering() Cluster {
	if c.people != nil && len(c.people.away) > 0 && len(c.people.away) < len(c.Hosts) {
		c.Items = slices.DeleteFunc(slices.Clone(c.Items), func(item machine.Shown) bool { return c.isKnownAway(item.Node) })
		c.Hosts, c.OS = c.hostsBesides(c.people.away), c.people.os
	}
	return c
}

// recordedFacts returns the facts that follow from the store's records, without any reading.
func (c Cluster) recordedFacts(now time.Time) problem.Facts {
	f := problem.Facts{Cluster: c.Name, Hosts: c.Hosts, Now: now, Unheard: c.Unheard, Broken: c.Broken,
		Items: withoutOutlook(c.items()), OldCode: c.OldCode,
		Backups: problem.Backups{Standing: c.Standing(now), Take: c.BackUp(), Places: c.Places, Former: c.Former, Damage: c.Archives,
			IsUndecided: c.Undecided, IsFirstDay: now.Sub(c.Met) < firstDay}}
	if c.Backup != nil {
		f.Backups.Size, f.Backups.Duration = c.unusualFigures()
	}
	return f
}

// monitoredFacts returns the facts that the released checks follow.
func (c Cluster) monitoredFacts(now time.Time) problem.Facts {
	f := c.recordedFacts(now)
	f.Lost = c.Lost
	f.Roles = c.Roles.roles()
	f.Patches = c.Patches.patches()
	f.Late = c.lateFix(now)
	if c.Contact.Lost() {
		f.Contact = problem.Contact{Clause: fmt.Sprintf("unreachable since %s: %s", clock(c.Contact.Since, now), c.Contact.Cause),
			Headline: "unreachable since " + clock(c.Contact.Since, now), Detail: c.Contact.Detail(now), Since: c.Contact.Since}
		if c.Contact.Login && !c.Contact.Fix.Empty() {
			f.Contact.Fix = c.Contact.Fix.AsSentence().Text
		}
	}
	if w, isBroken := f.Items.Way(); isBroken {
		f.Way = &w
	}
	for _, r := range c.Unreviewed {
		f.Unreviewed = append(f.Unreviewed, problem.Review{ID: r.ID, By: r.By, Command: r.Text, IsOwn: c.SelfReview})
	}
	if len(c.Freezes) > 0 {
		f.Freeze = c.Freezes[0].String()
		f.AreBackupsFrozen = slices.ContainsFunc(c.Freezes, func(one Freeze) bool { return !one.Backups })
	}
	// A reading's Since names a run that may have switched the mode after the reading.
	f.Maintenance = c.Mode != nil && c.Mode.Data.Maintenance == "on" && c.Mode.Since == ""
	for _, w := range c.Watches {
		isOver := w.Kind == Maintenance && c.Mode != nil && c.Mode.Data.Maintenance == "off" && c.Mode.At.After(w.Since)
		if kind := problem.KindMonitoredAs(w.Kind); kind != "" && !isOver {
			f.Watched = append(f.Watched, problem.Problem{Kind: kind, Since: w.Since,
				Text: w.Text, Next: w.Do, Critical: w.Critical, Reported: w.Reported})
		}
	}
	if c.IsHosts() {
		f.OS = c.Updates().facts()
		f.OS.Items = withoutOutlook(f.OS.Items)
	}
	return f
}

// withPeoplesFacts adds what only people get to the facts of monitoring. h has the parts of the cluster's health.
func (c Cluster) withPeoplesFacts(f problem.Facts, h Health) problem.Facts {
	if c.people != nil {
		f.People = c.people.People
		// The records say the same more recently, apart from these two kinds.
		f.Watched = slices.DeleteFunc(slices.Clone(f.Watched), func(w problem.Problem) bool {
			return w.Kind != problem.Maintenance && w.Kind != problem.SilentNode
		})
	}
	f.Outlook, f.Coverage = c.Outlook, c.Coverage
	answering := c.answering()
	answering.suspectsAreJudged = c.Outlook != nil
	f.Items, f.Late = c.items(), answering.lateFix(f.Now)
	f.Items = f.Items.Where(func(item machine.Shown) bool { return item.Kind != machine.OldCode || !c.isKnownAway(item.Node) })
	if c.IsHosts() {
		f.OS = answering.Updates().facts()
		f.OS.Unsorted = nil // People get those updates as unrated ones.
	}
	f.Doubts, f.Check = h.Doubts(), CheckAgain(c.Name)
	f.IsAtWork = len(f.Doubts) == 1 && h.AtWork != ""
	if c.IsHosts() && h.Patches.isInDoubt() {
		f.Check, f.DoubtsUpdates = h.Patches.Check, true
	}
	return f
}

// brokenSchedules returns the first mistake of each of a cluster's schedules. One that names no known cluster counts for the first.
func brokenSchedules(cfg *config.Config, cluster string) (all []problem.Mistake) {
	isOwn := func(name string) bool {
		c, isKnown := cfg.Cluster(name)
		if !isKnown {
			return cluster == cfg.Clusters[0].Name
		}
		return c.Name == cluster
	}

	for _, b := range cfg.Broken {
		isListed := slices.ContainsFunc(all, func(m problem.Mistake) bool { return m.Schedule == b.Name })
		if !isListed && slices.ContainsFunc(cfg.ClustersOf(b.Schedule), isOwn) {
			all = append(all, problem.Mistake{Schedule: b.Name, Text: b.String()})
		}
	}
	return all
}
