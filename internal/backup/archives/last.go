package archives

import (
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

var probeLastBackup = model.StepID{Key: "last-backup", Label: "look for the verified backups"}

// goodBackups returns the last verified backup of the whole cluster and the good backups before it, the newest first.
func goodBackups(c model.Cluster) (good []backups.Archive) {
	last := c.History.Backup
	if last == nil {
		return nil
	}

	for _, archive := range Listed(c) {
		if isGoodBackupOf(c, archive) && !archive.At.After(last.At) {
			good = append(good, archive)
		}
	}
	return good
}

// isGoodBackupOf reports whether an archive is a good backup of this whole cluster.
func isGoodBackupOf(c model.Cluster, archive backups.Archive) bool {
	return archive.Cluster == c.Name && archive.Whole() && archive.Good()
}

// BackupProbes returns the steps that check whether the verified backups are still on their nodes.
func BackupProbes(c model.Cluster) []model.Step {
	return Probes(c, probeLastBackup, backups.OnNodes(goodBackups(c)))
}

// FindBackup sets History.Backup to the newest verified backup that still exists: on its node, according to the results of
// BackupProbes, or as a copy. inspectCopy returns the present state of a copy.
// FindBackup also returns the changes to store in the backup records.
func FindBackup(c model.Cluster, rs model.Results, inspectCopy func(backups.Copy) backups.Copy) (model.Cluster, []backups.Archive) {
	candidates := goodBackups(c)
	if len(candidates) == 0 {
		return c, nil
	}

	states := States(rs, probeLastBackup, backups.OnNodes(candidates))
	c, updates := WithStates(c, states)
	for _, archive := range goodBackups(c) {
		if archive.OnNode() && IsPresent(states[archive.Run]) {
			c.History.Backup = &archive
			return c, updates
		}

		update := backups.Archive{Run: archive.Run, Cluster: archive.Cluster}
		for _, archiveCopy := range archive.GoodCopies() {
			update.Copies = append(update.Copies, inspectCopy(archiveCopy))
		}
		if inspected := archive.With(update); inspected.Good() {
			c.History.Backup = &inspected
			return c, updates
		}

		// This backup is lost. Record that, and try the backup before it.
		updates = append(updates, update)
		for i, record := range c.History.Archives {
			if record.Run == archive.Run {
				c.History.Archives[i] = record.With(update)
			}
		}
	}

	c.History.Backup = nil
	return c, updates
}

// BackupFinding returns the warning before a change that only a backup can undo. The warning begins with the clause why, and says how
// old the last verified backup is.
func BackupFinding(c model.Cluster, why string) model.Finding {
	last := c.History.Backup
	fix := model.Advise("Take one first: type %s.", c.Command("export", "cluster"))
	if last == nil {
		text := why + ", and there is no verified one of the whole cluster"
		return model.Finding{Level: model.Warn, Key: "backup-none", Text: text, Fix: fix}
	}

	age := prose.Age(c.PlannedAt(), last.At)
	if c.MaxAge > 0 && c.PlannedAt().Sub(last.At) > c.MaxAge {
		text := fmt.Sprintf("%s, and the last verified one is %s old, more than the limit of %s (%s)%s",
			why, age, prose.Duration(c.MaxAge), last.Origin(), last.ButUnseen())
		return model.Finding{Level: model.Warn, Key: "backup-age", Volatile: true, Text: text, Fix: fix}
	}

	text := fmt.Sprintf("%s: the last verified one is %s old (%s)%s", why, age, last.Origin(), last.ButUnseen())
	return model.Finding{Level: model.Warn, Key: "backup-age", Volatile: true, Text: text}
}

// formerBackup returns the last verified backup from before the cluster's main node (its core) was replaced. It reports false if the
// present core has a backup.
func formerBackup(c model.Cluster) (backups.Archive, bool) {
	if c.History.Backup != nil {
		return backups.Archive{}, false
	}

	// The present core has no backup, so any good backup of the cluster is that of a former core.
	for _, archive := range Listed(c) {
		if isGoodBackupOf(c, archive) && !archive.At.After(c.PlannedAt()) {
			return archive, true
		}
	}
	return backups.Archive{}, false
}

// LastGood returns the cluster's last verified backup, or nil. On plain hosts, any good backup counts, such as one database's dump.
func LastGood(c model.Cluster) *backups.Archive {
	if !c.IsHosts() {
		return c.History.Backup
	}

	for _, archive := range Listed(c) {
		if archive.Good() && !archive.At.After(c.PlannedAt()) {
			return &archive
		}
	}
	return nil
}

// TakeOneOnHosts says how plain hosts get a backup.
func TakeOneOnHosts(c model.Cluster) model.Advice {
	if len(c.Sources) > 0 {
		return model.OfferTo("take one", c.Command(TakeSources))
	}
	return model.Advise("To take one, set backup.sources in the config, or run a procedure with a step that `produces` a file.")
}

// refuseFailedBackup returns the refusal of a command that names a backup that failed and left no file.
func refuseFailedBackup(c model.Cluster, a backups.Archive) error {
	if a.File != "" {
		return model.Refuse(SeeBackups(c), "backup %s failed and left no file", a.Run)
	}
	return model.Refuse(SeeBackups(c), "the export of run %s failed and left no archive", a.Run)
}

// IsOldExport reports whether the last export of an ALS cluster is overdue. It reports false for plain hosts: whether their backups
// are overdue depends on schedules, which only the planner knows.
func IsOldExport(c model.Cluster, last backups.Archive) bool {
	hasAgeLimit := !c.IsHosts() && c.MaxAge > 0
	return hasAgeLimit && c.Asked.Sub(last.At) > c.MaxAge
}

// LastBackup returns a sentence that says how old the last verified backup is, or that there is none. It calls the backup "good" only
// if it lacks no data, and isn't in a restic repository that is out of reach.
func LastBackup(c model.Cluster) string {
	last := LastGood(c)
	if last == nil && c.IsHosts() {
		return "There is no verified backup."
	}
	if last == nil {
		// There may be a backup from before the cluster's main node was replaced.
		if former, ok := formerBackup(c); ok {
			return "@" + c.Name + ": " + former.OfFormerCore() + "."
		}
		return "There is no verified backup of the whole cluster."
	}

	quality := "good"
	if last.IsInUnreachableRepository() {
		quality = "verified"
	}
	if last.IsIncomplete() {
		quality = "usable"
	}

	sentence := fmt.Sprintf("The last %s backup is %s old (%s)", quality, prose.Age(c.Asked, last.Taken()), last.Origin())
	if IsOldExport(c, *last) {
		sentence += fmt.Sprintf(", more than the limit of %s", prose.Duration(c.MaxAge))
	}
	return sentence + last.ButUnseen() + "."
}

// Recorded returns the archive that a command names by its run's ID. It refuses an unknown ID, and the ID of a backup that failed.
func Recorded(c model.Cluster, id string) (backups.Archive, error) {
	i := slices.IndexFunc(c.History.Archives, func(archive backups.Archive) bool { return archive.Run == id })
	if i < 0 {
		return backups.Archive{}, refuseUnknownID(c, id)
	}

	archive := c.History.Archives[i]
	// A backup without a path failed, and left no file.
	if archive.Path == "" {
		return archive, refuseFailedBackup(c, archive)
	}
	return archive, nil
}

// refuseUnknownID returns the refusal of an ID that no backup has. If it is the ID of a run that made files, the advice lists those.
func refuseUnknownID(c model.Cluster, id string) error {
	if files := FilesOf(c, id); len(files) > 0 {
		return model.Refuse(model.Advise("Type the ID of a backup: %s.", Choices(c, files)), "%s is the ID of a run", id)
	}
	if c.IsHosts() {
		return model.Refuse(SeeBackups(c), "@%s has no backup with the ID %s", c.Name, id)
	}
	return model.Refuse(SeeBackups(c), "@%s has no archive with the ID %s: an archive has the ID of the run that made it", c.Name, id)
}

// SeeBackups advises the command that lists the cluster's backups.
func SeeBackups(c model.Cluster) model.Advice {
	return model.Advise("To see the backups, type %s.", c.Command("backups"))
}

// OnNode returns the archive that a command names by its run's ID. It refuses an archive that cannot be read on its node.
func OnNode(c model.Cluster, id string) (backups.Archive, error) {
	archive, err := Recorded(c, id)
	if err != nil {
		return archive, err
	}

	switch {
	case HasLeft(c, archive):
		return archive, model.Refuse(SeeBackups(c), "backup %s is on %s, which is no longer in the config", id, archive.Node)
	case archive.Gone != "":
		return archive, model.Refuse(SeeBackups(c), "backup %s is no longer on its node: it was %s at %s", id, archive.Gone,
			c.FormatTime(archive.GoneAt))
	case archive.Node == "":
		return archive, model.Refuse(model.Advise("To take a new one, type %s.", c.Command("export", "cluster")),
			"an early version of alsbot made the archive of run %s and didn't record its node", id)
	default:
		return archive, nil
	}
}

// FailedSince returns a sentence that lists the failed or suspect exports since the last good backup, or "" if there are none.
// The sentence begins with a blank, so that it can follow that of LastBackup.
func FailedSince(c model.Cluster) string {
	last := c.History.Backup
	if last == nil {
		return ""
	}

	var ids []string
	for _, archive := range c.History.Archives {
		isBadExport := archive.Whole() && archive.Verdict != backups.Verified
		if isBadExport && archive.At.After(last.At) {
			ids = append(ids, archive.Run)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return " Failed or suspect since: " + prose.List(ids) + "."
}

// Listed returns the archives that still exist on a node or as a copy, the newest first. The command `backups` lists them.
func Listed(c model.Cluster) []backups.Archive {
	listed := make([]backups.Archive, 0, len(c.History.Archives))
	for _, archive := range c.History.Archives {
		hasFailed := archive.Path == ""
		isGoneEverywhere := archive.Gone != "" && len(archive.Copies) == 0
		if !hasFailed && !isGoneEverywhere {
			listed = append(listed, archive)
		}
	}

	slices.SortFunc(listed, func(a, b backups.Archive) int { return backups.Older(b, a) })
	return listed
}
