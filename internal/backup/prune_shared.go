package backup

import (
	"path"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// An export and its unencrypted copy have the same name. If the node and the alsbot host mount the same directory of a file server,
// the two are one file, which must not be offloaded. The node then sees the record of the copy beside the export.

var probeShared = model.StepID{Key: "shared", Label: "check that the copies are separate files"}

// recordsBeside returns the exports that may be their own copies. Each has the path that offsite.RecordName would give its record.
func recordsBeside(c model.Cluster) (records []backups.Archive) {
	for _, a := range backups.OnNodes(c.History.Archives) {
		dir, name := path.Split(a.Path)
		isNamesake := func(one backups.Copy) bool { return path.IsAbs(one.Place) && path.Base(one.Place) == name }
		if c.KeepOnHost > 0 && slices.ContainsFunc(a.Copies, isNamesake) {
			a.Path = path.Join(dir, ".alsbot", name+".json")
			records = append(records, a)
		}
	}
	return records
}

// withoutShared returns those of some files that are known to be separate from their copies, and warns of the others.
func withoutShared(p *model.Plan, c model.Cluster, files []backups.Archive, rs model.Results) []backups.Archive {
	states := archives.States(rs, probeShared, recordsBeside(c))
	separate := slices.DeleteFunc(slices.Clone(files), func(a backups.Archive) bool {
		return states[a.Run] != "" && states[a.Run] != backups.Missing
	})
	if len(separate) < len(files) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingUncopied, Volatile: true,
			Text: "Old backups stay on their nodes, because backup.directory and backup.fetch seem to be the same directory",
			Fix:  model.Advise("Choose another backup.fetch, or remove keep_on_host.")})
	}
	return separate
}
