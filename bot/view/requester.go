package view

import (
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
)

// repeatsWarnings reports whether a run's message repeats the warnings of its pending approval request. That is for a person who requested
// the run in Slack, and may be unable to read the approvers' channel. A request in the same channel isn't repeated.
func repeatsWarnings(status RunStatus) bool {
	r := status.Run
	hasOpenRequest := status.Approval != nil && IsOpenRequest(r, *status.Approval)
	if !hasOpenRequest || r.Plan == nil {
		return false
	}
	if r.By.Source != runs.FromSlack {
		return false
	}

	isNotPosted := status.Request.Refused != ""
	isInOtherChannel := status.Request.Channel != "" && status.Request.Channel != r.Origin.Channel
	return isNotPosted || isInOtherChannel
}

// addWarningsForRequester shows the requester what the approvers are warned of.
func addWarningsForRequester(card *card, status RunStatus) {
	if !repeatsWarnings(status) {
		return
	}

	r := status.Run
	risk := impact.Risk(r.Operation(), *r.Plan)
	// A run for a later time that has nothing to do now shows no risk.
	if risk != "" && nothingToDoYet(r) == "" {
		card.line(card.text(risk))
	}
	addWarnings(card, *r.Plan)
}
