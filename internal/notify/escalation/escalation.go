// Package escalation decides when a failure has to reach people who aren't watching. Slack notifies nobody of an edit, so an escalation
// is a new message with a mention. Mail and webhooks follow the same decision.
package escalation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/ops"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Decision says whether and about what people are notified when a run ends.
type Decision struct {
	// About is the run that they are notified of. After an automatic undo, that is the patch.
	About *runs.Run
	// Waits is true if they aren't notified yet, because alsbot is repairing by itself, or is going to try a copy again.
	Waits bool
	// Due is true if the end has to be escalated.
	Due bool
}

// IsRepairStep reports whether alsbot started a run by itself to repair the damage of a bad update. Such a run is an undo, or a patch
// that follows another run.
func IsRepairStep(r runs.Run) bool {
	if r.By != runs.System {
		return false
	}

	isFollowUpPatch := osupdates.IsPatch(r.Request) && r.After != ""
	return ops.IsUndo(r.Request) || isFollowUpPatch
}

// After decides whether the end of a run is escalated, which means that people are called with a new message. That happens if a change that
// nobody watches failed for a new reason, and when the automatic repair of a failed patch is over.
func After(tx store.Tx, r *runs.Run) (Decision, error) {
	if IsRepairStep(*r) {
		patch, found, err := runs.Get(tx, r.After)
		if err != nil {
			return Decision{}, err
		}
		if found {
			return Decision{About: &patch, Waits: !patch.Repair.Over, Due: patch.Repair.Over}, nil
		}
	}

	// A run that makes missing copies of backups is repeated by itself.
	isTriedAgain := followup.IsCatchUp(*r) && r.State != runs.Lost
	if r.Repair.InProgress() || isTriedAgain {
		return Decision{About: r, Waits: true}, nil
	}

	// A run on a group with --at has its own alarm for a later cluster whose run never began.
	isLaterMemberOfNight := r.Sequence != nil && r.Sequence.Unattended && !r.Sequence.At.IsZero()
	if isLaterMemberOfNight && r.Started.IsZero() {
		return Decision{About: r}, nil
	}

	isChange := slices.Contains([]model.Effect{model.Change, model.Restart, model.Destroy}, r.Effect) && !r.Request.Dry
	isFailedChange := isChange && !r.OnGroup() && hasFailed(*r)
	if !isFailedChange || !isUnattended(*r) {
		return Decision{About: r}, nil
	}

	repeats, err := repeatsFailure(tx, *r)
	if err != nil {
		return Decision{}, err
	}
	return Decision{About: r, Waits: repeats && followup.IsCopy(*r), Due: !repeats}, nil
}

// IsLeftToMember takes a sequence, which is a run on a group, that stopped at one cluster. It reports whether the run on that cluster calls
// people about its failure itself, now or after its automatic repair. The sequence then needn't mention anybody.
func IsLeftToMember(tx store.Tx, sequence runs.Run) (bool, error) {
	isStoppedSequence := sequence.IsSequence() && sequence.Turn() < len(sequence.Members)
	if !isStoppedSequence {
		return false, nil
	}

	member := sequence.Members[sequence.Turn()]
	if !member.Began {
		return false, nil
	}

	r, _, err := runs.Get(tx, member.Run)
	if err != nil {
		return false, err
	}

	hasRepair := len(r.Repair.Steps) > 0
	failedUnattended := hasFailed(r) && isUnattended(r)
	return hasRepair || failedUnattended, nil
}

// hasFailed reports whether a run failed, or ended with an outcome that isn't known to be good.
func hasFailed(r runs.Run) bool {
	return r.State == runs.Failed || r.State == runs.Lost || r.State == runs.Unconfirmed
}

// isRecurring reports whether a schedule or alsbot itself requested a run, so that the same run will come again.
func isRecurring(r runs.Run) bool { return r.By.Source == runs.FromSchedule || r.By == runs.System }

// isUnattended reports whether a run ended at a time when its people may be away: it recurs, has an --at, or had to wait for long.
func isUnattended(r runs.Run) bool {
	at, asked := gate.TimeOf(r), r.Asked
	switch {
	case isRecurring(r):
		return true
	case r.Sequence != nil && r.Sequence.Unattended: // The run follows an earlier cluster of a group, so the group's times count.
		at, asked = r.Sequence.At, cmp.Or(r.Sequence.Asked, asked)
	case r.Queued.IsZero(): // The request was refused, and its requester has the answer.
		return false
	}

	waited := cmp.Or(r.Started, r.Ended).Sub(asked)
	return !at.IsZero() || waited > time.Hour
}

