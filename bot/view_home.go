package bot

import (
	"fmt"
	"slices"
	"time"

	"github.com/slack-go/slack"

	"alsbot/jobs/reply"
	"alsbot/runs"
)

// The limits of the Home tab.
const (
	homeBlocks    = 100     // that Slack takes on a Home tab
	homeText      = 100_000 // code points: Slack takes 250 kB
	homeClusters  = 12
	homeSchedules = 10
	homeRequests  = 8
	homeConcerns  = 5
)

// homeView renders the page. It stays as it is for hours, so it has times and no ages.
func (rd renderer) homeView(h reply.Home, now time.Time) slack.HomeTabViewRequest {
	card := rd.card()
	card.most, card.left = homeBlocks-1, homeText // the last block says of when the page is
	card.add(slack.NewActionBlock("do", button(actionForm, noRun, formTitle, true)))
	homeWaiting(card, h.Waiting)
	running := slices.DeleteFunc(slices.Clone(h.Running), func(r runs.Run) bool { return r.State == runs.Queued })
	homeRunning(card, running)
	homeClustersOn(card, h, now)
	homeComing(card, h, max(homeRequests-len(running), 0))
	if len(h.Mine) > 0 {
		card.header(headRuns)
		for _, r := range h.Mine {
			icon, words := runWords(r)
			card.line(card.say(icon+" "+words+": "), card.code(shorten(r.Text, maxDigest)), card.say(" "), date(r.Ended))
			if !outOfContact(h, r.Request.Cluster) {
				card.add(slack.NewActionBlock("mine-"+r.ID, button(actionRetry, r.ID+" ", buttonRunAgain, false)))
			}
		}
	}
	homeSearches(card)
	return slack.HomeTabViewRequest{Type: slack.VTHomeTab, CallbackID: "home", Blocks: slack.Blocks{BlockSet: card.blocks}}
}

// homeRefused renders the Home tab of a person who has no access.
func (rd renderer) homeRefused(why string) slack.HomeTabViewRequest {
	return slack.HomeTabViewRequest{Type: slack.VTHomeTab, Blocks: rd.noteView("", sentence(why)).Blocks}
}

// withTimestamp adds a last line to a Home tab that says when it was made. A person may keep the tab open for days.
func (rd renderer) withTimestamp(home slack.HomeTabViewRequest, now time.Time) slack.HomeTabViewRequest {
	card := rd.card()
	card.line(card.say(homeAsOf), date(now), card.say(homeNote))
	home.Blocks.BlockSet = append(home.Blocks.BlockSet, card.blocks...)
	return home
}

// andMore counts what a list leaves out.
func andMore(card *card, n int, noun, see string) {
	if n > 0 {
		card.line(card.say("and " + plural(n, "more "+noun, "more "+noun+"s") + see))
	}
}

// homeSearches offers the form of `runs`, filled in for the usual questions.
func homeSearches(card *card) {
	var buttons []slack.BlockElement
	for i, s := range [][2]string{{"Failed", "failed"}, {"Mine", "--by me"}, {"Scheduled", "--by schedules"}, {"Today", "--since today"}} {
		buttons = append(buttons, button(fmt.Sprintf("%s-runs-%d", actionForm, i), noRun+" runs "+s[1], s[0], false))
	}
	card.header("Find runs")
	card.add(slack.NewActionBlock("find", buttons...))
}

func homeWaiting(card *card, waiting []reply.Request) {
	if len(waiting) == 0 {
		return
	}
	card.header(headWaiting)
	for _, q := range waiting[:min(len(waiting), homeRequests)] {
		card.line(append([]part{card.say("🔐 "), card.code(shorten(q.Run.Text, maxDigest)), card.say(", requested by ")}, append(who(card, q.Run.By), card.say(", open until "), date(q.Approval.Expires))...)...)
		label := buttonShowPlan
		if q.May {
			label = buttonReview
		}
		card.add(slack.NewActionBlock("waits-"+q.Run.ID, button(actionReview, buttonValue(q.Run.ID, q.Approval.Digest), label, q.May)))
	}
	andMore(card, len(waiting)-homeRequests, "request", seeApprovals)
}

func homeRunning(card *card, running []runs.Run) {
	if len(running) == 0 {
		return
	}
	card.header(headRunning)
	for _, r := range running[:min(len(running), homeRequests)] {
		icon, words := runWords(r)
		line := []part{card.say(icon + " " + words + ": "), card.code(shorten(r.Text, maxDigest)), card.say(" " + stepWords(r))}
		if !r.Started.IsZero() {
			line = append(line, card.say(", since "), date(r.Started))
		}
		card.line(line...)
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	}
	andMore(card, len(running)-homeRequests, "run", seeRuns)
}
