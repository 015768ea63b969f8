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

// This file ends a run whose record doesn't let it go on.

// EndTooLarge ends a run whose next move the store has refused with store.ErrTooLong. The message says what the run has touched. A
// step is stored before it is sent, so the record knows that even though its last change is missing.
func (l *Ledger) EndTooLarge(ctx context.Context, id string) error {
	why := fmt.Sprintf("the run's record would exceed the %d MiB that alsbot can store", store.MaxValue>>20)
	_, err := l.Transition(ctx, id, System, func(tx store.Tx, r *Run) error { return r.abort(tx, why, r.askForLess()) })
	return err
}

// EndIfDamaged ends an open run if one of its stored scripts is missing or altered. seen is the run as Load has returned it.
// If damaged is true, the caller must not carry seen out.
func (l *Ledger) EndIfDamaged(ctx context.Context, seen Run) (damaged bool, err error) {
	if seen.damagedScript() == "" {
		return false, nil
	}

	_, err = l.Transition(ctx, seen.ID, System, func(tx store.Tx, r *Run) error {
		why := r.damagedScript()
		if why == "" { // Another run has stored the same script in the meantime.
			return ErrUnchanged
		}
		verify := model.Advise("To check the store, run %s on the alsbot host.", model.Typed("alsbot audit verify"))
		return r.abort(tx, why, verify)
	})

	return true, err
}

// The oldest release whose started runs this program can carry on and judge.
const oldestMajor, oldestMinor = 1, 6

// EndIfTooOld ends a run that a release before the oldest supported one has started. own is the version of this program.
// If tooOld is true, the caller must not carry seen out.
func (l *Ledger) EndIfTooOld(ctx context.Context, seen Run, own string) (tooOld bool, err error) {
	// A run on a group has no plan. Its members have runs of their own.
	isStarted := seen.State == Running && seen.Plan != nil
	if !isStarted || seen.Plan.Version == own || !isTooOld(*seen.Plan) {
		return false, nil
	}

	release, _, _ := strings.Cut(seen.Plan.Version, "+")
	why := fmt.Sprintf("alsbot %s started this run, and this version continues only the runs of %d.%d.0 or later",
		cmp.Or(release, "before 1.0.0"), oldestMajor, oldestMinor)

	_, err = l.Transition(ctx, seen.ID, System, func(tx store.Tx, r *Run) error {
		if r.State != Running {
			return ErrUnchanged
		}

		if r.Effect == model.Read || r.Request.Dry { // It leaves nothing for a person to check.
			return r.abort(tx, why, model.Advise("Type %s.", model.Typed("retry "+r.ID)))
		}

		r.abandon(why)
		return nil
	})
	return true, err
}

// isTooOld reports whether a release before the oldest supported one made a plan. A development build counts as the release before it.
func isTooOld(p model.Plan) bool {
	if p.Version == "" { // Plans have had a version and their wants since 1.0.0.
		return p.Format < model.PlanFormat
	}

	var major, minor int
	if _, err := fmt.Sscanf(p.Version, "%d.%d.", &major, &minor); err != nil {
		return false
	}
	return cmp.Or(cmp.Compare(major, oldestMajor), cmp.Compare(minor, oldestMinor)) < 0
}

// abandon ends a started change as lost, even if none of its commands is at work. why is a clause.
func (r *Run) abandon(why string) {
	r.Unstall()
	r.Remark = ""

	cleanUp := ""
	if i := r.InFlight(); i >= 0 {
		r.Lose(i, why)
	} else {
		r.becomeLost()
		r.Trouble = why + ". alsbot sends no further step, and hasn't checked the result"
		if last := r.lastChange(); last >= 0 {
			r.Trouble += fmt.Sprintf(". The last command was %q on %s", r.Steps[last].Step.Name, r.Steps[last].Step.Node)
			cleanUp = r.notCleaned(last)
		}
	}

	r.Trouble = strings.Join(append([]string{r.Trouble}, roll.Touched(r.RollProgress())...), ". ") + cleanUp
}

