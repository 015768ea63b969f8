package hostbackup

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// judgeRestore gives the verdict of any form of `restore`.
func judgeRestore(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	switch {
	case r.Has(flagMissing):
		return judgeMissing(r, c, p, rs)
	case r.Has(flagReplace):
		return judgeReplace(r, c, p, rs)
	case r.Has(flagFile):
		return judgeFile(r, c, p, rs)
	}
	return judgeWholeBackup(r, c, p, rs)
}

// judgeWholeBackup gives the verdict on the restore of one whole backup. It says where the new and the old data are.
// For the old data, it trusts only the list of databases that was read after the restore.
func judgeWholeBackup(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	work := p.Series[0]
	srv, noServer := readHost(c, work.Node, rs).serverFor(work.Part, "")
	notes := readNotes(rs...)
	switchResult, switchRan := rs.Of(stepSwitch, work.Node)

	var v model.Verdict
	if switchRan && switchResult.OK() {
		v = verdictAfterSwitch(r, c, p, rs, srv)
	} else {
		isServerUnread := noServer.isSet() || srv.blocker.isSet()
		v = verdictWithoutSwitch(r, c, p, rs, srv, isServerUnread)
	}

	if slices.Contains(srv.databases, keptName(work.Part.Database, c.Run)) {
		describeKeptDatabase(&v, r, c, work.Part, switchResult)
	}
	if aside, ok := notes.Of(source.Aside); ok {
		v.Account.Touched = append(v.Account.Touched, "The backup's tables were live for a moment. They are in "+aside.Names()+
			" now, with any rows of that moment")
	}
	noteCreated(&v, work.Part, notes)

	hasSucceeded := v.Outcome == model.Succeeded // A repeated warning may change the outcome.
	repeatWarnings(&v, p)
	if hasSucceeded {
		var writer noteWriter
		if r.Has(flagBeside) { // Such a database is only for looking things up, so its gaps don't make the restore incomplete.
			writer.write(&v, "", notes)
		} else {
			writer.writeResult(&v, "", notes)
		}
		v.Report = strings.TrimPrefix(writer.details.String(), "\n")
	}

	noteSweeps(&v, rs)
	return archives.WithTransfers(v.WithSummary(), c, p, rs)
}

// verdictAfterSwitch begins the verdict of a restore whose last step, which puts the loaded data in its place, succeeded. The restore is
// confirmed only if its tables or files could be counted afterwards. srv is the server as it was inspected after the restore.
func verdictAfterSwitch(r model.Request, c model.Cluster, p model.Plan, rs model.Results, srv server) model.Verdict {
	work := p.Series[0]
	what := work.Part.Name() + " on " + work.Node
	countResult, _ := rs.Of(probeCount, work.Node)
	counted := model.KeyValues(countResult.Output)
	if countResult.OK() && counted["count"] != "" {
		return verdictOnRestored(r, c, p, srv, what+": "+describeCounts(work.Part, counted))
	}

	v := model.Verdict{Outcome: model.Unconfirmed, Whole: true}
	v.Account.Wrong = []string{"the restore of " + what + " has ended, but its data couldn't be read afterwards"}
	v.Next = p.IfLost.Ended()
	return v
}

// verdictWithoutSwitch begins the verdict of a restore whose last step, which puts the loaded data in its place, failed or didn't run.
// It says why, and what became of the live data.
// srv is the server as it was inspected after the restore. isServerUnread is true if that inspection couldn't list its databases.
func verdictWithoutSwitch(r model.Request, c model.Cluster, p model.Plan, rs model.Results, srv server, isServerUnread bool) model.Verdict {
	work := p.Series[0]
	what := work.Part.Name() + " on " + work.Node
	why := whyNotRestored(r, c, work, rs)

	v := model.Verdict{Outcome: model.Failed, Whole: true}
	v.Account.Wrong = []string{"No restore of " + what + ": " + why.why}
	v.Next = why.fix
	if _, isBroken := readNotes(rs...).Of(source.Broken); isBroken && !r.Has(flagUndo) {
		v.Next = model.Advise("To load the rest, type %s.", withExtraFlag(r, c, flagPartial, "")).NeedingOtherWords()
	}

	switchResult, switchRan := rs.Of(stepSwitch, work.Node)
	oldDataMoved := slices.Contains(srv.databases, keptName(work.Part.Database, c.Run))
	oldDataMayHaveMoved := switchRan && !switchResult.NotBegun && isServerUnread
	switch {
	case r.Has(flagBeside):
		v.Account.Touched = []string{"No live data was touched"}
		if beside := besideName(work.Part.Database, c.Run); slices.Contains(srv.databases, beside) {
			v.Account.Touched = append(v.Account.Touched, "The database "+source.Quoted(beside)+" may be incomplete")
		}
	case oldDataMoved || oldDataMayHaveMoved:
		v.Account.Wrong = []string{"The restore of " + what + " broke off at its last step: " + why.why}
		v.Next = p.IfLost.Ended()
	case r.Has(flagUndo):
		v.Account.Touched = []string{"The data is where it was before this command"}
	// The plan was to replace a live database.
	case p.FactByKey(factKept).Value != "":
		v.Account.Touched = []string{"The old data is whole, and still live as " + source.Quoted(work.Part.Database)}
	case !work.Part.Accounts:
		v.Account.Touched = []string{"No live data was replaced"}
	}
	return v
}

// whyNotRestored says why the restore of one whole backup failed.
func whyNotRestored(r model.Request, c model.Cluster, work model.SeriesWork, rs model.Results) blocker {
	if loadResult, ran := rs.Of(stepLoad, work.Node); ran && !loadResult.OK() {
		a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
		if archives.SnapshotOf(a) != nil {
			return blockerAt(a, loadResult)
		}
	}

	if why := missingPathBlocker(r, c, rs); why.isSet() {
		return why
	}
	return firstFailure(rs)
}

