package runs

import (
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// auditDetails returns the details that an audit entry with this action keeps about a run, such as its command and its approvers.
// Only two entries have details: that of the run's start, and that of the end of a change whose result was judged in a verdict.
// For any other entry, the result is nil.
func auditDetails(tx store.Tx, r Run, action string) (*auditlog.Change, error) {
	if action != string(r.State) { // Only the entry of a new state has that state as its action.
		return nil, nil
	}

	if r.State == Running {
		change, err := ChangeOf(tx, r)
		if err != nil {
			return nil, err
		}
		// ByHost tells readers that later entries say which packages each host got.
		change.ByHost = r.patchesOS() || r.changesImages()
		return &change, nil
	}

	isStartedChange := r.Effect != model.Read && !r.Started.IsZero()
	hasFinalVerdict := r.State.Final() && r.Verdict != nil
	if !isStartedChange || !hasFinalVerdict {
		return nil, nil
	}
	return changeAtEnd(r), nil
}

// changeAtEnd returns what the audit log records when a change ends: the summary of a success, and the side effects and
// unplanned patches that the verdict found. r must have a verdict.
func changeAtEnd(r Run) *auditlog.Change {
	if r.Mistyped() { // The run turned out only to read.
		return &auditlog.Change{Effect: string(model.Read)}
	}

	change := &auditlog.Change{}
	if r.State == Succeeded {
		change.Summary = auditlog.Cut(r.Verdict.Summary, maxSummaryBytes)
	}

	for _, other := range r.Verdict.Found.Besides {
		change.Besides = append(change.Besides, other.String())
	}

	for _, patch := range ops.UnplannedPatches(*r.Verdict) {
		change.Unplanned = append(change.Unplanned, patch.Name)
	}

	return change
}

const maxSummaryBytes = 2000

// ChangeOf returns what the audit log records when a run starts: the command, its reason, its approvers and the software to install.
// That keeps the list of changes complete after retention removed the run. Of a read or a dry run, it records only that it is a read.
func ChangeOf(tx store.Tx, r Run) (change auditlog.Change, err error) {
	if r.Effect == model.Read || r.Request.Dry {
		return auditlog.Change{Effect: string(model.Read)}, nil
	}

	// The entry has fields of its own for the reason and the cluster, so the command is recorded without them.
	bare := r.Request
	bare.Reason = ""
	bare.Cluster = ""
	change = auditlog.Change{
		Effect:      string(r.Effect),
		Group:       r.Request.Group,
		Operation:   bare.Operation,
		Command:     bare.Command(),
		Reason:      r.Request.Reason,
		OnlyBacksUp: r.work().OnlyBacksUp(),
	}

	if r.Plan != nil {
		for _, s := range ops.SoftwareOf(*r.Plan) {
			change.Software = append(change.Software, s.String())
		}
	}

	hasPlannedUpdates := r.Plan != nil && r.Plan.Updates != nil
	// For `os undo`, the software is the older versions that the run goes back to.
	if osupdates.IsUndo(r.Request) && hasPlannedUpdates {
		for _, p := range r.Plan.Updates.Packages {
			change.Software = append(change.Software, model.Software{Name: p.Name, Version: p.New}.String())
		}
	}

	// Drained lists the nodes that were already out of service when the host-by-host change began.
	if r.Plan != nil && r.Plan.Roll != nil {
		change.Drained = r.Plan.Roll.Drained
	}

	approval, _, err := approvals.Get(tx, r.ID)
	if err != nil {
		return change, err
	}
	change.Approvers = approval.Approvers()
	return change, nil
}

// Approvers returns the people who approved so far, in the order of their approvals. a is nil for a run that needs no approval.
func (a *Approval) Approvers() (people []Principal) {
	if a == nil {
		return nil
	}
	for _, vote := range a.Votes {
		people = append(people, vote.By)
	}
	return people
}
