package runs

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops"
	"alsbot/internal/patch/osupdates"
	"alsbot/store"
)

// maxContinued limits how far back a retry follows the runs before it.
const maxContinued = 100

// retryOf returns the ID of the run that a retry continues, or "".
func (r Run) retryOf() string {
	// Release 1.1.0 stored that ID only in the history of a retry.
	if r.RetryOf == "" && r.Retry {
		return r.Cluster.History.Rolls.Run
	}
	return r.RetryOf
}

// Continued returns the runs that a retry continues: the run that it names, the run which that run names, and so on. The list ends
// before a run that succeeded, because the retry of such a run starts anew.
func Continued(tx store.Tx, r Run) (earlier []Run, err error) {
	id := r.retryOf()
	for id != "" && len(earlier) < maxContinued {
		previous, exists, err := records.Get(tx, id)
		if err != nil {
			return earlier, err
		}
		if !exists || previous.State == Succeeded {
			break
		}

		earlier = append(earlier, previous)
		id = previous.retryOf()
	}
	return earlier, nil
}

// AddContinued tells a retry, r, what the runs before it did, so that it continues their work. It adds to the history h their IDs,
// the packages that they attempted to install, and which hosts they finished. A roll is a run that changes one host after another.
func AddContinued(tx store.Tx, r Run, h *model.History) error {
	continued, err := Continued(tx, r)
	if err != nil {
		return err
	}

	lastOwnRoll := "" // This is the newest run with a begun roll among those that r names, directly or not.
	if i := slices.IndexFunc(continued, Run.hasBegunRoll); i >= 0 {
		lastOwnRoll = continued[i].ID
		if continued, err = withOtherRetries(tx, r, continued); err != nil {
			return err
		}
	}

	h.Rolls.Retry = r.Retry
	var rolls []Run
	for _, earlier := range continued {
		h.Rolls.Continued = append(h.Rolls.Continued, earlier.ID)

		// A procedure whose definition changed does other work.
		if earlier.hasBegunRoll() && earlier.Request.Definition == r.Request.Definition {
			rolls = append(rolls, earlier)
		}
	}

	for _, earlier := range rolls {
		if earlier.Plan.Operation == osupdates.Patch.Name {
			h.Attempted = append(h.Attempted, ops.SoftwareOf(*earlier.Plan)...)
		}
	}
	h.Attempted = model.SortedSoftware(h.Attempted)

	if len(rolls) > 0 { // The progress of the last run includes that of the runs before it.
		isOtherRetry := rolls[0].ID != lastOwnRoll
		addProgress(&h.Rolls, rolls[0], isOtherRetry)
	}
	return nil
}

// addProgress records in left which hosts the last attempt at a host-by-host change finished, so that a retry skips them. The work on
// one host is its turn. isOtherRetry is true if last is another retry of the same run, and not a run that this retry names.
func addProgress(left *turn.Left, last Run, isOtherRetry bool) {
	progress := last.RollProgress()
	hasTurnsLeft := slices.ContainsFunc(progress, func(p turn.Progress) bool { return p.State != turn.Done })
	left.Completed = last.State == Succeeded && !hasTurnsLeft && len(last.LeftOut()) == 0

	// If all turns are done and only the verification failed, the retry gets no progress, and so repeats the work.
	wasCompletedByOtherRetry := isOtherRetry && last.State.isWithoutFault()
	if hasTurnsLeft || wasCompletedByOtherRetry {
		left.Run = last.ID
		left.Nodes = progress
	}
}

// hasBegunRoll reports whether the run is a roll, and has started.
func (r Run) hasBegunRoll() bool { return !r.Started.IsZero() && r.Plan != nil && r.Plan.Roll != nil }

// withOtherRetries returns the runs that the retry r continues, together with their other retries that already ended. Each Slack message
// keeps its retry button, so people may retry a run that another retry took further, or completed. The run that started last comes
// first. continued must not be empty.
func withOtherRetries(tx store.Tx, r Run, continued []Run) ([]Run, error) {
	oldest := continued[len(continued)-1]
	var retries []Run
	if err := LatestHeads(tx, r.Request.Cluster, func(other Run) bool {
		isEndedRetry := other.RetryOf != "" && other.State.Final()
		if isEndedRetry && other.ID != r.ID {
			retries = append(retries, other)
		}
		return !other.Asked.Before(oldest.Asked)
	}); err != nil {
		return nil, err
	}

	// The oldest retry is tested first, so that a retry of a retry finds its run in the list.
	related := slices.Clone(continued)
	for _, retry := range slices.Backward(retries) {
		isListed := slices.ContainsFunc(related, func(listed Run) bool { return listed.ID == retry.ID })
		continuesListed := slices.ContainsFunc(related, func(listed Run) bool {
			return listed.ID == retry.RetryOf && listed.State != Succeeded
		})
		if isListed || !continuesListed {
			continue
		}

		whole, _, err := records.Get(tx, retry.ID)
		if err != nil {
			return nil, err
		}
		related = slices.Insert(related, 0, whole)
	}

	if len(related) > len(continued) {
		slices.SortStableFunc(related, func(a, b Run) int { return b.Started.Compare(a.Started) })
	}
	return related, nil
}
