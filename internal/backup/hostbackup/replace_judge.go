package hostbackup

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// judgeReplace says whether the data is in its place and the containers run. Once anything was touched, it names the way back.
func judgeReplace(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	host := p.Series[0].Node
	what := p.FactByKey(factReplaced).Value + " on " + host
	aside := p.FactByKey(factAside).Value
	undo := undoOfReplace(r, c)
	a, _ := archives.Recorded(c, r.Arg(0)) // The plan was made from this record.

	v := model.Verdict{Outcome: model.Failed, Whole: true}
	why := whyNotReplaced(&v, c, p, rs)
	down := whyNotStarted(p, a.Source.Layout.Project.Start, rs)

	switch {
	case why.isSet() && !hasTouchedLiveData(p, rs):
		v.Account.Wrong = []string{"No restore of " + what + ": " + why.why}
		v.Account.Touched = []string{"Nothing was stopped or replaced"}
		v.Next = why.fix
	case why.isSet():
		v.Account.Wrong = []string{"The restore of " + what + " broke off: " + why.why}
		v.Account.Touched = []string{"The old data is whole, either still in its place or in " + aside}
		if _, hasStopped := rs.Of(stepStop, host); hasStopped {
			v.Account.Touched = append(v.Account.Touched, "The containers are stopped")
		}
		v.Next = model.Advise("To put the old data back and start what was stopped, type %s.", undo).And(why.fix)
		if r.Has(flagUndo) {
			v.Next = why.fix.And(model.Advise("Then type %s again.", model.Typed(r.Command())))
		}
	case down.isSet():
		v.Account.Wrong = []string{what + " didn't come back: " + down.why}
		v.Account.Touched = []string{"Its data is replaced, and the old data is in " + aside}
		v.Next = model.Advise("To put the old data back, type %s.", undo).And(down.fix)
	case r.Has(flagUndo):
		v.Outcome = model.Succeeded
		v.Account.Result = "Put back " + what + ", as before run " + r.Flag(flagUndo)
		v.Account.Touched = []string{"What it has replaced is in " + aside}
		v.Next = p.Next.And(model.Advise("To undo this too, type %s.", undo))
	default:
		v.Outcome = model.Succeeded
		v.Account.Result = "Replaced " + what + " with " + originOf(c, a)
		v.Account.Touched = []string{"The old data is in " + aside + ". Remove it when you no longer need it"}
		v.Next = p.Next.And(model.Advise("To put the old data back, type %s.", undo))
	}

	notes := readNotes(rs...)
	hasWorked := v.Outcome == model.Succeeded
	repeatWarnings(&v, p)
	if hasWorked {
		var noted noteWriter
		noted.writeResult(&v, "", notes)
		v.Report = strings.TrimPrefix(noted.details.String(), "\n")
	}
	noteCreated(&v, p.Series[len(p.Series)-1].Part, notes)
	noteSweeps(&v, rs)
	return v.WithSummary()
}

// whyNotReplaced says why some data isn't in its place. It adds to the verdict what the transfers have found out about their backups.
func whyNotReplaced(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) (why blocker) {
	isWhole := true
	for i, work := range p.Series {
		a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
		brought := archives.DeliveryVerdict(c, a, p, rs)
		v.Archives = append(v.Archives, brought.Archives...)
		v.ShouldNotify = len(v.Archives) > 0

		swapped, ran := rs.Of(stepOfSwap(i, ""), work.Node)
		isWhole = isWhole && ran && swapped.OK()
		if taken := takenPlaces(swapped); len(taken) > 0 && !why.isSet() {
			why = blocker{why: "something is in the way in " + source.Quoted(taken[0])}
		}
		if !why.isSet() {
			why = whyNotUnpacked(c, i, work, a, brought, rs)
		}
	}

	if !why.isSet() && !isWhole {
		return firstFailure(rs)
	}
	return why
}

// hasTouchedLiveData reports whether a step has begun that stops a container or moves data.
func hasTouchedLiveData(p model.Plan, rs model.Results) bool {
	began := func(id model.StepID) bool {
		res, ran := rs.Of(id, p.Series[0].Node)
		return ran && !res.NotBegun
	}
	return began(stepStop) || began(stepOfSwap(0, ""))
}

// whyNotStarted says what is wrong with the containers that a plan starts. A job may end with 0, unless it ran at the time of the backup.
func whyNotStarted(p model.Plan, before source.Start, rs model.Results) blocker {
	if !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.Key == stepStart.Key }) {
		return blocker{}
	}
	res, _ := rs.Of(stepStart, p.Series[0].Node)
	if !res.OK() {
		return blockerOf(res)
	}

	var down []string
	for _, value := range valuesOf(res, "state") {
		words := decodedWords(value)
		isRunning := containerState(words[1]) == containerRunning
		exit, health := words[2], words[3]
		service := undashed(words[4])

		isWell := isRunning && health != "unhealthy"
		isFinishedJob := !isRunning && exit == "0" && service != "" && before.Running[service] == 0
		if !isWell && !isFinishedJob {
			down = append(down, strings.TrimPrefix(words[0], "/"))
		}
	}

	switch down = prose.Unique(down); {
	case len(down) > 0:
		return blocker{prose.UpToThree(down) + " " + prose.IsOrAre(len(down)) + " down or unhealthy",
			model.Advise("To see why, run %s there.", model.Typed("sudo docker logs --tail 20 "+shell.Names(down[0])))}
	case model.KeyValues(res.Output)["steady"] == "":
		return blocker{"its containers keep restarting", model.Advise("To see which, run %s there.", model.Typed("sudo docker ps"))}
	}
	return blocker{}
}
