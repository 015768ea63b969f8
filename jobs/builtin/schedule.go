package builtin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/statewords"
	"alsbot/internal/text/when"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
	"alsbot/store"
)

var scheduleListCommand = definition{reply: call.listSchedules, effect: model.Read, op: model.Operation{
	Name:    "schedule list",
	Also:    "schedules cron crontab",
	Summary: "list the schedules: last run, next run, paused or not",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 10, Text: "last and next runs"},
	Example: "schedule list",
}}

var scheduleParam = []model.Param{{Name: "NAME", Kind: model.KindName, Names: model.NamesSchedule,
	Help: "the name of a schedule, as `schedule list` shows it"}}

var scheduleRunCommand = definition{instead: call.runSchedule, effect: model.Change, op: model.Operation{
	Name:    "schedule run",
	Summary: "run a schedule's command now",
	Detail:  "If the schedule is for a group, this requests the command on that group. To run it on only one cluster, add @cluster.",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 20, Text: "run a schedule now"},
	Example: "schedule run nightly-backup",
	Params:  scheduleParam,
}}

var schedulePauseCommand = definition{reply: call.pauseSchedule, effect: model.Change, op: model.Operation{
	Name:    "schedule pause",
	Summary: "pause a schedule",
	Detail: "If the schedule is for a group, this pauses it on all clusters of the group. " +
		"To pause it on only one cluster, add @cluster.",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 30, Text: "pause a schedule"},
	Example: "schedule pause nightly-backup",
	Params:  scheduleParam,
}}

var scheduleResumeCommand = definition{reply: call.resumeSchedule, effect: model.Change, op: model.Operation{
	Name:    "schedule resume",
	Summary: "resume a paused schedule",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 40, Text: "resume a schedule"},
	Example: "schedule resume nightly-backup",
	Params:  scheduleParam,
}}

// listSchedules answers `schedule list` with the next and the last run of each schedule that the person may see.
func (c call) listSchedules(ctx context.Context) (reply.Answer, error) {
	visible, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	maySee := c.Rights.Showing(visible)

	t := newTable("SCHEDULE", "CRON", "NEXT", "LAST", "COMMAND")
	var coming []report.Event
	var rows []model.Line
	var todo []string // advice about schedules that didn't run the last time
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if coming, err = c.Queues.Coming(tx, maySee); err != nil {
			return err
		}
		coming = slices.DeleteFunc(coming, func(event report.Event) bool { return event.Schedule == "" })
		rows, todo, err = c.scheduleRows(tx, t, coming)
		return err
	})
	if err != nil {
		return reply.Answer{}, err
	}

	for _, broken := range c.Config.Broken { // These schedules have a mistake in the config, so the table lacks them.
		if c.Config.ScheduleWithin(broken.Schedule, maySee) {
			todo = append(todo, broken.Message())
		}
	}
	if len(coming) == 0 && len(todo) == 0 {
		text := "No schedules are configured for " + c.scope(visible) + ". To add one, edit `schedules:` in alsbot's config."
		return reply.Answer{Text: text}, nil
	}

	todo = append(todo, skippedSchedules(coming)...)
	ans := t.answer(strings.Join(append(nextSchedule(coming), todo...), "\n"))
	ans.Screen = scheduleScreen(rows, todo)
	return ans, nil
}

// scheduleScreen returns the list of schedules for people: a headline with the things to do, and then the first rows.
func scheduleScreen(rows []model.Line, todo []string) []model.Line {
	headline := "There is one schedule."
	if len(rows) > 1 {
		headline = prose.Count(len(rows), "schedule") + ", the next first."
	}
	for _, advice := range todo {
		headline += "\n" + advice
	}

	screen := append([]model.Line{{Text: headline}}, rows[:min(len(rows), maxScheduleRows)]...)
	if more := len(rows) - maxScheduleRows; more > 0 {
		screen = append(screen, model.Line{Text: fmt.Sprintf("… and %d more. To see fewer, add a cluster.", more)})
	}
	return screen
}

// maxScheduleRows is how many schedules the screen for people shows. The table, which a pipe gets, contains all.
const maxScheduleRows = 60

// scheduleRows adds a row to the table t of `schedule list` for each schedule in coming, the list of their next times. The clusters of a
// schedule on a group share a row if their next time is the same. It returns the same rows as lines for people, and advice about the
// schedules that didn't run the last time.
func (h *Handler) scheduleRows(tx store.Tx, t *table, coming []report.Event) (rows []model.Line, todo []string, err error) {
	for _, next := range report.Fold(coming) {
		sched := h.Config.Schedules[h.Config.ScheduleOn(next.Schedule, next.Cluster)]
		var last lastResult
		command := schedule.CommandOf(sched)
		if len(next.Clusters) > 1 {
			last, err = h.lastResultOfGroup(tx, next)
			command = sched.Command + " " + report.NamePart(h.Config, sched.Group, next.Clusters)
		} else {
			last, err = h.lastResultOf(tx, sched, next.At.Location())
		}
		if err != nil {
			return nil, nil, err
		}

		// Finding a warning needs the whole run, so it is done only for the rows that the screen shows.
		hasSuccessfulRun := last.result == resultGood && last.run != ""
		if hasSuccessfulRun && len(rows) < maxScheduleRows {
			if last, err = last.withConcern(tx); err != nil {
				return nil, nil, err
			}
		}

		if last.complaint != "" && !next.Paused {
			todo = append(todo, last.complaint)
		}

		t.row(sched.Name, sched.Cron+" "+sched.Timezone, nextCell(next.Event), last.cell, command)
		rows = append(rows, scheduleRow(sched.Name, command, next.Event, last))
	}

	return rows, todo, nil
}

