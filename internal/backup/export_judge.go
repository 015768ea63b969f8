package backup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// An export must produce an archive that its node read to the end and that isn't suspect. The archive's properties are judged as a
// state of their own. An unmet desired state with MissIsUnconfirmed makes the archive suspect; any other makes it failed.

const (
	factFailure = "failure"
	factReport  = "kato's report"
	factFiles   = "number of files"
	factEmpty   = "empty database dump"
	factCopy    = "copy of"
	factLacking = "missing parts"
	factSize    = "size"
	factTaken   = "FILE"
)

// desiredExport returns the desired state of an export: the file at a path on a node is a verified archive.
func desiredExport(node, file string) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: judge.SubjectFile, Name: file, Node: node}, Value: backups.Verified}
}

// newArchive builds the record of an export's archive from the results of the steps that ran, and judges it: verified, suspect or failed.
// The Misses of assessment are the requirements that the archive doesn't meet, such as the minimum size.
func newArchive(r model.Request, c model.Cluster, rs model.Results) (archive backups.Archive, assessment state.Verdict) {
	settle, _ := rs.Of(stepSettle, "")
	seen := model.KeyValues(settle.Output)
	archive = backups.Archive{
		Node:     settle.Node,
		Size:     prose.ParseBytes(seen["size"]),
		SHA256:   seen["sha256"],
		Version:  c.Version,
		Files:    printed.QuotedName(seen["files"], 20),
		Members:  readMembers(seen),
		Services: readServices(seen),
	}

	prepare, _ := rs.Of(model.StepPrepare, "")
	if mount := archives.ReadMount(model.KeyValues(prepare.Output)); mount != (backups.Mount{}) {
		archive.Mount = &mount
	}

	c.History = comparableHistory(r, c)
	actual, desired := archiveState(c, archive, seen, rs)
	// The archive has no earlier state. A failed step is one of the archive's facts, so Judge needs no separate report of it.
	const stepFailed = false
	assessment = state.Judge(nil, actual, desired, stepFailed)

	switch assessment.Outcome() {
	case state.Succeeded:
		archive.Verdict = backups.Verified
	case state.Unconfirmed:
		archive.Verdict = backups.Suspect
	case state.Failed:
		archive.Verdict = backups.Failed
	}

	// If a small size is the only problem, an approver can accept the archive later. So it gets the same notes as a verified one.
	archive.OnlySmall = len(assessment.Misses) == 1 && assessment.Misses[0].Desired.Subject.Kind == factSize
	if archive.Verdict == backups.Verified || archive.OnlySmall {
		archive.Lacks = lackingParts(c, archive)
		noteExport(&archive, r, c, rs)
	}

	return archive, assessment
}

// exportAdvice says what to do after an export that made no archive.
func exportAdvice(a backups.Archive, rs model.Results) model.Advice {
	export, _ := rs.Of(model.StepExport, "")
	if strings.Contains(strings.ToLower(kato.Complaint(export.Output)), "no space left") {
		return model.Advise("Make room on the node that is full, then try again.")
	}
	return exportFailure(a, rs).Fix.Or(model.ReadOutput)
}

