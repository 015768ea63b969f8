package view

import (
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
)

// repeatsWarnings reports whether a run's message has the warnings of its open request. The requester may be unable to read the
// approvers' channel. A request in the same channel isn't repeated.
func repeatsWarnings(v RunStatus) bool {
	r := v.Run
	isElsewhere := v.Request.Refused != "" || v.Request.Channel != "" && v.Request.Channel != r.Origin.Channel
	return isElsewhere && r.By.Source == runs.FromSlack && r.Plan != nil && v.Approval != nil && IsOpenRequest(r, *v.Approval)
}

// addWarningsForRequester shows the requester what the approvers are warned of.
func addWarningsForRequester(card *card, v RunStatus) {
	if !repeatsWarnings(v) {
		return
	}
	if risk := impact.Risk(v.Run.Operation(), *v.Run.Plan); risk != "" && nothingToDoYet(v.Run) == "" {
		card.line(card.text(risk))
	}
	addWarnings(card, *v.Run.Plan)
}
