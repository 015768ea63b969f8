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

// maxPruned limits the archives that one run removes. The next run continues.
const maxPruned = 50

// maxPrunedInStep limits the archives that one step removes, so that its command line has room for them and for those that it checks.
const maxPrunedInStep = 100

// maxOffloadSteps limits the steps for backup.keep_on_host, so that the run's record fits into the store.
const maxOffloadSteps = 1000

// maxPruneNotes limits the notes in which a plan says why an archive stays.
const maxPruneNotes = 200

var stepPrune = model.StepID{Key: "prune", Label: "remove what retention does not keep"}

const pruneCaution = "backup.keep in the config sets which verified archives stay. " +
	"It can keep the last few, all within a period, and the newest of each hour, day, week, month or year."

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
		pruneCaution + "\n" +
		"With backup.keep_on_host, older archives also leave their node, after alsbot has read their copy in every location.\n" +
		"A suspect archive stays for at least a week, and until a later archive is verified.\n" +
		"The last verified archive always stays. " +
		"So does an archive whose file name a person chose; a file name in a schedule doesn't count.\n" +
		"alsbot removes only its own, unchanged archives: regular files in the backup directory that have the recorded size " +
		"and SHA-256.\n" +
		"It also removes the unfinished file of a failed step with `produces`, once that step has run again.",
	Cautions: []string{pruneCaution},
	Proof:    "the files are gone when alsbot checks again.",
	Example:  "plan backups prune @prod",
	Asks:     "Delete old backups of {@}: {total}",
	Checks: func(_ model.Request, c model.Cluster) ([]model.Step, error) {
		return append(archives.ProbeAll(c), archives.Probes(c, probeShared, recordsBeside(c))...), nil
	},
	Plan:  planPrune,
	Judge: judgePrune,
	Kinds: model.OnBoth,
}

// planPrune plans the removal of three kinds of files from the nodes. These are the unfinished files of failed backups, the archives
// that backup.keep no longer keeps, and the offloaded archives. Those stay only as copies, because of backup.keep_on_host.
func planPrune(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	if c.Keep.Off() {
		return p, model.Refuse(model.Advise("Set clusters[].backup.keep, and restart alsbot."),
			"retention is off for @%s: every value in its backup.keep is 0", c.Name)
	}

	var records []backups.Archive
	for _, archive := range backups.OnNodes(c.History.Archives) {
		if !archives.HasLeft(c, archive) {
			records = append(records, archive)
		}
	}
	states := archives.States(rs, archives.ListID, records)
	present := retainable(records, states)
	decisions := archives.DecidePruning(c.Keep, c.KeepOnHost, present, c.History.Archives, retentionTime(c.Asked, records, rs))

	expired, offloaded := chooseRemovals(&p, c, present, decisions, rs)
	removals := slices.Concat(expired, offloaded)
	slices.SortFunc(removals, backups.Older)

	planLeftovers(&p, c, rs)
	if silent := silentNodes(records, states); len(silent) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "unseen-archives", Subjects: silent,
			Text: "no answer from " + prose.List(silent) + ", so alsbot removes no archives there",
			Fix:  model.Advise("When it is back, type %s.", c.Command("backups", "prune"))})
	}

	if len(removals) == 0 && len(p.Steps) == 0 {
		p.Nothing = fmt.Sprintf("retention (%s) removes none of %s; `backups --all` shows why each one stays", c.Keep,
			prose.Count(len(present), "archive"))
		return p, nil
	}

	p.Facts = append(p.Facts, removalFacts(c, removals)...)
	noteKeptArchives(&p, records, states, decisions)
	p.Steps = append(p.Steps, removalSteps(c, expired, offloaded, keptGoodArchives(present, decisions))...)
	p.Verify = archives.Probes(c, probeArchivesAfter, removals)
	return p, nil
}

