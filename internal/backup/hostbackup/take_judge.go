package hostbackup

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/text/ids"
	"alsbot/internal/text/prose"
)

// judgeTake gives the verdict of `backup` on plain hosts, with a row for each database or set of files. The verdict also contains
// the records of the new backups, and the changes to the records of earlier restic snapshots.
func judgeTake(_ model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	rows := [][]string{{"HOST", "WHAT", "RESULT"}}
	byNode := rs.ByNode()
	resticRuns := judgeRepositories(&v, c, p, rs)

	var failed, lackingPaths failures
	var made, verified []backups.Archive
	for _, work := range p.Series {
		a, seen, why := newBackup(work, byNode[work.Node], c, resticRuns[work.Node])
		result := backups.Failed
		// A file was written.
		if a.Verdict != "" {
			result = describeNewBackup(a, seen)
			remarkOnLosses(&v, work, a)
			made = append(made, a)
		}
		rows = append(rows, []string{work.Node, work.Part.Name(), result})

		switch lost := lostPaths(a); {
		case lost.isSet():
			lackingPaths.add(work, lost)
		case why.isSet():
			failed.add(work, why)
		case !a.IsIncomplete():
			verified = append(verified, a)
		}
		if work.Part.Snapshot != nil && !why.isSet() {
			resticRuns[work.Node].warnIfUnchecked(&v)
		}
	}

	if len(verified) > 0 {
		v.Account.Result = countVerified(verified, len(p.Series))
		v.Account.Touched = []string{v.Account.Result}
	}

	// The advice for a failure comes first, then that for missing data, and then that for a mere remark.
	adviceOfRemarks := v.Next
	v.Next = model.Advice{}
	failed.report(&v, "No backup of")
	lackingPaths.report(&v, "Incomplete backup of")

	var writer noteWriter
	for _, a := range made {
		otherNotes := slices.DeleteFunc(slices.Clone(a.Notes), failsSeries) // The failures above already report the notes that are removed.
		writer.writeResult(&v, "backup of "+a.Series()+": ", otherNotes)

		a.Notes = a.Notes.ForRecord(maxRecorded)
		v.Archives = append(v.Archives, a)
	}
	v.Next = v.Next.And(howToAccept(c, made)).Or(adviceOfRemarks)

	repeatFindings(&v, p)
	noteSweeps(&v, rs)
	return withTable(v, rows, failed.details()+writer.details.String())
}

// countVerified sums up the backups of a run that are verified and complete.
func countVerified(verified []backups.Archive, planned int) string {
	var hosts []string
	var bytes int64
	for _, a := range verified {
		hosts = append(hosts, a.Node)
		bytes = prose.AddSizes(bytes, archives.DataSize(a))
	}
	return fmt.Sprintf("%d of %s verified on %s, %s", len(verified), prose.Count(planned, "backup"),
		prose.NameOrCount(prose.Unique(hosts), "host"), prose.Size(bytes))
}

// repeatFindings repeats the plan's warnings in the verdict of a backup, such as that a database no longer exists. Data whose backups end
// needs attention. The warning about data that can't be saved is only marked as said, because the verdict reports those failures itself.
func repeatFindings(v *model.Verdict, p model.Plan) {
	for _, f := range p.Findings {
		switch f.Key {
		case findingEnded, findingLeftOut, findingUntested, findingLimited:
			v.Account.Remarks = append(v.Account.Remarks, f.Text)
			v.Concern = v.Concern || f.Key == findingEnded
			v.Next = v.Next.Or(f.Fix)
		case findingBlocker:
			v.Said = append(v.Said, f.Text)
		}
	}
}

// remarkOnLosses adds a remark that names the folders, files and volumes which are gone or empty since the last backup, and need a person's
// attention. They don't fail the new backup. A disk that is no longer mounted has a note of its own, and isn't named here.
func remarkOnLosses(v *model.Verdict, work model.SeriesWork, a backups.Archive) {
	if a.Verdict != backups.Verified {
		return
	}

	var names []string
	for _, place := range a.Source.Layout.Lost() {
		if !place.Lost.NeedsYou || place.Lost.IsUnmounted {
			continue
		}
		// A loss names the last backup that has the files. An older loss was reported before.
		isNewLoss := place.Lost.Backup == work.Earlier.Backup
		if isNewLoss {
			names = append(names, place.Name())
		}
	}

	if len(names) > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "Gone or empty on "+work.Node+": "+prose.UpToThree(names)+". Older backups have the files")
	}
}

// maxRecorded is how many subjects of a note the record of a backup keeps.
const maxRecorded = 10

// failsSeries reports whether a note is the reason for which a series fails.
func failsSeries(n source.Note) bool {
	return n.Kind == source.Stalled || n.Kind == source.NoPath || n.Kind == source.Emptied
}

