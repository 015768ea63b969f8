package archives

import (
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

var probeLastBackup = model.StepID{Key: "last-backup", Label: "look for the verified backups"}

// goodBackups returns the last verified backup of the whole cluster and those before it, the
// newest first.
func goodBackups(c model.Cluster) []backups.Archive {
	last := c.History.Backup
	return slices.DeleteFunc(Listed(c), func(a backups.Archive) bool {
		return last == nil || a.At.After(last.At) || a.Cluster != c.Name || !a.Whole() || !a.Good()
	})
}

// BackupProbes returns the steps that check whether the verified backups are still on their nodes.
func BackupProbes(c model.Cluster) []model.Step {
	return Probes(c, probeLastBackup, backups.OnNodes(goodBackups(c)))
}

// FindBackup sets History.Backup to the newest verified backup that still exists: on its node, according to the results of
// BackupProbes, or as a copy, which the function look checks. It also returns the changes to store in the backup records.
func FindBackup(c model.Cluster, rs model.Results, look func(backups.Copy) backups.Copy) (model.Cluster, []backups.Archive) {
	all := goodBackups(c)
	if len(all) == 0 {
		return c, nil
	}

	states := States(rs, probeLastBackup, backups.OnNodes(all))
	c, news := WithStates(c, states)
	for _, a := range goodBackups(c) {
		c.History.Backup = &a
		if a.OnNode() && IsPresent(states[a.Run]) {
			return c, news
		}

		found := backups.Archive{Run: a.Run, Cluster: a.Cluster}
		for _, one := range a.GoodCopies() {
			found.Copies = append(found.Copies, look(one))
		}

		a = a.With(found)
		if a.Good() {
			return c, news
		}

		news = append(news, found)
		for i, o := range c.History.Archives {
			if o.Run == a.Run {
				c.History.Archives[i] = o.With(found)
			}
		}
	}

	c.History.Backup = nil
	return c, news
}

// BackupFinding warns before something that only a backup can undo. It says
// how old the last verified backup is.
func BackupFinding(c model.Cluster, why string) model.Finding {
	last := c.History.Backup
	fix := model.Advise("Take one first: type %s.", c.Command("export", "cluster"))
	switch {
	case last == nil:
		return model.Finding{Level: model.Warn, Key: "backup-none", Text: why + ", and there is no verified one of the whole cluster",
			Fix: fix}
	case c.MaxAge > 0 && c.PlannedAt().Sub(last.At) > c.MaxAge:
		return model.Finding{Level: model.Warn, Key: "backup-age", Volatile: true,
			Text: fmt.Sprintf("%s, and the last verified one is %s old, more than the limit of %s (%s)%s", why, prose.Age(c.PlannedAt(), last.At),
				prose.Duration(c.MaxAge), last.Origin(), last.ButUnseen()), Fix: fix}
	}

	return model.Finding{Level: model.Warn, Key: "backup-age", Volatile: true,
		Text: fmt.Sprintf("%s: the last verified one is %s old (%s)%s", why, prose.Age(c.PlannedAt(), last.At), last.Origin(), last.ButUnseen())}
}

// formerBackup returns the last verified backup that was taken of a former core, if the present core has none.
func formerBackup(c model.Cluster) (backups.Archive, bool) {
	all := slices.DeleteFunc(Listed(c), func(a backups.Archive) bool {
		return c.History.Backup != nil || a.Cluster != c.Name || !a.Whole() || !a.Good() || a.At.After(c.PlannedAt())
	})
	if len(all) == 0 {
		return backups.Archive{}, false
	}
	return all[0], true
}

// LastGood returns the cluster's last verified backup, or nil. On plain hosts, every produced file counts.
func LastGood(c model.Cluster) *backups.Archive {
	if !c.IsHosts() {
		return c.History.Backup
	}
	all := Listed(c)
	if i := slices.IndexFunc(all, func(a backups.Archive) bool { return a.Good() && !a.At.After(c.PlannedAt()) }); i >= 0 {
		return &all[i]
	}
	return nil
}

// TakeOneOnHosts says how plain hosts get a backup.
func TakeOneOnHosts(c model.Cluster) model.Advice {
	if len(c.Sources) > 0 {
		return model.Offer("To take one, type %s.", c.Command(TakeSources))
	}
	return model.Advise("To take one, set backup.sources in the config, or run a procedure with a step that `produces` a file.")
}

// leftNothing refuses the ID of a backup that has failed.
func leftNothing(c model.Cluster, a backups.Archive) error {
	if a.File != "" {
		return model.Refuse(SeeBackups(c), "backup %s failed and left no file", a.Run)
	}
	return model.Refuse(SeeBackups(c), "the export of run %s failed and left no archive", a.Run)
}

// IsOldExport reports whether the last export of ALS is overdue. On plain hosts that depends on schedules, so the planner says it.
func IsOldExport(c model.Cluster, last backups.Archive) bool {
	return !c.IsHosts() && c.MaxAge > 0 && c.Asked.Sub(last.At) > c.MaxAge
}

// LastBackup says how old the last verified backup is.
func LastBackup(c model.Cluster) string {
	last := LastGood(c)
	if last == nil && c.IsHosts() {
		return "There is no verified backup."
	}
	if last == nil {
		if a, ok := formerBackup(c); ok {
			return "@" + c.Name + ": " + a.OfFormerCore() + "."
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
	said := fmt.Sprintf("The last %s backup is %s old (%s)", quality, prose.Age(c.Asked, last.Taken()), last.Origin())
	if IsOldExport(c, *last) {
		said += fmt.Sprintf(", more than the limit of %s", prose.Duration(c.MaxAge))
	}
	return said + last.ButUnseen() + "."
}

// Recorded returns the archive that a command names by its run's ID.
func Recorded(c model.Cluster, id string) (backups.Archive, error) {
	see := SeeBackups(c)
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return a.Run == id })
	if files := FilesOf(c, id); i < 0 && len(files) > 0 {
		return backups.Archive{}, model.Refuse(model.Advise("Type the ID of a backup: %s.", Choices(c, files)), "%s is the ID of a run", id)
	}
	if i < 0 && c.IsHosts() {
		return backups.Archive{}, model.Refuse(see, "@%s has no backup with the ID %s", c.Name, id)
	}
	if i < 0 {
		return backups.Archive{}, model.Refuse(see, "@%s has no archive with the ID %s: an archive has the ID of the run that made it",
			c.Name, id)
	}

	a := c.History.Archives[i]
	if a.Path == "" {
		return a, leftNothing(c, a)
	}
	return a, nil
}

// SeeBackups advises the command that lists the cluster's backups.
func SeeBackups(c model.Cluster) model.Advice {
	return model.Advise("To see the backups, type %s.", c.Command("backups"))
}

// OnNode returns the archive that a command names by its run's ID. It refuses
// an archive that cannot be read on its node.
func OnNode(c model.Cluster, id string) (backups.Archive, error) {
	a, err := Recorded(c, id)
	switch {
	case err != nil:
		return a, err
	case HasLeft(c, a):
		return a, model.Refuse(SeeBackups(c), "backup %s is on %s, which is no longer in the config", id, a.Node)
	case a.Gone != "":
		return a, model.Refuse(SeeBackups(c), "backup %s is no longer on its node: it was %s at %s", id, a.Gone,
			c.FormatTime(a.GoneAt))
	case a.Node == "":
		return a, model.Refuse(model.Advise("To take a new one, type %s.", c.Command("export", "cluster")),
			"an early version of alsbot made the archive of run %s and didn't record its node", id)
	default:
		return a, nil
	}
}

// FailedSince returns a sentence that lists the failed or suspect exports since the last good backup, or "" if there are none.
func FailedSince(c model.Cluster) string {
	var ids []string
	for _, a := range c.History.Archives {
		if last := c.History.Backup; a.Whole() && a.Verdict != backups.Verified && last != nil && a.At.After(last.At) {
			ids = append(ids, a.Run)
		}
	}
	if ids == nil {
		return ""
	}
	return " Failed or suspect since: " + prose.List(ids) + "."
}

// Listed returns the archives that still exist on a node or as a copy, the newest first. The command `backups` lists them.
func Listed(c model.Cluster) []backups.Archive {
	all := slices.DeleteFunc(slices.Clone(c.History.Archives),
		// A failed export has no path. Gone is set once an archive has left its node.
		func(a backups.Archive) bool { return a.Path == "" || a.Gone != "" && len(a.Copies) == 0 })
	slices.SortFunc(all, func(a, b backups.Archive) int { return backups.Older(b, a) })
	return all
}
