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

// An export must produce an archive that its node has read to the end and that nothing casts doubt on. The archive's
// properties are judged as a state of their own. An unmet want marked Doubt makes it suspect; any other makes it failed.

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

// desiredExport wants the file at a path on a node to be a verified archive.
func desiredExport(node, file string) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: judge.SubjectFile, Name: file, Node: node}, Value: backups.Verified}
}

// newArchive returns the archive that an export has made, as far as its steps have come, and what is wrong with it.
func newArchive(r model.Request, c model.Cluster, rs model.Results) (a backups.Archive, found state.Verdict) {
	settle, _ := rs.Of(stepSettle, "")
	seen := model.KeyValues(settle.Output)
	a = backups.Archive{Node: settle.Node, Size: prose.ParseBytes(seen["size"]), SHA256: seen["sha256"], Version: c.Version,
		Files: printed.QuotedName(seen["files"], 20), Members: readMembers(seen), Services: readServices(seen)}
	prepare, _ := rs.Of(model.StepPrepare, "")
	if mount := archives.ReadMount(model.KeyValues(prepare.Output)); mount != (backups.Mount{}) {
		a.Mount = &mount
	}

	c.History = comparableHistory(r, c)
	now, desired := archiveState(c, a, seen, rs)
	// The archive has no earlier state. A failed step is one of its facts, so Judge is not told of it separately.
	found = state.Judge(nil, now, desired, false)

	switch found.Outcome() {
	case state.Succeeded:
		a.Verdict = backups.Verified
	case state.Unconfirmed:
		a.Verdict = backups.Suspect
	case state.Failed:
		a.Verdict = backups.Failed
	}

	a.OnlySmall = len(found.Misses) == 1 && found.Misses[0].Desired.Subject.Kind == factSize
	if a.Verdict == backups.Verified || a.OnlySmall {
		a.Lacks = lackingParts(c, a)
		noteExport(&a, r, c, rs)
	}

	return a, found
}

// exportAdvice says what to do after an export that made no archive.
func exportAdvice(a backups.Archive, rs model.Results) model.Advice {
	export, _ := rs.Of(model.StepExport, "")
	if strings.Contains(strings.ToLower(kato.Complaint(export.Output)), "no space left") {
		return model.Advise("Make room on the node that is full, then try again.")
	}
	return exportFailure(a, rs).Fix.Or(model.ReadOutput)
}

// archiveState returns what is known of an archive, and what is wanted of one that counts as a backup.
func archiveState(c model.Cluster, a backups.Archive, seen map[string]string, rs model.Results) (now state.State, desired []state.Desired) {
	export, _ := rs.Of(model.StepExport, "")
	keep, _ := rs.Of(stepKeep, "")
	now = state.State{
		{Kind: factFiles}: {Value: a.Files},
		{Kind: factSize}:  {Value: fmt.Sprintf("%d bytes", a.Size)},
	}
	if a.Files == "unknown" {
		now[state.Subject{Kind: factFiles}] = state.Fact{Unread: "it unpacks to more than 200 times its size, so the node stopped reading it"}
	}

	desired = []state.Desired{
		{Subject: state.Subject{Kind: factFiles}, Relation: state.AtLeast, Value: "1", MissIsUnconfirmed: true},
		{Subject: state.Subject{Kind: factSize}, Relation: state.AtLeast, Value: fmt.Sprintf("%d bytes", archives.MinSize(c)), MissIsUnconfirmed: true},
	}
	report := katoWarning(export)
	if report == "" && export.Cut {
		report = "longer than the 1 MiB that alsbot reads"
	}

	taken := ""
	if model.KeyValues(keep.Output)["taken"] != "" {
		taken = "another file has come there since the plan"
	}

	for _, wrong := range []struct {
		kind, value string
		whySuspect  bool
	}{
		{factFailure, exportFailure(a, rs).Text, false},
		{factReport, report, true},
		{factEmpty, printed.QuotedName(seen["hollow"], 120), true},
		{factCopy, duplicateOf(c.History, a.SHA256), true},
		{factLacking, prose.List(printed.QuotedNames(missingParts(c, a))), true},
		{factTaken, taken, true},
	} {
		now[state.Subject{Kind: wrong.kind}] = state.Fact{Value: prose.TextOrNone(wrong.value)}
		desired = append(desired, judge.DesiredNone(wrong.kind, wrong.whySuspect))
	}

	return now, desired
}