// repeatsFailure reports whether a scheduled or automatic run failed for the same reasons as its previous run, and broke no further host.
// People needn't be called again then.
func repeatsFailure(tx store.Tx, r runs.Run) (bool, error) {
	if !isRecurring(r) || r.State == runs.Lost {
		return false, nil
	}

	previous, err := previousRun(tx, r)
	if err != nil || !hasFailed(previous) {
		return false, err
	}

	machines, err := machinestore.Of(tx, r.Request.Cluster)
	if err != nil {
		return false, err
	}
	hasSuspects, err := machinestore.HasSuspects(tx, r.ID)
	if err != nil {
		return false, err
	}
	// The run made an update suspect, or left a host half changed. Both are news.
	if hasSuspects || hasBrokenHost(r, machines) {
		return false, nil
	}

	oldReasons := reasonsOf(previous)
	for _, why := range reasonsOf(r) {
		// A host that the previous run left broken stops this run with another error, but that is still the same reason.
		isOnSameNode := func(old reason) bool { return old.node == why.node }
		isStillOut := machines[why.node].IsOut() && slices.ContainsFunc(oldReasons, isOnSameNode)
		if !isStillOut && !slices.Contains(oldReasons, why) {
			return false, nil
		}
	}
	return true, nil
}

// hasBrokenHost reports whether a run left an unfinished change on a machine that had none before the run.
func hasBrokenHost(r runs.Run, machines map[string]machine.Record) bool {
	isNewlyUnfinished := func(item machine.Item) bool {
		return item.Kind == machine.Unfinished && item.Run == r.ID && !item.Since.Before(r.Started)
	}
	for _, record := range machines {
		if slices.ContainsFunc(record.Items, isNewlyUnfinished) {
			return true
		}
	}
	return false
}

// maxSearched is how many of a cluster's runs are searched for the previous run of a schedule.
const maxSearched = 2000

// previousRun returns the last other run of the same schedule or, for a run that alsbot started by itself, of the same operation.
// The result is empty if there is none. For a success it is only the run's head, a summary without steps and plan.
// Runs that were called off don't count, nor do failed retries of missing backup copies, of which nobody was notified.
func previousRun(tx store.Tx, r runs.Run) (previous runs.Run, err error) {
	searched := 0
	err = runs.LatestHeads(tx, r.Request.Cluster, func(other runs.Run) (goOn bool) {
		isSameKind := other.ID != r.ID && other.By == r.By && other.Request.Operation == r.Request.Operation
		isNotifiedFailure := hasFailed(other) && !followup.IsCatchUp(other)
		hasResult := other.State == runs.Succeeded || isNotifiedFailure
		if isSameKind && hasResult {
			previous = other
			return false
		}

		searched++
		return searched < maxSearched
	})
	if err != nil || !hasFailed(previous) {
		return previous, err
	}

	previous, _, err = runs.Get(tx, previous.ID) // The head lacks the steps and the plan, which contain the reasons.
	return previous, err
}

// reason is one thing that went wrong in a run. It has no text, because texts contain times, sizes and IDs, which differ between runs.
type reason struct {
	node, key string
	cause     cause.Code
}

// reasonsOf returns the reasons why a run failed, in a form that can be compared with another run. They are its failed steps, the backups
// that its plan couldn't take, and the check that stopped its plan. If there is no such reason, the run's state is the only reason.
func reasonsOf(r runs.Run) (reasons []reason) {
	for _, s := range r.Steps {
		hasBadExit := s.Exit != nil && *s.Exit != roll.GoodExit(s.Step)
		// Trouble is set if the step has no exit status, as when its node was unreachable.
		if s.Trouble == "" && !hasBadExit {
			continue
		}

		key, _, _ := strings.Cut(s.Step.Key, ":") // The rest may name tonight's file.
		node := cmp.Or(s.Step.Turn.Node, s.Step.Node)
		reasons = append(reasons, reason{node: r.Cluster.StepNode(node), key: key, cause: s.Cause})
	}

	if r.Plan != nil {
		for _, series := range r.Plan.Series {
			if series.Blocker != "" {
				reasons = append(reasons, reason{node: series.Node, key: fmt.Sprint(series.Part)})
			}
		}

		if finding, isStopped := r.Plan.Stopped(); isStopped {
			for _, node := range nodesOfStop(r, finding) {
				reasons = append(reasons, reason{node: r.Cluster.StepNode(node), key: finding.Key, cause: r.Cause.Code})
			}
		}
	}

	if len(reasons) == 0 {
		return []reason{{key: string(r.State), cause: r.Cause.Code}}
	}
	return reasons
}

// nodesOfStop returns the nodes that may be to blame when a check, described by finding, stopped a run's plan. They are the nodes that the
// finding names, those that didn't answer, and a host that an update broke. If there are none, the result contains only "".
func nodesOfStop(r runs.Run, finding model.Finding) (nodes []string) {
	clusterNodes := r.Cluster.NodeNames()
	for _, name := range slices.Concat(finding.Subjects, r.Plan.Unreached, []string{r.Repair.Host}) {
		if slices.Contains(clusterNodes, name) {
			nodes = append(nodes, name)
		}
	}

	if len(nodes) == 0 {
		return []string{""}
	}
	return nodes
}

// FailedNodes returns the nodes on which a run failed. "" stands for a reason without a node.
func FailedNodes(r runs.Run) (nodes []string) {
	for _, why := range reasonsOf(r) {
		nodes = append(nodes, why.node)
	}
	return prose.Unique(nodes)
}
