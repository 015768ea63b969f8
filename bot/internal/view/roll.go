package view

import (
	"regexp"

	"alsbot/bot/internal/phrase"
	"alsbot/internal/kernel"
	"alsbot/internal/turn"
	"alsbot/runs"
)

// maxRollNames is the length of a list of nodes in a roll's progress. A longer list is abbreviated, so that it fits on a phone.
const maxRollNames = 100

// addRollProgress says how far a roll has come: the nodes that are done, the node whose turn it is, and the rest.
func addRollProgress(card *card, r runs.Run) {
	all := r.RollProgress()
	if r.State != runs.Running && r.State != runs.Lost {
		return
	}
	if len(all) == 0 || (len(all) == 1 && r.Plan.Roll == nil) {
		return
	}
	var last runs.StepRecord
	for _, s := range r.Steps {
		if s.Sent && s.Step.Turn.Node != "" {
			last = s
		}
	}
	var done, untouched []string
	var lines [][]span
	for _, at := range all {
		switch name := kernel.NodeName(at.Node); {
		case at.State == turn.Done:
			done = append(done, name)
		case at.State == turn.Begun || at.Node == last.Step.Turn.Node:
			lines = append(lines, []span{card.text(turnText(r, at, last))})
		default:
			untouched = append(untouched, name)
		}
	}
	if len(done) > 0 {
		lines = append([][]span{{card.text("✅ " + phrase.AbbreviateList(done, "nodes", maxRollNames) + ": done")}}, lines...)
	}
	if last.Step.Turn.Phase == turn.Pause && last.Ended.IsZero() {
		lines = append(lines, []span{card.text("🕒 Pause until "), date(last.Started.Add(last.Step.Patience))})
	}
	if len(untouched) > 0 {
		lines = append(lines, []span{card.text("• " + phrase.AbbreviateList(untouched, "nodes", maxRollNames) + ": untouched")})
	}
	card.lines(lines...)
}

// rollTailLines is how many lines of output a running roll shows. More would push the states of its nodes off a phone's screen.
const rollTailLines = 3

// tailLinesOf returns how many lines of output the message of a running run shows.
func tailLinesOf(r runs.Run) int {
	if r.Plan != nil && r.Plan.Roll != nil {
		return rollTailLines
	}
	return tailLines
}

// emptySteps matches headings of steps that have no output below them. Its last group is the next heading, if there is one.
var emptySteps = regexp.MustCompile(`(?m)(?:^Step \d+, ".*:\n)+(^Step \d+, ".*:\n|\z)`)

// withoutEmptySteps returns the output of a roll without the headings of steps that have printed nothing for people.
func withoutEmptySteps(r runs.Run, output string) string {
	if r.Plan == nil || r.Plan.Roll == nil {
		return output
	}
	return emptySteps.ReplaceAllString(output, "$1")
}

// turnText says what is happening to a node whose turn isn't complete. last is the roll's newest step.
func turnText(r runs.Run, at turn.Progress, last runs.StepRecord) string {
	icon, doing := "⏳ ", last.Step.Name
	switch phase := last.Step.Turn.Phase; {
	case r.State == runs.Lost:
		icon, doing = "❓ ", "outcome unknown"
	case at.Node != last.Step.Turn.Node:
		doing = "waiting for its turn"
	case last.Bad() || r.Verifying():
		icon, doing = "❌ ", "stopped"
	case last.Step.Reboots:
		doing = "rebooting"
	case phase == turn.Others:
		doing = "checking the other nodes first"
	case phase == turn.Healthy:
		doing = "waiting until it is healthy"
	}
	if at.Drained {
		doing += " (drained)"
	}
	return icon + kernel.NodeName(at.Node) + ": " + doing
}

// cancelInRoll says what a cancel does to a running step that it can't simply end. It returns "" for all other steps.
func cancelInRoll(r runs.Run) string {
	switch i := r.InFlight(); {
	case i >= 0 && r.Steps[i].Step.Finishes:
		return "alsbot lets the present step finish, because an interruption would damage the node. Then it stops."
	case r.State == runs.Running && r.Plan != nil && r.Plan.Roll != nil:
		return "alsbot stops the roll where it is. A node may stay drained, and a reboot that has begun goes on."
	}
	return ""
}