// chooseRemovals returns the archives that one run removes from their nodes, within the limits of a run. Retention no longer keeps
// the expired ones. The offloaded ones stay as copies elsewhere, and leave their node because of backup.keep_on_host.
// It adds warnings to the plan about the archives that can't be offloaded.
func chooseRemovals(p *model.Plan, c model.Cluster, present []backups.Archive, decisions map[string]archives.PruneDecision,
	rs model.Results) (expired, offloaded []backups.Archive) {
	limit := maxPruned
	if c.IsHosts() { // Each night adds a file for every database and folder, so the limit grows with their number.
		limit += 2 * len(archives.NewestGood(c))
	}

	for _, archive := range present {
		if decisions[archive.Run].Remove {
			expired = append(expired, archive)
		}
	}
	slices.SortFunc(expired, backups.Older)
	expired = expired[:min(len(expired), limit)]

	candidates := chooseOffloads(p, c, present, decisions)
	candidates = withoutShared(p, c, candidates, rs)
	// One step reads each copy, and one removes the file.
	stepsPerOffload := len(c.CopyTo) + 1
	count := min(len(candidates), limit-len(expired), maxOffloadSteps/stepsPerOffload, countWithinReadLimit(candidates, len(c.CopyTo)))
	return expired, candidates[:count]
}

// removalFacts returns a plan's fact for each archive that it removes, and one with their total size.
func removalFacts(c model.Cluster, removals []backups.Archive) (facts []model.Fact) {
	var totalSize int64
	for _, archive := range removals {
		totalSize = prose.AddSizes(totalSize, archive.Size)
		description := fmt.Sprintf("%s: %s, of %s, %s",
			archive.Place(), archive.VerdictWord(), c.FormatTime(archive.Taken()), prose.Size(archive.Size))
		facts = append(facts, model.Fact{Key: "removes:" + archive.Run, Name: "removes " + archive.Run, Value: description})
	}

	total := fmt.Sprintf("%s, %s", prose.Count(len(removals), "archive"), prose.Size(totalSize))
	return append(facts, model.Fact{Key: "total", Name: "in all", Value: total})
}

// noteKeptArchives adds notes to the plan of a prune that say why archives stay on their nodes. states says what a probe found of each
// file, and decisions what retention decided about it. Both are by ID.
func noteKeptArchives(p *model.Plan, records []backups.Archive, states map[string]string, decisions map[string]archives.PruneDecision) {
	for _, archive := range records {
		decision := decisions[archive.Run]
		isKept := !decision.Remove && !decision.Leaves
		switch {
		case states[archive.Run] != backups.Sound:
			why := states[archive.Run]
			if why == archives.StateOutside {
				why = "not in the backup directory"
			}
			p.Notes = append(p.Notes, archive.Place()+" is left alone: "+why)
		case isKept && len(p.Notes) < maxPruneNotes:
			p.Notes = append(p.Notes, archive.Place()+" stays: "+decision.Why)
		}
	}
}

// keptGoodArchives returns the verified, undamaged archives that retention keeps on their nodes.
func keptGoodArchives(present []backups.Archive, decisions map[string]archives.PruneDecision) (kept []backups.Archive) {
	for _, archive := range present {
		isKept := !decisions[archive.Run].Remove && !decisions[archive.Run].Leaves
		isGood := archive.Verdict == backups.Verified && !archive.Spoiled()
		if isKept && isGood {
			kept = append(kept, archive)
		}
	}
	return kept
}

// removalSteps returns the steps that remove the expired archives, followed by those for the offloaded ones, which stay only as copies.
// Before a step removes anything, it checks that the newest of the kept archives are unchanged.
func removalSteps(c model.Cluster, expired, offloaded, kept []backups.Archive) (steps []model.Step) {
	keptByNode, keptBySeries := map[string][]backups.Archive{}, map[string][]backups.Archive{}
	for _, archive := range kept {
		keptByNode[archive.Node] = append(keptByNode[archive.Node], archive)
		keptBySeries[archive.Series()] = append(keptBySeries[archive.Series()], archive)
	}

	for _, batch := range archives.BatchesOf(maxPrunedInStep, stepPrune, expired) {
		steps = append(steps, pruneStep(c, batch, keptByNode[batch.Node]))
	}
	for _, archive := range offloaded {
		steps = append(steps, offloadSteps(c, archive, keptBySeries[archive.Series()])...)
	}

	return steps
}

