package hostbackup

import (
	"fmt"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// brief describes for approvers which backup is restored where, what it replaces, and where the replaced data stays.
func (t *target) brief(p *model.Plan, r model.Request, c model.Cluster) {
	a := t.backup
	where := t.part.Name() + " on " + t.hostRun.host + " of @" + c.Name
	origin := originOf(c, a)
	if a.Source.Container() != t.part.Container() {
		p.Findings.Warn("Backup "+a.Run+" is from another server: "+a.File, model.Advice{})
	}

	proof, _ := a.Assurance()
	p.Brief = model.Brief{What: "Restore " + where + " from " + origin,
		Extent: fmt.Sprintf("Backup %s: %s, %s old, %s.", a.Run, archives.StateWord(a), prose.Age(c.PlannedAt(), a.Taken()),
			prose.Size(archives.DataSize(a)))}
	if proof == backups.ProofRestored {
		p.Brief.Extent += " It has passed a rehearsal" + archives.WhatWasRead(a) + "."
	}

	accountsSentence := "Missing " + t.part.Kind.Traits().Account + "s are created."
	kept := source.Quoted(keptName(t.part.Database, c.Run))
	switch {
	case !t.part.Kind.HasServers():
		into := t.restoredDir()
		p.Facts = append(p.Facts, model.Fact{Key: factInto, Name: "unpacks into", Value: into})
		p.Brief.Risk = "No live file changes: the files go to " + source.Quoted(into) + "."
	case t.part.Accounts:
		p.Brief.Risk = accountsSentence + " Existing ones keep their passwords."
	case r.Has(flagBeside):
		beside := source.Quoted(besideName(t.part.Database, c.Run))
		p.Facts = append(p.Facts, model.Fact{Key: factBeside, Name: "loads it as", Value: beside})
		p.Brief.What = "Load " + origin + " beside " + where
		p.Brief.Risk = "Nothing is replaced: the backup becomes the database " + beside + "."
	case !slices.Contains(t.server.databases, t.part.Database):
		p.Brief.Risk = t.hostRun.host + " has no such database now, so nothing is replaced."
		p.Brief.Extent += " " + accountsSentence
	default:
		p.Facts = append(p.Facts, model.Fact{Key: factKept, Name: "keeps the old data as", Value: kept})
		p.Brief.Risk = "Replaces the whole live database, and ends its connections. The present data stays as " + kept + "."
		p.Brief.Extent += " " + accountsSentence
		p.IfLost = model.Advise("The old data is whole. If the database %s exists, %s puts it back. Otherwise it is still live",
			kept, undoCommand(r, c))
	}

	if r.Has(flagUndo) {
		p.Brief.What = "Undo the restore of " + where
		p.Brief.Extent = "Puts back the data that run " + r.Flag(flagUndo) + " has replaced."
		return
	}

	if r.Has(flagPartial) {
		p.Brief.Extent += " What doesn't load is left out."
	}

	t.warnOfBackup(p, r, c)
	// The restore replaces a live database.
	if p.FactByKey(factKept).Value != "" {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingNewerRows,
			Text: "Rows that are newer than the backup leave " + source.Quoted(t.part.Database),
			Fix:  model.Advise("To keep them and get single tables back, type %s.", withExtraFlag(r, c, flagBeside, ""))})
	}
}

// originOf names a backup by its host and its time.
func originOf(c model.Cluster, a backups.Archive) string {
	return archives.HostOf(c, a) + "'s backup of " + c.FormatTime(a.Taken())
}

// findingNewerRows is the key of the warning that offers --beside.
const findingNewerRows = "newer-rows"

// warnOfBackup adds warnings to a restore's plan about what is wrong with the backup, such as a failed test restore or missing data.
// Where it helps, the advice names an older backup of the same data without such faults.
func (t *target) warnOfBackup(p *model.Plan, r model.Request, c model.Cluster) {
	a := t.backup
	better := adviseFaultlessBackup(c, a)

	isOriginalHost := a.Node == t.hostRun.host && a.Cluster == c.Name
	isNewHost := !isOriginalHost || isAdopted(a)
	warnOfSnapshot(p, a, isNewHost, !isInPlace)
	if a.FailedRehearsal() && !r.Has(flagPartial) {
		p.Findings.Warn("Backup "+a.Run+" has failed its rehearsal", better)
	}
	// Folders that earlier backups contain were gone or empty by the time of this one.
	if lost, hasLosses := a.Notes.Of(source.Departed); hasLosses {
		p.Findings.Warn("Backup "+a.Run+": "+lost.String(), adviseMissing("To put that back, type %s.", c, a))
	}

	isLive := a.Source.Kind.HasServers() && !r.Has(flagBeside)
	for _, note := range a.Notes.AtLeast(source.Concern) {
		var fix model.Advice
		if note.Kind.Class() == source.Gap {
			fix = better
		}
		warnOfNote(p, a, note, isLive, fix)
	}
}

// adviseFaultlessBackup names the newest older backup of the same database or files that is good, and isn't known to lack any data.
// Without one, the advice is empty.
func adviseFaultlessBackup(c model.Cluster, a backups.Archive) model.Advice {
	for _, other := range archives.Listed(c) {
		isEarlier := other.Cluster == a.Cluster && other.Series() == a.Series() && other.At.Before(a.At)
		if isEarlier && other.Good() && len(other.Notes.Gaps()) == 0 {
			return model.Advise("The newest backup without that fault is %s, of %s.", other.Run, c.FormatTime(other.Taken()))
		}
	}
	return model.Advice{}
}