// lostPaths says which of its configured paths a new archive lacks, because they are absent or became empty. It returns the zero value
// if there are none. An archive that lost all its files is reported as suspect instead.
func lostPaths(a backups.Archive) (lost blocker) {
	var clauses []string
	if absent, ok := a.Notes.Of(source.NoPath); ok {
		clauses = append(clauses, problems["path"].why+": "+absent.Names())
		lost.fix = adviseOnLostPath(a.Node, absent.Subjects[0])
	}

	isSuspectAsEmpty := isEmpty(a) && a.Verdict != backups.Verified
	if emptied, ok := a.Notes.Of(source.Emptied); ok && !isSuspectAsEmpty {
		clauses = append(clauses, "a path has become empty: "+emptied.Names())
		lost.fix = lost.fix.Or(adviceOn(emptied))
	}

	if len(clauses) > 0 {
		lost.why = strings.Join(clauses, ", and ") + ". The other paths are saved"
		if a.Verdict == backups.Suspect {
			lost.why += ", but the file is suspect, and gets no copy"
		}
	}

	return lost
}

// howToAccept advises the `backups accept` commands for a run's new backups that only shrank, or else for those that lack some data (a
// gap). The commands get no button, because an accidental loss of data looks the same as an intended one.
func howToAccept(c model.Cluster, made []backups.Archive) model.Advice {
	var shrunk, incomplete []model.Typed
	for _, a := range made {
		command := c.Command("backups accept", ids.OfFile(c.Run, a.Node, a.Path))
		_, lacksPath := a.Notes.Of(source.NoPath)
		_, isEmptied := a.Notes.Of(source.Emptied)

		switch {
		case lacksPath: // An absent path can't be accepted. It has to be restored, or removed from the config.
		case isEmptied, a.OnlySmall:
			shrunk = append(shrunk, command)
		case a.IsIncomplete() && slices.ContainsFunc(a.Notes.Gaps(), source.Note.CanBeAccepted):
			incomplete = append(incomplete, command)
		}
	}

	switch {
	case len(shrunk) > 0:
		return model.Advise("If the data was removed on purpose, an approver can type %s.", shrunk)
	case len(incomplete) > 0:
		return model.Advise("If the gap is intended, an approver can type %s.", incomplete[:min(len(incomplete), model.MaxProblems)])
	}
	return model.Advice{}
}

// newBackup judges the new backup of one database or set of files. It returns its record, the KEY=VALUE lines that its step printed, and
// the reason if it failed. A suspect file, such as one that is too small, counts as a failure too. Without a file, the record has no
// verdict. rs contains the results of the host. restic is the outcome for that host's repository, and may be nil unless the backup is a
// snapshot.
func newBackup(work model.SeriesWork, rs model.Results, c model.Cluster, restic *resticRun) (backups.Archive, map[string]string, blocker) {
	seen, why := outcomeOf(c, work, rs)
	if why.isSet() {
		return backups.Archive{}, seen, why
	}
	a, isComplete := recordOf(work, seen)
	if !isComplete {
		return backups.Archive{}, seen, blocker{why: "the host's answer couldn't be read"}
	}

	res, _ := resultOf(work, rs)
	addNotes(&a, work, res, c)
	// The dump is from a replica that receives no data.
	if stalled, ok := a.Notes.Of(source.Stalled); ok {
		a.Verdict = backups.Suspect
		return a, seen, blocker{"the file is suspect, because " + stalled.String(), adviceOn(stalled)}
	}

	if work.Part.Snapshot != nil {
		why = restic.complete(&a, seen, c)
		work = restic.withMinSize(work)
	}
	if !work.Part.Kind.HasServers() {
		isSmallSizeExplained := describePlaces(&a, work, res, c)
		if isSmallSizeExplained {
			work.MinSize = 0
		}
	}

	if !why.isSet() {
		tooLittle := cmp.Or(whySuspect(work, a), whyMadeAnew(work, readRowCount(seen["contents"])))
		// An approver can accept a backup whose only fault is that it contains little.
		a.OnlySmall = tooLittle != ""
		if a.OnlySmall {
			why = blocker{tooLittle, archives.AdviseOnMissingData(c.Name, work.Node, work.Part.Name())}
		}
	}
	if why.isSet() {
		a.Verdict = backups.Suspect
	}
	return a, seen, why
}

// whyMadeAnew says that a database is known to have been created after its last backup, and lacks most of that backup's rows.
// Otherwise it returns "". count is what the new backup counted.
func whyMadeAnew(work model.SeriesWork, count rowCount) string {
	if count.created.IsZero() || !count.lacksMostOf(work.Rows, work.RowsAt) {
		return ""
	}
	return fmt.Sprintf("the file is suspect, because the database was made anew, and has %s where the last backup has %d",
		prose.Count(int(count.rows), "row"), work.Rows)
}

