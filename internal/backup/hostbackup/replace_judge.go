package hostbackup

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// judgeReplace gives the verdict of `restore --replace`: whether the data is in its place, and whether the containers run.
// If the run touched any live data, the verdict names the command that undoes it.
func judgeReplace(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	host := p.Series[0].Node
	what := p.FactByKey(factReplaced).Value + " on " + host
	aside := p.FactByKey(factAside).Value
	undo := undoOfReplace(r, c)
	a, _ := archives.Recorded(c, r.Arg(0)) // The plan was made from this record.

	v := model.Verdict{Outcome: model.Failed, Whole: true}
	notReplaced := whyNotReplaced(&v, c, p, rs)
	notStarted := whyNotStarted(p, a.Source.Layout.Project.Start, rs)

	switch {
	case notReplaced.isSet() && !hasTouchedLiveData(p, rs):
		v.Account.Wrong = []string{"No restore of " + what + ": " + notReplaced.why}
		v.Account.Touched = []string{"Nothing was stopped or replaced"}
		v.Next = notReplaced.fix
	case notReplaced.isSet():
		v.Account.Wrong = []string{"The restore of " + what + " broke off: " + notReplaced.why}
		v.Account.Touched = []string{"The old data is whole, either still in its place or in " + aside}
		if _, hasStopped := rs.Of(stepStop, host); hasStopped {
			v.Account.Touched = append(v.Account.Touched, "The containers are stopped")
		}
		v.Next = model.Advise("To put the old data back and start what was stopped, type %s.", undo).And(notReplaced.fix)
		if r.Has(flagUndo) {
			v.Next = notReplaced.fix.And(model.Advise("Then type %s again.", model.Typed(r.Command())))
		}
	case notStarted.isSet():
		v.Account.Wrong = []string{what + " didn't come back: " + notStarted.why}
		v.Account.Touched = []string{"Its data is replaced, and the old data is in " + aside}
		v.Next = model.Advise("To put the old data back, type %s.", undo).And(notStarted.fix)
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

	if v.Outcome == model.Succeeded && isDrainedForRepair(c, host) {
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, host+" is still drained")
		v.Next = model.OfferTo("put it back in service", c.Command("undrain", host)).And(v.Next)
	}

	notes := readNotes(rs...)
	hasSucceeded := v.Outcome == model.Succeeded // A repeated warning may change the outcome.
	repeatWarnings(&v, p)
	if hasSucceeded {
		var writer noteWriter
		writer.writeResult(&v, "", notes)
		v.Report = strings.TrimPrefix(writer.details.String(), "\n")
	}

	noteCreated(&v, p.Series[len(p.Series)-1].Part, notes)
	noteSweeps(&v, rs)
	return v.WithSummary()
}

// whyNotReplaced gives the first reason why some data isn't in its place, or returns the zero value if all of it is.
// It also adds to the verdict what the transfers found out about the files of their backups.
func whyNotReplaced(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) (why blocker) {
	allSwapped := true
	for i, work := range p.Series {
		a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
		delivery := archives.DeliveryVerdict(c, a, p, rs)
		v.Archives = append(v.Archives, delivery.Archives...)
		v.ShouldNotify = len(v.Archives) > 0

		swapResult, ran := rs.Of(stepOfSwap(i, ""), work.Node)
		allSwapped = allSwapped && ran && swapResult.OK()
		if taken := takenPlaces(swapResult); len(taken) > 0 && !why.isSet() {
			why = blocker{why: "something is in the way in " + source.Quoted(taken[0])}
		}
		if !why.isSet() {
			why = whyNotUnpacked(c, i, work, a, delivery, rs)
		}
	}

	if !why.isSet() && !allSwapped {
		return firstFailure(rs)
	}
	return why
}

// hasTouchedLiveData reports whether `restore --replace` began any step that stops a container or moves live data.
// The data is swapped in the order of the plan's entries, so it is enough to check the first swap.
func hasTouchedLiveData(p model.Plan, rs model.Results) bool {
	began := func(id model.StepID) bool {
		res, ran := rs.Of(id, p.Series[0].Node)
		return ran && !res.NotBegun
	}
	return began(stepStop) || began(stepOfSwap(0, ""))
}

// isDrainedForRepair reports whether an update of images has left a host drained, which may have needed this restore.
func isDrainedForRepair(c model.Cluster, host string) bool {
	return slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool {
		return item.Node == host && item.Kind == machine.Drained && item.Repair != ""
	})
}

// whyNotStarted says what is wrong with the containers that `restore --replace` started at its end, or returns the zero value. before is
// how the stack ran at the time of the backup. A container may exit with status 0 like a job, unless its service was running at that time.
func whyNotStarted(p model.Plan, before source.Start, rs model.Results) blocker {
	startsContainers := slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.Key == stepStart.Key })
	if !startsContainers {
		return blocker{}
	}

	res, _ := rs.Of(stepStart, p.Series[0].Node)
	if !res.OK() {
		return blockerOf(res)
	}

	var down []string
	for _, value := range valuesOf(res, "state") {
		words := decodedWords(value) // These are NAME STATUS EXIT HEALTH SERVICE.
		isRunning := containerState(words[1]) == containerRunning
		exit, health := words[2], words[3]
		service := undashed(words[4])

		isHealthy := isRunning && health != "unhealthy"
		isJob := service != "" && before.Running[service] == 0
		isFinishedJob := isJob && !isRunning && exit == "0"
		if !isHealthy && !isFinishedJob {
			down = append(down, strings.TrimPrefix(words[0], "/"))
		}
	}

	down = prose.Unique(down)
	switch {
	case len(down) > 0:
		return blocker{prose.UpToThree(down) + " " + prose.IsOrAre(len(down)) + " down or unhealthy",
			model.Advise("To see why, run %s there.", model.Typed("sudo docker logs --tail 20 "+shell.Names(down[0])))}
	// The script prints "steady" unless the states of the containers kept changing for a minute.
	case model.KeyValues(res.Output)["steady"] == "":
		return blocker{"its containers keep restarting", model.Advise("To see which, run %s there.", model.Typed("sudo docker ps"))}
	}
	return blocker{}
}
