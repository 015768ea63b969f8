package runs

import (
	"errors"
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
	// The retries of release 1.1.0 have that run only in their history.
	if r.RetryOf == "" && r.Retry {
		return r.Cluster.History.Rolls.Run
	}
	return r.RetryOf
}

// Continued returns the runs that a retry continues: the one that it names, the one which that run names, and so on. The list ends
// before a run that has succeeded, because the retry of such a run starts anew.
func Continued(tx store.Tx, r Run) (earlier []Run, err error) {
	for id := r.retryOf(); id != "" && len(earlier) < maxContinued; {
		before, kept, err := records.Get(tx, id)
		if err != nil || !kept || before.State == Succeeded {
			return earlier, err
		}
		earlier = append(earlier, before)
		id = before.retryOf()
	}
	return earlier, nil
}

// AddContinued adds to a run's history what the runs that it continues have done.
func AddContinued(tx store.Tx, r Run, h *model.History) error {
	earlier, err := Continued(tx, r)
	named := slices.IndexFunc(earlier, Run.hasBegunRoll)
	lastOfNamed := ""
	if err == nil && named >= 0 {
		lastOfNamed = earlier[named].ID
		earlier, err = withOtherRetries(tx, r, earlier)
	}

	h.Rolls.Retry = r.Retry
	for _, before := range earlier {
		h.Rolls.Continued = append(h.Rolls.Continued, before.ID)
	}

	earlier = slices.DeleteFunc(earlier, func(before Run) bool {
		// A procedure whose definition has changed does other work.
		return !before.hasBegunRoll() || before.Request.Definition != r.Request.Definition
	})

	for _, before := range earlier {
		if before.Plan.Operation == osupdates.Patch.Name {
			h.Attempted = append(h.Attempted, ops.SoftwareOf(*before.Plan)...)
		}
	}

	h.Attempted = model.SortedSoftware(h.Attempted)
	if len(earlier) == 0 {
		return err
	}

	// The progress of the last run includes that of the runs before it. If all turns are done and only the verification has failed,
	// the retry repeats the work.
	progress := earlier[0].RollProgress()
	isCompleted := earlier[0].ID != lastOfNamed && earlier[0].State.isWithoutFault()
	hasTurnsLeft := slices.ContainsFunc(progress, func(at turn.Progress) bool { return at.State != turn.Done })
	h.Rolls.Completed = earlier[0].State == Succeeded && !hasTurnsLeft && len(earlier[0].LeftOut()) == 0
	if isCompleted || hasTurnsLeft {
		h.Rolls.Run = earlier[0].ID
		h.Rolls.Nodes = progress
	}

	return err
}

func (r Run) hasBegunRoll() bool { return !r.Started.IsZero() && r.Plan != nil && r.Plan.Roll != nil }

// withOtherRetries adds the other ended retries of the runs that r continues. Each message keeps its button, so people retry a run
// that another retry has taken further, or has completed. The run that started last comes first.
func withOtherRetries(tx store.Tx, r Run, continued []Run) ([]Run, error) {
	first := continued[len(continued)-1]
	var later []Run
	err := LatestHeads(tx, r.Request.Cluster, func(other Run) bool {
		if other.RetryOf != "" && other.ID != r.ID && other.State.Final() {
			later = append(later, other)
		}
		return !other.Asked.Before(first.Asked)
	})

	all := slices.Clone(continued)
	for _, head := range slices.Backward(later) {
		isListed := slices.ContainsFunc(all, func(one Run) bool { return one.ID == head.ID })
		belongs := slices.ContainsFunc(all, func(one Run) bool { return one.ID == head.RetryOf && one.State != Succeeded })
		if belongs && !isListed {
			other, _, unread := records.Get(tx, head.ID)
			err = errors.Join(err, unread)
			all = slices.Insert(all, 0, other)
		}
	}

	if len(all) > len(continued) {
		slices.SortStableFunc(all, func(a, b Run) int { return b.Started.Compare(a.Started) })
	}
	return all, err
}
