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

func planVerify(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	a, one, err := verifiable(r, c)
	switch {
	case err != nil:
		return model.Plan{}, err
	case one != nil:
		return model.NewReadPlan(r, ReadCopyStep(one)), nil
	}

	read := archives.InspectScript.Command(a.Path)
	// The file of a hook or a procedure needn't be a tar archive, so only its size and SHA-256 are read.
	if a.File != "" {
		read = archives.FileScript.Command(a.Path)
	}

	return model.NewReadPlan(r, stepReadAgain.Step(a.Node, read).Tolerated().WithLimit(model.ReadLimit)), nil
}

// ReadCopyStep returns the step that reads a copy to its end.
func ReadCopyStep(one *backups.Copy) model.Step {
	return model.Step{Key: stepReadCopy.Key, Name: stepReadCopy.Label, Node: model.Here,
		Argv: []string{"read", one.Place}, Copy: one, Repeatable: true, Tolerate: true, Limit: model.ReadLimit}
}

// CopiesToVerify returns the copy that a plan reads, followed by those that would answer its request too.
func CopiesToVerify(r model.Request, c model.Cluster, planned backups.Copy) []backups.Copy {
	if a, _, err := verifiable(r, c); err == nil && r.Flag(flagCopy) == "" && planned.Good() {
		return a.GoodCopies()
	}
	return []backups.Copy{planned}
}

// verifiable returns the backup that a request names, and the copy to read; nil
// is the archive on its node.
func verifiable(r model.Request, c model.Cluster) (backups.Archive, *backups.Copy, error) {
	if r.Arg(0) == model.Latest { // Earlier versions stored the word, not the ID.
		const takesOtherClusters = false
		id, err := archives.LatestBackup(r, c, takesOtherClusters)
		if err != nil {
			return backups.Archive{}, nil, err
		}
		r.Args = []string{id}
	}

	a, err := archives.Recorded(c, r.Arg(0))
	if err != nil {
		return a, nil, err
	}
	if s := archives.SnapshotOf(a); s != nil {
		return a, nil, model.Refuse(model.Advise("To read its data, type %s. By hand, that is %s.", c.Command("backups", "rehearse", a.Run),
			"`"+string(archives.ResticCommand(s.Repository, "check --read-data"))+"`"), "backup %s is in restic, and its file is only a receipt", a.Run)
	}

	one, err := archives.CopyToRead(c, a, r.Flag(flagCopy))
	return a, one, err
}

func judgeVerify(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	a, one, err := verifiable(r, c)
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	for _, s := range p.Steps { // The planner replaces a copy that is in archive storage.
		one = cmp.Or(s.Copy, one)
	}

	step := stepReadAgain
	where := a.Place()
	was := a.Seen
	if one != nil {
		step = stepReadCopy
		where = one.Place
		was = one.Seen
		if !one.Away.IsZero() {
			was = archives.StateUnreachable
		}
	}

	res, _ := rs.Of(step, "")
	if !res.OK() {
		f, _ := failure.Why(res, failure.CleanExit)
		return probe.UnreadVerdict(f.Finding)
	}

	seen := model.KeyValues(res.Output)
	state, found := archives.ReadOutcome(a, where, seen)
	if state == "" {
		return probe.UnreadVerdict(model.Finding{Level: model.Stop, Text: where + " couldn't be read",
			Fix: model.Advise("Check that the login user can read it.")})
	}

	v := model.Verdict{Outcome: model.Failed, Whole: true, Summary: found, Archives: []backups.Archive{{Run: a.Run, Seen: state}},
		ShouldNotify: state != cmp.Or(was, backups.Sound)}
	if one != nil {
		news := backups.Copy{Place: one.Place, Seen: state, SeenAt: c.Asked}
		if state == archives.StateUnreachable {
			news = backups.Copy{Place: one.Place, Away: c.Asked}
		}
		v.Archives = []backups.Archive{{Run: a.Run, Copies: []backups.Copy{news}}}
	} else if state == archives.StateUnreachable {
		// An unreachable node says nothing about the archive, so its record stays.
		v.Archives = nil
		v.ShouldNotify = false
	}

	if state != backups.Sound {
		v.Next = badCopyAdvice(c, a, one, state)
		return v
	}

	v.Outcome = model.Succeeded
	if a.Source != nil {
		v.Next = model.Advise("That is one file. To test the latest backup of everything, type %s.",
			c.Command("backups", "rehearse", model.Latest))
	}
	if v.ShouldNotify {
		v.Summary = "Intact again: " + archives.Unchanged(a, where)
	}

	// The request didn't ask for a copy, so say why the original wasn't read.
	if isOffloaded := a.Gone != "" && c.KeepOnHost > 0; !isOffloaded && one != nil && r.Flag(flagCopy) == "" {
		how := "gone"
		// The original is still there, and the last reading found it altered or damaged.
		if a.Gone == "" && a.Seen != backups.Missing {
			how = a.Seen
		}
		v.Concern = true
		v.Summary = fmt.Sprintf("%s is %s. %s", a.Place(), how, v.Summary)
	}

	v.Report = prose.Table([][]string{
		{"verdict", a.VerdictWord()}, {"read", where}, {"taken", c.FormatTime(a.Taken())},
		{"size", fmt.Sprintf("%s (%s bytes)", prose.Size(a.Size), humanize.Comma(a.Size))},
		{"files", printed.Printable(cmp.Or(seen["files"], a.Files), 20)}, {"sha256", a.SHA256}})
	return v
}

// badCopyAdvice says what to do about a copy that is not good; nil is the archive on
// its node.
func badCopyAdvice(c model.Cluster, a backups.Archive, bad *backups.Copy, state string) model.Advice {
	var others []string
	for _, one := range a.Places() {
		isBad := bad == nil && one.Original || bad != nil && one.Place == bad.Place
		if !isBad && one.Good() {
			others = append(others, archives.PlaceOf(c, one))
		}
	}
	var next model.Advice
	if len(others) > 0 {
		next = model.Advise("The backup is also at: %s.", prose.JoinAll(others))
	}
	switch {
	case state == archives.StateUnreachable:
		return model.Advise("Check that the place is mounted and that alsbot may read it, then try again.").And(next)
	case bad != nil && a.OnNode() && state == backups.Missing:
		return next.And(model.Advise("To make a new copy, type %s.", c.Command("backups", "fetch", a.Run)))
	case bad != nil && a.OnNode():
		return next.And(model.Advise("Move %s away. To make a new copy, type %s.", bad.Place, c.Command("backups", "fetch", a.Run)))
	}
	if a.IsBeforeRestore() { // No new export has that data, and a retry of its run would wipe the cluster.
		return next
	}

	again := c.Command("export", "cluster")
	// A backup of one node, of chosen contents or of a file is made again by repeating its run.
	if a.Series() != "export cluster" {
		again = model.Typed("retry " + cmp.Or(a.Of, a.Run))
	}
	return next.And(model.Advise("To take a new one, type %s.", again))
}