// retentionTime returns the time by which retention decides. That is now, unless a node's clock is more than a day behind. Then the
// node's time counts, so that no archive expires because the clock of the alsbot host jumped ahead.
func retentionTime(now time.Time, records []backups.Archive, rs model.Results) time.Time {
	for _, batch := range archives.Batches(archives.ListID, records) {
		result, _ := rs.Of(batch.ID, batch.Node)
		seconds := prose.ParseBytes(model.KeyValues(result.Output)["now"])
		nodeTime := time.Unix(seconds, 0)
		if seconds > 0 && now.After(nodeTime.AddDate(0, 0, 1)) {
			now = nodeTime
		}
	}
	return now
}

// silentNodes returns the nodes that didn't report which of the recorded archives they have.
func silentNodes(records []backups.Archive, states map[string]string) []string {
	var nodes []string
	for _, a := range records {
		if states[a.Run] == archives.StateUnknown {
			nodes = append(nodes, model.NodeName(a.Node))
		}
	}
	return prose.Unique(nodes)
}

// newestKept returns the two newest kept archives of each series on a batch's node, such as the dumps of one database. It sorts kept in
// place. The prune script reads those archives, and removes nothing of the batch if one of them changed. A single archive is not enough:
// the newest may be only minutes old, so damage that recurs daily would go unnoticed.
// If the node has too many series for one command, the batch's own series come first.
func newestKept(kept []backups.Archive, batch archives.Batch) []backups.Archive {
	const perSeries = 2
	isInBatch := map[string]bool{}
	for _, archive := range batch.Archives {
		isInBatch[archive.Series()] = true
	}

	var own, others []backups.Archive
	counts := map[string]int{}
	slices.SortFunc(kept, backups.Older)
	for _, archive := range slices.Backward(kept) {
		series := archive.Series()
		if archive.Node != batch.Node || archive.NamedByPerson() || counts[series] == perSeries {
			continue
		}

		counts[series]++
		if isInBatch[series] {
			own = append(own, archive)
		} else {
			others = append(others, archive)
		}
	}

	newest := append(own, others...)
	return newest[:min(len(newest), perSeries*maxPrunedInStep)]
}

// pruneStep returns the step that removes a batch of archives, provided that the newest of the kept archives are unchanged.
func pruneStep(c model.Cluster, batch archives.Batch, kept []backups.Archive) model.Step {
	mustBeUnchanged := newestKept(kept, batch)
	args := []string{c.BackupDir, strconv.Itoa(len(mustBeUnchanged))}
	for _, archive := range slices.Concat(mustBeUnchanged, batch.Archives) {
		args = append(args, archive.Path, strconv.FormatInt(archive.Size, 10), archive.SHA256)
	}
	return batch.ID.Step(batch.Node, archives.PruneScript.Command(args...)).Tolerated().WithLimit(model.ReadLimit)
}

// keepReasons explains the words by which the script says why a file stays.
var keepReasons = map[string]string{
	"elsewhere": "it isn't in the backup directory, so it stays",
	"altered":   "it has changed since it was made, so it stays",
	"stuck":     "the login user can't remove it",
}

