package bot

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"alsbot/als"
	"alsbot/runs"
)

// How a request for later is shown: its time is in the title, and its command doesn't repeat the time.

// titleOf says in at most room code points what a request does, and when. Slack can't show the reader's time in a header, so
// the time is that of the cluster's zone.
func titleOf(r runs.Run, room int) string {
	question, at := als.Question(r.Request, r.Cluster, *cmp.Or(r.Plan, &als.Plan{})), ""
	if !r.At.IsZero() {
		at = ", " + r.Cluster.TitleTime(r.At)
	}
	return shorten(question, room-utf8.RuneCountInString(at)) + at
}

// aheadOfItsStart reports whether a run was requested for later, and has neither started nor ended.
func aheadOfItsStart(r runs.Run) bool {
	return !r.At.IsZero() && !r.Request.Dry && !r.State.Final() && r.Started.IsZero()
}

// nothingYet explains a request for later that has nothing to do at present. It returns "" for any other.
func nothingYet(r runs.Run) string {
	if r.At.IsZero() || r.Plan == nil || r.Plan.Nothing == "" {
		return ""
	}
	return als.NothingYet(r.Request, *r.Plan)
}

// waitsOn says what a queued run waits for. It doesn't repeat a start time, which the headline has.
func waitsOn(card *card, v runView) {
	r, waits := v.Run, v.Waits
	onTime := aheadOfItsStart(r) && strings.HasPrefix(waits, "starts on ")
	switch {
	case onTime && nothingYet(r) != "" && v.Approval == nil && r.Effect != als.Change:
		card.line(card.say(startsOnTime + ". " + nothingYet(r) + approvalThen))
	case onTime && nothingYet(r) != "":
		card.line(card.say(startsOnTime + ". " + nothingYet(r)))
	case onTime:
		card.line(card.say(startsOnTime + ifStillAsPlanned))
	default:
		card.line(card.say(sentence(waits)))
	}
}
