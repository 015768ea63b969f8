package backup

import (
	"cmp"
	"fmt"

	"github.com/dustin/go-humanize"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

var (
	stepReadAgain = model.StepID{Key: "archive-again", Label: "read the archive again"}
	stepReadCopy  = model.StepID{Key: "copy-again", Label: "read the copy again"}
)

const flagCopy = "copy"

const verifyDetail = "`latest` is the last verified backup of the whole cluster. alsbot reads the archive on its node. " +
	"If that file is gone, alsbot reads the best copy.\n" +
	"The SHA-256 must be the same as after the export. " +
	"On the node, gzip and tar must also be able to read the whole archive. alsbot records the result.\n" +
	"alsbot posts in the cluster's channel when a copy becomes damaged, missing or unreachable, and when the copy is " +
	"usable again."

const verifyDetailOnHosts = "`latest` is the last verified backup. alsbot reads the file on its host. " +
	"If that file is gone, alsbot reads the best copy. The SHA-256 must match the record."

// Verify is `backups verify`, which reads an archive or one of its copies in full and compares it with the record.
var Verify = model.Both(
	verifyOperation(verifyDetail, "`node`, `host` or `s3`"),
	verifyOperation(verifyDetailOnHosts, "`node`, `alsbot` or `s3`"),
)

// verifyOperation builds `backups verify` for one kind of cluster. places lists the values of --copy, for the help.
func verifyOperation(detail, places string) model.Operation {
	return model.Operation{
		Name: "backups verify", Family: archives.Family, Effect: model.FixedEffect(model.Read), Archives: true,
		Purpose: model.KeepsBackups,
		Summary: "read a backup again in full, and compare it with its record",
		Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 60, Text: "check a backup again"},
		Detail:  detail,
		Example: "backups verify latest @prod",
		Params: []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesBackup,
			Help: "`latest`, or the ID of a backup, as `backups` shows it"}},
		Flags: []model.Flag{{Name: flagCopy, Kind: model.KindName, Help: "the copy to read: " + places + ", as `backups` shows it"}},
		Plan:  planVerify,
		Judge: judgeVerify,
	}
}

// planVerify plans the step that reads the requested archive, either on its node or in one of its copies.
func planVerify(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	archive, archiveCopy, err := verifiable(r, c)
	if err != nil {
		return model.Plan{}, err
	}
	if archiveCopy != nil {
		return model.NewReadPlan(r, ReadCopyStep(archiveCopy)), nil
	}

	read := archives.InspectScript.Command(archive.Path)
	// The file of a hook or a procedure needn't be a tar archive, so only its size and SHA-256 are read.
	if archive.File != "" {
		read = archives.FileScript.Command(archive.Path)
	}

	return model.NewReadPlan(r, stepReadAgain.Step(archive.Node, read).Tolerated().WithLimit(model.ReadLimit)), nil
}

// ReadCopyStep returns the step that reads a copy to its end.
func ReadCopyStep(archiveCopy *backups.Copy) model.Step {
	return model.Step{Key: stepReadCopy.Key, Name: stepReadCopy.Label, Node: model.Here,
		Argv: []string{"read", archiveCopy.Place}, Copy: archiveCopy, Repeatable: true, Tolerate: true, Limit: model.ReadLimit}
}

// CopiesToVerify returns the copies that `backups verify` may read in place of the planned one, which may be in storage such as Glacier.
// If the request has no --copy and the planned copy is good, those are all good copies, the planned one first.
// Otherwise only the planned copy will do.
func CopiesToVerify(r model.Request, c model.Cluster, planned backups.Copy) []backups.Copy {
	archive, _, err := verifiable(r, c)
	anyCopyWillDo := r.Flag(flagCopy) == "" && planned.Good()
	if err != nil || !anyCopyWillDo {
		return []backups.Copy{planned}
	}
	return archive.GoodCopies()
}

// verifiable returns the backup that `backups verify` is asked to check, and the copy to read. A nil copy stands for the archive on its
// node. It refuses a restic backup, whose own file only records the snapshot and contains no data.
func verifiable(r model.Request, c model.Cluster) (backups.Archive, *backups.Copy, error) {
	if r.Arg(0) == model.Latest { // Earlier versions stored the word, not the ID.
		const takesOtherClusters = false
		id, err := archives.LatestBackup(r, c, takesOtherClusters)
		if err != nil {
			return backups.Archive{}, nil, err
		}
		r.Args = []string{id}
	}

	archive, err := archives.Recorded(c, r.Arg(0))
	if err != nil {
		return archive, nil, err
	}
	if snapshot := archives.SnapshotOf(archive); snapshot != nil {
		byHand := "`" + string(archives.ResticCommand(snapshot.Repository, "check --read-data")) + "`"
		fix := model.Advise("To read its data, type %s. By hand, that is %s.", c.Command("backups", "rehearse", archive.Run), byHand)
		return archive, nil, model.Refuse(fix, "backup %s is in restic, and its file is only a receipt", archive.Run)
	}

	archiveCopy, err := archives.CopyToRead(c, archive, r.Flag(flagCopy))
	return archive, archiveCopy, err
}

