package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/internal/action"
	"alsbot/bot/internal/phrase"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
)

// addComing adds the upcoming runs and schedules, each with its buttons. It shows at most room runs.
func addComing(card *card, h reply.Home, room int) {
	if len(h.Coming) == 0 {
		return
	}
	card.header(headComing)
	waiting, schedules, reasons := 0, 0, report.Reasons{}
	listed := map[string]bool{}
	for _, e := range h.Coming {
		switch {
		case e.Run != "":
			if waiting++; waiting <= room {
				addComingRun(card, h, e, reasons)
			}
		case !listed[e.Schedule]: // A schedule on a group has an event for each cluster, and one entry.
			listed[e.Schedule] = true
			if schedules++; schedules <= maxHomeSchedules {
				addComingSchedule(card, h, e, reasons)
			}
		}
	}
	addOmitted(card, waiting-room, "run", seeApprovals)
	addOmitted(card, schedules-maxHomeSchedules, "schedule", seeSchedules)
}

func addComingRun(card *card, h reply.Home, e report.Event, reasons report.Reasons) {
	line := []span{card.code(phrase.Shorten(e.What, maxListEntry))}
	switch {
	case e.InQueue:
		line = append(line, card.text(comingInQueue))
	case e.Skipped != "":
		line = append(line, card.text(", planned for "), date(e.At))
	case e.Asks:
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
	if e.IsMember() {
		addGroupSchedule(card, h, e, reasons)
		return
	}
	i := slices.IndexFunc(h.Schedules, func(s reply.NextRun) bool { return s.Name == e.Schedule })
	if i < 0 {
		return
	}
	s := h.Schedules[i]
	line := []span{card.bold(s.Name), card.text(": "), card.code(phrase.Shorten(s.Command, maxListEntry))}
	stop := button(action.Pause, action.NoRun+" "+s.Name, buttonPause, false)
	switch {
	case e.Paused:
		line, stop = append(line, card.text(", "+e.Skipped)), button(action.Resume, action.NoRun+" "+s.Name, buttonResume, false)
	case e.Skipped != "":
		line = slices.Concat(line, []span{card.text(", planned for "), date(e.At)}, skipReason(card, e, reasons))
	default:
		line = append(line, card.text(", next run "), date(e.At))
	}
	card.line(line...)
	if s.Cluster == "" || slices.Contains(h.Roles[s.Cluster], reply.Operator) {
		runNow := button(action.RunNow, action.NoRun+" "+s.Name+" "+action.CommandDigest(s.Command), buttonRunSchedule, false)
		buttons := []slack.BlockElement{runNow, stop}
		if isUnreachable(h, s.Cluster) || h.Forbidden[s.Command] {
			buttons = buttons[1:]
		}
		card.add(slack.NewActionBlock("schedule-"+s.Name, buttons...))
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