// archiveState returns the facts about a new archive, and the requirements that they must meet for it to count as a backup. For example,
// it must contain a file. An unmet requirement with MissIsUnconfirmed makes the archive only suspect, and any other makes it failed.
// seen is the output of the step that read the archive back.
func archiveState(c model.Cluster, archive backups.Archive, seen map[string]string, rs model.Results) (state.State, []state.Desired) {
	actual := state.State{
		{Kind: factFiles}: {Value: archive.Files},
		{Kind: factSize}:  {Value: byteCount(archive.Size)},
	}
	if archive.Files == "unknown" {
		actual[state.Subject{Kind: factFiles}] = state.Fact{
			Unread: "it unpacks to more than 200 times its size, so the node stopped reading it",
		}
	}

	desired := []state.Desired{
		{Subject: state.Subject{Kind: factFiles}, Relation: state.AtLeast, Value: "1", MissIsUnconfirmed: true},
		{Subject: state.Subject{Kind: factSize}, Relation: state.AtLeast, Value: byteCount(archives.MinSize(c)), MissIsUnconfirmed: true},
	}

	export, _ := rs.Of(model.StepExport, "")
	report := katoWarning(export)
	if report == "" && export.Cut {
		report = "longer than the 1 MiB that alsbot reads"
	}

	keep, _ := rs.Of(stepKeep, "")
	taken := ""
	if model.KeyValues(keep.Output)["taken"] != "" {
		taken = "another file has come there since the plan"
	}

	// The text of each defect is empty for a good archive.
	defects := []struct {
		kind, text  string
		onlySuspect bool // The defect makes the archive suspect instead of failed.
	}{
		{kind: factFailure, text: exportFailure(archive, rs).Text},
		{kind: factReport, text: report, onlySuspect: true},
		{kind: factEmpty, text: printed.QuotedName(seen["hollow"], 120), onlySuspect: true},
		{kind: factCopy, text: duplicateOf(c.History, archive.SHA256), onlySuspect: true},
		{kind: factLacking, text: prose.List(printed.QuotedNames(missingParts(c, archive))), onlySuspect: true},
		{kind: factTaken, text: taken, onlySuspect: true},
	}
	for _, defect := range defects {
		actual[state.Subject{Kind: defect.kind}] = state.Fact{Value: prose.TextOrNone(defect.text)}
		desired = append(desired, judge.DesiredNone(defect.kind, defect.onlySuspect))
	}

	return actual, desired
}

// exportFailure says why the export produced no usable archive, or returns the zero Finding. It describes the first step that failed.
// If kato fails and names what it couldn't export, that doesn't count as a failure here: the rest of the archive may be worth keeping.
func exportFailure(archive backups.Archive, rs model.Results) model.Finding {
	warning := "" // kato's warning, which is added to the failure of a later step
	for _, id := range []model.StepID{model.StepPrepare, model.StepExport, stepSettle, stepKeep} {
		result, ran := rs.Of(id, "")
		// Without Trouble, kato ended by itself, and wasn't cut off.
		if id == model.StepExport && result.Trouble == "" {
			warning = katoWarning(result)
		}

		isExplainedByKato := id == model.StepExport && warning != ""
		if !ran || result.OK() || isExplainedByKato {
			continue
		}

		reason, _ := failure.Why(result, failure.CleanExit)
		if why := printed.Quotation(model.KeyValues(result.Output)["why"], 300); why != "" {
			reason.Text = why
		}
		if warning != "" {
			reason.Text += "; " + factReport + ": " + warning
		}
		return reason.Finding
	}

	settle, _ := rs.Of(stepSettle, "")
	hasSizeAndSum := archive.Size > 0 && model.SHA256Pattern.MatchString(archive.SHA256)
	if settle.Cut || !hasSizeAndSum {
		return model.Finding{Text: "it wasn't read back"}
	}
	return model.Finding{}
}

// duplicateOf describes the earlier archive that has this SHA-256. It returns "" if there is none.
func duplicateOf(history model.History, sum string) string {
	for _, earlier := range history.Earlier {
		if earlier.SHA256 == sum {
			return "the archive of run " + earlier.Run
		}
	}
	if slices.Contains(history.Elsewhere, sum) {
		return "an archive of another cluster"
	}
	return ""
}

// keepFigures returns the arguments for the script that gives a new archive its final name. They are a code for that name, the size,
// the stamp that the node took of the file before reading it, and the SHA-256 as eight numbers.
// They are all numbers, because numbers can't turn an approved step into another command.
func keepFigures(archive backups.Archive, stamp int64) []int64 {
	const (
		noName      = 0
		targetName  = 1
		suspectName = 2
	)
	var name int64 = noName
	switch archive.Verdict {
	case backups.Verified:
		name = targetName
	case backups.Suspect:
		name = suspectName
	}

	figures := []int64{name, archive.Size}
	// The stamp lets the node notice that the file changed after it was read. It is 0 if the node printed none.
	if stamp == 0 || archive.Verdict == backups.Failed {
		return figures
	}

	figures = append(figures, stamp)
	for hexDigits := range slices.Chunk([]byte(archive.SHA256), 8) {
		number, _ := strconv.ParseInt(string(hexDigits), 16, 64)
		figures = append(figures, number)
	}

	return figures
}

