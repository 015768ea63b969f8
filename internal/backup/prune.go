package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// maxPruned limits the archives that one run removes. The next run
// continues.
const maxPruned = 50

// maxOffloadSteps limits the steps for backup.keep_on_host, so that the run's record fits into the store.
const maxOffloadSteps = 1000

// maxPruneNotes limits the archives of which a plan says why they stay.
const maxPruneNotes = 200

var stepPrune = model.StepID{Key: "prune", Label: "remove what retention does not keep"}

// Prune is `backups prune`, which removes the archives that retention doesn't keep. It succeeds if a new probe no longer finds them.
var Prune = model.Operation{
	Name: "backups prune", Family: archives.Family, Effect: model.FixedEffect(model.Change), Archives: true,
	Purpose:             model.KeepsBackups,
	Summary:             "remove old archives, according to the retention rules",
	Listing:             model.HelpListing{Topic: model.TopicBackup, Rank: 100, Text: "remove old backups"},
	LeavesPartialChange: model.NoStep,
	Automatic:           true,
	Detail: "alsbot runs this automatically after every verified backup. " +
		"`plan backups prune` shows what would be removed, and `backups --all` shows why the other archives stay.\n" +
		"backup.keep in the config sets which verified archives stay. " +
		"It can keep the last few, all within a period, and the newest of each hour, day, week, month or year.\n" +
		"With backup.keep_on_host, older archives also leave their node, after alsbot has read their copy in every location.\n" +
		"A suspect archive stays for at least a week, and until a later archive is verified.\n" +
		"The last verified archive always stays. " +
		"So does an archive whose file name a person chose; a file name in a schedule doesn't count.\n" +
		"alsbot removes only its own, unchanged archives: regular files in the backup directory that have the recorded size " +
		"and SHA-256.\n" +
		"It also removes the unfinished file of a failed step with `produces`, once that step has run again.",
	Proof:   "the files are gone when alsbot checks again.",
	Example: "plan backups prune @prod",
	Asks:    "Delete old backups of {@}: {total}",
	Checks: func(_ model.Request, c model.Cluster) ([]model.Step, error) {
		return append(archives.ProbeAll(c), archives.Probes(c, probeShared, recordsBeside(c))...), nil
	},
	Plan:  planPrune,
	Judge: judgePrune,
	Kinds: model.OnBoth,
}

