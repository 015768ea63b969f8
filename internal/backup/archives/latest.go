package archives

import (
	"path"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// WithBackupID returns the request with the ID of the backup that `latest` stands for. The caller stores that request, so
// that a newer backup can't take the place of the one that was planned and approved. A request that needs several backups keeps
// `latest`, and gets its --before in full. An error is a refusal.
func WithBackupID(op model.Operation, r model.Request, c model.Cluster) (model.Request, error) {
	before, err := Before(r, c)
	if err != nil {
		return r, err
	}
	if before.IsZero() || !op.ChoosesBackup(r) {
		return withoutLatest(op, r, c)
	}

	r, err = withoutLatest(op, WithBefore(r, c, before), c)
	if err != nil || op.NamesLatest(r) {
		return r, err
	}
	return withoutBefore(r, c, before)
}

// withoutLatest lets an operation choose the backup that `latest` stands for. It leaves any other request as it is.
func withoutLatest(op model.Operation, r model.Request, c model.Cluster) (model.Request, error) {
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

// LatestBackupOr returns the ID of the backup that `latest` stands for: the cluster's last verified one. It refuses if there is none, and
// then gives the advice next on an ALS cluster. A backup from before the cluster's main node (its core) was replaced must be named by ID.
func LatestBackupOr(r model.Request, c model.Cluster, next model.Advice) (string, error) {
	if former, ok := formerBackup(c); ok {
		byID := r.Plain()
		byID.Args = []string{former.Run}
		byID.Reason = ""
		return "", model.Refuse(model.Advise("To use that backup, type %s.", model.Typed(byID.Command())),
			"@%s has no verified backup of its present core: %s", c.Name, former.OfFormerCore())
	}

	if r.Has(model.FlagBefore) {
		if last, found, err := LastExportBefore(r, c, c.Name); found || err != nil {
			return last.Run, err
		}
	} else if last := LastGood(c); last != nil {
		return last.Run, nil
	}
	if c.IsHosts() {
		return "", model.Refuse(TakeOneOnHosts(c), "@%s has no verified backup yet", c.Name)
	}
	return "", model.Refuse(next, "@%s has no verified backup of the whole cluster yet", c.Name)
}

// LatestFile returns the ID of the backup that `latest` stands for in a procedure's parameter. That is the newest verified file whose
// name matches the parameter's pattern, such as *.sql. If the host made such a file, only its own files count.
// If the file's run produced several that match, LatestFile refuses to choose.
func LatestFile(param model.Param, c model.Cluster, host string) (string, error) {
	var fitting []backups.Archive
	for _, archive := range Listed(c) {
		isUsable := archive.Good() && !archive.At.After(c.PlannedAt())
		if isUsable && fitsParam(param, archive) {
			fitting = append(fitting, archive)
		}
	}
	if len(fitting) == 0 {
		return "", model.Refuse(SeeBackups(c), "@%s has no verified backup named %s yet", c.Name, param.Files)
	}

	// The ID of the file's run must lead to the same file. Otherwise that run made several, or the host's own file isn't good.
	newest := PreferHost(c, fitting, host)[0]
	fileOfRun, err := NamedBackup(param, c, newest.Of, host)
	if err != nil {
		return newest.Run, err
	}
	if fileOfRun.Run != newest.Run {
		return newest.Run, model.Refuse(SeeBackups(c), "%s has no verified backup named %s", host, param.Files)
	}
	return newest.Run, nil
}

// fitsParam reports whether a backup is a produced file whose name matches the pattern of a procedure's parameter.
func fitsParam(param model.Param, a backups.Archive) bool {
	matches, _ := path.Match(param.Files, path.Base(a.Path))
	return matches && a.File != ""
}

// PreferHost returns the candidates that a plain host made, or all candidates if the host made none of them or the cluster is ALS.
func PreferHost(c model.Cluster, candidates []backups.Archive, host string) []backups.Archive {
	var ofHost []backups.Archive
	for _, archive := range candidates {
		if archive.Node == host {
			ofHost = append(ofHost, archive)
		}
	}

	if !c.IsHosts() || len(ofHost) == 0 {
		return candidates
	}
	return ofHost
}

// Choices lists some backups for a person who has to choose one.
func Choices(c model.Cluster, candidates []backups.Archive) string {
	var lines []string
	for _, a := range candidates {
		lines = append(lines, a.Run+" for "+a.File+" on "+model.NodeName(a.Node)+" of "+c.FormatTime(a.Taken()))
	}
	return prose.List(lines)
}

// NamedBackup returns the backup file that a person gave to a procedure's parameter: by its own ID, or by that of the run that made it.
// Among the files of a run, those of the given host are preferred. The file must be usable, and its name must match the parameter's
// pattern, such as *.sql.
func NamedBackup(param model.Param, c model.Cluster, id, host string) (backups.Archive, error) {
	var fileNames []string
	var fitting []backups.Archive
	for _, archive := range c.History.Archives {
		// A produced file has its own ID in Run, and that of its run in Of. A record without a path has no file.
		hasID := archive.Run == id || archive.Of == id
		if !hasID || archive.Path == "" {
			continue
		}
		fileNames = append(fileNames, path.Base(archive.Path))
		if fitsParam(param, archive) {
			fitting = append(fitting, archive)
		}
	}

	fitting = PreferHost(c, fitting, host)
	switch {
	case len(fitting) == 1:
		return Usable(c, fitting[0].Run)
	case len(fitting) > 1:
		return backups.Archive{}, model.Refuse(model.Advise("Type the ID of one of them: %s.", Choices(c, fitting)),
			"run %s produced %s", id, prose.Count(len(fitting), "file"))
	case len(fileNames) > 0:
		return backups.Archive{}, model.Refuse(SeeBackups(c),
			"backup %s is %s, but %s must be a produced file named %s", id, fileNames[0], param.Name, param.Files)
	}

	return backups.Archive{}, model.Refuse(SeeBackups(c), "@%s has no backup with the ID %s", c.Name, id)
}
