package view

import (
	"cmp"
	"unicode/utf8"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file shows requests with a start time. The time is in the headline, and the command doesn't repeat it.

// requestHeadline says in at most room code points what a request does, and when. Slack can't show the reader's time zone in a
// header, so the time is in the cluster's zone.
func requestHeadline(r runs.Run, space int) string {
	question := impact.Question(r.Operation(), r.Request, r.Cluster, *cmp.Or(r.Plan, &model.Plan{}))
	at := ""
	if !r.At.IsZero() {
		at = ", " + r.Cluster.TitleTime(r.At)
	} else if isEarly(r) {
		at = ", after " + r.Cluster.TitleTime(r.Sequence.At)
	}
	return phrase.Shorten(question, space-utf8.RuneCountInString(at)) + at
}

// isEarly reports whether a sequence with a start time has requested a run before its turn.
func isEarly(r runs.Run) bool { return r.Sequence != nil && r.Sequence.Early }

// startsLater reports whether a run was requested for later, and has neither started nor ended.
func startsLater(r runs.Run) bool {
	return !r.At.IsZero() && !r.Request.Dry && !r.State.Final() && r.Started.IsZero()
}

// nothingToDoYet explains that a request for later would have nothing to do if it ran now. It returns "" for other requests.
func nothingToDoYet(r runs.Run) string {
	if (r.At.IsZero() && !isEarly(r)) || r.Plan == nil || r.Plan.Nothing == "" {
		return ""
	}
	return impact.NothingYet(r.Request, *r.Plan)
}

// addWaitReason says what a queued run waits for. It doesn't repeat a start time, which the headline has.
func addWaitReason(card *card, v RunStatus) {
	r := v.Run
	waits := v.WaitsFor
	onTime := startsLater(r) && v.OnTime
	switch {
	case onTime && nothingToDoYet(r) != "" && v.Approval == nil && r.Effect != model.Change:
		card.line(card.text(startsOnTime + ". " + nothingToDoYet(r) + approvalThen))
	case onTime && nothingToDoYet(r) != "":
		card.line(card.text(startsOnTime + ". " + nothingToDoYet(r)))
	case onTime:
		card.line(card.text(startsOnTime + ifStillAsPlanned))
	default:
		card.line(card.text(prose.Sentence(waits)))
	}
}