func planPrune(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	if c.Keep.Off() {
		return p, model.Refuse(model.Advise("Set clusters[].backup.keep, and restart alsbot."),
			"retention is off for @%s: every value in its backup.keep is 0", c.Name)
	}

	all := slices.DeleteFunc(backups.OnNodes(c.History.Archives), func(a backups.Archive) bool { return archives.HasLeft(c, a) })
	states := archives.States(rs, archives.ListID, all)
	there := retainable(all, states)
	decisions := archives.DecidePruning(c.Keep, c.KeepOnHost, there, c.History.Archives, retentionTime(c.Asked, all, rs))
	expired := slices.DeleteFunc(slices.Clone(there), func(a backups.Archive) bool { return !decisions[a.Run].Go })
	slices.SortFunc(expired, backups.Older)
	most := maxPruned
	if c.IsHosts() { // Each night adds a file to every series.
		most += 2 * len(archives.NewestGood(c))
	}

	expired = expired[:min(len(expired), most)]
	leaving := withoutShared(&p, c, chooseOffloads(&p, c, there, decisions), rs)
	leaving = leaving[:min(len(leaving), most-len(expired), maxOffloadSteps/(len(c.CopyTo)+1), readInOneRun(leaving, len(c.CopyTo)))]
	going := slices.SortedFunc(slices.Values(slices.Concat(expired, leaving)), backups.Older)
	planLeftovers(&p, c, rs)
	if silent := silentNodes(all, states); len(silent) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "unseen-archives", Subjects: silent,
			Text: "no answer from " + prose.List(silent) + ", so alsbot removes no archives there",
			Fix:  model.Advise("When it is back, type %s.", c.Command("backups", "prune"))})
	}

	if len(going) == 0 && len(p.Steps) == 0 {
		p.Nothing = fmt.Sprintf("retention (%s) removes none of %s; `backups --all` shows why each one stays", c.Keep,
			prose.Count(len(there), "archive"))
		return p, nil
	}

	var bytes int64
	for _, a := range going {
		bytes = prose.AddSizes(bytes, a.Size)
		p.Facts = append(p.Facts, model.Fact{Key: "removes:" + a.Run, Name: "removes " + a.Run,
			Value: fmt.Sprintf("%s: %s, of %s, %s", a.Place(), a.VerdictWord(), c.FormatTime(a.Taken()), prose.Size(a.Size))})
	}

	p.Facts = append(p.Facts, model.Fact{Key: "total", Name: "in all",
		Value: fmt.Sprintf("%s, %s", prose.Count(len(going), "archive"), prose.Size(bytes))})
	for _, a := range all {
		switch {
		case states[a.Run] != backups.Sound:
			why := states[a.Run]
			if why == archives.StateOutside {
				why = "not in the backup directory"
			}
			p.Notes = append(p.Notes, a.Place()+" is left alone: "+why)
		case !decisions[a.Run].Go && !decisions[a.Run].Leaves && len(p.Notes) < maxPruneNotes:
			p.Notes = append(p.Notes, a.Place()+" stays: "+decisions[a.Run].Why)
		}
	}

	stays := slices.DeleteFunc(slices.Clone(there), func(a backups.Archive) bool {
		return decisions[a.Run].Go || decisions[a.Run].Leaves || a.Verdict != backups.Verified || a.Spoiled()
	})
	for _, b := range archives.Batches(stepPrune, expired) {
		p.Steps = append(p.Steps, pruneStep(c, b, stays))
	}

	bySeries := map[string][]backups.Archive{}
	for _, a := range stays {
		bySeries[a.Series()] = append(bySeries[a.Series()], a)
	}

	for _, a := range leaving {
		p.Steps = append(p.Steps, offloadSteps(c, a, bySeries[a.Series()])...)
	}

	p.Verify = archives.Probes(c, probeArchivesAfter, going)
	return p, nil
}

// retentionTime returns the time by which retention decides. That is now, unless a node's clock is more than a day behind: then the
// node's time counts, so that a host clock that has jumped ahead expires nothing.
func retentionTime(now time.Time, all []backups.Archive, rs model.Results) time.Time {
	for _, b := range archives.Batches(archives.ListID, all) {
		r, _ := rs.Of(b.ID, b.Node)
		if at := time.Unix(prose.ParseBytes(model.KeyValues(r.Output)["now"]), 0); at.Unix() > 0 && now.After(at.AddDate(0, 0, 1)) {
			now = at
		}
	}
	return now
}

// silentNodes returns the nodes that did not tell which archives are there.
func silentNodes(all []backups.Archive, states map[string]string) []string {
	var nodes []string
	for _, a := range all {
		if states[a.Run] == archives.StateUnknown {
			nodes = append(nodes, model.NodeName(a.Node))
		}
	}
	return prose.Unique(nodes)
}

// newestKept returns the two newest archives of each series that stay on a node. The script reads them, and removes nothing from the
// node if one has changed. One is not enough: the newest may be only minutes old, so damage that recurs daily would go unnoticed.
func newestKept(stays []backups.Archive, node string) (out []backups.Archive) {
	kept := map[string]int{}
	slices.SortFunc(stays, backups.Older)
	for _, a := range slices.Backward(stays) {
		if a.Node == node && !a.NamedByPerson() && kept[a.Series()] < 2 {
			kept[a.Series()]++
			out = append(out, a)
		}
	}
	return out
}

