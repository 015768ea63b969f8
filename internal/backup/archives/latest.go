package archives

import (
	"path"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// WithBackupID returns the request with the ID of the backup that `latest` stands for. The caller stores that request, so
// that a newer backup can't take the place of the one that was planned and approved. An error is a refusal.
func WithBackupID(op model.Operation, r model.Request, c model.Cluster) (model.Request, error) {
	i := op.LatestArg(r)
	if i < 0 {
		return r, nil
	}
	if op.ChooseLatest != nil {
		return op.ChooseLatest(r, c)
	}

	id, err := LatestBackup(r, c, op.AnyCluster)
	if err != nil {
		return r, err
	}

	r.Args = slices.Clone(r.Args)
	r.Args[i] = id
	return r, nil
}

// LatestBackup returns the ID of the cluster's last verified backup of the whole cluster. It never chooses a backup of
// another cluster, or of a former core: people have to name those.
// takesOthers is true if the command accepts the ID of another cluster's backup, which only changes the advice.
func LatestBackup(r model.Request, c model.Cluster, takesOthers bool) (string, error) {
	next := model.Advise("To take one, type %s.", c.Command("export", "cluster"))
	if takesOthers {
		next = model.Advise("To use a backup of another cluster, give its ID. %s lists the IDs.", model.Typed("backups @CLUSTER"))
	}
	return LatestBackupOr(r, c, next)
}

// LatestBackupOr is LatestBackup with the advice for an ALS cluster that has no backup.
func LatestBackupOr(r model.Request, c model.Cluster, next model.Advice) (string, error) {
	if a, ok := formerBackup(c); ok {
		byID := r.Plain()
		byID.Args = []string{a.Run}
		byID.Reason = ""
		return "", model.Refuse(model.Advise("To use that backup, type %s.", model.Typed(byID.Command())),
			"@%s has no verified backup of its present core: %s", c.Name, a.OfFormerCore())
	}

	if last := LastGood(c); last != nil {
		return last.Run, nil
	}
	if c.IsHosts() {
		return "", model.Refuse(TakeOneOnHosts(c), "@%s has no verified backup yet", c.Name)
	}
	return "", model.Refuse(next, "@%s has no verified backup of the whole cluster yet", c.Name)
}

// LatestFile returns the ID of the newest verified file that fits a procedure's parameter. A host that has such a file gets its
// own. If the file's run has produced several that fit, LatestFile refuses to choose.
func LatestFile(p model.Param, c model.Cluster, host string) (string, error) {
	fitting := slices.DeleteFunc(Listed(c), func(a backups.Archive) bool {
		return !fits(p, a) || !a.Good() || a.At.After(c.PlannedAt())
	})
	if len(fitting) == 0 {
		return "", model.Refuse(SeeBackups(c), "@%s has no verified backup named %s yet", c.Name, p.Files)
	}

	newest := PreferHost(c, fitting, host)[0]
	a, err := NamedBackup(p, c, newest.Of, host)
	if err == nil && a.Run != newest.Run {
		err = model.Refuse(SeeBackups(c), "%s has no verified backup named %s", host, p.Files)
	}

	return newest.Run, err
}

func fits(p model.Param, a backups.Archive) bool {
	matches, _ := path.Match(p.Files, path.Base(a.Path))
	return matches && a.File != ""
}

// PreferHost returns those of some backups that a plain host has made, or all of them if it has made none.
func PreferHost(c model.Cluster, all []backups.Archive, host string) []backups.Archive {
	own := slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool { return a.Node != host })
	if !c.IsHosts() || len(own) == 0 {
		return all
	}
	return own
}

// Choices lists some backups for a person who has to choose one.
func Choices(c model.Cluster, all []backups.Archive) string {
	var lines []string
	for _, a := range all {
		lines = append(lines, a.Run+" for "+a.File+" on "+model.NodeName(a.Node)+" of "+c.FormatTime(a.Taken()))
	}
	return prose.List(lines)
}

// NamedBackup returns the file that a parameter's value names: by its own ID, or by that of the run that produced it.
// Among the files of a run, a plain host gets its own.
func NamedBackup(p model.Param, c model.Cluster, id, host string) (backups.Archive, error) {
	var named []string
	var fitting []backups.Archive
	for _, a := range c.History.Archives {
		// A produced file has its own ID in Run, and that of its run in Of. A record without a path has no file.
		if a.Run != id && a.Of != id || a.Path == "" {
			continue
		}
		named = append(named, path.Base(a.Path))
		if fits(p, a) {
			fitting = append(fitting, a)
		}
	}

	switch fitting = PreferHost(c, fitting, host); {
	case len(fitting) == 1:
		return Usable(c, fitting[0].Run)
	case len(fitting) > 1:
		return backups.Archive{}, model.Refuse(model.Advise("Type the ID of one of them: %s.", Choices(c, fitting)),
			"run %s produced %s", id, prose.Count(len(fitting), "file"))
	case len(named) > 0:
		return backups.Archive{}, model.Refuse(SeeBackups(c),
			"backup %s is %s, but %s must be a produced file named %s", id, named[0], p.Name, p.Files)
	}

	return backups.Archive{}, model.Refuse(SeeBackups(c), "@%s has no backup with the ID %s", c.Name, id)
}
