package als

import (
	"fmt"
	"slices"

	"alsbot/backups"
)

var probeLastBackup = stepID{"last-backup", "look for the verified backups"}

// goodBackups returns the last verified backup of the whole cluster and those before it, the
// newest first.
func goodBackups(c Cluster) []backups.Archive {
	last := c.History.Backup
	return slices.DeleteFunc(listed(c), func(a backups.Archive) bool {
		return last == nil || a.At.After(last.At) || a.Cluster != c.Name || !a.Whole() || !a.Good()
	})
}

// BackupProbes look whether the verified backups are still on their nodes.
func BackupProbes(c Cluster) []Step {
	return archiveProbes(c, probeLastBackup, backups.OnNodes(goodBackups(c)))
}

// FindBackup returns the cluster with the last verified backup that is somewhere: on its
// node, as BackupProbes have found, or where look finds a copy. It returns the news for the
// record, too.
func FindBackup(c Cluster, rs Results, look func(backups.Copy) backups.Copy) (Cluster, []backups.Archive) {
	all := goodBackups(c)
	if len(all) == 0 {
		return c, nil
	}
	states := archiveStates(rs, probeLastBackup, backups.OnNodes(all))
	c, news := withStates(c, states)
	for _, a := range goodBackups(c) {
		c.History.Backup = &a
		if a.OnNode() && there(states[a.Run]) {
			return c, news
		}
		found := backups.Archive{Run: a.Run, Cluster: a.Cluster}
		for _, one := range a.GoodCopies() {
			found.Copies = append(found.Copies, look(one))
		}
		if a = a.With(found); a.Good() {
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

// backupFinding warns before something that only a backup can undo. It says
// how old the last verified backup is.
func backupFinding(c Cluster, why string) Finding {
	last, fix := c.History.Backup, Advise("Take one first: type %s.", c.command("export", "cluster"))
	switch {
	case last == nil:
		return Finding{Level: Warn, Key: "backup-none", Text: why + ", and there is no verified one of the whole cluster", Fix: fix}
	case c.MaxAge > 0 && c.now().Sub(last.At) > c.MaxAge:
		return Finding{Level: Warn, Key: "backup-age", Volatile: true,
			Text: fmt.Sprintf("%s, and the last verified one is %s old, more than the limit of %s (%s)%s", why, age(c.now(), last.At),
				Duration(c.MaxAge), last.Origin(), last.ButUnseen()), Fix: fix}
	}
	return Finding{Level: Warn, Key: "backup-age", Volatile: true,
		Text: fmt.Sprintf("%s: the last verified one is %s old (%s)%s", why, age(c.now(), last.At), last.Origin(), last.ButUnseen())}
}

// formerBackup returns the last verified backup of a cluster that has none of its present core.
func formerBackup(c Cluster) (backups.Archive, bool) {
	all := slices.DeleteFunc(listed(c), func(a backups.Archive) bool {
		return c.History.Backup != nil || a.Cluster != c.Name || !a.Whole() || !a.Good() || a.At.After(c.now())
	})
	return append(all, backups.Archive{})[0], len(all) > 0
}

// lastBackup says how old the last verified backup is.
func lastBackup(c Cluster) string {
	last := c.History.Backup
	if last == nil {
		if a, ok := formerBackup(c); ok {
			return "@" + c.Name + ": " + a.OfFormerCore() + "."
		}
		return "There is no verified backup of the whole cluster."
	}
	said := fmt.Sprintf("The last good backup is %s old (%s)", age(c.Asked, last.Taken()), last.Origin())
	if c.MaxAge > 0 && c.Asked.Sub(last.At) > c.MaxAge {
		said += fmt.Sprintf(", more than the limit of %s", Duration(c.MaxAge))
	}
	return said + last.ButUnseen() + "."
}

// recordedArchive returns the archive that a command names by its run's ID.
func recordedArchive(c Cluster, id string) (backups.Archive, error) {
	see := seeBackups(c)
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return a.Run == id })
	if i < 0 {
		return backups.Archive{}, refuse(see, "@%s has no archive with the ID %s: an archive has the ID of the run that exported it", c.Name, id)
	}
	a := c.History.Archives[i]
	if a.Path == "" {
		return a, refuse(see, "the export of run %s failed and left no archive", id)
	}
	return a, nil
}

func seeBackups(c Cluster) Advice {
	return Advise("To see the backups, type %s.", c.command("backups"))
}

// archiveOnNode returns the archive that a command names by its run's ID. It refuses
// an archive that cannot be read on its node.
func archiveOnNode(c Cluster, id string) (backups.Archive, error) {
	a, err := recordedArchive(c, id)
	switch {
	case err != nil:
		return a, err
	case a.Gone != "":
		return a, refuse(seeBackups(c), "the archive of run %s is no longer on its node: it was %s at %s", id, a.Gone, c.clock(a.GoneAt))
	case a.Node == "":
		return a, refuse(Advise("To take a new one, type %s.", c.command("export", "cluster")),
			"an early version of alsbot made the archive of run %s and didn't record its node", id)
	default:
		return a, nil
	}
}

// failedSince names the exports after the last good backup that made none.
func failedSince(c Cluster) string {
	var ids []string
	for _, a := range c.History.Archives {
		if last := c.History.Backup; a.Whole() && a.Verdict != backups.Verified && last != nil && a.At.After(last.At) {
			ids = append(ids, a.Run)
		}
	}
	if ids == nil {
		return ""
	}
	return " Failed or suspect since: " + list(ids) + "."
}

// BacksUp reports whether a request only takes backups, or looks after them.
func BacksUp(r Request) bool {
	op, _ := Operations.Find(r.Operation)
	return op.Family == familyData && op.Effect(r) != Destroy
}