// scheduleRow returns the line that says what a schedule does, when it runs next, and how it ended the last time.
func scheduleRow(name, command string, next report.Event, last lastResult) model.Line {
	row := model.Line{Head: name, Icon: model.IconGood}
	// next.Skipped is the reason why the schedule won't run at its next time, or "".
	switch {
	case next.Paused:
		row.Icon = "🚫"
	case last.result == resultNever && next.Skipped == "":
		row.Icon = model.IconBusy
	case last.result == string(runs.Failed):
		row.Icon = model.IconBad
	case last.result != resultGood || last.hasConcern || next.Skipped != "":
		row.Icon = model.IconWarn
	}

	next.At, next.Resumes = next.At.UTC(), next.Resumes.UTC()
	coming := nextCell(next)
	if !next.Paused {
		coming = "next " + coming
	}

	row.Text = command + ": " + coming
	if last.result != resultNever {
		row.Text += "; " + last.text
	}
	return row
}

// nextCell says when a schedule really runs next, in its own time zone. If its next time is skipped, that is the time when it resumes.
func nextCell(event report.Event) string {
	// Skipped is the reason why the schedule won't run at its next time, or "". Asks is true if the run will need approval.
	switch {
	case event.Paused:
		return event.Skipped
	case event.Skipped == "" && event.Asks:
		return event.At.Format("Mon "+reply.TimeLayout) + ", if approved"
	case event.Skipped == "":
		return event.At.Format("Mon " + reply.TimeLayout)
	case event.Resumes.IsZero():
		return "skipped"
	}

	return event.Resumes.Format("Mon " + reply.TimeLayout)
}

// nextSchedule returns a line about the first schedule that will run, if there is one. Slack shows a time in UTC in the reader's zone.
func nextSchedule(coming []report.Event) []string {
	starting := report.Fold(report.Starting(coming))
	if len(starting) == 0 {
		return nil
	}
	return []string{"Next: " + starting[0].Schedule + starting[0].Where() + ", " + when.Full(starting[0].At.UTC()) + "."}
}

// skippedSchedules returns a line for each schedule whose next time will be skipped. The table already shows which are paused.
func skippedSchedules(coming []report.Event) (lines []string) {
	reasons := report.Reasons{}
	for _, next := range report.Fold(coming) {
		if next.Skipped != "" && !next.Paused {
			name := next.Schedule + next.Where()
			lines = append(lines, fmt.Sprintf("Won't start: %s, %s: %s", name, when.Full(next.At.UTC()), reasons.Of(next.Event)))
		}
	}
	return lines
}

// lastResult is what became of a schedule's last slot, or of a later run by hand.
type lastResult struct {
	result     string // the state of the run, or the outcome of a slot without one
	cell       string // the result with its time and its run
	text       string // the same as cell, in the words of the screen for people
	complaint  string // what to do, if the slot didn't run
	run        string // the run's ID, or ""
	hasConcern bool   // The run succeeded, but its result has a warning.
}

// withConcern adds ", with a warning" to a schedule's last result if its run succeeded, but found something wrong. A finding that a
// schedule will handle in time is "on plan", and gets no warning. withConcern reads the whole run.
func (last lastResult) withConcern(tx store.Tx) (lastResult, error) {
	r, _, err := runs.Get(tx, last.run)
	if err != nil {
		return last, err
	}

	last.hasConcern = r.Verdict != nil && r.Verdict.Concern && !r.Attention.OnPlan
	if last.hasConcern {
		last.text += ", with a warning"
	}
	return last, nil
}

const (
	resultNever = "never"
	resultGood  = string(runs.Succeeded)
)

