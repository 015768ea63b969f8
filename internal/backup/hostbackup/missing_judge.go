package hostbackup

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// verdictOnUnrestored returns the part of a verdict that says what a plan of `restore --missing` doesn't restore. It groups the plan's
// entries by their reason. A refused entry makes the verdict fail, and a skipped one only gets a remark.
func verdictOnUnrestored(p model.Plan) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	var reasons []blocker
	entriesByReason := map[string][]model.SeriesWork{}
	for _, work := range p.Series {
		// An entry without a Blocker is restored.
		if work.Blocker != "" && entriesByReason[work.Blocker] == nil {
			reasons = append(reasons, blocker{work.Blocker, work.Fix})
		}
		entriesByReason[work.Blocker] = append(entriesByReason[work.Blocker], work)
	}

	for _, reason := range reasons {
		entries := entriesByReason[reason.why]
		var names []string
		for _, work := range entries {
			names = append(names, nameOfEntry(work))
		}
		list := prose.UpToThree(prose.Unique(names))

		switch first := entries[0]; {
		case !first.IsSkipped:
			v.Outcome, v.Next = model.Failed, v.Next.Or(reason.fix)
			v.Account.Wrong = append(v.Account.Wrong, "No restore of "+list+" on "+p.Series[0].Node+": "+reason.why)
		case first.Skip == model.SkipWaiting: // The callers describe these entries with stillMissing.
		case first.Skip == model.SkipPresent:
			v.Account.Remarks = append(v.Account.Remarks, "Already there, and not touched: "+countEntries(entries))
		default:
			v.Account.Remarks = append(v.Account.Remarks, "Left: "+list+", because "+reason.why)
		}
	}

	return v
}

// judgeMissing gives the verdict of `restore --missing`. It says what is back and what isn't, with a row for each entry of the plan.
func judgeMissing(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	host := p.Series[0].Node
	p.Series = slices.Clone(p.Series) // An entry that failed gets its blocker in this copy.
	rows := [][]string{{"WHAT", "RESULT", "BACKUP"}}
	var done []model.SeriesWork
	var used, updates []backups.Archive

	for i, work := range p.Series {
		// The plan refused or skipped this entry, and Blocker says why.
		if work.Backup == "" {
			rows = append(rows, []string{nameOfEntry(work), "left: " + work.Blocker, work.Backup})
			continue
		}

		a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
		delivery := archives.DeliveryVerdict(c, a, p, rs)
		updates = append(updates, delivery.Archives...)

		result, why := outcomeOfEntry(c, i, work, a, delivery, rs)
		if why.isSet() {
			p.Series[i].Blocker, p.Series[i].Fix = why.why, why.fix
			result = backups.Failed
		} else {
			done = append(done, work)
			used = append(used, a)
		}
		rows = append(rows, []string{nameOfEntry(work), result, work.Backup})
	}

	v := verdictOnUnrestored(p)
	v.Archives, v.ShouldNotify = updates, len(updates) > 0
	for _, id := range strings.Fields(p.Noted(notedLost)) {
		v.Archives = append(v.Archives, backups.Archive{Run: id, Gone: "lost with its host"})
	}

	if len(done) > 0 {
		v.Account.Result = "Put back " + countEntries(done) + " on " + host + ", from " + describeTimes(c, used)
	}

	v.Account.Touched = []string{v.Account.Result, "Nothing was overwritten"}

	anyStepFailed := slices.ContainsFunc(p.Series, func(work model.SeriesWork) bool { return work.Backup != "" && work.Blocker != "" })
	switch {
	case v.Outcome == model.Succeeded:
		v.Next = p.Next
	case anyStepFailed || p.Next.Empty():
		again := restoreMissingAgain(c, host, r.Flag(model.FlagBefore))
		v.Next = v.Next.And(model.Advise("To put back the rest, type %s again.", again))
	default:
		v.Next = v.Next.And(p.Next)
	}

	if waiting := stillMissing(p); waiting != "" {
		v.ReportGap(waiting, model.Advice{})
	}

	notes := readNotes(rs...)
	if kept, ok := notes.Of(source.Aside); ok {
		v.AddRemark("The database "+kept.Names()+" has what was there for a moment", model.Advice{})
	}

	repeatWarnings(&v, p)
	var writer noteWriter
	writer.writeResult(&v, "", notes)

	// The verdict already says what the plan's warning about unrestored data said.
	for _, finding := range p.Findings {
		if finding.Key == findingLeft {
			v.Said = append(v.Said, finding.Text)
		}
	}

	noteSweeps(&v, rs)
	return withTable(v, rows, writer.details.String())
}

