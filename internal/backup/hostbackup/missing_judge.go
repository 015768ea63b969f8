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

// leftOf returns the part of a verdict that says what a plan of `restore --missing` leaves. Only a refusal makes it fail.
func leftOf(p model.Plan) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	var reasons []blocker
	entries := map[string][]model.SeriesWork{}
	for _, work := range p.Series {
		if work.Blocker != "" && entries[work.Blocker] == nil {
			reasons = append(reasons, blocker{work.Blocker, work.Fix})
		}
		entries[work.Blocker] = append(entries[work.Blocker], work)
	}

	for _, o := range reasons {
		var names []string
		for _, work := range entries[o.why] {
			names = append(names, nameOfEntry(work))
		}

		switch list := prose.UpToThree(prose.Unique(names)); {
		case !entries[o.why][0].IsSkipped:
			v.Outcome, v.Next = model.Failed, v.Next.Or(o.fix)
			v.Account.Wrong = append(v.Account.Wrong, "No restore of "+list+" on "+p.Series[0].Node+": "+o.why)
		case entries[o.why][0].Skip == model.SkipWaiting: // The callers word these.
		case entries[o.why][0].Skip == model.SkipPresent:
			v.Account.Remarks = append(v.Account.Remarks, "Already there, and not touched: "+countEntries(entries[o.why]))
		default:
			v.Account.Remarks = append(v.Account.Remarks, "Left: "+list+", because "+o.why)
		}
	}

	return v
}

// judgeMissing says what is back and what is left, with a row for each.
func judgeMissing(c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	host := p.Series[0].Node
	p.Series = slices.Clone(p.Series)
	rows := [][]string{{"WHAT", "RESULT", "BACKUP"}}
	var done []model.SeriesWork
	var used, news []backups.Archive

	for i, work := range p.Series {
		result := "left: " + work.Blocker
		if work.Backup != "" {
			a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
			brought := archives.DeliveryVerdict(c, a, p, rs)
			news = append(news, brought.Archives...)
			var why blocker
			if result, why = outcomeOfGap(c, i, work, a, brought, rs); why.isSet() {
				p.Series[i].Blocker, p.Series[i].Fix = why.why, why.fix
				result = backups.Failed
			} else {
				done, used = append(done, work), append(used, a)
			}
		}

		rows = append(rows, []string{nameOfEntry(work), result, work.Backup})
	}

	v := leftOf(p)
	v.Archives, v.ShouldNotify = news, len(news) > 0
	for _, id := range strings.Fields(p.Noted(notedLost)) {
		v.Archives = append(v.Archives, backups.Archive{Run: id, Gone: "lost with its host"})
	}

	if len(done) > 0 {
		v.Account.Result = "Put back " + countEntries(done) + " on " + host + ", from " + describeTimes(c, used)
	}

	v.Account.Touched = []string{v.Account.Result, "Nothing was overwritten"}
	switch again := RestoreMissing(c.Name, host); {
	case v.Outcome == model.Succeeded:
		v.Next = p.Next
	case slices.ContainsFunc(p.Series, func(work model.SeriesWork) bool { return work.Backup != "" && work.Blocker != "" }), p.Next.Empty():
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
	var noted noteWriter
	noted.writeResult(&v, "", notes)
	for _, f := range p.Findings {
		if f.Key == findingLeft {
			v.Said = append(v.Said, f.Text)
		}
	}

	noteSweeps(&v, rs)
	return withTable(v, rows, noted.details.String())
}

// outcomeOfGap returns the result of one entry of a plan, or why it isn't back. brought is the verdict on the transfer of its backup.
func outcomeOfGap(c model.Cluster, index int, work model.SeriesWork, a backups.Archive, brought model.Verdict, rs model.Results) (
	string, blocker) {
	res, ran := rs.Of(stepOfEntry(index, ""), work.Node)
	seen := model.KeyValues(res.Output)
	notUnpacked := whyNotUnpacked(c, index, work, a, brought, rs)
	switch {
	case notUnpacked.isSet():
		return "", notUnpacked
	case !ran:
		return "", firstFailure(slices.DeleteFunc(slices.Clone(rs), func(other model.Result) bool { return other.Exit == archives.SearchGoesOn }))
	case !res.OK():
		why := blockerOf(res)
		if _, isBroken := readNotes(res).Of(source.Broken); isBroken {
			why.fix = model.Advise("To load the rest of it, type %s.", c.Command("restore", a.Run, "--"+flagPartial))
		}
		return "", why
	case len(takenPlaces(res)) > 0:
		return "", blocker{why: "it has got files meanwhile"}
	case work.Part.Kind.HasServers() && cmp.Or(seen["count"], "0") != "0":
		return "restored, " + contents(work.Part, seen), blocker{}
	case seen["put"] == "":
		return "", blocker{why: "nothing was there after it was loaded"}
	}

	return "restored", blocker{}
}

// whyNotUnpacked says why the step that unpacks an entry of a plan has failed, if it has.
func whyNotUnpacked(c model.Cluster, index int, work model.SeriesWork, a backups.Archive, brought model.Verdict, rs model.Results) blocker {
	res, ran := rs.Of(archives.UnpackID(index, ""), work.Node)
	switch {
	case !ran || res.OK():
		return blocker{}
	case res.Trouble == "" && res.Exit == archives.SearchGoesOn:
		s := fileSearch{cluster: c}
		why := s.whyNotSearched(a, model.KeyValues(res.Output), strings.Join(spoiledPlaces(a, brought.Archives), ", and "))
		return blocker{"backup " + a.Run + " can't be read: " + why.why, why.fix.Or(archives.SeeBackups(c))}
	}
	return blockerAt(a, res)
}

// takenPlaces returns the places of which a step has printed that something was in the way.
func takenPlaces(res model.Result) (paths []string) {
	for _, value := range valuesOf(res, "put") {
		if words := decodedWords(value); words[1] == "taken" {
			paths = append(paths, words[0])
		}
	}
	return paths
}

// waitingIn returns the entries of a plan that wait for their containers.
func waitingIn(p model.Plan) []model.SeriesWork {
	return slices.DeleteFunc(slices.Clone(p.Series), func(work model.SeriesWork) bool { return work.Skip != model.SkipWaiting })
}

// stillMissing says what waits for its containers, or returns "".
func stillMissing(p model.Plan) string {
	if waiting := waitingIn(p); len(waiting) > 0 {
		return "Still missing, until their containers exist: " + countEntries(waiting)
	}
	return ""
}
