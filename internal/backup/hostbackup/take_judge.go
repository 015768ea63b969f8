package hostbackup

import (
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

func judgeTake(_ model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	rows := [][]string{{"HOST", "WHAT", "RESULT"}}
	byNode := rs.ByNode()
	nights := judgeRepositories(&v, c, p, rs)

	var failed, lacking failures
	var made, verified []backups.Archive
	for _, work := range p.Series {
		a, seen, why := newBackup(work, byNode[work.Node], c, nights[work.Node])
		result := backups.Failed
		if a.Verdict != "" {
			result = describe(a, seen)
			remarkOnLosses(&v, work, a)
			made = append(made, a)
		}
		rows = append(rows, []string{work.Node, work.Part.Name(), result})

		switch lost := lostPaths(a); {
		case lost.isSet():
			lacking.add(work, lost)
		case why.isSet():
			failed.add(work, why)
		case !a.IsIncomplete():
			verified = append(verified, a)
		}
		if work.Part.Snapshot != nil && !why.isSet() {
			nights[work.Node].warnIfUnchecked(&v)
		}
	}

	if len(verified) > 0 {
		v.Account.Result = countVerified(verified, len(p.Series))
		v.Account.Touched = []string{v.Account.Result}
	}

	// The advice of a failure comes first, then that of a gap, and then that of a remark.
	ofRemarks := v.Next
	v.Next = model.Advice{}
	failed.report(&v, "No backup of")
	lacking.report(&v, "Incomplete backup of")

	var noted noteWriter
	for _, a := range made {
		lead := "backup of " + a.Series() + ": "
		noted.writeResult(&v, lead, slices.DeleteFunc(slices.Clone(a.Notes), failsSeries))

		a.Notes = a.Notes.ForRecord(maxRecorded)
		v.Archives = append(v.Archives, a)
	}
	v.Next = v.Next.And(howToAccept(c, made)).Or(ofRemarks)

	repeatFindings(&v, p)
	noteSweeps(&v, rs)
	return withTable(v, rows, failed.details()+noted.details.String())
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

// repeatFindings adds to the result of a backup what its plan has found out about the series.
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

// remarkOnLosses names the places that need a person since tonight. They fail no backup.
func remarkOnLosses(v *model.Verdict, work model.SeriesWork, a backups.Archive) {
	var names []string
	for _, p := range a.Source.Layout.Lost() {
		if p.Lost.NeedsYou && !p.Lost.IsUnmounted && p.Lost.Backup == work.Earlier.Backup && a.Verdict == backups.Verified {
			names = append(names, p.Name())
		}
	}
	if len(names) > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "Gone or empty on "+work.Node+": "+prose.UpToThree(names)+". Older backups have the files")
	}
}

// maxRecorded is how many subjects of a note the record of a backup has.
const maxRecorded = 10

// failsSeries reports whether a note is the reason for which a series fails.
func failsSeries(n source.Note) bool {
	return n.Kind == source.Stalled || n.Kind == source.NoPath || n.Kind == source.Emptied
}

