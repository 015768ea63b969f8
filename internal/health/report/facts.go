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
	"alsbot/internal/records/problemstore"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

// This file hands what is known of a cluster to package problem.

// firstDay is how long a new cluster may be without a backup before that is reported.
const firstDay = 24 * time.Hour

// readFacts reads what is needed only to find the cluster's problems: mutes and alerts, the results of alsbot's periodic checks,
// and lost data. archives contains the current records of the cluster's backups.
func (c *Cluster) readFacts(tx store.Tx, cfg *config.Config, in config.Cluster, archives []backups.Archive, now time.Time) (err error) {
	facts := &c.stored
	if facts.AlertHistory, err = problem.ReadAlertHistory(tx, c.Name, now); err != nil {
		return err
	}
	if facts.MaintenanceLeft, err = problemstore.FindingOf(tx, c.Name, problemstore.MaintenanceLeft); err != nil {
		return err
	}
	if facts.AbandonedNode, err = problemstore.FindingOf(tx, c.Name, problemstore.AbandonedNode); err != nil {
		return err
	}

	if len(c.Freezes) > 0 {
		facts.IsFrozenOut = frozenOut(cfg, in, c.Freezes)
	}

	if err := c.readBackupFacts(tx, in, archives); err != nil {
		return err
	}
	return c.readCheckResults(tx, now)
}

// readBackupFacts adds what the store knows of the problems of backups, the data that is gone, and the copies that vanished.
func (c *Cluster) readBackupFacts(tx store.Tx, in config.Cluster, archives []backups.Archive) (err error) {
	facts := &c.stored
	if facts.Stored, err = problemstore.BackupsOf(tx, c.Name); err != nil {
		return err
	}
	facts.Losses = series.Losses(in, archives, facts.Stored.Ended)

	facts.Backups.Vanished = map[string]copystore.Episode{}
	for _, place := range in.Backup.Fetch {
		location, err := copystore.Get(tx, c.Name, place)
		if err != nil {
			return err
		}
		facts.Backups.Vanished[place] = location.Episode
	}
	return nil
}

// readCheckResults adds what the last periodic check saw, such as hosts that are down. If a muted host doesn't answer (c.away),
// it also sums up the waiting updates of the other hosts separately, so that the muted host doesn't make all updates unknown.
func (c *Cluster) readCheckResults(tx store.Tx, now time.Time) error {
	checkResults, err := problemstore.CheckResultsOf(tx, c.Name)
	if err != nil {
		return err
	}

	isOfRemovedHost := func(result machine.CheckResult) bool {
		namesPlainHost := result.Host != "" && c.IsHosts()
		return namesPlainHost && !slices.Contains(c.Hosts, result.Host)
	}
	c.stored.CheckResults = slices.DeleteFunc(checkResults.All, isOfRemovedHost)

	c.away = c.stored.KnownAway()
	if len(c.away) == 0 {
		return nil
	}

	var failed readings.Event
	if c.OS != nil {
		failed = readings.Event{Run: c.OS.Failed, At: c.OS.FailedAt}
	}
	c.answeringOS = osReading(c.machines, c.answeringHosts(), failed, now)
	return nil
}

