package bot

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
)

// homeComing draws the list of what is coming, each entry with its buttons. It shows at most room runs.
func homeComing(card *card, h reply.Home, room int) {
	if len(h.Coming) == 0 {
		return
	}
	card.header(headComing)
	waiting, schedules, reasons := 0, 0, report.Reasons{}
	for _, e := range h.Coming {
		if e.Run != "" {
			if waiting++; waiting <= room {
				comingRun(card, h, e, reasons)
			}
		} else if schedules++; schedules <= homeSchedules {
			comingSchedule(card, h, e, reasons)
		}
	}
	andMore(card, waiting-room, "run", seeApprovals)
	andMore(card, schedules-homeSchedules, "schedule", seeSchedules)
}

func comingRun(card *card, h reply.Home, e report.Event, reasons report.Reasons) {
	line := []part{card.code(shorten(e.What, maxDigest))}
	switch {
	case e.InQueue:
		line = append(line, card.say(comingInQueue))
	case e.Skipped != "":
		line = append(line, card.say(", planned for "), date(e.At))
	case e.Asks:
		line = append(line, card.say(comingAsks), date(e.At))
	default:
		line = append(line, card.say(", starts "), date(e.At))
	}
	card.line(append(line, skippedParts(card, e, reasons)...)...)
	if i := slices.IndexFunc(h.Running, func(r runs.Run) bool { return r.ID == e.Run }); i >= 0 {
		card.add(slack.NewActionBlock("run-"+e.Run, cancelButton(h.Running[i])))
	}
}

func comingSchedule(card *card, h reply.Home, e report.Event, reasons report.Reasons) {
	i := slices.IndexFunc(h.Schedules, func(s reply.NextRun) bool { return s.Name == e.Schedule })
	if i < 0 {
		return
	}
	s := h.Schedules[i]
	line := []part{card.bold(s.Name), card.say(": "), card.code(shorten(s.Command, maxDigest))}
	stop := button(actionPause, noRun+" "+s.Name, buttonPause, false)
	switch {
	case e.Paused:
		line, stop = append(line, card.say(", "+e.Skipped)), button(actionContinue, noRun+" "+s.Name, buttonResume, false)
	case e.Skipped != "":
		line = slices.Concat(line, []part{card.say(", planned for "), date(e.At)}, skippedParts(card, e, reasons))
	default:
		line = append(line, card.say(", next "), date(e.At))
	}
	card.line(line...)
	if s.Cluster == "" || slices.Contains(h.Roles[s.Cluster], reply.Operator) {
		buttons := []slack.BlockElement{button(actionRunNow, noRun+" "+s.Name+" "+commandDigest(s.Command), buttonRunSchedule, false), stop}
		if outOfContact(h, s.Cluster) {
			buttons = buttons[1:]
		}
		card.add(slack.NewActionBlock("schedule-"+s.Name, buttons...))
	}
}

// skippedParts says on lines of their own why an event won't start, and when its schedule runs again.
func skippedParts(card *card, e report.Event, reasons report.Reasons) (parts []part) {
	if e.Skipped != "" {
		parts = append(parts, card.say("\n⛔ Won't start: "+reasons.Of(e)))
	}
	if !e.Resumes.IsZero() {
		parts = append(parts, card.say("\nNext run: "), date(e.Resumes))
	}
	return parts
}
