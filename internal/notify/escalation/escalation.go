// Package escalation decides when a failure has to reach people who aren't watching. Slack notifies nobody of an edit, so such a call is a
// new message with a mention. Mail and webhooks follow the same decision.
package escalation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Call says what people hear when a run ends.
type Call struct {
	// About is the run that they hear about. After an automatic undo, that is the patch.
	About *runs.Run
	// Waits is true if they hear nothing yet, because alsbot is repairing by itself, or is going to try a copy again.
	Waits bool
	// Due is true if they have to be called.
	Due bool
}

// IsRepairStep reports whether a run is a step of a repair that alsbot has requested by itself.
func IsRepairStep(r runs.Run) bool {
	return r.By == runs.System && (osupdates.IsUndo(r.Request) || osupdates.IsPatch(r.Request) && r.After != "")
}

// After returns the call for a run that has just ended.
func After(tx store.Tx, r *runs.Run) (Call, error) {
	if IsRepairStep(*r) {
		if patch, found, err := runs.Get(tx, r.After); found || err != nil {
			return Call{About: &patch, Waits: !patch.Repair.Over, Due: patch.Repair.Over}, err
		}
	}

	call := Call{About: r, Waits: r.Repair.InProgress() || followup.IsCatchUp(*r) && r.State != runs.Lost}
	// A sequence has its own alarm for a later cluster whose run never began.
	if r.Sequence != nil && r.Sequence.Unattended && !r.Sequence.At.IsZero() && r.Started.IsZero() {
		return call, nil
	}

	isChange := slices.Contains([]model.Effect{model.Change, model.Restart, model.Destroy}, r.Effect) && !r.Request.Dry
	if call.Waits || !isChange || r.OnGroup() || !hasFailed(*r) || !isUnattended(*r) {
		return call, nil
	}

	repeats, err := repeatsFailure(tx, *r)
	call.Due = !repeats
	call.Waits = repeats && followup.IsCopy(*r)
	return call, err
}

// IsMadeByMember reports whether the run at which a sequence has stopped calls people itself, now or after its repair.
func IsMadeByMember(tx store.Tx, sequence runs.Run) (bool, error) {
	if !sequence.IsSequence() || sequence.Turn() >= len(sequence.Members) || !sequence.Members[sequence.Turn()].Began {
		return false, nil
	}
	member, _, err := runs.Get(tx, sequence.Members[sequence.Turn()].Run)
	return len(member.Repair.Steps) > 0 || hasFailed(member) && isUnattended(member), err
}

func hasFailed(r runs.Run) bool {
	return r.State == runs.Failed || r.State == runs.Lost || r.State == runs.Unconfirmed
}

// recurs reports whether nobody has typed a run, so that the same one will come again.
func recurs(r runs.Run) bool { return r.By.Source == runs.FromSchedule || r.By == runs.System }

// isUnattended reports whether a run has ended at a time when its people may be away: at its --at, or after a long wait.
func isUnattended(r runs.Run) bool {
	at, asked := gate.TimeOf(r), r.Asked
	switch {
	case recurs(r):
		return true
	case r.Sequence != nil && r.Sequence.Unattended:
		at, asked = r.Sequence.At, cmp.Or(r.Sequence.Asked, asked)
	case r.Queued.IsZero(): // The request was refused, and its requester has the answer.
		return false
	}
	return !at.IsZero() || cmp.Or(r.Started, r.Ended).Sub(asked) > time.Hour
}

// repeatsFailure reports whether a recurring run has failed for the same reason as its last one, and has broken no further host.
func repeatsFailure(tx store.Tx, r runs.Run) (bool, error) {
	if !recurs(r) || r.State == runs.Lost {
		return false, nil
	}

	last, err := lastLike(tx, r)
	if err != nil || !hasFailed(last) {
		return false, err
	}

	machines, err := machinestore.Of(tx, r.Request.Cluster)
	hasSuspects, unread := machinestore.HasSuspects(tx, r.ID)
	err = errors.Join(err, unread)
	isNew := func(item machine.Item) bool {
		return item.Kind == machine.Unfinished && item.Run == r.ID && !item.Since.Before(r.Started)
	}
	for _, record := range machines {
		if slices.ContainsFunc(record.Items, isNew) {
			return false, err
		}
	}

	before := reasonsOf(last)
	shouldNotify := func(why reason) bool {
		// A host that the last run has left broken stops the next one in another way, and is still the same reason.
		isStillOut := machines[why.node].IsOut() && slices.ContainsFunc(before, func(old reason) bool { return old.node == why.node })
		return !isStillOut && !slices.Contains(before, why)
	}

	return !hasSuspects && !slices.ContainsFunc(reasonsOf(r), shouldNotify), err
}

// maxSearched is how many of a cluster's runs are searched for the last one of a schedule.
const maxSearched = 2000

// lastLike returns the last run that the same schedule has requested, or the last follow-up run of the same operation.
// Runs that were called off don't count, nor do the failures of make-up runs, of which nobody has heard.
func lastLike(tx store.Tx, r runs.Run) (last runs.Run, err error) {
	searched := 0
	err = runs.LatestHeads(tx, r.Request.Cluster, func(other runs.Run) bool {
		isLike := other.ID != r.ID && other.By == r.By && other.Request.Operation == r.Request.Operation
		if isLike && (other.State == runs.Succeeded || hasFailed(other) && !followup.IsCatchUp(other)) {
			last = other
		}
		searched++
		return last.ID == "" && searched < maxSearched
	})
	if err == nil && hasFailed(last) {
		last, _, err = runs.Get(tx, last.ID)
	}

	return last, err
}

// reason is one thing that has gone wrong in a run. It has no text, because texts have times, sizes and IDs.
type reason struct {
	node, key string
	cause     cause.Code
}

func reasonsOf(r runs.Run) (all []reason) {
	for _, s := range r.Steps {
		if s.Trouble != "" || s.Exit != nil && *s.Exit != roll.GoodExit(s.Step) {
			key, _, _ := strings.Cut(s.Step.Key, ":") // The rest may name tonight's file.
			all = append(all, reason{r.Cluster.StepNode(cmp.Or(s.Step.Turn.Node, s.Step.Node)), key, s.Cause})
		}
	}

	if r.Plan != nil {
		for _, series := range r.Plan.Series {
			if series.Blocker != "" {
				all = append(all, reason{node: series.Node, key: fmt.Sprint(series.Part)})
			}
		}

		if f, stopped := r.Plan.Stopped(); stopped {
			nodes := slices.DeleteFunc(slices.Concat(f.Subjects, r.Plan.Unreached, []string{r.Repair.Host}), func(name string) bool {
				return !slices.Contains(r.Cluster.NodeNames(), name)
			})
			if len(nodes) == 0 {
				nodes = []string{""}
			}
			for _, node := range nodes {
				all = append(all, reason{r.Cluster.StepNode(node), f.Key, r.Cause.Code})
			}
		}
	}

	if len(all) == 0 {
		return []reason{{key: string(r.State), cause: r.Cause.Code}}
	}
	return all
}

// FailedNodes returns the nodes on which a run has failed. "" stands for a reason without a node.
func FailedNodes(r runs.Run) (nodes []string) {
	for _, why := range reasonsOf(r) {
		nodes = append(nodes, why.node)
	}
	return prose.Unique(nodes)
}
