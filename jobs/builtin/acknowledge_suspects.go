package builtin

import (
	"context"
	"errors"
	"maps"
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
	// failedHostTimeout is how long an acknowledgement waits for the reading of its victims. Afterwards, the next plan reads them.
	failedHostTimeout = 15 * time.Second
	// answerTime is what remains for the answer, if that has a deadline.
	answerTime = 700 * time.Millisecond
)

// isOf returns a function that recognizes the items of a run, and of the runs that it continues.
func isOf(tx store.Tx, r runs.Run) (func(machine.ClusterItem) bool, error) {
	continued, err := runs.Continued(tx, r)
	return func(item machine.ClusterItem) bool {
		return r.State.Final() && (item.Run == r.ID || slices.ContainsFunc(continued, func(earlier runs.Run) bool { return earlier.ID == item.Run }))
	}, err
}

// suspectsOf returns the items about the suspect updates of a run.
func suspectsOf(tx store.Tx, r runs.Run) ([]machine.ClusterItem, error) {
	isOwn, err := isOf(tx, r)
	all, unread := machinestore.Suspects(tx)
	items := slices.Concat(slices.Collect(maps.Values(all))...)
	return slices.DeleteFunc(items, func(item machine.ClusterItem) bool { return !isOwn(item) }), errors.Join(err, unread)
}

// acceptSuspects releases a run's suspect ALS patches, and returns a sentence about them with a blank in front. It only marks its
// package versions, because their victims have to be read first. People must acknowledge a lost run to unblock its queue, so that
// alone marks none.
func acceptSuspects(tx store.Tx, r *runs.Run) (hadAny bool, sentence string, err error) {
	isOwn, err := isOf(tx, *r)
	var patches []string
	var accepted failedhost.Acknowledged
	err = errors.Join(err, machinestore.ReviseSuspects(tx, func(_ string, item *machine.ClusterItem) {
		switch {
		case !isOwn(*item):
			return
		case item.IsAboutPackages():
			accepted = append(accepted, item.Run)
		default:
			patches = append(patches, item.Subjects...)
			item.Subjects = nil
		}
		hadAny = true
	}))

	if r.State != runs.Lost || r.Settled != nil {
		err = errors.Join(err, machinestore.ApplyEverywhere(tx, accepted))
	}

	if len(patches) > 0 {
		slices.Sort(patches)
		sentence = " It no longer keeps schedules from installing " + prose.Series(slices.Compact(patches)) + "."
	}

	return hadAny, sentence, err
}

// settleSuspects reads the victims of a run that was just acknowledged. It returns sentences, each with a blank in front, that say
// what has become of the versions in before.
func (c call) settleSuspects(ctx context.Context, r runs.Run, before []machine.ClusterItem) (sentences string, err error) {
	patience := failedHostTimeout
	if deadline, isLimited := ctx.Deadline(); isLimited {
		patience = min(patience, time.Until(deadline)-answerTime)
	}

	reading, stop := context.WithTimeout(ctx, patience)
	defer stop()

	if err := c.ReviewSuspects(reading, runs.Run{Asked: time.Now(), Request: r.Request}); err != nil && reading.Err() == nil {
		return "", err
	}

	var after []machine.ClusterItem
	var ways map[string]machine.RollbackPlan
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if after, err = suspectsOf(tx, r); err == nil {
			ways, err = machinestore.RollbackPlans(tx, r.Request.Cluster)
		}
		return err
	})

	var released, waiting, staying, oldCode []string
	for _, item := range after {
		switch {
		case item.IsAboutOldCode():
			oldCode = append(oldCode, item.Subjects...)
		case item.Blame.Accepted:
			waiting = append(waiting, item.Subjects...)
		default:
			staying = append(staying, item.Subjects...)
		}
	}

	canUndo := false
	for _, item := range before {
		item.Release(func(version string) bool {
			return slices.Contains(slices.Concat(waiting, staying, oldCode), version)
		})
		released = append(released, item.Subjects...)
		canUndo = canUndo || len(item.Subjects) > 0 && len(item.Blame.Kept) > 0
	}

	say := func(versions []string, beginning, end string) {
		if len(versions) > 0 {
			sentences += " " + beginning + prose.UpToThree(prose.Unique(versions)) + end
		}
	}

	say(released, "All other hosts may now get ", ".")
	if canUndo {
		sentences += " If that was a mistake, `os undo " + r.ID + "` takes the update back and holds it back again."
	}

	say(oldCode, "Runs still hold back ", ", and leave out the restarts that have failed. Only a typed `restart` overrides that.")
	say(waiting, "Once alsbot has read the host, it releases ", ", except for what was downgraded or excluded there.")
	if r.State == runs.Lost && r.Settled == nil {
		say(staying, "Runs hold ", " back until the host is healthy, or until you acknowledge this run again.")
	} else {
		say(staying, "Runs still hold back what was undone, downgraded or excluded: ", ".")
	}

	for _, item := range after {
		if w, isOut := ways[item.FailedHost]; isOut && w.CanUndo && !item.Blame.Accepted {
			return sentences + " " + failedhost.Advice(w, model.Advice{}).Text, err
		}
	}

	return sentences, err
}
