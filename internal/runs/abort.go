package runs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/patch/roll"
	"alsbot/store"
)

// This file ends a run that can't continue because its record is too large, damaged or too old.

// EndTooLarge ends a run whose next update the store refused with store.ErrTooLong. The run's message says what the run already
// touched. The record is reliable for that although its last update is missing, because each step is stored before it is sent.
func (l *Ledger) EndTooLarge(ctx context.Context, id string) error {
	why := fmt.Sprintf("the run's record would exceed the %d MiB that alsbot can store", store.MaxValue>>20)
	_, err := l.Transition(ctx, id, System, func(tx store.Tx, r *Run) error { return r.abort(tx, why, r.adviseSmallerRequest()) })
	return err
}

// EndIfDamaged ends an open run if one of its stored scripts is missing or altered. loaded is the run as Load returned it.
// If damaged is true, the caller must not execute the run.
func (l *Ledger) EndIfDamaged(ctx context.Context, loaded Run) (damaged bool, err error) {
	if loaded.damagedScript() == "" {
		return false, nil
	}

	_, err = l.Transition(ctx, loaded.ID, System, func(tx store.Tx, r *Run) error {
		why := r.damagedScript()
		if why == "" { // Another run stored the same script in the meantime, which repaired it.
			return ErrUnchanged
		}
		verify := model.Advise("To check the store, run %s on the alsbot host.", model.Typed("alsbot audit verify"))
		return r.abort(tx, why, verify)
	})

	return true, err
}

// This program can continue and verify a run only if release oldestMajor.oldestMinor.0, or a later one, started it.
const oldestMajor, oldestMinor = 1, 6

// EndIfTooOld ends a running run that a release of alsbot started which is too old for this program to continue its work.
// loaded is the run as Load returned it, and ownVersion is the version of this program.
// If tooOld is true, the caller must not execute the run.
func (l *Ledger) EndIfTooOld(ctx context.Context, loaded Run, ownVersion string) (tooOld bool, err error) {
	// A run on a group has no plan. Its members have runs of their own.
	isStarted := loaded.State == Running && loaded.Plan != nil
	if !isStarted || loaded.Plan.Version == ownVersion || !isTooOld(*loaded.Plan) {
		return false, nil
	}

	release, _, _ := strings.Cut(loaded.Plan.Version, "+")
	why := fmt.Sprintf("alsbot %s started this run, and this version continues only the runs of %d.%d.0 or later",
		cmp.Or(release, "before 1.0.0"), oldestMajor, oldestMinor)

	_, err = l.Transition(ctx, loaded.ID, System, func(tx store.Tx, r *Run) error {
		if r.State != Running {
			return ErrUnchanged
		}

		if r.Effect == model.Read || r.Request.Dry { // A read or a dry run leaves nothing for a person to check.
			return r.abort(tx, why, model.Advise("Type %s.", model.Typed("retry "+r.ID)))
		}

		r.abandon(why)
		return nil
	})
	return true, err
}

// isTooOld reports whether a plan was made by a release before the oldest supported one.
// A development build counts as the release before it.
func isTooOld(p model.Plan) bool {
	if p.Version == "" { // Plans contain a version and the desired state since release 1.0.0.
		return p.Format < model.PlanFormat
	}

	var major, minor int
	if _, err := fmt.Sscanf(p.Version, "%d.%d.", &major, &minor); err != nil {
		return false
	}
	if major != oldestMajor {
		return major < oldestMajor
	}
	return minor < oldestMinor
}

// abandon gives up on a started change, and ends it in the state Lost even if none of its commands is running. Lost means that a
// person has to check the outcome. The run's message gives the reason, the clause why, and says which hosts the run already touched.
func (r *Run) abandon(why string) {
	r.Unstall()
	r.Remark = ""

	cleanUp := ""
	// InFlight finds a step whose command may still be running on its node.
	if i := r.InFlight(); i >= 0 {
		r.Lose(i, why)
	} else {
		r.becomeLost()
		r.Trouble = why + ". alsbot sends no further step, and hasn't checked the result"
		if last := r.lastChange(); last >= 0 {
			r.Trouble += fmt.Sprintf(". The last command was %q on %s", r.Steps[last].Step.Name, r.Steps[last].Step.Node)
			cleanUp = r.describeSkippedCleanUp(last)
		}
	}

	sentences := append([]string{r.Trouble}, roll.Touched(r.RollProgress())...)
	r.Trouble = strings.Join(sentences, ". ") + cleanUp
}