// answeringHosts returns the cluster's hosts, without those that are muted and don't answer.
func (c Cluster) answeringHosts() (hosts []string) {
	for _, host := range c.Hosts {
		if !c.isKnownAway(host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// isKnownAway reports whether a host is muted and doesn't answer. Nothing can be known of its updates, or done about them.
func (c Cluster) isKnownAway(host string) bool { return slices.Contains(c.away, host) }

// Answering returns the cluster without the muted hosts that don't answer, and without their items and updates.
// If no other host is left, it returns the cluster unchanged.
func (c Cluster) Answering() Cluster {
	if len(c.away) == 0 || len(c.away) >= len(c.Hosts) {
		return c
	}

	var items []machine.ShownItem
	for _, item := range c.Items {
		if !c.isKnownAway(item.Node) {
			items = append(items, item)
		}
	}

	c.Items = items
	c.Hosts = c.answeringHosts()
	c.OS = c.answeringOS
	return c
}

// facts returns all that package problem needs to find the cluster's problems.
// h says which information, such as the list of patches, is missing or out of date.
func (c Cluster) facts(now time.Time, h Health) problem.Facts {
	facts := c.stored
	facts.Cluster, facts.Hosts = c.Name, c.Hosts
	facts.Now = now
	facts.Contact = c.contactFacts(now)
	facts.Roles, facts.Patches = c.Roles.roles(), c.Patches.patches()
	facts.Forecast, facts.Coverage = c.Forecast, c.Coverage
	facts.Images = c.Images
	facts.Broken = c.Broken
	facts.Backups = c.backupFacts(now)

	c.addRuns(&facts)
	c.addMode(&facts)
	c.addUpdates(&facts)

	facts.Unknowns, facts.Check = h.Unknowns(), CheckAgain(c.Name)
	facts.IsAtWork = len(facts.Unknowns) == 1 && h.AtWork != ""
	if c.IsHosts() && h.Patches.IsUnknown() {
		facts.Check, facts.UpdatesUnknown = h.Patches.Check, true
	}
	return facts
}

// contactFacts describes the lost contact with the cluster. It returns the zero value if the cluster is reachable.
func (c Cluster) contactFacts(now time.Time) problem.Contact {
	if !c.Contact.Lost() {
		return problem.Contact{}
	}

	headline := "unreachable since " + formatTime(c.Contact.Since, now)
	contact := problem.Contact{
		Clause:   headline + ": " + c.Contact.Cause,
		Headline: headline,
		Detail:   c.Contact.Detail(now),
		Since:    c.Contact.Since,
	}
	// The cause is a key or a setting, which a person has to correct.
	if c.Contact.Login && !c.Contact.Fix.Empty() {
		contact.Fix = c.Contact.Fix.AsSentence().Text
	}
	return contact
}

// backupFacts returns what the list of problems needs to know of the cluster's backups.
func (c Cluster) backupFacts(now time.Time) problem.Backups {
	facts := problem.Backups{
		Overview:    c.BackupOverview(now),
		Take:        c.BackUp(),
		Places:      c.Places,
		IsUndecided: c.Undecided,
		Former:      c.Former,
		IsFirstDay:  now.Sub(c.Met) < firstDay,
		Damage:      c.Archives,
		Running:     c.BackingUp,
		Vanished:    c.stored.Backups.Vanished,
	}
	if c.Backup != nil {
		facts.Size, facts.Duration = c.unusualFigures()
	}
	return facts
}

// addRuns adds what runs left behind to the facts, such as unknown outcomes, drained hosts, and runs that await a review.
// On muted hosts that don't answer, it omits the services that still need a restart after an update.
func (c Cluster) addRuns(f *problem.Facts) {
	f.Lost, f.Unresponsive = c.Lost, c.Unresponsive
	f.OldCode = c.OldCode

	f.Items = c.OpenItems().Where(func(item machine.ShownItem) bool {
		return item.Kind != machine.OldCode || !c.isKnownAway(item.Node)
	})
	if plan, hasBrokenHost := f.Items.RollbackPlan(); hasBrokenHost {
		f.Rollback = &plan
	}

	for _, r := range c.Unreviewed {
		f.Unreviewed = append(f.Unreviewed, problem.Review{ID: r.ID, By: r.By, Command: r.Text, IsOwn: c.SelfReview})
	}
}

// addMode adds the cluster's freeze and its maintenance mode to the facts.
func (c Cluster) addMode(f *problem.Facts) {
	if len(c.Freezes) > 0 {
		f.Freeze = c.Freezes[0].String()
	}
	if c.Mode == nil {
		return
	}

	// Mode is what alsbot last saw of the mode. Its Since names a run that may have switched the mode after that.
	f.Maintenance = c.Mode.Data.Maintenance == "on" && c.Mode.Since == ""

	// If the mode was seen off later, the hourly probe's finding that it was left on is out of date.
	if c.Mode.Data.Maintenance == "off" && c.Mode.At.After(f.MaintenanceLeft.Since) {
		f.MaintenanceLeft = problemstore.Finding{}
	}
}

// addUpdates adds the operating system's updates to the facts, and the fix that has waited beyond os.max_age, if any.
// It ignores the muted hosts that don't answer.
func (c Cluster) addUpdates(f *problem.Facts) {
	answering := c.Answering()
	// The forecast already reports the versions that are held back because a host failed with them.
	answering.suspectsAreJudged = c.Forecast != nil

	f.Late = answering.lateFix(f.Now)
	if c.IsHosts() {
		f.OS = answering.Updates().facts()
	}
}

// brokenSchedules returns the first mistake of each of a cluster's schedules. A schedule that names an unknown cluster
// counts for the first cluster of the config, so that its mistake appears somewhere.
func brokenSchedules(cfg *config.Config, cluster string) (mistakes []problem.Mistake) {
	meansThisCluster := func(name string) bool {
		c, isKnown := cfg.Cluster(name)
		if !isKnown {
			return cluster == cfg.Clusters[0].Name
		}
		return c.Name == cluster
	}

	isListed := map[string]bool{}
	for _, broken := range cfg.Broken {
		if !isListed[broken.Name] && slices.ContainsFunc(cfg.ClustersOf(broken.Schedule), meansThisCluster) {
			isListed[broken.Name] = true
			mistakes = append(mistakes, problem.Mistake{Schedule: broken.Name, Text: broken.String()})
		}
	}
	return mistakes
}
