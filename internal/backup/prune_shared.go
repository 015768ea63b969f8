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

// recordsBeside returns the files to look for to find out whether an export and its copy are one file, on a shared file server.
// alsbot writes a record, .alsbot/NAME.json, beside each copy. If the node sees that record beside the export, the directory is shared.
// Each result is an export whose Path is replaced by the path of that record, as offsite.RecordName builds it.
func recordsBeside(c model.Cluster) (records []backups.Archive) {
	// Without backup.keep_on_host, no file is removed in favor of its copy.
	if c.KeepOnHost <= 0 {
		return nil
	}

	for _, archive := range backups.OnNodes(c.History.Archives) {
		dir, name := path.Split(archive.Path)
		isLocalWithSameName := func(archiveCopy backups.Copy) bool {
			return path.IsAbs(archiveCopy.Place) && path.Base(archiveCopy.Place) == name
		}
		if slices.ContainsFunc(archive.Copies, isLocalWithSameName) {
			archive.Path = path.Join(dir, ".alsbot", name+".json")
			records = append(records, archive)
		}
	}
	return records
}

// withoutShared returns the backup files that are known to be separate from their copies, and adds a warning about the others to the plan.
// If a node and the alsbot host mount the same directory, a backup and its copy are one file, so removing the backup would lose both.
func withoutShared(p *model.Plan, c model.Cluster, files []backups.Archive, rs model.Results) []backups.Archive {
	recordStates := archives.States(rs, probeShared, recordsBeside(c))
	var separate []backups.Archive
	for _, file := range files {
		// The file is separate if it needed no check, or if its node sees no record of a copy beside it.
		if state := recordStates[file.Run]; state == "" || state == backups.Missing {
			separate = append(separate, file)
		}
	}

	if len(separate) < len(files) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingUncopied, Volatile: true,
			Text: "Old backups stay on their nodes, because backup.directory and backup.fetch seem to be the same directory",
			Fix:  model.Advise("Choose another backup.fetch, or remove keep_on_host.")})
	}
	return separate
}
