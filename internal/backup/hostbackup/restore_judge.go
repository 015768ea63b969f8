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

// judgeRestore says where the new and the old data are. For the old data it trusts only a new list of the databases.
func judgeRestore(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if r.Has(flagMissing) {
		return judgeMissing(c, p, rs)
	}
	if r.Has(flagReplace) {
		return judgeReplace(r, c, p, rs)
	}
	if r.Has(flagFile) {
		return judgeFile(r, c, p, rs)
	}
	work := p.Series[0]
	what := work.Part.Name() + " on " + work.Node
	kept := keptName(work.Part.Database, c.Run)
	now, unread := readHost(c, work.Node, rs).serverFor(work.Part, "")
	isKept := slices.Contains(now.databases, kept)
	undo := model.Advise("To put the old data back, type %s.", undoCommand(r, c))
	swap, began := rs.Of(stepSwitch, work.Node)
	counted, _ := rs.Of(probeCount, work.Node)

	v := model.Verdict{Outcome: model.Failed, Whole: true}
	why := lackedPath(r, c, rs)
	if !why.isSet() {
		why = firstFailure(rs)
	}
	if loaded, ran := rs.Of(stepLoad, work.Node); ran && !loaded.OK() {
		if a, _ := archives.Recorded(c, work.Backup); archives.SnapshotOf(a) != nil { // The plan was made from this record.
			why = blockerAt(a, loaded)
		}
	}
	v.Account.Wrong = []string{"No restore of " + what + ": " + why.why}
	v.Next = why.fix
	notes := readNotes(rs...)
	if _, isBroken := notes.Of(source.Broken); isBroken && !r.Has(flagUndo) {
		v.Next = model.Advise("To load the rest, type %s.", commandWith(r, c, flagPartial, "")).NeedingOtherWords()
	}
	switch {
	case began && swap.OK() && counted.OK() && model.KeyValues(counted.Output)["count"] != "":
		v = restored(r, c, p, now, what+": "+contents(work.Part, model.KeyValues(counted.Output)))
	case began && swap.OK():
		v.Outcome = model.Unconfirmed
		v.Account.Wrong = []string{"the restore of " + what + " has ended, but its data couldn't be read afterwards"}
		v.Next = p.IfLost.Ended()
	case r.Has(flagBeside):
		v.Account.Touched = []string{"No live data was touched"}
		if beside := besideName(work.Part.Database, c.Run); slices.Contains(now.databases, beside) {
			v.Account.Touched = append(v.Account.Touched, "The database "+source.Quoted(beside)+" may be incomplete")
		}
	case isKept, began && !swap.NotBegun && (unread.isSet() || now.blocker.isSet()):
		v.Account.Wrong = []string{"The restore of " + what + " broke off at its last step: " + why.why}
		v.Next = p.IfLost.Ended()
	case r.Has(flagUndo):
		v.Account.Touched = []string{"The data is where it was before this command"}
	case p.FactByKey(factKept).Value != "":
		v.Account.Touched = []string{"The old data is whole, and still live as " + source.Quoted(work.Part.Database)}
	case !work.Part.Accounts:
		v.Account.Touched = []string{"No live data was replaced"}
	}
	if isKept {
		v.Account.Touched = []string{"The old data is in " + source.Quoted(kept)}
		if !swap.OK() && work.Part.Kind.Traits().SwitchesInSteps {
			v.Account.Touched = []string{"The old tables are whole, either still live or in " + source.Quoted(kept),
				"Views, triggers, routines and grants may be missing"}
		}
		v.Next = undo
		if swap.OK() && r.Has(flagUndo) {
			v.Account.Touched = []string{"What it has replaced is in " + source.Quoted(kept)}
			v.Next = model.Advise("To undo this too, type %s.", undoCommand(r, c))
		}
	}
	if aside, ok := notes.Of(source.Aside); ok {
		v.Account.Touched = append(v.Account.Touched, "The backup's tables were live for a moment. They are in "+aside.Names()+
			" now, with any rows of that moment")
	}
	noteCreated(&v, work.Part, notes)
	hasWorked := v.Outcome == model.Succeeded
	repeatWarnings(&v, p)
	if hasWorked {
		var noted noteWriter
		if r.Has(flagBeside) { // Such a database is only for looking things up.
			noted.write(&v, "", notes)
		} else {
			noted.writeResult(&v, "", notes)
		}
		v.Report = strings.TrimPrefix(noted.details.String(), "\n")
	}
	noteSweeps(&v, rs)
	return archives.WithTransfers(v.WithSummary(), c, p, rs)
}

