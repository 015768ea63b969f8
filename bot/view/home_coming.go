package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// addComing adds the upcoming runs and schedules, each with its buttons. It shows at most room runs.
func addComing(card *card, h reply.Home, space int) {
	if len(h.Coming) == 0 {
		return
	}

	card.header(headComing)
	waiting := 0
	schedules := 0
	reasons := report.Reasons{}
	listed := map[string]bool{}

	for _, e := range h.Coming {
		switch {
		case e.Run != "":
			waiting++
			if waiting <= space {
				addComingRun(card, h, e, reasons)
			}
		case !listed[e.Schedule]: // A schedule on a group has an event for each cluster, and one entry.
			listed[e.Schedule] = true
			schedules++
			if schedules <= maxHomeSchedules {
				addComingSchedule(card, h, e, reasons)
			}
		}
	}

	addOmitted(card, waiting-space, "run", seeApprovals)
	addOmitted(card, schedules-maxHomeSchedules, "schedule", seeSchedules)
}

func addComingRun(card *card, h reply.Home, e report.Event, reasons report.Reasons) {
	line := []span{card.code(phrase.Shorten(e.What, maxListEntry))}
	switch {
	case e.InQueue:
		line = append(line, card.text(comingInQueue))
	case e.Skipped != "":
		line = append(line, card.text(", planned for "), date(e.At))
	case e.Asks: // The run will ask for approval when it is due.
		line = append(line, card.text(comingAsks), date(e.At))
	default:
		line = append(line, card.text(", starts "), date(e.At))
	}

	card.line(append(line, skipReason(card, e, reasons)...)...)
	if i := slices.IndexFunc(h.Running, func(r runs.Run) bool { return r.ID == e.Run }); i >= 0 {
		card.add(slack.NewActionBlock("run-"+e.Run, cancelButton(h.Running[i])))
	}
}

func addComingSchedule(card *card, h reply.Home, e report.Event, reasons report.Reasons) {
	onGroup := e.IsMember()
	if onGroup {
		addGroupSchedule(card, h, e, reasons)
		return
	}

	i := slices.IndexFunc(h.Schedules, func(schedule reply.NextRun) bool { return schedule.Name == e.Schedule })
	if i < 0 {
		return
	}

	schedule := h.Schedules[i]
	line := []span{card.bold(schedule.Name), card.text(": "), card.code(phrase.Shorten(schedule.Command, maxListEntry))}
	pauseOrResume := button(action.Pause, action.NoRun+" "+schedule.Name, buttonPause, false)
	switch {
	case e.Paused:
		line = append(line, card.text(", "+e.Skipped))
		pauseOrResume = button(action.Resume, action.NoRun+" "+schedule.Name, buttonResume, false)
	case e.Skipped != "":
		line = slices.Concat(line, []span{card.text(", planned for "), date(e.At)}, skipReason(card, e, reasons))
	default:
		line = append(line, card.text(", next run "), date(e.At))
	}

	card.line(line...)
	if schedule.Cluster == "" || slices.Contains(h.Roles[schedule.Cluster], reply.Operator) {
		runNow := button(action.RunNow, action.NoRun+" "+schedule.Name+" "+action.CommandDigest(schedule.Command), buttonRunSchedule, false)
		buttons := []slack.BlockElement{runNow, pauseOrResume}
		if isUnreachable(h, schedule.Cluster) || h.Forbidden[schedule.Command] {
			buttons = buttons[1:]
		}
		card.add(slack.NewActionBlock("schedule-"+schedule.Name, buttons...))
	}
}

// skipReason says on lines of their own why an event won't start, and when its schedule runs again.
func skipReason(card *card, e report.Event, reasons report.Reasons) (parts []span) {
	if e.Skipped != "" {
		parts = append(parts, card.text("\n⛔ Won't start: "+reasons.Of(e)))
	}
	if !e.Resumes.IsZero() {
		parts = append(parts, card.text("\nNext run: "), date(e.Resumes))
	}
	return parts
}