// outcomeOfEntry says what became of one database or group of files that `restore --missing` tried to put back. It returns the words for
// the result table, or else why the data isn't back. work is the entry at index in the plan's Series, and a is its backup.
// delivery says what the run found when it fetched that backup, such as an altered copy.
func outcomeOfEntry(c model.Cluster, index int, work model.SeriesWork, a backups.Archive, delivery model.Verdict, rs model.Results) (
	string, blocker) {
	if why := whyNotUnpacked(c, index, work, a, delivery, rs); why.isSet() {
		return "", why
	}

	res, ran := rs.Of(stepOfEntry(index, ""), work.Node)
	seen := model.KeyValues(res.Output)
	hasTables := work.Part.Kind.HasServers() && cmp.Or(seen["count"], "0") != "0"
	switch {
	case !ran:
		return "", firstFailure(withoutContinuedSearches(rs))
	case !res.OK():
		why := blockerOf(res)
		if _, isBroken := readNotes(res).Of(source.Broken); isBroken {
			why.fix = model.Advise("To load the rest of it, type %s.", c.Command("restore", a.Run, "--"+flagPartial))
		}
		return "", why
	case len(takenPlaces(res)) > 0:
		return "", blocker{why: "it has got files meanwhile"}
	case hasTables:
		return "restored, " + describeCounts(work.Part, seen), blocker{}
	// The script didn't report that it put anything in place.
	case seen["put"] == "":
		return "", blocker{why: "nothing was there after it was loaded"}
	}

	return "restored", blocker{}
}

// whyNotUnpacked says why a restore failed to unpack some files from backup a. It returns the zero value if that step succeeded or didn't
// run. work is the entry at index in the plan's Series. delivery says which stored copies of the backup were missing or altered.
func whyNotUnpacked(c model.Cluster, index int, work model.SeriesWork, a backups.Archive, delivery model.Verdict,
	rs model.Results) blocker {
	res, ran := rs.Of(archives.UnpackID(index, ""), work.Node)
	switch {
	case !ran || res.OK():
		return blocker{}
	case res.Trouble == "" && res.Exit == archives.SearchGoesOn: // No file or copy of the backup could be read.
		search := fileSearch{cluster: c}
		spoiled := strings.Join(spoiledPlaces(a, delivery.Archives), ", and ")
		why := search.whyNotSearched(a, model.KeyValues(res.Output), spoiled)
		return blocker{"backup " + a.Run + " can't be read: " + why.why, why.fix.Or(archives.SeeBackups(c))}
	}
	return blockerAt(a, res)
}

// takenPlaces returns the paths that a step didn't put in place, because other files were already there.
func takenPlaces(res model.Result) (paths []string) {
	for _, value := range valuesOf(res, "put") {
		if words := decodedWords(value); words[1] == "taken" {
			paths = append(paths, words[0])
		}
	}
	return paths
}

// waitingIn returns the entries of a plan that wait for their containers.
func waitingIn(p model.Plan) (waiting []model.SeriesWork) {
	for _, work := range p.Series {
		if work.Skip == model.SkipWaiting {
			waiting = append(waiting, work)
		}
	}
	return waiting
}

// stillMissing says what waits for its containers, or returns "".
func stillMissing(p model.Plan) string {
	if waiting := waitingIn(p); len(waiting) > 0 {
		return "Still missing, until their containers exist: " + countEntries(waiting)
	}
	return ""
}