// restored returns the verdict on a restore that has worked. what names the data, and says what was counted.
func restored(r model.Request, c model.Cluster, p model.Plan, on server, what string) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	if r.Has(flagUndo) {
		v.Account.Result = "Put back " + what + ", as before run " + r.Flag(flagUndo)
		return v
	}

	a, _ := archives.Recorded(c, r.Arg(0)) // The plan was made from this record.
	from := ", from " + originOf(c, a)
	v.Account.Result = "Restored " + what + from
	if work := p.Series[0]; r.Has(flagBeside) {
		beside := besideName(work.Part.Database, c.Run)
		on.Part = work.Part // The last look may have failed.
		v.Account.Result = "Loaded " + what + from
		v.Account.Touched = []string{"It is in the database " + source.Quoted(beside) + ", and no live data was touched"}
		v.Next = on.howToCopyTable(work.Node, beside)
	}

	if into := p.FactByKey(factInto).Value; into != "" {
		v.Account.Touched = []string{"The files are in " + source.Quoted(into) + ", and no live file has changed"}
		v.Next = model.Advise("Copy what you need with %s, and then remove that directory.", model.Typed("sudo cp -a"))
	}

	return v
}

// howToCopyTable says how a table comes from the database beside the live one, whether the live table is gone or damaged.
func (s server) howToCopyTable(host, beside string) model.Advice {
	names := []string{"{database}", databaseWord(s.Database), "{from}", clientWord(beside, "OTHER_DATABASE")}
	traits := s.Kind.Traits()
	copyTable := s.command(traits.CopyTable, names...)
	drop := model.Advise("When you are done, run %s.", s.command(traits.Drop, names...))

	if traits.ReloadTable == "" {
		return model.Advise("To bring back a dropped table, or to replace a damaged one, run this on %s: %s. "+
			"The table comes without its triggers.", host, copyTable).And(drop)
	}
	return model.Advise("To bring back a dropped table, run this on %s: %s. The table comes without its grants, triggers and policies. "+
		"To replace all rows of a damaged table, run %s.", host, copyTable, s.command(traits.ReloadTable, names...)).And(drop)
}

// firstFailure says why a restore has stopped.
func firstFailure(rs model.Results) blocker {
	for _, res := range rs {
		switch {
		case res.OK(), isSweep(res), slices.Contains([]string{model.StepClean.Key, probeInspect.Key, probeCount.Key}, res.Key):
		case strings.HasPrefix(res.Key, archives.StepSame.Key) && res.Trouble == "":
			return blocker{"the backup's file is no longer the one that was approved", model.Advise("Find out what wrote to it.")}
		default:
			return blockerOf(res)
		}
	}
	return blocker{why: "the run has ended before its last step"}
}

// noteCreated names the accounts that a restore has created, since somebody may have removed them on purpose.
func noteCreated(v *model.Verdict, part source.Part, notes source.Notes) {
	if created, ok := notes.Of(source.Created); ok {
		count := prose.Count(len(created.Subjects)+created.More, "missing "+part.Kind.Traits().Account)
		v.AddRemark("Created "+count+": "+prose.List(printed.QuotedNames(created.Subjects)), model.Advice{})
	}
}

// repeatWarnings adds to the result of a restore what still matters of its request's warnings.
func repeatWarnings(v *model.Verdict, p model.Plan) {
	hasWorked := v.Outcome == model.Succeeded
	for _, f := range p.Findings {
		// Nobody has seen the warnings of a restore that needed no approval.
		isRepeated := f.Key == findingRepeated || f.Key == archives.FindingAdopted
		switch {
		case hasWorked && f.Key == findingGap:
			v.ReportGap(f.Text, f.Fix)
		case hasWorked && isRepeated:
			v.AddRemark(f.Text, f.Fix)
		}

		if isRepeated || f.Key == findingGap || f.Key == findingNewerRows || f.Key == findingWhole {
			v.Said = append(v.Said, f.Text)
		}
	}
}