// abort ends an open run in the state that says how far it has come. why is a clause, and fix is what people can do about it.
func (r *Run) abort(tx store.Tx, why string, fix model.Advice) error {
	if r.State.Final() {
		return ErrUnchanged
	}

	r.Unstall()
	r.Remark = ""
	switch {
	case r.State == Awaiting:
		return Invalidate(tx, r, why+". Nothing changed")
	case r.IsSequence():
		r.State = Failed
		r.Trouble = why + ". " + r.reachOfSequence()
		r.Next = model.Advise("Request the command on each remaining cluster. To see the latest runs, type %s.", model.Typed("runs"))
	case r.Effect == model.Read || r.Request.Dry || !slices.ContainsFunc(r.Steps, StepRecord.OnNode):
		r.State = Failed
		r.Cause = cause.Cause{Code: cause.Unprepared, Clause: why}
		r.Trouble = why + ". Nothing changed"
		r.Next = fix
	default:
		r.stopHalfway(why, fix)
	}

	return nil
}

// askForLess returns the advice that leads to a smaller record.
func (r *Run) askForLess() model.Advice {
	if r.Request.Cluster == "" { // The run is on a group, or on all clusters.
		return model.Advise("Request it for fewer clusters at a time. To see the clusters, type %s.", model.Typed("clusters"))
	}
	return model.Advise("Request it for fewer nodes. If @%s has plain hosts, divide it into smaller clusters in the config.",
		r.Request.Cluster)
}

// reachOfSequence says how far a sequence has come. The run of a member doesn't end with its sequence.
func (r *Run) reachOfSequence() string {
	turn := r.Turn()
	text := fmt.Sprintf("%d of %d clusters are done", turn, len(r.Members))
	if turn == len(r.Members) {
		return text
	}
	member := r.Members[turn]
	if member.Run == "" {
		return text + ". The others are untouched"
	}
	return text + fmt.Sprintf(". Run %s on @%s wasn't cancelled. The clusters after it are untouched", member.Run, member.Cluster)
}

// stopHalfway ends a run that has sent a change to a node.
func (r *Run) stopHalfway(why string, fix model.Advice) {
	if i := r.InFlight(); i >= 0 {
		r.Lose(i, why)
		r.Trouble = strings.Join(append([]string{r.Trouble}, roll.Touched(r.RollProgress())...), ". ")
		r.Next = r.Next.AsSentence().And(fix)
		return
	}

	next := slices.IndexFunc(r.Steps, func(s StepRecord) bool { return s.Ended.IsZero() })
	if next < 0 && !slices.ContainsFunc(r.Steps, StepRecord.Bad) {
		r.State = Unconfirmed
		r.Trouble = "all steps have run, but their result is unknown: " + why
		r.Next = model.Advise("Check %s.", r.ShownBy())
		return
	}

	last := r.lastChange()
	sentences := []string{why, fmt.Sprintf("The last command was %q on %s", r.Steps[last].Step.Name, r.Steps[last].Step.Node)}
	if bad := slices.IndexFunc(r.Steps, StepRecord.Bad); bad >= 0 {
		sentences = append(sentences, fmt.Sprintf("%q on %s has failed", r.Steps[bad].Step.Name, r.Steps[bad].Step.Node))
	}

	sentences = append(sentences, roll.Touched(r.RollProgress())...)
	r.State = Failed
	r.Trouble = strings.Join(sentences, ". ") + r.notCleaned(last)
	r.Next = model.Advise("Check %s.", r.ShownBy()).And(fix)
}

// lastChange returns the index of the last step that has sent a change to a node, or -1.
func (r *Run) lastChange() int {
	for i, s := range slices.Backward(r.Steps) {
		if s.OnNode() {
			return i
		}
	}
	return -1
}
