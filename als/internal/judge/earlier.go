package judge

import (
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/probe"
	"alsbot/als/state"
)

// withEarlierWants completes the plan of a run that was started by a release which stored no wants. They follow from the
// facts that its approvers saw. kato's history proves a restart or an import, as it did in that release.
func withEarlierWants(r kernel.Request, c kernel.Cluster, p kernel.Plan) kernel.Plan {
	p.Before = state.State{}
	p.Note(probe.SubjectHistory, p.Earlier.History)
	p.Note(probe.SubjectClock, p.Earlier.Clock)
	p.Note(SubjectWithout, p.Earlier.Without)
	if derive := kernel.Lookup(r.Operation).EarlierWants; derive != nil {
		p.Wants = derive(r, c, p)
	}
	switch {
	case len(p.Wants) > 0:
	case len(p.Roles) == 0:
		p.Wants = []state.Want{{Subject: state.Subject{Kind: "what " + r.Operation + " has changed"}}}
	default:
		p.Wants = RoleWants(p.Roles, "running")
	}
	return p
}