// pruneStep returns the step that removes a batch of archives, provided that the newest archives in stays are unchanged.
func pruneStep(c model.Cluster, b archives.Batch, stays []backups.Archive) model.Step {
	stays = newestKept(stays, b.Node)
	args := []string{c.BackupDir, strconv.Itoa(len(stays))}
	for _, a := range slices.Concat(stays, b.Archives) {
		args = append(args, a.Path, strconv.FormatInt(a.Size, 10), a.SHA256)
	}
	return b.ID.Step(b.Node, archives.PruneScript.Command(args...)).Tolerated().WithLimit(model.ReadLimit)
}

// keepReasons explains the words by which the script says why a file stays.
var keepReasons = map[string]string{
	"elsewhere": "it isn't in the backup directory, so it stays",
	"altered":   "it has changed since it was made, so it stays",
	"stuck":     "the login user can't remove it",
}

// judgePrune counts an archive as removed only if a new probe no longer
// finds it.
func judgePrune(_ model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	going := slices.DeleteFunc(slices.Clone(c.History.Archives), func(a backups.Archive) bool {
		return p.FactByKey("removes:"+a.Run).Value == ""
	})
	slices.SortFunc(going, backups.Older)
	states := archives.States(rs, probeArchivesAfter, going)
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Archives: copyReadings(c, going, rs)}
	batches, spared := removalsOf(p, going, rs)
	var bytes int64
	var rows [][]string
	var removed, alreadyGone int
	var fix model.Advice

	for _, b := range batches {
		res, _ := rs.Of(b.ID, b.Node)
		said := model.KeyValues(res.Output)
		f, _ := failure.Why(res, failure.CleanExit)
		fix = fix.Or(f.Fix)
		for _, a := range c.History.Archives {
			// The script names an archive that has to stay if it finds it changed.
			if said["altered"] != "" && a.Node == b.Node && a.Path == said["altered"] && a.Gone == "" {
				v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Seen: backups.Altered})
			}
		}

		for i, a := range b.Archives {
			word := said["f"+strconv.Itoa(i)]
			where := a.Place()
			found := backups.Archive{Run: a.Run}
			switch {
			// If the script gives a reason, it has removed nothing.
			case states[a.Run] != backups.Missing || said["why"] != "":
				where += ": " + cmp.Or(keepReasons[word], printed.Printable(cmp.Or(res.Trouble, said["why"]), 200), "unknown reason")
				if word == backups.Altered {
					found.Seen = backups.Altered
				}
				word = "STAYS"
			// Someone else has removed or moved the file.
			case word == backups.Missing:
				alreadyGone++
				found.Seen = backups.Missing
			default:
				removed++
				bytes = prose.AddSizes(bytes, a.Size)
				word = "removed"
				found.Gone = "removed by retention"
				if b.ID == offloadOf(a).ID {
					where += ": its copies stay"
				}
			}

			rows = append(rows, []string{a.Run, word, prose.Size(a.Size), where})
			if found.Seen != "" || found.Gone != "" {
				v.Archives = append(v.Archives, found)
			}
		}
	}

	v.Summary = fmt.Sprintf("Removed %s, %s.", prose.Count(removed, "archive"), prose.Size(bytes))
	if removed+alreadyGone+len(spared) < len(going) {
		v.Outcome = model.Failed
		v.Next = fix.And(model.Advise("Check the reasons, then type %s.", c.Command("backups")))
		v.Summary = fmt.Sprintf("Removed %d of %s, %s.", removed, prose.Count(len(going), "archive"), prose.Size(bytes))
	}

	if alreadyGone > 0 {
		v.Summary += fmt.Sprintf(" Already gone: %s.", prose.Count(alreadyGone, "archive"))
	}

	keptRows := noteKeptWithoutCopy(&v, c, p, spared, rs)
	v.Report = prose.Table(append(rows, keptRows...))
	return withLeftovers(v, c, p, rs)
}