// exportFailure says why the export produced no usable archive, or returns the zero Finding. If kato names the part that failed,
// that is no failure here: the rest may be worth keeping.
func exportFailure(a backups.Archive, rs model.Results) model.Finding {
	said := ""
	for _, id := range []model.StepID{model.StepPrepare, model.StepExport, stepSettle, stepKeep} {
		r, ran := rs.Of(id, "")
		if id == model.StepExport && r.Trouble == "" {
			said = katoWarning(r)
		}
		if !ran || r.OK() || id == model.StepExport && said != "" {
			continue
		}

		f, _ := failure.Why(r, failure.CleanExit)
		if why := printed.Quotation(model.KeyValues(r.Output)["why"], 300); why != "" {
			f.Text = why
		}
		if said != "" {
			f.Text += "; " + factReport + ": " + said
		}

		return f.Finding
	}

	if settle, _ := rs.Of(stepSettle, ""); settle.Cut || a.Size <= 0 || !model.SHA256Pattern.MatchString(a.SHA256) {
		return model.Finding{Text: "it wasn't read back"}
	}
	return model.Finding{}
}

// duplicateOf names the earlier archive that has this SHA-256; "" if none has.
func duplicateOf(h model.History, sum string) string {
	if i := slices.IndexFunc(h.Earlier, func(a backups.Archive) bool { return a.SHA256 == sum }); i >= 0 {
		return "the archive of run " + h.Earlier[i].Run
	}
	if slices.Contains(h.Elsewhere, sum) {
		return "an archive of another cluster"
	}
	return ""
}

// keepFigures returns what stepKeep needs: the name that the archive gets (1 is the target, 2 the suspect name, 0 none), its
// size, its stamp from before it was read, and its SHA-256 in numbers.
func keepFigures(a backups.Archive, stamp int64) []int64 {
	var name int64
	switch a.Verdict {
	case backups.Verified:
		name = 1
	case backups.Suspect:
		name = 2
	}

	out := []int64{name, a.Size}
	// The stamp lets the node notice a write since the reading. It is 0 if the node has printed none.
	if stamp == 0 || a.Verdict == backups.Failed {
		return out
	}

	out = append(out, stamp)
	for part := range slices.Chunk([]byte(a.SHA256), 8) {
		n, _ := strconv.ParseInt(string(part), 16, 64)
		out = append(out, n)
	}

	return out
}

// exportFigures returns the figures of the step that names the archive: the verdict on the archive decides which name it gets.
func exportFigures(r model.Request, c model.Cluster, rs model.Results) []int64 {
	a, _ := newArchive(r, c, rs)
	settle, _ := rs.Of(stepSettle, "")
	return keepFigures(a, prose.ParseBytes(model.KeyValues(settle.Output)["stamp"]))
}

// judgeExport adds the notes about a verified archive to the verdict on an export.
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
	for _, n := range notes {
		if n.Kind.IsExposure() {
			v.AddRemark(prose.Capitalized(n.String()), model.Advice{Text: n.Advice()})
		}
	}
	return v.WithSummary()
}