// lostPaths says which of its paths a new archive lacks. An archive that has lost all files is suspect instead.
func lostPaths(a backups.Archive) (lost blocker) {
	var clauses []string
	if absent, ok := a.Notes.Of(source.NoPath); ok {
		clauses = append(clauses, problems["path"].why+": "+absent.Names())
		lost.fix = adviseOnLostPath(a.Node, absent.Subjects[0])
	}

	if emptied, ok := a.Notes.Of(source.Emptied); ok && (!isEmpty(a) || a.Verdict == backups.Verified) {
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

// howToAccept names the commands that accept those of a run's new files that have only shrunk, or else those that have gaps.
// They get no button, because lost data looks the same.
func howToAccept(c model.Cluster, made []backups.Archive) model.Advice {
	var shrunk, incomplete []model.Typed
	for _, a := range made {
		command := c.Command("backups accept", ids.OfFile(c.Run, a.Node, a.Path))
		_, lacksPath := a.Notes.Of(source.NoPath)
		_, isEmptied := a.Notes.Of(source.Emptied)

		switch {
		case lacksPath:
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

// newBackup returns the record of a series' new file, what its step has printed, and why the series has failed. A suspect file
// fails its series too. Without a file, the record has no verdict. Only a snapshot needs the night of its host.
func newBackup(work model.SeriesWork, rs model.Results, c model.Cluster, n *resticRun) (backups.Archive, map[string]string, blocker) {
	seen, why := outcomeOf(c, work, rs)
	a, isWhole := recordOf(work, seen)
	switch {
	case why.isSet():
		return backups.Archive{}, seen, why
	case !isWhole:
		return backups.Archive{}, seen, blocker{why: "the host's answer couldn't be read"}
	}

	res, _ := resultOf(work, rs)
	addNotes(&a, work, res, c)
	if stalled, ok := a.Notes.Of(source.Stalled); ok {
		a.Verdict = backups.Suspect
		return a, seen, blocker{"the file is suspect, because " + stalled.String(), adviceOn(stalled)}
	}

	if work.Part.Snapshot != nil {
		why = n.complete(&a, seen, c)
		work = n.withMinSize(work)
	}
	if !work.Part.Kind.HasServers() && describePlaces(&a, work, res, c) {
		work.MinSize = 0
	}
	if !why.isSet() {
		why = whySuspect(work, a)
		if count := readRowCount(seen["contents"]); !why.isSet() && !count.created.IsZero() && count.lacksMostOf(work.Rows, work.RowsAt) {
			why = blocker{fmt.Sprintf("the file is suspect, because the database was made anew, and has %s where the last backup has %d",
				prose.Count(int(count.rows), "row"), work.Rows), bringBack}
		}
		a.OnlySmall = why.isSet()
	}
	if why.isSet() {
		a.Verdict = backups.Suspect
	}
	return a, seen, why
}

// addNotes gives a new backup the notes of its plan and of its step, and marks the gaps that are intended.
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

// recordOf returns the record of a new file, and whether take.sh has printed all that belongs to it.
func recordOf(work model.SeriesWork, seen map[string]string) (backups.Archive, bool) {
	count, err := strconv.Atoi(seen["count"])
	a := backups.Archive{File: work.Part.Name(), Source: &work.Part, Node: work.Node, Path: work.Path, Mount: work.Mount,
		Size: prose.ParseBytes(seen["size"]), Unpacked: prose.ParseBytes(seen["unpacked"]), SHA256: seen["sha256"], Files: strconv.Itoa(count),
		Rows: readRowCount(seen["contents"]).forRecord(), Verdict: backups.Verified}
	hasSnapshot := model.SHA256Pattern.MatchString(seen["snapshot"]) && model.SHA256Pattern.MatchString(seen["repository"])
	return a, err == nil && a.Size > 0 && model.SHA256Pattern.MatchString(a.SHA256) && (work.Part.Snapshot == nil || hasSnapshot)
}

// isEmpty reports whether a backup has no tables, accounts or files.
func isEmpty(a backups.Archive) bool { return a.Files == "0" }

var bringBack = model.Advise("If data is missing, bring it back, and back up again.")

// whySuspect says why a whole file is suspect.
func whySuspect(work model.SeriesWork, a backups.Archive) blocker {
	if isEmpty(a) && work.HasData {
		return blocker{"the file is suspect, because it has no " + a.Source.Unit() + "s", bringBack}
	}
	if size, least := archives.DataSize(a), work.MinSize; size < least {
		return blocker{fmt.Sprintf("the file is suspect, because it has %s, and the minimum is %s", prose.Size(size), prose.Size(least)),
			bringBack}
	}
	return blocker{}
}

// describe returns the result of a new file in a table.
func describe(a backups.Archive, seen map[string]string) string {
	words := a.Word() + ", " + contents(*a.Source, seen) + ", " + prose.Size(archives.DataSize(a))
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

// contents says what a script has counted, such as "12 tables, 5000 rows".
func contents(part source.Part, seen map[string]string) string {
	words := prose.Count(int(prose.ParseBytes(seen["count"])), part.Unit())
	if seen["rows"] != "" {
		words += ", " + prose.Count(int(prose.ParseBytes(seen["rows"])), "row")
	}
	return words
}

// Lacking returns the hosts on which a backup has left a series without a verified file, or without one of its paths.
func Lacking(p model.Plan, v model.Verdict) (hosts []string) {
	verified := map[[2]string]bool{}
	for _, a := range v.Archives {
		verified[[2]string{a.Node, a.File}] = a.Verdict == backups.Verified && !slices.ContainsFunc(a.Notes, failsSeries)
	}
	for _, work := range p.Series {
		if !verified[[2]string{work.Node, work.Part.Name()}] {
			hosts = append(hosts, work.Node)
		}
	}
	return prose.Unique(hosts)
}
