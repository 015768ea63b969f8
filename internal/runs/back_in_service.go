package runs

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file tells a failed roll that the hosts which it has left out of service are back. Its message would go on saying that they aren't.

// Back is the end of what a failed roll has left behind. The audit log doesn't cover it.
type Back struct {
	At    time.Time `json:"at"`
	Nodes []string  `json:"nodes"`
}

// backWithin is how long after its end a roll still hears of that.
const backWithin = 14 * 24 * time.Hour

// noteBackInService looks at a cluster's failed rolls, once a run has ended that may have repaired their hosts.
func noteBackInService(tx store.Tx, ended *Run) error {
	if ended.Effect == model.Read || ended.Started.IsZero() || ops.BacksUp(ended.Request) {
		return nil
	}

	var failed []string
	searched := 0
	if err := LatestHeads(tx, ended.Request.Cluster, func(r Run) bool {
		if r.State == Failed && r.ID != ended.ID && !r.Started.IsZero() && ended.Ended.Sub(r.Ended) < backWithin {
			failed = append(failed, r.ID)
		}
		searched++
		return searched < recentRuns
	}); err != nil {
		return err
	}

	for _, id := range failed {
		if err := noteBack(tx, id, ended.Ended); err != nil {
			return err
		}
	}
	return nil
}

func noteBack(tx store.Tx, id string, now time.Time) error {
	r, _, err := Get(tx, id)
	isAccountedFor := r.Back != nil || r.Repair.Works || r.Repair.InProgress()
	if err != nil || isAccountedFor {
		return err
	}

	left := r.leftOutOfService()
	if len(left) == 0 {
		return nil
	}
	for _, node := range left {
		s, err := machinestore.Get(tx, r.machineName(node))
		if err != nil || s.Left.IsOut() {
			return err
		}
	}

	if err := amend(tx, id, func(r *Run) { r.Back = &Back{At: now, Nodes: left} }); err != nil {
		return err
	}
	return Post(tx, Outgoing{Kind: PostRun, Run: id})
}

// leftOutOfService returns the nodes whose turn a roll has begun, and hasn't brought to a good end.
func (r *Run) leftOutOfService() []string {
	traces := r.traces()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(traces)), func(node string) bool {
		t := traces[node]
		isUntouched := !t.Drained && !t.Changed
		return isUntouched || (t.InService && !t.Relapsed)
	})
}
