package als

import (
	"cmp"
	_ "embed" // the script that runs on a node
	"fmt"
	"slices"
	"strconv"
	"time"

	"alsbot/als/kato"
	"alsbot/backups"
)

//go:embed node/backups_prune.sh
var backupsPrune string

const (
	// pruneMost limits the archives that one run removes. The next run
	// continues.
	pruneMost = 50
)

var stepPrune = stepID{"prune", "remove what retention does not keep"}

// opBackupsPrune is proven by a new look that no longer finds the files.
var opBackupsPrune = Operation{
	Name: "backups prune", Family: familyData, Effect: always(Change), Archives: true,
	Summary:             "remove the archives that retention doesn't keep",
	Listing:             Listing{Topic: TopicBackup, Rank: 100, Text: "remove old backups"},
	LeavesPartialChange: noStep,
	Automatic:           true,
	Detail: "backup.keep in the config sets which verified archives stay: " +
		"the last ones, the newest of each hour, day, week, month or year, and all within a period. " +
		"A suspect one stays for a week, and until a later one is verified.\n" +
		"The last verified archive always stays, and so do archives that a person named; a name in a schedule's command doesn't count. " +
		"alsbot removes only its own, unchanged archives: regular files in the backup directory with the recorded size and SHA-256.\n" +
		"alsbot does this after every verified export. To see what would go, type `plan backups prune`; to see why the others stay, `backups`.",
	Proof:   "a new check no longer finds the files.",
	Example: "plan backups prune @prod",
	Asks:    "Delete old backups of {@}: {total}",
	Checks: func(_ Request, c Cluster) ([]Step, error) {
		return ArchiveProbes(c), nil
	},
	Plan:  planBackupsPrune,
	Judge: judgeBackupsPrune,
}

func planBackupsPrune(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Change)
	if c.Keep.Off() {
		return p, refuse(Advise("Set clusters[].backup.keep, and restart alsbot."),
			"retention is off for @%s: every value in its backup.keep is 0", c.Name)
	}
	all := backups.OnNodes(c.History.Archives)
	states := archiveStates(rs, probeArchives, all)
	there := present(all, states)
	fates := backups.Retain(c.Keep, there, notAhead(c.Asked, all, rs))
	going := slices.DeleteFunc(slices.Clone(there), func(a backups.Archive) bool { return !fates[a.Run].Go })
	slices.SortFunc(going, backups.Older)
	going = going[:min(len(going), pruneMost)]
	if silent := unanswered(all, states); len(silent) > 0 {
		p.Findings.add(Finding{Level: Warn, Key: "unseen-archives", Subjects: silent, Text: "no answer from " + list(silent) +
			", so alsbot removes no archives there", Fix: Advise("When it is back, type %s.", c.command("backups", "prune"))})
	}
	if len(going) == 0 {
		p.Nothing = fmt.Sprintf("retention (%s) removes none of %s; `backups` shows why each one stays", c.Keep, count(len(there), "archive"))
		return p, nil
	}
	var bytes int64
	for _, a := range going {
		bytes = addSizes(bytes, a.Size)
		p.Facts = append(p.Facts, Fact{"removes:" + a.Run, "removes " + a.Run,
			fmt.Sprintf("%s: %s, of %s, %s", a.Place(), a.Verdict, c.clock(a.Taken()), size(a.Size))})
	}
	p.Facts = append(p.Facts, Fact{"total", "in all", fmt.Sprintf("%s, %s", count(len(going), "archive"), size(bytes))})
	for _, a := range all {
		switch {
		case states[a.Run] != backups.Sound:
			p.Notes = append(p.Notes, a.Place()+" is left alone: "+
				cmp.Or(map[string]string{stateOutside: "not in the backup directory"}[states[a.Run]], states[a.Run]))
		case !fates[a.Run].Go:
			p.Notes = append(p.Notes, a.Place()+" stays: "+fates[a.Run].Why)
		}
	}
	stays := slices.DeleteFunc(slices.Clone(there), func(a backups.Archive) bool {
		return fates[a.Run].Go || a.Verdict != backups.Verified || a.Spoiled()
	})
	for _, b := range batches(stepPrune, going) {
		p.Steps = append(p.Steps, b.id.on(b.node, pruneArgv(c, b, newestKept(stays, b.node))).tolerated().within(readLimit))
	}
	p.Verify = archiveProbes(c, probeArchivesAfter, going)
	return p, nil
}