// judgeVerify returns the verdict on `backups verify`, which read an archive or one of its copies in full. It succeeds if the file is
// unchanged. It notifies the channel if the file's state differs from that of the last check.
func judgeVerify(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	archive, archiveCopy, err := verifiable(r, c)
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	for _, plannedStep := range p.Steps { // The planner may have chosen another copy, because the first one is in archive storage.
		archiveCopy = cmp.Or(plannedStep.Copy, archiveCopy)
	}

	step := stepReadAgain
	where := archive.Place()
	previousState := archive.Seen
	if archiveCopy != nil {
		step = stepReadCopy
		where = archiveCopy.Place
		previousState = archiveCopy.Seen
		// Away is set if the copy was out of reach at the last check.
		if !archiveCopy.Away.IsZero() {
			previousState = archives.StateUnreachable
		}
	}

	result, _ := rs.Of(step, "")
	if !result.OK() {
		reason, _ := failure.Why(result, failure.CleanExit)
		return probe.UnreadVerdict(reason.Finding)
	}

	seen := model.KeyValues(result.Output)
	state, summary := archives.ReadOutcome(archive, where, seen)
	if state == "" {
		return probe.UnreadVerdict(model.Finding{Level: model.Stop, Text: where + " couldn't be read",
			Fix: model.Advise("Check that the login user can read it.")})
	}

	v := model.Verdict{
		Outcome:      model.Failed,
		Whole:        true,
		Summary:      summary,
		Archives:     []backups.Archive{{Run: archive.Run, Seen: state}},
		ShouldNotify: state != cmp.Or(previousState, backups.Sound),
	}
	if archiveCopy != nil {
		reading := backups.Copy{Place: archiveCopy.Place, Seen: state, SeenAt: c.Asked}
		if state == archives.StateUnreachable {
			reading = backups.Copy{Place: archiveCopy.Place, Away: c.Asked}
		}
		v.Archives = []backups.Archive{{Run: archive.Run, Copies: []backups.Copy{reading}}}
	} else if state == archives.StateUnreachable {
		// An unreachable node says nothing about the archive, so its record stays.
		v.Archives = nil
		v.ShouldNotify = false
	}

	if state != backups.Sound {
		v.Next = badCopyAdvice(c, archive, archiveCopy, state)
		return v
	}

	v.Outcome = model.Succeeded
	// A backup of backup.sources covers only one of the databases or folders there.
	if archive.Source != nil {
		v.Next = model.Advise("That is one file. To test the latest backup of everything, type %s.",
			c.Command("backups", "rehearse", model.Latest))
	}
	if v.ShouldNotify {
		v.Summary = "Intact again: " + archives.Unchanged(archive, where)
	}

	// If the request didn't ask for a copy, say why the original wasn't read. An offloaded original needs no explanation.
	isUnrequestedCopy := archiveCopy != nil && r.Flag(flagCopy) == ""
	isOffloaded := archive.Gone != "" && c.KeepOnHost > 0
	if isUnrequestedCopy && !isOffloaded {
		v.Concern = true
		v.Summary = fmt.Sprintf("%s is %s. %s", archive.Place(), lostOriginalState(archive), v.Summary)
	}

	v.Report = verifyReport(c, archive, where, seen)
	return v
}

// lostOriginalState returns the word for an archive that can't be used on its node: "gone", or what the last reading found of a file
// that is still there, such as "damaged".
func lostOriginalState(archive backups.Archive) string {
	if archive.Gone != "" || archive.Seen == backups.Missing {
		return "gone"
	}
	return archive.Seen
}

// verifyReport returns the table that describes an intact archive. where names the file that was read, and seen is the reading.
func verifyReport(c model.Cluster, archive backups.Archive, where string, seen map[string]string) string {
	return prose.Table([][]string{
		{"verdict", archive.VerdictWord()},
		{"read", where},
		{"taken", c.FormatTime(archive.Taken())},
		{"size", fmt.Sprintf("%s (%s bytes)", prose.Size(archive.Size), humanize.Comma(archive.Size))},
		{"files", printed.Printable(cmp.Or(seen["files"], archive.Files), 20)},
		{"sha256", archive.SHA256},
	})
}

// badCopyAdvice says what to do about a copy that was found in a bad state. A nil badCopy stands for the archive on its node.
func badCopyAdvice(c model.Cluster, archive backups.Archive, badCopy *backups.Copy, state string) model.Advice {
	var others []string
	for _, place := range archive.Places() {
		isBad := place.Original
		if badCopy != nil {
			isBad = place.Place == badCopy.Place
		}
		if !isBad && place.Good() {
			others = append(others, archives.PlaceOf(c, place))
		}
	}

	var next model.Advice
	if len(others) > 0 {
		next = model.Advise("The backup is also at: %s.", prose.JoinAll(others))
	}

	canCopyAgain := badCopy != nil && archive.OnNode()
	switch {
	case state == archives.StateUnreachable:
		return model.Advise("Check that the place is mounted and that alsbot may read it, then try again.").And(next)
	case canCopyAgain && state == backups.Missing:
		return next.And(model.Advise("To make a new copy, type %s.", c.Command("backups", "fetch", archive.Run)))
	case canCopyAgain:
		return next.And(model.Advise("Move %s away. To make a new copy, type %s.", badCopy.Place,
			c.Command("backups", "fetch", archive.Run)))
	}

	if archive.IsBeforeRestore() { // No new export contains that data, and a retry of its run would wipe the cluster.
		return next
	}

	again := c.Command("export", "cluster")
	// A backup of one node, of chosen contents or of a file is made again by repeating its run.
	if archive.Series() != "export cluster" {
		again = model.Typed("retry " + cmp.Or(archive.Of, archive.Run))
	}
	return next.And(model.Advise("To take a new one, type %s.", again))
}