// exportFigures judges a new archive in the middle of its export, and returns the arguments for the step that renames it.
// A verified archive gets the target's name, and a suspect one a name that ends in .suspect.tgz.
func exportFigures(r model.Request, c model.Cluster, _ model.Plan, _ model.Step, rs model.Results) []int64 {
	archive, _ := newArchive(r, c, rs)
	settle, _ := rs.Of(stepSettle, "")
	return keepFigures(archive, prose.ParseBytes(model.KeyValues(settle.Output)["stamp"]))
}

// judgeExport returns the verdict on an export. For a verified archive, it also reports data that the archive lacks (gaps), and risks
// to the file (exposures), such as that other users can read it.
func judgeExport(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := judge.ByDesiredState(exportWording)(r, c, p, rs)
	if len(v.Archives) == 0 || v.Archives[0].Verdict != backups.Verified {
		return v
	}

	notes := v.Archives[0].Notes
	for _, gap := range notes.Gaps() {
		accept := model.Advise("If the gap is intended, type %s.", c.Command("backups", "accept", c.Run))
		v.ReportGap("Incomplete backup: "+gap.String(), model.Advice{Text: gap.Advice()}.And(accept))
	}
	for _, note := range notes {
		if note.Kind.IsExposure() {
			v.AddRemark(prose.Capitalized(note.String()), model.Advice{Text: note.Advice()})
		}
	}
	return v.WithSummary()
}

// exportWording judges the new archive, and returns the texts that tell people how the export ended, with the cause and advice after
// a failure. The result also contains the backup records to store: the new archive, and updates to those whose path it took.
func exportWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, _ state.State) judge.Wording {
	archive, assessment := newArchive(r, c, rs)
	keep, _ := rs.Of(stepKeep, "")
	keepOutput := model.KeyValues(keep.Output)
	archive.Path = keepOutput["path"]

	recheck, _ := rs.Of(probeTargetAfter, "")
	fileNow := fileFact(model.KeyValues(recheck.Output))
	wasRechecked := recheck.OK() && fileNow.Value != ""

	// Once the export began, the cause below covers a failed step, so the general code must not describe that step again.
	_, began := rs.Of(model.StepPrepare, "")
	wording := judge.Wording{DescribesFailedStep: began, Again: exportAdvice(archive, rs)}

	file := p.Desired[0].Subject
	why := assessment.Missing() // why the archive isn't verified
	switch {
	case archive.Verdict == backups.Failed:
		why = assessment.Misses[0].Found.Value
	case archive.Path == "":
		archive.Verdict = backups.Failed
		why = stepKeep.Label + " didn't run"
	// The archive is suspect only because of its small size, which an approver can accept.
	case archive.OnlySmall:
		why, wording.Again = tooSmallAdvice(c, comparableHistory(r, c), archive)
	case archive.Verdict == backups.Suspect:
		wording.Again = model.Advise("To see what is in it, run %s on %s. To check that all data roles run, type %s.",
			model.Typed("tar -tzf "+shell.Names(archive.Path)), model.NodeName(archive.Node), c.Command("status"))
	case wasRechecked && fileNow.Value != byteCount(archive.Size):
		archive.Verdict = backups.Failed
		why = "the archive was good, but is no longer there"
	default:
		why = ""
		describeGoodExport(&wording, r, c, archive, keepOutput["aside"])
		wording.Archives = displacedArchives(c, archive, p.Before[file].Value, keepOutput["aside"])
	}

	if archive.Verdict == backups.Failed {
		archive = backups.Archive{Verdict: backups.Failed}
	}
	wording.Facts = state.State{file: {Value: exportedFileState(archive.Verdict)}}
	wording.Touched = lastBackupAge(c)

	export, exported := rs.Of(model.StepExport, "")
	wasTried := began || exported
	wasCanceled := export.CauseCode() == cause.Cancelled
	if wasTried && !wasCanceled && archive.Verdict != backups.Verified {
		wording.Cause = "Cause: " + why
	}

	wording.Archives = append([]backups.Archive{archive}, wording.Archives...)
	return wording
}

