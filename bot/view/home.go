package view

import (
	"fmt"
	"slices"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// The limits of the Home tab.
const (
	maxHomeBlocks    = 100     // Slack accepts this many blocks on a Home tab.
	maxHomeText      = 100_000 // This many code points stay below Slack's limit of 250 kB.
	maxHomeTroubled  = 5       // In a long list, this many of the worst clusters have their buttons below their rows.
	maxHomeSchedules = 10
	maxHomeRequests  = 8
	maxHomeProblems  = 5
)

// Home renders a person's Home tab. The tab may stay unchanged for hours, so it shows times and not ages.
func (rd Renderer) Home(h reply.Home, now time.Time) slack.HomeTabViewRequest {
	card := rd.newCard()
	card.blockLimit = maxHomeBlocks - 1 // Leave one block for WithTimestamp.
	card.remaining = maxHomeText
	card.add(slack.NewActionBlock("do", button(action.FormPrefix, action.NoRun, formTitle, true)))
	addWaiting(card, h.Waiting)
	running := slices.DeleteFunc(slices.Clone(h.Running), runs.Run.IsComing)
	addRunning(card, running)
	addClusters(card, h, now)
	addComing(card, h, max(maxHomeRequests-len(running), 0))

	if len(h.Mine) > 0 {
		card.header(headRuns)
		for _, r := range h.Mine {
			icon, words := runLabel(r)
			card.line(card.text(icon+" "+words+": "), card.code(phrase.Shorten(r.Text, maxListEntry)), card.text(" "), date(r.Ended))
			label := buttonRunAgain
			if r.Started.IsZero() && r.State != runs.Succeeded {
				label = buttonAskAgain
			}
			if !isUnreachable(h, r.Request.Cluster) && !h.Forbidden[r.Text] && !r.Mistyped() {
				card.add(slack.NewActionBlock("mine-"+r.ID, button(action.Retry, r.ID+" ", label, false)))
			}
		}
	}

	addSearches(card)
	return slack.HomeTabViewRequest{Type: slack.VTHomeTab, CallbackID: "home", Blocks: slack.Blocks{BlockSet: card.blocks}}
}

// HomeRefused renders the Home tab of a person who has no access.
func (rd Renderer) HomeRefused(why string) slack.HomeTabViewRequest {
	return slack.HomeTabViewRequest{Type: slack.VTHomeTab, Blocks: rd.Note("", prose.Sentence(why)).Blocks}
}

// WithTimestamp adds a last line to a Home tab that says when it was made. A person may keep the tab open for days.
func (rd Renderer) WithTimestamp(home slack.HomeTabViewRequest, now time.Time) slack.HomeTabViewRequest {
	card := rd.newCard()
	card.line(card.text(homeAsOf), date(now), card.text(homeNote))
	home.Blocks.BlockSet = append(home.Blocks.BlockSet, card.blocks...)
	return home
}

// addOmitted adds a line that counts the n entries which a list leaves out, and says how to see them.
func addOmitted(card *card, n int, noun, see string) {
	if n > 0 {
		card.line(card.text("and " + prose.Count(n, "more "+noun) + see))
	}
}

// addSearches adds buttons that open the form of the command `runs`, filled in for common searches.
func addSearches(card *card) {
	var buttons []slack.BlockElement
	for i, s := range [][2]string{{"Failed", "failed"}, {"Mine", "--by me"}, {"Scheduled", "--by schedules"}, {"Today", "--since today"}} {
		buttons = append(buttons, button(fmt.Sprintf("%s-runs-%d", action.FormPrefix, i), action.NoRun+" runs "+s[1], s[0], false))
	}
	card.header("Find runs")
	card.add(slack.NewActionBlock("find", buttons...))
}

func addWaiting(card *card, waiting []reply.Request) {
	if len(waiting) == 0 {
		return
	}

	card.header(headWaiting)
	for _, q := range waiting[:min(len(waiting), maxHomeRequests)] {
		line := []span{card.text("🔐 "), card.code(phrase.Shorten(q.Run.Text, maxListEntry)), card.text(", requested by ")}
		line = append(line, principal(card, q.Run.By)...)
		line = append(line, card.text(", open until "), date(q.Approval.Expires))
		if q.Frozen != "" {
			line = append(line, card.text("\n"+wontStartWhile(q.Frozen)))
		}

		card.line(line...)
		label := buttonShowPlan
		if q.May {
			label = buttonReview
		}

		card.add(slack.NewActionBlock("waits-"+q.Run.ID, button(action.Review, action.ButtonValue(q.Run.ID, q.Approval.Digest), label, q.May)))
	}

	addOmitted(card, len(waiting)-maxHomeRequests, "request", seeApprovals)
}

func addRunning(card *card, running []runs.Run) {
	if len(running) == 0 {
		return
	}

	card.header(headRunning)
	for _, r := range running[:min(len(running), maxHomeRequests)] {
		icon, words := runLabel(r)
		line := []span{card.text(icon + " " + words + ": "), card.code(phrase.Shorten(r.Text, maxListEntry)), card.text(" " + stepProgress(r))}
		if !r.Started.IsZero() {
			line = append(line, card.text(", since "), date(r.Started))
		}
		card.line(line...)
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	}

	addOmitted(card, len(running)-maxHomeRequests, "run", seeRuns)
}