// lastResultOf returns what happened at a schedule's last cron time, which is called its slot. If somebody requested the schedule's command
// by hand since then, it returns the result of that run. Times in the table's cell are in the given zone.
func (h *Handler) lastResultOf(tx store.Tx, sched config.Schedule, zone *time.Location) (last lastResult, err error) {
	slot, hasSlot, err := runs.LastSlot(tx, sched.Key())
	if err != nil {
		return lastResult{}, err
	}
	byHand, wasRunByHand, err := h.lastByHand(tx, sched, slot.At)
	if err != nil {
		return lastResult{}, err
	}

	if wasRunByHand {
		last.result = statewords.Plain(byHand.State)
		last.cell = fmt.Sprintf("%s %s %s, by %s", byHand.Asked.In(zone).Format(reply.TimeLayout), last.result, byHand.ID, byHand.By.Name())
		last.text = fmt.Sprintf("%s at %s, by %s (run %s)", last.result, prose.Written(byHand.Asked), byHand.By.Name(), byHand.ID)
		last.run = byHand.ID
		return last, nil
	}
	if !hasSlot {
		return lastResult{result: resultNever, cell: resultNever}, nil
	}

	last.result = string(slot.Outcome)
	last.run = slot.Run
	if slot.Run != "" {
		r, exists, err := runs.Head(tx, slot.Run)
		if err != nil {
			return lastResult{}, err
		}
		if exists {
			last.result = statewords.Plain(r.State)
		}
	}

	if slot.Outcome != runs.SlotRan {
		const earlierMissed = 0 // The list mentions only the last slot.
		last.complaint = schedule.MissedText(slot, sched.Key(), zone, earlierMissed)
	}

	last.cell = fmt.Sprintf("%s %s %s", slot.At.In(zone).Format(reply.TimeLayout), last.result, slot.Run)
	last.text = last.result + " at " + prose.Written(slot.At)
	if slot.Run != "" {
		last.text += " (run " + slot.Run + ")"
	}
	return last, nil
}

// maxRunsSearchedByHand is how many runs lastByHand reads at most, because Slack waits only three seconds for the list.
const maxRunsSearchedByHand = 300

// lastByHand returns the head of the last run of a schedule's command that a person requested after a time, if found is true.
func (h *Handler) lastByHand(tx store.Tx, sched config.Schedule, since time.Time) (last runs.Run, found bool, err error) {
	scheduled, err := policy.ScheduledRun(h.Config, h.Commands, sched)
	if err != nil {
		return last, false, nil // The list still shows a schedule whose command is invalid.
	}

	scheduled.Request.Reason = ""
	searched := 0
	err = runs.LatestHeads(tx, sched.Cluster, func(r runs.Run) bool {
		searched++
		if !r.Asked.After(since) || searched > maxRunsSearchedByHand {
			return false
		}

		last = r
		if r.Typed != "" { // The request has the ID of a backup where the person typed `latest`.
			r.Request, _ = grammar.ParseForAnyKind(r.Typed, h.Commands) // A command that no longer parses isn't the schedule's.
		}

		r.Request.Reason = ""
		// Only the schedule's own report goes to its targets, so a typed `daily` doesn't take its place.
		canReplaceSlot := !sched.Daily() || r.ForSchedule == sched.Name
		isByHand := r.By.Source != runs.FromSchedule
		found = isByHand && canReplaceSlot && r.Request.Command() == scheduled.Request.Command()
		return !found
	})

	return last, found, err
}

// runSchedule returns a schedule's command, to be requested by the person who typed `schedule run`. A schedule on a group has one entry for
// each cluster. If the person means several of them, the result is the command on their group.
func (c call) runSchedule(ctx context.Context) (command string, err error) {
	meant, err := c.visibleSchedules(ctx)
	if err != nil {
		return "", err
	}

	sched := meant[0]
	if len(meant) > 1 {
		if sched.Cluster, err = c.groupToRun(meant); err != nil {
			return "", err
		}
	}

	if r, err := policy.ScheduledRun(c.Config, c.Commands, sched); err == nil {
		return c.insteadOf(r.Request), nil
	}
	return schedule.CommandOf(sched), nil // The command is invalid, and requesting it shows the person why.
}

// visibleSchedules returns the schedule that a command names, if the person may see its cluster. For others, the error says that there is
// no such schedule. A schedule on a group has one entry for each cluster. The result then has the entries that the person may see, limited
// to the cluster or group that the command names.
func (c call) visibleSchedules(ctx context.Context) (meant []config.Schedule, err error) {
	name := c.req.Arg(0)
	visible, err := c.clusters(ctx)
	if err != nil {
		return nil, err
	}

	var otherNames []string
	maySee := c.Rights.Showing(visible)
	for _, sched := range c.Config.Schedules {
		if !c.Config.ScheduleWithin(sched, maySee) {
			continue
		}
		if sched.Name == name {
			meant = append(meant, sched)
		} else if !slices.Contains(otherNames, sched.Name) {
			otherNames = append(otherNames, sched.Name)
		}
	}

	if len(meant) > 0 {
		return meant, nil
	}

	where := ""
	if c.named() != "" {
		where = " of @" + c.named()
	}

	next := model.Advice{Text: prose.DidYouMean(name, otherNames)}.Or(model.Advise("To see them, type %s", model.Typed("schedule list")))
	return nil, &model.Refusal{Text: fmt.Sprintf("There is no schedule %s%s", model.Code(name), where), Next: next}
}
