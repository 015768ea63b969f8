package als

import (
	"path"
	"slices"
)

// latest stands for the ID of the last verified backup, wherever a command names a backup.
const latest = "latest"

// NamesLatest reports whether a request names its backup as `latest`.
func (op Operation) NamesLatest(r Request) bool { return op.latestArg(r) >= 0 }

// latestArg returns the index of the argument that names a backup as `latest`, or -1.
func (op Operation) latestArg(r Request) int {
	i := slices.IndexFunc(op.Params, func(p Param) bool { return p.Names == NamesBackup })
	if i < 0 || r.Arg(i) != latest {
		return -1
	}
	return i
}

// withBackupID returns the request with the ID of the backup that `latest` stands for. The caller stores that request, so
// that a newer backup can't take the place of the one that was planned and approved. An error is a refusal.
func withBackupID(op Operation, r Request, c Cluster) (Request, error) {
	i := op.latestArg(r)
	if i < 0 {
		return r, nil
	}
	if op.ChooseLatest != nil {
		return op.ChooseLatest(r, c)
	}
	id, err := latestBackup(r, c, op.AnyCluster)
	if op.Params[i].takesBackup() {
		id, err = op.Params[i].latestFile(c)
	}
	if err != nil {
		return r, err
	}
	r.Args = slices.Clone(r.Args)
	r.Args[i] = id
	return r, nil
}

// latestBackup returns the ID of the cluster's last verified backup of the whole cluster. It never chooses a backup of
// another cluster, or of a former core: people have to name those.
func latestBackup(r Request, c Cluster, takesOthers bool) (string, error) {
	if a, ok := formerBackup(c); ok {
		byID := r.Plain()
		byID.Args, byID.Reason = []string{a.Run}, ""
		return "", refuse(Advise("To use that backup, type %s.", Typed(Command(byID))),
			"@%s has no verified backup of its present core: %s", c.Name, a.OfFormerCore())
	}
	if c.History.Backup != nil {
		return c.History.Backup.Run, nil
	}
	next := Advise("To take one, type %s.", c.command("export", "cluster"))
	if takesOthers {
		next = Advise("To use a backup of another cluster, give its ID. %s lists the IDs.", Typed("backups @CLUSTER"))
	}
	return "", refuse(next, "@%s has no verified backup of the whole cluster yet", c.Name)
}

// latestFile returns the ID of the newest verified file that fits a procedure's parameter. If its run has produced several
// that fit, it refuses to choose.
func (p Param) latestFile(c Cluster) (string, error) {
	for _, a := range listed(c) {
		if fits, _ := path.Match(p.Files, path.Base(a.Path)); fits && a.File != "" && a.Good() && !a.At.After(c.now()) {
			_, err := p.backup(c, a.Of)
			return a.Run, err
		}
	}
	return "", refuse(seeBackups(c), "@%s has no verified backup named %s yet", c.Name, p.Files)
}
