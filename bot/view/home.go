package view

import (
	"fmt"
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
func (rd Renderer) Home(home reply.Home, now time.Time) slack.HomeTabViewRequest {
	card := rd.newCard()
	card.blockLimit = maxHomeBlocks - 1 // Leave one block for WithTimestamp.
	card.remaining = maxHomeText
	card.add(slack.NewActionBlock("do", button(action.FormPrefix, action.NoRun, formTitle, true)))

	// A run that only waits to start is listed with the upcoming runs. Both lists share maxHomeRequests.
	var running []runs.Run
	for _, r := range home.Running {
		if !r.IsComing() {
			running = append(running, r)
		}
	}

	addWaiting(card, home.Waiting)
	addRunning(card, running)
	addClusters(card, home, now)
	addComing(card, home, max(maxHomeRequests-len(running), 0))
	addOwnRuns(card, home)
	addSearches(card)
	return slack.HomeTabViewRequest{Type: slack.VTHomeTab, CallbackID: "home", Blocks: slack.Blocks{BlockSet: card.blocks}}
}

// addOwnRuns adds the person's own last runs. A run gets a button that repeats it, unless repeating it is sure to fail.
func addOwnRuns(card *card, home reply.Home) {
	if len(home.Mine) == 0 {
		return
	}

	card.header(headRuns)
	for _, r := range home.Mine {
		icon, stateLabel := runLabel(r)
		card.line(card.text(icon+" "+stateLabel+": "), card.code(phrase.Shorten(r.Text, maxListEntry)), card.text(" "), date(r.Ended))

		// Forbidden contains the commands that a freeze of changes would refuse now.
		wouldFail := isUnreachable(home, r.Request.Cluster) || home.Forbidden[r.Text] || r.Mistyped()
		if wouldFail {
			continue
		}

		caption := buttonRunAgain
		if r.Started.IsZero() && r.State != runs.Succeeded { // The request ended before it ran.
			caption = buttonAskAgain
		}
		card.add(slack.NewActionBlock("mine-"+r.ID, button(action.Retry, r.ID+" ", caption, false)))
	}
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

// addOmitted adds a line that counts the entries which a list leaves out, if count is positive. howToSee ends that line.
func addOmitted(card *card, count int, noun, howToSee string) {
	if count > 0 {
		card.line(card.text("and " + prose.Count(count, "more "+noun) + howToSee))
	}
}

// addSearches adds buttons that open the form of the command `runs`, filled in for common searches.
func addSearches(card *card) {
	searches := []struct{ caption, args string }{
		{"Failed", "failed"},
		{"Mine", "--by me"},
		{"Scheduled", "--by schedules"},
		{"Today", "--since today"},
	}

	var buttons []slack.BlockElement
	for i, search := range searches {
		actionID := fmt.Sprintf("%s-runs-%d", action.FormPrefix, i)
		buttons = append(buttons, button(actionID, action.NoRun+" runs "+search.args, search.caption, false))
	}

	card.header("Find runs")
	card.add(slack.NewActionBlock("find", buttons...))
}

// addWaiting adds the requests that wait for approval, each with a button that shows the request in a modal.
func addWaiting(card *card, waiting []reply.Request) {
	if len(waiting) == 0 {
		return
	}

	card.header(headWaiting)
	for _, request := range waiting[:min(len(waiting), maxHomeRequests)] {
		line := []span{card.text("🔐 "), card.code(phrase.Shorten(request.Run.Text, maxListEntry)), card.text(", requested by ")}
		line = append(line, principal(card, request.Run.By)...)
		line = append(line, card.text(", open until "), date(request.Approval.Expires))
		// The run would start during a freeze of changes, which Frozen describes.
		if request.Frozen != "" {
			line = append(line, card.text("\n"+wontStartWhile(request.Frozen)))
		}
		card.line(line...)

		caption := buttonShowPlan
		if request.May { // The person may decide about the request.
			caption = buttonReview
		}
		value := action.ButtonValue(request.Run.ID, request.Approval.Digest)
		card.add(slack.NewActionBlock("waits-"+request.Run.ID, button(action.Review, value, caption, request.May)))
	}

	addOmitted(card, len(waiting)-maxHomeRequests, "request", seeApprovals)
}

// addRunning adds the runs in progress, each with a button that cancels it.
func addRunning(card *card, running []runs.Run) {
	if len(running) == 0 {
		return
	}

	card.header(headRunning)
	for _, r := range running[:min(len(running), maxHomeRequests)] {
		icon, stateLabel := runLabel(r)
		command := phrase.Shorten(r.Text, maxListEntry)
		line := []span{card.text(icon + " " + stateLabel + ": "), card.code(command), card.text(" " + stepProgress(r))}
		if !r.Started.IsZero() {
			line = append(line, card.text(", since "), date(r.Started))
		}
		card.line(line...)
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	}

	addOmitted(card, len(running)-maxHomeRequests, "run", seeRuns)
}