// describeKeptDatabase says in a verdict that the server has the database in which the run keeps the old data, and how to put that back.
// switchResult is the result of the step that switched the databases.
func describeKeptDatabase(v *model.Verdict, r model.Request, c model.Cluster, part source.Part, switchResult model.Result) {
	kept := source.Quoted(keptName(part.Database, c.Run))
	v.Next = model.Advise("To put the old data back, type %s.", undoCommand(r, c))

	switch {
	case switchResult.OK() && r.Has(flagUndo):
		v.Account.Touched = []string{"What it has replaced is in " + kept}
		v.Next = model.Advise("To undo this too, type %s.", undoCommand(r, c))
	case !switchResult.OK() && part.Kind.Traits().SwitchesInSteps:
		v.Account.Touched = []string{"The old tables are whole, either still live or in " + kept,
			"Views, triggers, routines and grants may be missing"}
	default:
		v.Account.Touched = []string{"The old data is in " + kept}
	}
}

// verdictOnRestored returns the verdict on a restore that succeeded. what names the data, and says what was counted.
// srv is the server as it was inspected after the restore.
func verdictOnRestored(r model.Request, c model.Cluster, p model.Plan, srv server, what string) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	if r.Has(flagUndo) {
		v.Account.Result = "Put back " + what + ", as before run " + r.Flag(flagUndo)
		return v
	}

	a, _ := archives.Recorded(c, r.Arg(0)) // The plan was made from this record.
	from := ", from " + originOf(c, a)
	v.Account.Result = "Restored " + what + from
	if r.Has(flagBeside) {
		work := p.Series[0]
		beside := besideName(work.Part.Database, c.Run)
		srv.Part = work.Part // The inspection after the restore may have failed, and left the server's part empty.
		v.Account.Result = "Loaded " + what + from
		v.Account.Touched = []string{"It is in the database " + source.Quoted(beside) + ", and no live data was touched"}
		v.Next = srv.howToCopyTable(work.Node, beside)
	}

	if into := p.FactByKey(factInto).Value; into != "" {
		v.Account.Touched = []string{"The files are in " + source.Quoted(into) + ", and no live file has changed"}
		v.Next = model.Advise("Copy what you need with %s, and then remove that directory.", model.Typed("sudo cp -a"))
	}

	return v
}

// howToCopyTable advises the commands that copy a table from the database named beside into the live one, whether the live table
// is gone or damaged.
func (s server) howToCopyTable(host, beside string) model.Advice {
	placeholders := []string{"{database}", databaseWord(s.Database), "{from}", clientWord(beside, "OTHER_DATABASE")}
	traits := s.Kind.Traits()
	copyTable := s.command(traits.CopyTable, placeholders...)
	drop := model.Advise("When you are done, run %s.", s.command(traits.Drop, placeholders...))

	if traits.ReloadTable == "" {
		return model.Advise("To bring back a dropped table, or to replace a damaged one, run this on %s: %s. "+
			"The table comes without its triggers.", host, copyTable).And(drop)
	}
	return model.Advise("To bring back a dropped table, run this on %s: %s. The table comes without its grants, triggers and policies. "+
		"To replace all rows of a damaged table, run %s.", host, copyTable, s.command(traits.ReloadTable, placeholders...)).And(drop)
}

// firstFailure says why a restore stopped, from the first of its steps that failed. Clean-ups and probes don't count.
func firstFailure(rs model.Results) blocker {
	ignoredKeys := []string{model.StepClean.Key, probeInspect.Key, probeCount.Key}
	for _, res := range rs {
		if res.OK() || isSweep(res) || slices.Contains(ignoredKeys, res.Key) {
			continue
		}

		checksumDiffers := strings.HasPrefix(res.Key, archives.StepSame.Key) && res.Trouble == ""
		if checksumDiffers {
			return blocker{"the backup's file is no longer the one that was approved", model.Advise("Find out what wrote to it.")}
		}
		return blockerOf(res)
	}

	return blocker{why: "the run has ended before its last step"}
}

// noteCreated adds a remark that names the accounts that a restore created, since somebody may have removed them on purpose.
func noteCreated(v *model.Verdict, part source.Part, notes source.Notes) {
	if created, ok := notes.Of(source.Created); ok {
		count := prose.Count(len(created.Subjects)+created.More, "missing "+part.Kind.Traits().Account)
		v.AddRemark("Created "+count+": "+prose.List(printed.QuotedNames(created.Subjects)), model.Advice{})
	}
}

// repeatWarnings repeats the plan's warnings that still matter in the verdict of a restore that succeeded, because nobody saw the warnings
// of a restore that needed no approval. A warning that data is missing (a gap) also makes the restore unconfirmed. These warnings, and
// those that matter only before a restore, go into v.Said, so that no message adds them again.
func repeatWarnings(v *model.Verdict, p model.Plan) {
	hasSucceeded := v.Outcome == model.Succeeded
	for _, f := range p.Findings {
		isGap := f.Key == findingGap
		isRepeated := f.Key == findingRepeated || f.Key == archives.FindingAdopted
		switch {
		case hasSucceeded && isGap:
			v.ReportGap(f.Text, f.Fix)
		case hasSucceeded && isRepeated:
			v.AddRemark(f.Text, f.Fix)
		}

		mattersOnlyBefore := f.Key == findingNewerRows || f.Key == findingWhole
		if isRepeated || isGap || mattersOnlyBefore {
			v.Said = append(v.Said, f.Text)
		}
	}
}