// exportWording judges the archive, and words the result of the export.
func exportWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, _ state.State) judge.Wording {
	a, found := newArchive(r, c, rs)
	keep, _ := rs.Of(stepKeep, "")
	probe, _ := rs.Of(probeTargetAfter, "")
	named := model.KeyValues(keep.Output)
	again := fileFact(model.KeyValues(probe.Output))
	why := found.Missing()
	file := p.Desired[0].Subject
	_, began := rs.Of(model.StepPrepare, "")

	// Once the export has begun, this wording describes a failed step itself.
	end := judge.Wording{DescribesFailedStep: began, Again: exportAdvice(a, rs)}
	a.Path = named["path"]
	switch {
	case a.Verdict == backups.Failed:
		why = found.Misses[0].Found.Value
	case a.Path == "":
		a.Verdict = backups.Failed
		why = stepKeep.Label + " didn't run"
	// The small size is the only doubt, and an approver can accept that.
	case a.OnlySmall:
		why, end.Again = tooSmallAdvice(c, comparableHistory(r, c), a)
	case a.Verdict == backups.Suspect:
		end.Again = model.Advise("To see what is in it, type %s on %s. To check that all data roles run, type %s.",
			model.Typed("tar -tzf "+shell.Names(a.Path)), model.NodeName(a.Node), c.Command("status"))
	case probe.OK() && again.Value != "" && again.Value != byteCount(a.Size):
		a.Verdict = backups.Failed
		why = "the archive was good, but is no longer there"
	default:
		why = ""
		end.Report = exportReport(a)
		end.Archives = displacedArchives(c, a, p.Before[file].Value, named["aside"])
		end.Done = fmt.Sprintf("Backup %s is good: %s", c.Run, prose.Size(a.Size))
		if a.IsIncomplete() {
			end.Done = fmt.Sprintf("Backup %s has %s", c.Run, prose.Size(a.Size))
		}
		if aside := named["aside"]; aside != "" {
			end.More = " The file that was there is now " + printed.QuotedName(aside, 400) + "." + end.More
		}
		if a.Mount != nil {
			end.More += strings.TrimSuffix(" "+archives.OtherMount(c, a.Node, path.Dir(a.Path), *a.Mount), " ")
		}

		if doubt := whyFirstExportIsSuspect(r, c, a); doubt != "" {
			end.More += " " + doubt
			end.Next = model.Advise("Check its contents with %s.", model.Typed("tar -tzf"))
			end.Concern = true
		}
	}

	if a.Verdict == backups.Failed {
		a = backups.Archive{Verdict: backups.Failed}
	}

	var became string
	switch a.Verdict {
	case backups.Verified:
		became = backups.Verified
	case backups.Suspect:
		became = "this backup is suspect"
	case backups.Failed:
		became = "no backup was made"
	}

	end.Facts = state.State{file: {Value: became}}
	end.Touched = lastBackupAge(c)
	export, exported := rs.Of(model.StepExport, "")
	cancelled := export.CauseCode() == cause.Cancelled
	if (began || exported) && a.Verdict != backups.Verified && !cancelled {
		end.Cause = "Cause: " + why
	}

	end.Archives = append([]backups.Archive{a}, end.Archives...)
	return end
}

// lastBackupAge says how old the last good backup is, for the result of a failed export.
func lastBackupAge(c model.Cluster) string {
	if i := slices.IndexFunc(c.History.Earlier, func(a backups.Archive) bool { return a.Good() && a.Whole() }); i >= 0 {
		return "The last good backup is " + prose.Age(c.PlannedAt(), c.History.Earlier[i].Taken()) + " old"
	}
	return ""
}

// fileFact returns what a probe has found at FILE.
func fileFact(seen map[string]string) state.Fact {
	if seen["target"] != "file" {
		return state.Fact{Value: seen["target"]}
	}
	return state.Fact{Value: seen["size"] + " bytes"}
}

func byteCount(n int64) string { return fmt.Sprintf("%d bytes", n) }

// displacedArchives returns updates to the records of earlier archives at the new archive's path. Their file was moved aside, or had
// already been changed or removed.
// was describes what the plan found at the path, such as "12 bytes". aside is the new name of that file, or "" if none was moved.
func displacedArchives(c model.Cluster, a backups.Archive, was, aside string) (news []backups.Archive) {
	var mount backups.Mount
	if a.Mount != nil {
		mount = *a.Mount
	}

	for _, old := range c.History.Earlier {
		own := c.StepNode(old.Node) == a.Node && (old.Mount == nil || *old.Mount == mount)
		switch same := byteCount(old.Size) == was; {
		case was == "" || old.Gone != "" || !archives.IsAt(c, old, a.Node, a.Path, mount):
		case same && aside != "":
			news = append(news, backups.Archive{Run: old.Run, Path: AsideName(a.Path, c.Run)})
		case !same && own && aside != "":
			news = append(news, backups.Archive{Run: old.Run, Seen: backups.Altered})
		case !same && own:
			news = append(news, backups.Archive{Run: old.Run, Seen: backups.Missing})
		}
	}

	return news
}

// exportReport is the table of a verified archive.
func exportReport(a backups.Archive) string {
	return prose.Table([][]string{{"verdict", a.VerdictWord()}, {"archive", a.Path}, {"node", model.NodeName(a.Node)},
		{"size", prose.Size(a.Size)}, {"files", a.Files}, {"sha256", a.SHA256}, {"filesystem", cmp.Or(a.Mount, new(backups.Mount)).String()}})
}
