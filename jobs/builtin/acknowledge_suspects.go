package builtin

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file releases the suspect updates of a run that somebody acknowledges.

const (
	// failedHostTimeout is how long an acknowledgement waits for the inspection of the run's failed hosts. If that takes longer, the next
	// plan inspects them.
	failedHostTimeout = 15 * time.Second
	// answerTime is the time that is reserved for sending the answer, if the answer has a deadline.
	answerTime = 700 * time.Millisecond
)

// suspectMatcher returns a test for the records of suspect updates, which are held back because a host failed with them. The test is true
// if the record comes from the run r, or from an earlier run that r continues as a retry. No record matches while r hasn't ended.
func suspectMatcher(tx store.Tx, r runs.Run) (func(machine.ClusterItem) bool, error) {
	runIDs, err := idsWithContinued(tx, r)
	if err != nil {
		return nil, err
	}
	return func(item machine.ClusterItem) bool { return r.State.Final() && slices.Contains(runIDs, item.Run) }, nil
}

// suspectsOf returns the records of the updates that are held back as suspect, because a host failed with them in the run r.
// It includes those of the earlier runs that r continues as a retry.
func suspectsOf(tx store.Tx, r runs.Run) ([]machine.ClusterItem, error) {
	belongsToRun, err := suspectMatcher(tx, r)
	if err != nil {
		return nil, err
	}
	itemsByCluster, err := machinestore.Suspects(tx)
	if err != nil {
		return nil, err
	}

	var suspects []machine.ClusterItem
	for _, items := range itemsByCluster {
		for _, item := range items {
			if belongsToRun(item) {
				suspects = append(suspects, item)
			}
		}
	}
	return suspects, nil
}

// acceptSuspects handles the updates that are held back as suspect because a host failed with them in a run that a person acknowledges.
// It releases ALS patches at once, and returns a sentence about them with a leading space. It only marks package versions as accepted,
// because their failed hosts have to be inspected first. hadAny is true if the run had suspect updates of either kind.
func acceptSuspects(tx store.Tx, r *runs.Run) (hadAny bool, sentence string, err error) {
	belongsToRun, err := suspectMatcher(tx, *r)
	if err != nil {
		return false, "", err
	}

	var patches []string
	var accepted failedhost.Acknowledged
	err = machinestore.ReviseSuspects(tx, func(_ string, item *machine.ClusterItem) {
		if !belongsToRun(*item) {
			return
		}
		hadAny = true
		if item.IsAboutPackages() {
			accepted = append(accepted, item.Run)
		} else {
			patches = append(patches, item.Subjects...)
			// The subjects are the names of the patches. Without them, the record holds nothing back.
			item.Subjects = nil
		}
	})
	if err != nil {
		return false, "", err
	}

	// People must acknowledge a lost run to unblock its queue, so the first acknowledgement accepts no package version.
	if !awaitsAcknowledgement(*r) {
		if err := machinestore.ApplyEverywhere(tx, accepted); err != nil {
			return false, "", err
		}
	}

	if len(patches) > 0 {
		slices.Sort(patches)
		sentence = " It no longer keeps schedules from installing " + prose.Series(slices.Compact(patches)) + "."
	}
	return hadAny, sentence, nil
}

// settleSuspects inspects the hosts that failed in a run that was just acknowledged. That may release the package versions that were held
// back as the suspected cause. It returns sentences, each with a leading space, that say what became of those versions.
// r and before are the run and the records of its suspect versions, as they were before the acknowledgement.
func (c call) settleSuspects(ctx context.Context, r runs.Run, before []machine.ClusterItem) (sentences string, err error) {
	timeout := failedHostTimeout
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		timeout = min(timeout, time.Until(deadline)-answerTime)
	}
	inspectCtx, stop := context.WithTimeout(ctx, timeout)
	defer stop()

	// A timeout is no error, because the next plan inspects the hosts.
	err = c.ReviewSuspects(inspectCtx, runs.Run{Asked: time.Now(), Request: r.Request})
	if err != nil && inspectCtx.Err() == nil {
		return "", err
	}

	var after []machine.ClusterItem
	var rollbackPlans map[string]machine.RollbackPlan
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if after, err = suspectsOf(tx, r); err != nil {
			return err
		}
		rollbackPlans, err = machinestore.RollbackPlans(tx, r.Request.Cluster)
		return err
	})
	if err != nil {
		return "", err
	}

	return describeRelease(r, before, after) + rollbackAdvice(after, rollbackPlans), nil
}

// describeRelease tells a person who acknowledged a failed run which package versions other hosts may get again, and which are still held
// back as suspect. before and after are the records of the run's suspect versions before and after the acknowledgement.
// Each sentence of the result has a leading space.
func describeRelease(r runs.Run, before, after []machine.ClusterItem) (sentences string) {
	var oldCode, waiting, staying []string
	for _, item := range after {
		switch {
		case item.IsAboutOldCode():
			// The run didn't install these versions. It only restarted services with them.
			oldCode = append(oldCode, item.Subjects...)
		case item.Blame.Accepted:
			// The person accepted these versions, but the failed host wasn't inspected yet.
			waiting = append(waiting, item.Subjects...)
		default:
			staying = append(staying, item.Subjects...)
		}
	}
	stillHeld := slices.Concat(waiting, staying, oldCode)

	var released []string
	canUndo := false
	for _, item := range before {
		for _, version := range item.Subjects {
			if !slices.Contains(stillHeld, version) {
				released = append(released, version)
				// Kept lists the packages whose old versions are still on the host.
				canUndo = canUndo || len(item.Blame.Kept) > 0
			}
		}
	}

	addSentence := func(versions []string, beginning, end string) {
		if len(versions) > 0 {
			sentences += " " + beginning + prose.UpToThree(prose.Unique(versions)) + end
		}
	}

	addSentence(released, "All other hosts may now get ", ".")
	if canUndo {
		sentences += " If that was a mistake, `os undo " + r.ID + "` takes the update back and holds it back again."
	}

	addSentence(oldCode, "Runs still hold back ", ", and leave out the restarts that have failed. Only a typed `restart` overrides that.")
	addSentence(waiting, "Once alsbot has read the host, it releases ", ", except for what was downgraded or excluded there.")
	if awaitsAcknowledgement(r) {
		addSentence(staying, "Runs hold ", " back until the host is healthy, or until you acknowledge this run again.")
	} else {
		addSentence(staying, "Runs still hold back what was undone, downgraded or excluded: ", ".")
	}
	return sentences
}

// rollbackAdvice returns advice, with a leading space, about the first host that failed with an update which can still be undone.
// It skips updates that a person accepted, and returns "" if no host remains. suspects contains the records of the failed updates, and
// plansByHost contains the rollback plans of the hosts that are out of service.
func rollbackAdvice(suspects []machine.ClusterItem, plansByHost map[string]machine.RollbackPlan) string {
	for _, item := range suspects {
		plan, isOutOfService := plansByHost[item.FailedHost]
		canUndo := isOutOfService && plan.CanUndo
		if canUndo && !item.Blame.Accepted {
			return " " + failedhost.Advice(plan, model.Advice{}).Text
		}
	}
	return ""
}