// abort ends an open run. Its final state and its message depend on how far the run got. why is a clause that gives the reason,
// and fix is what people can do about it. abort returns ErrUnchanged for a run that already ended.
func (r *Run) abort(tx store.Tx, why string, fix model.Advice) error {
	if r.State.Final() {
		return ErrUnchanged
	}

	r.Unstall()
	r.Remark = ""
	onlyReads := r.Effect == model.Read || r.Request.Dry
	sentChange := slices.ContainsFunc(r.Steps, StepRecord.OnNode)

	switch {
	case r.State == Awaiting:
		return Invalidate(tx, r, why+". Nothing changed")
	// A sequence is a change on a group of clusters, which it works on one after another.
	case r.IsSequence():
		r.State = Failed
		r.Trouble = why + ". " + r.describeSequenceProgress()
		r.Next = model.Advise("Request the command on each remaining cluster. To see the latest runs, type %s.", model.Typed("runs"))
	case onlyReads || !sentChange:
		r.State = Failed
		r.Cause = cause.Cause{Code: cause.Unprepared, Clause: why}
		r.Trouble = why + ". Nothing changed"
		r.Next = fix
	default:
		r.stopHalfway(why, fix)
	}

	return nil
}

// adviseSmallerRequest returns advice on how to narrow the request, so that the run's record fits into the store.
func (r *Run) adviseSmallerRequest() model.Advice {
	if r.Request.Cluster == "" { // The run is on a group, or on all clusters.
		return model.Advise("Request it for fewer clusters at a time. To see the clusters, type %s.", model.Typed("clusters"))
	}
	return model.Advise("Request it for fewer nodes. If @%s has plain hosts, divide it into smaller clusters in the config.",
		r.Request.Cluster)
}

// describeSequenceProgress says how far an aborted change on a group of clusters got: how many clusters are done, and what happens
// to the others. The run on the cluster that is being changed continues, although the group's run ends.
func (r *Run) describeSequenceProgress() string {
	// turn is the index of the first cluster that isn't done.
	turn := r.Turn()
	text := fmt.Sprintf("%d of %d clusters are done", turn, len(r.Members))
	if turn == len(r.Members) {
		return text
	}

	member := r.Members[turn]
	// An empty Run means that no run was requested for this cluster yet.
	if member.Run == "" {
		return text + ". The others are untouched"
	}

	return text + fmt.Sprintf(". Run %s on @%s wasn't cancelled. The clusters after it are untouched", member.Run, member.Cluster)
}

// stopHalfway ends a run that already sent a change to a node. The run becomes Lost if a command may still be running, Unconfirmed
// if all steps ended well, and Failed otherwise. why is a clause that gives the reason, and fix is what people can do about it.
func (r *Run) stopHalfway(why string, fix model.Advice) {
	if i := r.InFlight(); i >= 0 {
		r.Lose(i, why)
		sentences := append([]string{r.Trouble}, roll.Touched(r.RollProgress())...)
		r.Trouble = strings.Join(sentences, ". ")
		r.Next = r.Next.AsSentence().And(fix)
		return
	}

	hasOpenStep := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Ended.IsZero() })
	failed := slices.IndexFunc(r.Steps, StepRecord.HasFailed)
	if !hasOpenStep && failed < 0 {
		r.State = Unconfirmed
		r.Trouble = "all steps have run, but their result is unknown: " + why
		r.Next = model.Advise("Check %s.", r.ShownBy())
		return
	}

	last := r.lastChange()
	sentences := []string{why, fmt.Sprintf("The last command was %q on %s", r.Steps[last].Step.Name, r.Steps[last].Step.Node)}
	if failed >= 0 {
		sentences = append(sentences, fmt.Sprintf("%q on %s has failed", r.Steps[failed].Step.Name, r.Steps[failed].Step.Node))
	}

	sentences = append(sentences, roll.Touched(r.RollProgress())...)
	r.State = Failed
	r.Trouble = strings.Join(sentences, ". ") + r.describeSkippedCleanUp(last)
	r.Next = model.Advise("Check %s.", r.ShownBy()).And(fix)
}

// lastChange returns the index of the last step that sent a change to a node, or -1.
func (r *Run) lastChange() int {
	for i, s := range slices.Backward(r.Steps) {
		if s.OnNode() {
			return i
		}
	}
	return -1
}