// notAhead returns the time by which retention decides: now, but not where a node's clock is
// more than a day behind that. What the alsbot host's clock has dated ahead then counts for nothing.
func notAhead(now time.Time, all []backups.Archive, rs Results) time.Time {
	for _, b := range batches(probeArchives, all) {
		r, _ := rs.find(b.id, b.node)
		if at := time.Unix(bytesOf(keyValues(r.Output)["now"]), 0); at.Unix() > 0 && now.After(at.AddDate(0, 0, 1)) {
			now = at
		}
	}
	return now
}

// unanswered returns the nodes that did not tell which archives are there.
func unanswered(all []backups.Archive, states map[string]string) []string {
	var nodes []string
	for _, a := range all {
		if states[a.Run] == stateUnknown {
			nodes = append(nodes, nodeWords(a.Node))
		}
	}
	return unique(nodes)
}

// newestKept returns the two newest archives of each series that stay on a node. The script reads
// them, and removes nothing from the node if one has changed. The newest alone may be minutes old:
// what is overwritten every day would never be found.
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

func pruneArgv(c Cluster, b batch, stays []backups.Archive) []string {
	args := []string{c.BackupDir, strconv.Itoa(len(stays))}
	for _, a := range slices.Concat(stays, b.some) {
		args = append(args, a.Path, strconv.FormatInt(a.Size, 10), a.SHA256)
	}
	return script(backupsPrune, "alsbot-prune", args...)
}

// pruneWords explains the words by which the script says why a file stays.
var pruneWords = map[string]string{
	"elsewhere": "it isn't in the backup directory, so it stays",
	"altered":   "it has changed since it was made, so it stays",
	"stuck":     "the login user can't remove it",
}

// judgeBackupsPrune counts an archive as removed only if a new probe no longer
// finds it.
func judgeBackupsPrune(_ Request, c Cluster, p Plan, rs Results) Verdict {
	going := slices.DeleteFunc(slices.Clone(c.History.Archives), func(a backups.Archive) bool { return p.fact("removes:"+a.Run).Value == "" })
	slices.SortFunc(going, backups.Older)
	states := archiveStates(rs, probeArchivesAfter, going)
	v := Verdict{Outcome: Succeeded, Whole: true}
	var bytes int64
	var rows [][]string
	gone, before, fix := 0, 0, Advice{}
	for _, b := range batches(stepPrune, going) {
		res, _ := rs.find(b.id, b.node)
		said := keyValues(res.Output)
		f, _ := whyFailed(res, cleanExit)
		fix = fix.Or(f.Fix)
		for _, a := range c.History.Archives {
			if said["altered"] != "" && a.Node == b.node && a.Path == said["altered"] && a.Gone == "" {
				v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Seen: backups.Altered})
			}
		}
		for i, a := range b.some {
			word, where, found := said["f"+strconv.Itoa(i)], a.Place(), backups.Archive{Run: a.Run}
			switch {
			case states[a.Run] != backups.Missing || said["why"] != "": // a script that says why has removed nothing
				where += ": " + cmp.Or(pruneWords[word], kato.Printable(cmp.Or(res.Trouble, said["why"]), 200), "unknown reason")
				if word == backups.Altered {
					found.Seen = backups.Altered
				}
				word = "STAYS"
			case word == backups.Missing: // someone else removed it, or moved it
				before, found.Seen = before+1, backups.Missing
			default:
				gone, bytes, word, found.Gone = gone+1, addSizes(bytes, a.Size), "removed", "removed by retention"
			}
			if rows = append(rows, []string{a.Run, word, size(a.Size), where}); found.Seen+found.Gone != "" {
				v.Archives = append(v.Archives, found)
			}
		}
	}
	v.Report = table(rows)
	v.Summary = fmt.Sprintf("Removed %s, %s.", count(gone, "archive"), size(bytes))
	if gone+before < len(going) {
		v.Outcome, v.Next = Failed, fix.And(Advise("Check the reasons, then type %s.", c.command("backups")))
		v.Summary = fmt.Sprintf("Removed %d of %s, %s.", gone, count(len(going), "archive"), size(bytes))
	}
	if before > 0 {
		v.Summary += fmt.Sprintf(" Already gone: %s.", count(before, "archive"))
	}
	return v
}