// addNotes collects what people should know about a new backup, from its plan and from its step's output. An example is a link whose target
// isn't saved. A note about missing data is marked as intended if somebody accepted it earlier, or if backup.ignore names the path.
func addNotes(a *backups.Archive, work model.SeriesWork, res model.Result, c model.Cluster) {
	a.Notes = readNotes(res)
	for _, planned := range work.Notes {
		for _, subject := range planned.Subjects {
			a.Notes.Add(planned.Kind, subject)
		}
	}

	noteListedPaths(&a.Notes, work.Part.Paths, res)
	readReplication(res.Output).addTo(&a.Notes)
	noteLiveServers(a, work, res, c)
	noteOverruns(a, res, c)
	noteStart(a, res)

	a.AcceptedGaps = work.AcceptedGaps
	a.Notes = a.Notes.MarkIntended(a.AcceptedGaps, termsOn(c, work.Node).IgnoresPath)
}

// termsOn returns what backup.ignore says of a host.
func termsOn(c model.Cluster, host string) coverage.Terms {
	return coverage.Terms{Ignore: coverage.Patterns(c.Ignore, host)}
}

// recordOf returns the record of a new file as verified, and whether take.sh printed all that the record needs.
// seen contains the keys and values that the script printed.
func recordOf(work model.SeriesWork, seen map[string]string) (backups.Archive, bool) {
	count, err := strconv.Atoi(seen["count"])
	a := backups.Archive{File: work.Part.Name(), Source: &work.Part, Node: work.Node, Path: work.Path, Mount: work.Mount,
		Size: prose.ParseBytes(seen["size"]), Unpacked: prose.ParseBytes(seen["unpacked"]), SHA256: seen["sha256"], Files: strconv.Itoa(count),
		Rows: readRowCount(seen["contents"]).forRecord(), Verdict: backups.Verified}

	hasFile := err == nil && a.Size > 0 && model.SHA256Pattern.MatchString(a.SHA256)
	if work.Part.Snapshot == nil {
		return a, hasFile
	}
	hasSnapshot := model.SHA256Pattern.MatchString(seen["snapshot"]) && model.SHA256Pattern.MatchString(seen["repository"])
	return a, hasFile && hasSnapshot
}

// isEmpty reports whether a backup contains no tables, accounts or files.
func isEmpty(a backups.Archive) bool { return a.Files == "0" }

// whySuspect says why a file that was written completely is suspect: it is empty or too small. Otherwise it returns "".
func whySuspect(work model.SeriesWork, a backups.Archive) string {
	if isEmpty(a) && work.HasData {
		return "the file is suspect, because it has no " + a.Source.Unit() + "s"
	}
	if size, minimum := comparedSize(work, a), work.MinSize; size < minimum {
		return fmt.Sprintf("the file is suspect, because it has %s, and the minimum is %s", prose.Size(size), prose.Size(minimum))
	}
	return ""
}

// describeNewBackup returns the result of a new backup for the verdict's table. seen contains the keys and values that its step printed.
func describeNewBackup(a backups.Archive, seen map[string]string) string {
	words := a.Word() + ", " + describeCounts(*a.Source, seen) + ", " + prose.Size(archives.DataSize(a))
	if archives.SnapshotOf(a) != nil {
		words += " in restic"
	}
	if changed, ok := a.Notes.Of(source.Changed); ok {
		words += fmt.Sprintf(", %d changed meanwhile", len(changed.Subjects)+changed.More)
	}
	if absent := a.Notes.AbsentPaths(); len(absent) > 0 {
		words += ", without " + source.Note{Subjects: absent}.Names()
	}
	if seen["around"] != "" {
		words += ", without the backup directory"
	}

	return words
}

// describeCounts says what a script counted in a part, such as "12 tables, 5000 rows". seen contains the script's keys and values.
func describeCounts(part source.Part, seen map[string]string) string {
	words := prose.Count(int(prose.ParseBytes(seen["count"])), part.Unit())
	if seen["rows"] != "" {
		words += ", " + prose.Count(int(prose.ParseBytes(seen["rows"])), "row")
	}
	return words
}

// HostsLackingBackup returns the hosts on which a backup run left a database or a set of files without a verified backup.
// An archive that lacks one of its configured paths counts as such too. p and v are that run's plan and verdict.
func HostsLackingBackup(p model.Plan, v model.Verdict) (hosts []string) {
	isSaved := map[seriesKey]bool{}
	for _, a := range v.Archives {
		isSaved[seriesKey{a.Node, a.File}] = a.Verdict == backups.Verified && !slices.ContainsFunc(a.Notes, failsSeries)
	}

	for _, work := range p.Series {
		if !isSaved[keyOfSeries(work)] {
			hosts = append(hosts, work.Node)
		}
	}
	return prose.Unique(hosts)
}
