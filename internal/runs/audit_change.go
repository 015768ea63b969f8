package runs

import (
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// changeAt returns what an entry with this action records of a run. It is nil unless the action is the run's start, or the end of a
// change that has a verdict.
func changeAt(tx store.Tx, r Run, action string) (*auditlog.Change, error) {
	switch {
	case action != string(r.State): // Only the entry of a new state has that state as its action.
	case r.State == Running:
		c, err := ChangeOf(tx, r)
		c.ByHost = r.patchesOS()
		return &c, err
	case r.State.Final() && r.Effect != model.Read && !r.Started.IsZero() && r.Verdict != nil:
		c := &auditlog.Change{}
		if r.State == Succeeded {
			c.Summary = auditlog.Cut(r.Verdict.Summary, maxSummaryBytes)
		}

		for _, other := range r.Verdict.Found.Besides {
			c.Besides = append(c.Besides, other.String())
		}

		for _, patch := range ops.UnplannedPatches(*r.Verdict) {
			c.Unplanned = append(c.Unplanned, patch.Name)
		}

		return c, nil
	}

	return nil, nil
}

const maxSummaryBytes = 2000

// ChangeOf returns what the audit log records when a run starts.
func ChangeOf(tx store.Tx, r Run) (c auditlog.Change, err error) {
	if r.Effect == model.Read || r.Request.Dry {
		return auditlog.Change{Effect: string(model.Read)}, nil
	}

	bare := r.Request
	bare.Reason = ""
	bare.Cluster = ""
	c = auditlog.Change{Effect: string(r.Effect), Group: r.Request.Group, Operation: bare.Operation, Command: bare.Command(),
		Reason: r.Request.Reason, OnlyBacksUp: r.work().OnlyBacksUp()}
	if r.Plan != nil {
		for _, s := range ops.SoftwareOf(*r.Plan) {
			c.Software = append(c.Software, s.String())
		}
	}

	if osupdates.IsUndo(r.Request) && r.Plan != nil && r.Plan.Updates != nil {
		for _, p := range r.Plan.Updates.Packages {
			c.Software = append(c.Software, model.Software{Name: p.Name, Version: p.New}.String())
		}
	}

	if r.Plan != nil && r.Plan.Roll != nil {
		c.Drained = r.Plan.Roll.Drained
	}

	a, _, err := approvals.Get(tx, r.ID)
	c.Approvers = a.Approvers()
	return c, err
}

// Approvers returns the people who have approved so far, in the order of their approvals. a is nil for a run that needs none.
func (a *Approval) Approvers() (people []Principal) {
	if a == nil {
		return nil
	}
	for _, vote := range a.Votes {
		people = append(people, vote.By)
	}
	return people
}