// describeGoodExport sets the texts for an export whose archive is verified. aside is the path to which the export moved the file
// that was at its target, or "" if it moved none.
func describeGoodExport(wording *judge.Wording, r model.Request, c model.Cluster, archive backups.Archive, aside string) {
	wording.Report = exportReport(archive)
	wording.Done = fmt.Sprintf("Backup %s is good: %s", c.Run, prose.Size(archive.Size))
	if archive.IsIncomplete() {
		wording.Done = fmt.Sprintf("Backup %s has %s", c.Run, prose.Size(archive.Size))
	}

	if aside != "" {
		wording.More = " The file that was there is now " + printed.QuotedName(aside, 400) + "." + wording.More
	}
	if archive.Mount != nil {
		mountNote := archives.OtherMount(c, archive.Node, path.Dir(archive.Path), *archive.Mount)
		wording.More += strings.TrimSuffix(" "+mountNote, " ")
	}

	if warning := whyFirstExportIsSuspect(r, c, archive); warning != "" {
		wording.More += " " + warning
		wording.Next = model.Advise("Check its contents with %s.", model.Typed("tar -tzf"))
		wording.Concern = true
	}
}

// exportedFileState returns the actual state of an export's file, given the verdict on its archive. It is compared with desiredExport.
func exportedFileState(verdict string) string {
	switch verdict {
	case backups.Verified:
		return backups.Verified
	case backups.Suspect:
		return "this backup is suspect"
	case backups.Failed:
		return "no backup was made"
	}
	return ""
}

// lastBackupAge says how old the last good backup is, for the result of a failed export.
func lastBackupAge(c model.Cluster) string {
	for _, earlier := range c.History.Earlier {
		if earlier.Good() && earlier.Whole() {
			return "The last good backup is " + prose.Age(c.PlannedAt(), earlier.Taken()) + " old"
		}
	}
	return ""
}

// fileFact returns what a probe found at an export's target: the size of a regular file, or else the probe's word, such as "absent".
func fileFact(seen map[string]string) state.Fact {
	if seen["target"] != "file" {
		return state.Fact{Value: seen["target"]}
	}
	return state.Fact{Value: seen["size"] + " bytes"}
}

func byteCount(n int64) string { return fmt.Sprintf("%d bytes", n) }

// displacedArchives returns updates to the records of earlier archives whose path a new archive took. If the export renamed such a file,
// its record gets the new path. If somebody had already changed or removed the file, the record says so.
// before describes what the plan found at the path, such as "12 bytes". aside is the new name of that file, or "" if none was moved.
func displacedArchives(c model.Cluster, archive backups.Archive, before, aside string) (updates []backups.Archive) {
	// An empty text means that it is unknown what was at the path.
	if before == "" {
		return nil
	}

	var mount backups.Mount
	if archive.Mount != nil {
		mount = *archive.Mount
	}

	for _, old := range c.History.Earlier {
		if old.Gone != "" || !archives.IsAt(c, old, archive.Node, archive.Path, mount) {
			continue
		}

		hadRecordedSize := byteCount(old.Size) == before
		isSameMount := old.Mount == nil || *old.Mount == mount
		isSameDisk := c.StepNode(old.Node) == archive.Node && isSameMount
		switch {
		case hadRecordedSize:
			if aside != "" {
				updates = append(updates, backups.Archive{Run: old.Run, Path: AsideName(archive.Path, c.Run)})
			}
		case isSameDisk && aside != "":
			updates = append(updates, backups.Archive{Run: old.Run, Seen: backups.Altered})
		case isSameDisk:
			updates = append(updates, backups.Archive{Run: old.Run, Seen: backups.Missing})
		}
	}

	return updates
}

// exportReport returns the table that describes a verified archive.
func exportReport(a backups.Archive) string {
	mount := cmp.Or(a.Mount, new(backups.Mount))
	return prose.Table([][]string{
		{"verdict", a.VerdictWord()},
		{"archive", a.Path},
		{"node", model.NodeName(a.Node)},
		{"size", prose.Size(a.Size)},
		{"files", a.Files},
		{"sha256", a.SHA256},
		{"filesystem", mount.String()},
	})
}