// judgePrune returns the verdict on `backups prune`. An archive counts as removed only if a new probe no longer finds it.
func judgePrune(_ model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	var planned []backups.Archive
	for _, archive := range c.History.Archives {
		if p.FactByKey("removes:"+archive.Run).Value != "" {
			planned = append(planned, archive)
		}
	}
	slices.SortFunc(planned, backups.Older)

	statesAfter := archives.States(rs, probeArchivesAfter, planned)
	// The skipped files stay on purpose, for example because their copy is damaged. They don't fail the run.
	batches, skipped := removalsOf(p, planned, rs)
	tally := pruneTally{updates: copyReadings(c, planned, rs)}
	var fix model.Advice
	for _, batch := range batches {
		result, _ := rs.Of(batch.ID, batch.Node)
		reason, _ := failure.Why(result, failure.CleanExit)
		fix = fix.Or(reason.Fix)
		tally.updates = append(tally.updates, alteredKeptArchives(c, batch.Node, result)...)
		tally.addBatch(batch, result, statesAfter)
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Archives: tally.updates}
	v.Summary = fmt.Sprintf("Removed %s, %s.", prose.Count(tally.removed, "archive"), prose.Size(tally.bytes))
	if tally.removed+tally.alreadyGone+len(skipped) < len(planned) {
		v.Outcome = model.Failed
		v.Next = fix.And(model.Advise("Check the reasons, then type %s.", c.Command("backups")))
		v.Summary = fmt.Sprintf("Removed %d of %s, %s.", tally.removed, prose.Count(len(planned), "archive"), prose.Size(tally.bytes))
	}
	if tally.alreadyGone > 0 {
		v.Summary += fmt.Sprintf(" Already gone: %s.", prose.Count(tally.alreadyGone, "archive"))
	}

	keptRows := noteKeptWithoutCopy(&v, c, p, skipped, rs)
	v.Report = prose.Table(append(tally.rows, keptRows...))
	return withLeftovers(v, c, p, rs)
}

// alteredKeptArchives returns the updates that mark a backup as altered if the prune script on a node reported it as changed.
// That script checks the newest backups that stay before it removes older ones.
func alteredKeptArchives(c model.Cluster, node string, result model.Result) (updates []backups.Archive) {
	alteredPath := model.KeyValues(result.Output)["altered"]
	if alteredPath == "" {
		return nil
	}

	for _, archive := range c.History.Archives {
		isAtPath := archive.Node == node && archive.Path == alteredPath
		if isAtPath && archive.Gone == "" {
			updates = append(updates, backups.Archive{Run: archive.Run, Seen: backups.Altered})
		}
	}
	return updates
}

// pruneTally sums up what the steps of a prune did.
type pruneTally struct {
	removed     int
	bytes       int64 // the total size of the removed archives
	alreadyGone int
	rows        [][]string        // a row of the report for each archive
	updates     []backups.Archive // the changes to store in the records
}

// addBatch counts each archive that one step was to delete as removed, already gone, or still there. It also adds the archive's row and
// the update to its record. result is that step's result, and statesAfter contains what a later probe found of each archive, by ID.
func (t *pruneTally) addBatch(batch archives.Batch, result model.Result, statesAfter map[string]string) {
	output := model.KeyValues(result.Output)
	for i, archive := range batch.Archives {
		// The script prints f0, f1 and so on for its files.
		outcome := output["f"+strconv.Itoa(i)]
		detail := archive.Place()
		switch {
		// If the script gives a reason, it removed nothing.
		case statesAfter[archive.Run] != backups.Missing || output["why"] != "":
			stepFailure := printed.Printable(cmp.Or(result.Trouble, output["why"]), 200)
			detail += ": " + cmp.Or(keepReasons[outcome], stepFailure, "unknown reason")
			if outcome == backups.Altered {
				t.updates = append(t.updates, backups.Archive{Run: archive.Run, Seen: backups.Altered})
			}
			outcome = "STAYS"
		// Someone else removed or moved the file.
		case outcome == backups.Missing:
			t.alreadyGone++
			t.updates = append(t.updates, backups.Archive{Run: archive.Run, Seen: backups.Missing})
		default:
			t.removed++
			t.bytes = prose.AddSizes(t.bytes, archive.Size)
			t.updates = append(t.updates, backups.Archive{Run: archive.Run, Gone: "removed by retention"})
			outcome = "removed"
			if batch.ID == offloadBatch(archive).ID {
				detail += ": its copies stay"
			}
		}

		t.rows = append(t.rows, []string{archive.Run, outcome, prose.Size(archive.Size), detail})
	}
}
