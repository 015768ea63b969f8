package report

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/copystore"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

// This file hands what is known of a cluster to package problem.

// firstDay is how long a new cluster may be without a backup before that is reported.
const firstDay = 24 * time.Hour

// readFacts adds the facts that only the list of problems needs. all has the current records of the cluster's backups.
func (c *Cluster) readFacts(tx store.Tx, cfg *config.Config, in config.Cluster, all []backups.Archive, now time.Time) (err error) {
	f := &c.stored
	if f.AlertHistory, err = problem.ReadAlertHistory(tx, c.Name, now); err != nil {
		return err
	}
	if f.MaintenanceLeft, err = problemstore.FindingOf(tx, c.Name, problemstore.MaintenanceLeft); err != nil {
		return err
	}
	if f.AbandonedNode, err = problemstore.FindingOf(tx, c.Name, problemstore.AbandonedNode); err != nil {
		return err
	}
	if len(c.Freezes) > 0 {
		f.IsFrozenOut = frozenOut(cfg, in, c.Freezes)
	}

	if err := c.readBackupFacts(tx, in, all); err != nil {
		return err
	}
	return c.readCheckResults(tx, now)
}

func (c *Cluster) readBackupFacts(tx store.Tx, in config.Cluster, all []backups.Archive) (err error) {
	f := &c.stored
	if f.Stored, err = problemstore.BackupsOf(tx, c.Name); err != nil {
		return err
	}
	f.Losses = series.Losses(in, all, f.Stored.Ended)

	f.Backups.Vanished = map[string]copystore.Episode{}
	for _, where := range in.Backup.Fetch {
		location, err := copystore.Get(tx, c.Name, where)
		if err != nil {
			return err
		}
		f.Backups.Vanished[where] = location.Episode
	}
	return nil
}

// readCheckResults adds what the last check has seen. If a muted host doesn't answer, it also reads the updates of the others.
func (c *Cluster) readCheckResults(tx store.Tx, now time.Time) error {
	checkResults, err := problemstore.CheckResultsOf(tx, c.Name)
	if err != nil {
		return err
	}
	c.stored.CheckResults = slices.DeleteFunc(checkResults.All, func(s machine.CheckResult) bool {
		return s.Host != "" && c.IsHosts() && !slices.Contains(c.Hosts, s.Host) // The host has left the config.
	})

	if c.away = c.stored.KnownAway(); len(c.away) == 0 {
		return nil
	}

	machines, err := machinestore.States(tx, c.Name)
	var failed readings.Event
	if c.OS != nil {
		failed = readings.Event{Run: c.OS.Failed, At: c.OS.FailedAt}
	}
	c.answeringOS = osReading(machines, c.hostsBesides(c.away), failed, now)
	return err
}

func (c Cluster) hostsBesides(away []string) []string {
	return slices.DeleteFunc(slices.Clone(c.Hosts), func(host string) bool { return slices.Contains(away, host) })
}

// isKnownAway reports whether a host is muted and doesn't answer. Nothing can be known of its updates, or done about them.
func (c Cluster) isKnownAway(host string) bool { return slices.Contains(c.away, host) }

// Answering returns the cluster as far as its updates can be read.
func (c Cluster) Answering() Cluster {
	if len(c.away) > 0 && len(c.away) < len(c.Hosts) {
		c.Items = slices.DeleteFunc(slices.Clone(c.Items), func(item machine.ShownItem) bool { return c.isKnownAway(item.Node) })
		c.Hosts, c.OS = c.hostsBesides(c.away), c.answeringOS
	}
	return c
}

// facts returns all that the list of problems is made from. h says which readings still count.
func (c Cluster) facts(now time.Time, h Health) problem.Facts {
	f := c.stored
	f.Cluster, f.Hosts = c.Name, c.Hosts
	f.Now = now
	f.Contact = c.contactFacts(now)
	f.Roles, f.Patches = c.Roles.roles(), c.Patches.patches()
	f.Forecast, f.Coverage = c.Forecast, c.Coverage
	f.Broken = c.Broken
	f.Backups = c.backupFacts(now)

	c.addRuns(&f)
	c.addMode(&f)
	c.addUpdates(&f)

	f.Unknowns, f.Check = h.Unknowns(), CheckAgain(c.Name)
	f.IsAtWork = len(f.Unknowns) == 1 && h.AtWork != ""
	if c.IsHosts() && h.Patches.IsUnknown() {
		f.Check, f.UpdatesUnknown = h.Patches.Check, true
	}
	return f
}

func (c Cluster) contactFacts(now time.Time) problem.Contact {
	if !c.Contact.Lost() {
		return problem.Contact{}
	}

	headline := "unreachable since " + formatTime(c.Contact.Since, now)
	contact := problem.Contact{Clause: headline + ": " + c.Contact.Cause, Headline: headline, Detail: c.Contact.Detail(now), Since: c.Contact.Since}
	if c.Contact.Login && !c.Contact.Fix.Empty() {
		contact.Fix = c.Contact.Fix.AsSentence().Text
	}
	return contact
}

func (c Cluster) backupFacts(now time.Time) problem.Backups {
	b := problem.Backups{Overview: c.Standing(now), Take: c.BackUp(), Places: c.Places, Former: c.Former, Damage: c.Archives,
		IsUndecided: c.Undecided, IsFirstDay: now.Sub(c.Met) < firstDay, Running: c.BackingUp, Vanished: c.stored.Backups.Vanished}
	if c.Backup != nil {
		b.Size, b.Duration = c.unusualFigures()
	}
	return b
}

// addRuns adds what runs have left behind.
func (c Cluster) addRuns(f *problem.Facts) {
	f.Lost, f.Unresponsive = c.Lost, c.Unresponsive
	f.OldCode = c.OldCode
	f.Items = c.OpenItems().Where(func(item machine.ShownItem) bool { return item.Kind != machine.OldCode || !c.isKnownAway(item.Node) })
	if way, isBroken := f.Items.RollbackPlan(); isBroken {
		f.Rollback = &way
	}

	for _, r := range c.Unreviewed {
		f.Unreviewed = append(f.Unreviewed, problem.Review{ID: r.ID, By: r.By, Command: r.Text, IsOwn: c.SelfReview})
	}
}

// addMode adds the freeze and maintenance mode.
func (c Cluster) addMode(f *problem.Facts) {
	if len(c.Freezes) > 0 {
		f.Freeze = c.Freezes[0].String()
	}
	if c.Mode == nil {
		return
	}

	// A reading's Since names a run that may have switched the mode after the reading.
	f.Maintenance = c.Mode.Data.Maintenance == "on" && c.Mode.Since == ""
	if c.Mode.Data.Maintenance == "off" && c.Mode.At.After(f.MaintenanceLeft.Since) {
		f.MaintenanceLeft = problemstore.Finding{}
	}
}

func (c Cluster) addUpdates(f *problem.Facts) {
	answering := c.Answering()
	answering.suspectsAreJudged = c.Forecast != nil

	f.Late = answering.lateFix(f.Now)
	if c.IsHosts() {
		f.OS = answering.Updates().facts()
	}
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
