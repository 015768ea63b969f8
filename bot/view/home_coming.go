package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/health/report"
	"alsbot/jobs/reply"
)

// addComing adds the Home tab's section "Coming up": the runs that wait to start and the schedules, each with its buttons. It shows at
// most maxRuns runs and maxHomeSchedules schedules, and counts the others.
func addComing(card *card, home reply.Home, maxRuns int) {
	if len(home.Coming) == 0 {
		return
	}

	card.header(headComing)
	runCount := 0
	scheduleCount := 0
	reasons := report.Reasons{}
	isListed := map[string]bool{}

	for _, event := range home.Coming {
		switch {
		// An event is either a run that exists already, or the next time of a schedule.
		case event.Run != "":
			runCount++
			if runCount <= maxRuns {
				addComingRun(card, home, event, reasons)
			}
		case !isListed[event.Schedule]: // A schedule on a group has an event for each cluster, but gets one entry.
			isListed[event.Schedule] = true
			scheduleCount++
			if scheduleCount <= maxHomeSchedules {
				addComingSchedule(card, home, event, reasons)
			}
		}
	}

	addOmitted(card, runCount-maxRuns, "run", seeApprovals)
	addOmitted(card, scheduleCount-maxHomeSchedules, "schedule", seeSchedules)
}

// addComingRun adds the Home tab's line about a run that waits to start, with a button that cancels it. If the run won't start, for example
// because of a freeze, event.Skipped says why. reasons remembers the reasons shown so far, so that a repeated reason is kept short.
func addComingRun(card *card, home reply.Home, event report.Event, reasons report.Reasons) {
	line := []span{card.code(phrase.Shorten(event.What, maxListEntry))}
	switch {
	case event.InQueue:
		line = append(line, card.text(comingInQueue))
	case event.Skipped != "":
		line = append(line, card.text(", planned for "), date(event.At))
	case event.Asks: // The run will ask for approval when it is due.
		line = append(line, card.text(comingAsks), date(event.At))
	default:
		line = append(line, card.text(", starts "), date(event.At))
	}

	card.line(append(line, skipReason(card, event, reasons)...)...)
	for _, r := range home.Running {
		if r.ID == event.Run {
			card.add(slack.NewActionBlock("run-"+event.Run, cancelButton(r)))
			break
		}
	}
}

// addComingSchedule adds the Home tab's line about a schedule, given its next event. If that event won't start, event.Skipped says why.
// A person who may operate the schedule's cluster also gets buttons that run it now, and that pause or resume it.
func addComingSchedule(card *card, home reply.Home, event report.Event, reasons report.Reasons) {
	if event.IsMember() { // The schedule is on a group of clusters.
		addGroupSchedule(card, home, event, reasons)
		return
	}

	i := slices.IndexFunc(home.Schedules, func(schedule reply.NextRun) bool { return schedule.Name == event.Schedule })
	if i < 0 {
		return
	}

	schedule := home.Schedules[i]
	line := []span{card.bold(schedule.Name), card.text(": "), card.code(phrase.Shorten(schedule.Command, maxListEntry))}
	pauseOrResume := button(action.Pause, action.NoRun+" "+schedule.Name, buttonPause, false)
	switch {
	case event.Paused:
		line = append(line, card.text(", "+event.Skipped))
		pauseOrResume = button(action.Resume, action.NoRun+" "+schedule.Name, buttonResume, false)
	case event.Skipped != "":
		line = append(line, card.text(", planned for "), date(event.At))
		line = append(line, skipReason(card, event, reasons)...)
	default:
		line = append(line, card.text(", next run "), date(event.At))
	}

	card.line(line...)

	// A schedule without a cluster covers all clusters.
	mayOperate := schedule.Cluster == "" || slices.Contains(home.Roles[schedule.Cluster], reply.Operator)
	if !mayOperate {
		return
	}

	var buttons []slack.BlockElement
	// "Run now" would fail if the cluster is unreachable, or if a freeze forbids the command.
	if !isUnreachable(home, schedule.Cluster) && !home.Forbidden[schedule.Command] {
		value := action.NoRun + " " + schedule.Name + " " + action.CommandDigest(schedule.Command)
		buttons = append(buttons, button(action.RunNow, value, buttonRunSchedule, false))
	}
	buttons = append(buttons, pauseOrResume)
	card.add(slack.NewActionBlock("schedule-"+schedule.Name, buttons...))
}

// skipReason says on lines of their own why an upcoming run won't start, for example because of a freeze, and when its schedule runs
// again. It returns nothing for a run that will start. reasons shortens a reason that the page has already shown.
func skipReason(card *card, event report.Event, reasons report.Reasons) (parts []span) {
	if event.Skipped != "" {
		parts = append(parts, card.text("\n⛔ Won't start: "+reasons.Of(event)))
	}
	if !event.Resumes.IsZero() {
		parts = append(parts, card.text("\nNext run: "), date(event.Resumes))
	}
	return parts
}
