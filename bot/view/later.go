package view

import (
	"unicode/utf8"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file shows requests with a start time. The time is in the headline, and the command doesn't repeat it.

// requestHeadline says in at most maxLength code points what a request does, and when. Slack can't show the reader's time zone in a
// header, so the time is in the cluster's zone.
func requestHeadline(r runs.Run, maxLength int) string {
	var plan model.Plan
	if r.Plan != nil {
		plan = *r.Plan
	}
	question := impact.Question(r.Operation(), r.Request, r.Cluster, plan)

	when := ""
	if !r.At.IsZero() {
		when = ", " + r.Cluster.TitleTime(r.At)
	} else if isEarly(r) {
		// The run waits for earlier clusters of a change on a group, so only the start time of that change is known.
		when = ", after " + r.Cluster.TitleTime(r.Sequence.At)
	}

	return phrase.Shorten(question, maxLength-utf8.RuneCountInString(when)) + when
}

// isEarly reports whether a run belongs to a change on a group with a start time, and was requested before the earlier clusters were done.
func isEarly(r runs.Run) bool { return r.Sequence != nil && r.Sequence.Early }

// startsLater reports whether a run was requested for later, and has neither started nor ended.
func startsLater(r runs.Run) bool {
	isForLater := !r.At.IsZero() && !r.Request.Dry
	isWaiting := !r.State.Final() && r.Started.IsZero()
	return isForLater && isWaiting
}

// nothingToDoYet explains that a request for a later time would have nothing to do if it ran now. An example is a start that follows a
// planned stop. It returns "" for other requests.
func nothingToDoYet(r runs.Run) string {
	isForLater := !r.At.IsZero() || isEarly(r)
	hasNothingToDo := r.Plan != nil && r.Plan.Nothing != ""
	if !isForLater || !hasNothingToDo {
		return ""
	}
	return impact.NothingYet(r.Request, *r.Plan)
}

// addWaitReason says what a queued run waits for. It doesn't repeat a start time, which the headline shows.
func addWaitReason(card *card, status RunStatus) {
	r := status.Run
	waitsOnlyForItsTime := startsLater(r) && status.OnTime
	if !waitsOnlyForItsTime {
		card.line(card.text(prose.Sentence(status.WaitsFor)))
		return
	}

	nothingYet := nothingToDoYet(r)
	if nothingYet == "" {
		card.line(card.text(startsOnTime + ifStillAsPlanned))
		return
	}

	text := startsOnTime + ". " + nothingYet
	// The run has no approval. A restart or a destructive command may need one once it has something to do.
	mayNeedApprovalThen := status.Approval == nil && r.Effect != model.Change
	if mayNeedApprovalThen {
		text += approvalThen
	}
	card.line(card.text(text))
}
